/** Watches keys of an etcd cluster. Yields every change once and in order, even if members or connections are lost. */
import { bytesToText } from '../../../base/byte-text.ts';
import { RpcError } from '../../../base/errors.ts';
import { pause } from '../../../base/wait.ts';
import type { PutOrDeleteEvent, WatchOptions, WatchQuery } from '../../../client/kv-client.ts';
import type { Event, WatchResponse } from '../../../store/etcd-proto/generated/messages.ts';
import { ETCD_DEADLINE_MS, type EtcdCaller } from '../caller.ts';
import { classifyEtcdFailure, EtcdCallError, GRPC_CODES } from '../transport/call-error.ts';
import { decodeKeyValue, encodeRange, revisionOf } from './key-codec.ts';

const RETRY_MS = 200;
const CONNECT_MS = 2_000;

/** With `needsLeader`, the watch leaves a member that has no leader, since such a member gets no changes. */
export async function* watchEtcdKeys(
  caller: EtcdCaller,
  query: WatchQuery,
  options: WatchOptions & { readonly needsLeader?: boolean },
): AsyncGenerator<PutOrDeleteEvent> {
  const { deadlineMs = ETCD_DEADLINE_MS, maxOutageMs = Number.POSITIVE_INFINITY, needsLeader = true } = options;
  const { signal } = options;
  const isAborted = (): boolean => signal?.aborted === true;
  const { transport } = caller;
  const range = encodeRange(query);
  // A key of the watch itself, since the user may be denied all others.
  const ownKey = { key: range.key, count_only: true };
  let deadline = performance.now() + deadlineMs;
  /** The first revision that was not yielded. Without a given start, the watch begins after all acknowledged writes. */
  let next = query.fromRevision ?? revisionOf(await caller.call('Range', ownKey, { deadlineMs, signal, needsLeader })) + 1;
  while (!isAborted()) {
    const [address = { url: '' }] = caller.endpoints();
    const timing = { signal, timeoutMs: CONNECT_MS, needsLeader };
    let isServed = false;
    try {
      // Renews an expired token, which etcd would report to a watch as a missing permission.
      if (transport.hasLogin) await transport.call(address, 'Range', { ...ownKey, serializable: true }, timing);
      const create_request = { ...range, start_revision: next, prev_kv: query.previous, progress_notify: true };
      for await (const response of transport.stream(address, 'Watch', { create_request }, timing)) {
        if (response.canceled) throw cancellationOf(response);
        if (response.created) {
          isServed = true;
          caller.noteAnswer(address.url);
          options.onStart?.(caller.nameAt(address.url), revisionOf(response));
          continue;
        }
        const events = response.events.flatMap((event) => decodeEvent(event, query));
        yield* events;
        // A response without events reports progress: all changes up to its revision have been sent.
        next = Math.max(next, (events.at(-1)?.revision ?? revisionOf(response)) + 1);
      }
      throw new EtcdCallError(`${address.url}: the watch ended`, { wasSent: true });
    } catch (error) {
      if (isAborted()) return;
      const failure = classifyEtcdFailure(error, false);
      if (isServed) deadline = performance.now() + maxOutageMs;
      if (!failure.mayRetry || performance.now() > deadline) throw failure.error;
      caller.noteFailure(address.url);
      options.onTrouble?.(failure.error, next - 1);
      await pause(RETRY_MS, signal);
    }
  }
}

function cancellationOf({ compact_revision, cancel_reason }: WatchResponse): Error {
  if (compact_revision > 0) return new RpcError('COMPACTED', { compactedBelow: Number(compact_revision) });
  const message = `etcd ended the watch: ${cancel_reason || 'without a reason'}`;
  return new EtcdCallError(message, { wasSent: true, grpcCode: GRPC_CODES.invalidArgument });
}

function decodeEvent({ kv, prev_kv, type }: Event, { previous }: WatchQuery): readonly PutOrDeleteEvent[] {
  if (kv === undefined) return [];
  const position = { key: bytesToText(kv.key), revision: Number(kv.mod_revision) };
  const event: PutOrDeleteEvent =
    type === 'DELETE' ? { type: 'delete', ...position, kv: null } : { type: 'put', ...position, kv: decodeKeyValue(kv) };
  return [previous === true ? { ...event, previous: prev_kv === undefined ? null : decodeKeyValue(prev_kv) } : event];
}
