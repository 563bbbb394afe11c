/** Watches keys of an etcd cluster. Yields every change once and in order, even if members or connections are lost. */
import { textToBytes } from '../../base/byte-text.ts';
import { RpcError } from '../../base/errors.ts';
import { pause } from '../../base/wait.ts';
import type { WatchEvent, WatchOptions, WatchQuery } from '../../client/kv-client.ts';
import { convertRangeQueryToKeyBounds } from '../../client/range-pages.ts';
import { decodeBase64Text, decodeEtcdKeyValue, encodeBase64Text } from './byte-text.ts';
import { DEFAULT_ETCD_CALL_DEADLINE_MS, type EtcdGatewayCaller } from './gateway-caller.ts';
import { classifyEtcdFailure, EtcdCallError } from './gateway-errors.ts';
import type { EtcdWatchReply } from './replies.ts';
import { type EtcdWatchRequest, openEtcdWatchStream } from './watch-stream.ts';

const RETRY_MS = 200;
const CONNECT_MS = 2_000;

export async function* watchEtcdKeys(
  caller: EtcdGatewayCaller,
  query: WatchQuery,
  options: WatchOptions,
): AsyncGenerator<WatchEvent> {
  const giveUpAt = performance.now() + (options.deadlineMs ?? DEFAULT_ETCD_CALL_DEADLINE_MS);
  const ended = new AbortController();
  const signal = options.signal === undefined ? ended.signal : AbortSignal.any([options.signal, ended.signal]);
  const { deadlineMs } = options;
  try {
    const state: WatchState = {
      next: query.fromRevision ?? (await newestRevision(caller, { deadlineMs, signal })) + 1,
      hasBegun: false,
    };
    while (!signal.aborted) {
      const [member] = caller.candidates();
      if (member === undefined) throw new RpcError('NO_QUORUM', { detail: 'no member of this cluster can be reached' });
      try {
        const request = requestFor(query, state.next);
        const stream = openEtcdWatchStream(caller.transport, member.url, request, { signal, timeoutMs: CONNECT_MS });
        for await (const reply of stream)
          yield* eventsOf(reply, state, query, () => {
            caller.noteAnswer(member.url);
            options.onStart?.(member.id, reply.header.revision);
          });
      } catch (error) {
        const failure = classifyEtcdFailure(error, false);
        const isLost = error instanceof EtcdCallError && failure.mayRetry;
        if (signal.aborted) return;
        if (!isLost || (!state.hasBegun && performance.now() > giveUpAt)) throw failure.error;
        caller.noteFailure(member.url);
        options.onTrouble?.(failure.error, state.next - 1);
        await pause(RETRY_MS, signal);
      }
    }
  } finally {
    ended.abort();
  }
}

interface WatchState {
  /** The first etcd revision whose changes the watch has not yielded yet. */
  next: number;
  hasBegun: boolean;
}

function* eventsOf(
  reply: EtcdWatchReply,
  state: WatchState,
  { previous }: WatchQuery,
  onStart: () => void,
): Generator<WatchEvent> {
  if (reply.canceled) {
    if (reply.compact_revision > 0) throw new RpcError('COMPACTED', { compactedBelow: reply.compact_revision });
    throw new RpcError('INVALID_PARAMS', { detail: `etcd ended the watch: ${reply.cancel_reason || 'without a reason'}` });
  }
  if (reply.created) {
    state.hasBegun = true;
    onStart();
    return;
  }
  for (const { kv, prev_kv, type } of reply.events) {
    const isPut = type !== 'DELETE';
    state.next = kv.mod_revision + 1;
    yield {
      type: isPut ? 'put' : 'delete',
      key: decodeBase64Text(kv.key),
      revision: kv.mod_revision,
      kv: isPut ? decodeEtcdKeyValue(kv) : null,
      ...(previous === true ? { previous: prev_kv === undefined ? null : decodeEtcdKeyValue(prev_kv) } : {}),
    };
  }
  // A reply of an etcd watch without events reports progress: all changes up to its revision have been sent.
  if (reply.events.length === 0) state.next = Math.max(state.next, reply.header.revision + 1);
}

/**
 * Returns an etcd revision that includes every write acknowledged before this call, by any member. A watch without a given start
 * begins after it.
 */
async function newestRevision(
  caller: EtcdGatewayCaller,
  options: { readonly deadlineMs: number | undefined; readonly signal: AbortSignal },
): Promise<number> {
  const body = { key: encodeBase64Text('\0'), count_only: true };
  return (await caller.call({ path: 'kv/range', body, reply: 'range', changes: false, ...options })).header.revision;
}

function requestFor(query: WatchQuery, next: number): EtcdWatchRequest {
  const rest = { start_revision: String(next), prev_kv: query.previous === true, progress_notify: true };
  if (query.key !== undefined) return { key: encodeBase64Text(query.key), ...rest };
  const bounds = convertRangeQueryToKeyBounds(query);
  const key = bounds.start === '' ? Buffer.from([0]) : textToBytes(bounds.start);
  const end = bounds.end === null ? Buffer.from([0]) : textToBytes(bounds.end);
  return { key: key.toString('base64'), range_end: end.toString('base64'), ...rest };
}
