/**
 * etcd's Lock and Election services, built from transactions, ranges and watches on the node that
 * the client has called.
 *
 * Both use the queue of Go's `concurrency` package and of the store's own locks. Each contender has
 * the key `NAME/LEASE`, with the lease id in hexadecimal, and the key that was created first owns
 * the name. A waiter watches only the key just before its own. The whole state is in those keys, so
 * a client whose node has died calls again with the same lease and keeps its place. Each call
 * writes the key, and a call that gives up deletes it only if no later one has. Its node may have
 * been paused for a long time, during which the client has repeated the call elsewhere and won.
 */

import { bytesToText } from '../../../base/byte-text.ts';
import { type Clock, sleep } from '../../../base/clock.ts';
import { RpcError } from '../../../base/errors.ts';
import { decodeMessage } from '../../../protocol/etcd/binary.ts';
import type * as etcd from '../../../protocol/etcd/generated/messages.ts';
import type { Init } from '../../../protocol/etcd/schema.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/etcd/services.ts';
import type { KeyRangeBounds } from '../../../protocol/keys/key-range.ts';
import type { KeyChange } from '../../kv/change.ts';
import type { ReadonlyLeaseTable } from '../../kv/lease-table.ts';
import type { WatchRegistry } from '../api/watch-registry.ts';
import type { Call } from './call.ts';
import { CODES, EtcdError, ownError, toEtcdError } from './errors.ts';
import { boundsOf } from './key-bounds.ts';
import { keyValueOf } from './responses.ts';

type Step = 'Txn' | 'DeleteRange' | 'LeaseGrant';

export interface LockServiceOptions {
  readonly clock: Clock;
  readonly run: <M extends Step>(
    method: M,
    request: RequestOf<M>,
    call: Call,
  ) => Promise<Init<ResponseOf<M>>>;
  readonly watches: Pick<WatchRegistry, 'follow'>;
  readonly leases: () => ReadonlyLeaseTable;
}

type Contender = etcd.LeaderKey;
type Header = Init<etcd.ResponseHeader> | undefined;
interface Place {
  readonly contender: Contender;
  /** That of the transaction in which this call has written the key. */
  readonly header: Header;
  readonly isNew: boolean;
}
interface Receiver {
  readonly bufferedBytes: number;
}

/** The lease that etcd grants to a request without one. It is never renewed. */
const DEFAULT_TTL_SECONDS = 60;
const RETRY_MS = 100;
const NO_BYTES = Buffer.of();
const NO_RECEIVER: Receiver = { bufferedBytes: 0 };
const RANGE = decodeMessage('RangeRequest', NO_BYTES);
const PUT = decodeMessage('PutRequest', NO_BYTES);
const DELETE = decodeMessage('DeleteRangeRequest', NO_BYTES);

/** The errors of these services have no code of their own in etcd. Clients match their texts. */
const failure = (text: string): EtcdError => new EtcdError(CODES.unknown, text);

export class LockService {
  readonly #options: LockServiceOptions;

  constructor(options: LockServiceOptions) {
    this.#options = options;
  }

  async lock(
    { name, lease }: etcd.LockRequest,
    call: Call,
    ended: AbortSignal,
  ): Promise<Init<etcd.LockResponse>> {
    const place = await this.#join(name, lease, null, call);
    const header = await this.#waitForTurn(place, call, ended);
    if (header === null) throw failure('mutex: session is expired');
    return { header, key: place.contender.key };
  }

  async unlock({ key }: etcd.UnlockRequest, call: Call): Promise<Init<etcd.UnlockResponse>> {
    return { header: (await this.#run('DeleteRange', { ...DELETE, key }, call)).header };
  }

  async campaign(
    { name, lease, value }: etcd.CampaignRequest,
    call: Call,
    ended: AbortSignal,
  ): Promise<Init<etcd.CampaignResponse>> {
    const place = await this.#join(name, lease, value, call);
    if ((await this.#waitForTurn(place, call, ended)) === null) {
      throw failure('election: not leader');
    }
    return { header: place.header, leader: place.contender };
  }

  async proclaim(
    { leader, value }: etcd.ProclaimRequest,
    call: Call,
  ): Promise<Init<etcd.ProclaimResponse>> {
    const contender = required(leader);
    const request_put = {
      ...PUT,
      key: contender.key,
      value,
      lease: await this.#leaseOf(contender.lease, call),
    };
    const { header, succeeded } = await this.#ifPresent(contender, { request_put }, call);
    if (!succeeded) throw failure('election: not leader');
    return { header };
  }

  async resign({ leader }: etcd.ResignRequest, call: Call): Promise<Init<etcd.ResignResponse>> {
    const contender = required(leader);
    return {
      header: (
        await this.#ifPresent(
          contender,
          { request_delete_range: { ...DELETE, key: contender.key } },
          call,
        )
      ).header,
    };
  }

  async leader({ name }: etcd.LeaderRequest, call: Call): Promise<Init<etcd.LeaderResponse>> {
    const { header, kv } = await this.#readOwner(name, call);
    if (kv === undefined) throw failure('election: no leader');
    return { header, kv };
  }

  /**
   * Sends the leader, each value that it proclaims, and then the next leader, until `ended` aborts.
   */
  async observe(
    { name }: etcd.LeaderRequest,
    call: Call,
    ended: AbortSignal,
    receiver: Receiver,
    send: (revision: number, kv: etcd.KeyValue) => void,
  ): Promise<never> {
    const { key: start, range_end: end } = queueOf(name);
    let sent: etcd.KeyValue | undefined;
    for (;;) {
      const { header, kv } = await persist(
        this.#options.clock,
        () => this.#readOwner(name, call),
        ended,
      );
      const revision = Number(header?.revision);
      if (
        kv !== undefined &&
        (kv.mod_revision !== sent?.mod_revision || !kv.key.equals(sent.key))
      ) {
        send(revision, kv);
      }
      sent = kv;
      await this.#follow(boundsOf(start, end), revision + 1, ended, receiver, (change) => {
        // Without a leader, the first key that is created leads.
        const key = change.type === 'put' ? change.kv.key : change.key;
        if (sent !== undefined && key !== bytesToText(sent.key)) return false;
        if (change.type !== 'put') return true;
        sent = keyValueOf(change.kv, this.#options.leases());
        send(change.revision, sent);
        return false;
      });
    }
  }

  async #readOwner(
    name: Buffer,
    call: Call,
  ): Promise<{ readonly header: Header; readonly kv: etcd.KeyValue | undefined }> {
    const request_range = { ...queueOf(name), sort_order: 'ASCEND' } as const;
    const response = await this.#run(
      'Txn',
      { compare: [], success: [{ request_range }], failure: [] },
      call,
    );
    return { header: response.header, kv: firstRowOf(response) };
  }

  /**
   * Creates the contender's key, or takes over that of an earlier call with this lease. A lock has
   * no value.
   */
  async #join(
    name: Buffer,
    wantedLease: etcd.Int64,
    value: Buffer | null,
    call: Call,
  ): Promise<Place> {
    const lease = await this.#leaseOf(wantedLease, call);
    const key = Buffer.concat([name, Buffer.from(`/${lease.toString(16)}`)]);
    const create = { request_put: { ...PUT, key, value: value ?? NO_BYTES, lease } };
    const takeOver = {
      request_put: { ...PUT, key, value: value ?? NO_BYTES, ignore_value: value === null, lease },
    };

    const read = { request_range: { ...RANGE, key } };
    const response = await this.#run(
      'Txn',
      { compare: [createdAt(key, 0)], success: [create], failure: [read, takeOver] },
      call,
    );

    const old = firstRowOf(response);
    const contender: Contender = {
      name,
      key,
      lease,
      rev: old?.create_revision ?? response.header?.revision ?? 0,
    };

    return { contender, header: response.header, isNew: old === undefined };
  }

  async #leaseOf(lease: etcd.Int64, call: Call): Promise<etcd.Int64> {
    return lease !== 0
      ? lease
      : ((await this.#run('LeaseGrant', { ID: 0, TTL: DEFAULT_TTL_SECONDS }, call)).ID ?? 0);
  }

  /** Resolves when no older key is left, or with null if the contender's own key is gone. */
  async #waitForTurn(place: Place, call: Call, ended: AbortSignal): Promise<Header | null> {
    const { contender } = place;
    // These steps do not fail for the caller's deadline. `ended` reports it.
    const steps = { ...call, expiresAt: Number.POSITIVE_INFINITY, isCancelled: () => false };

    // The range includes the contender's key, since a bound of 0 would mean no bound.
    const request_range = {
      ...queueOf(contender.name),
      sort_order: 'DESCEND',
      max_create_revision: contender.rev,
      limit: 2,
      keys_only: true,
    } as const;

    try {
      for (;;) {
        const { header, succeeded, responses } = await persist(
          this.#options.clock,
          () => this.#ifPresent(contender, { request_range }, steps),
          ended,
        );
        if (!succeeded) return null;
        const rows = (responses?.[0]?.response_range?.kvs ?? []) as readonly etcd.KeyValue[];
        const before = rows.find(({ create_revision }) => create_revision < contender.rev);
        if (before === undefined) return header;
        const isDeleted = ({ type }: KeyChange): boolean => type === 'delete';
        await this.#follow(
          boundsOf(before.key, NO_BYTES),
          Number(header?.revision) + 1,
          ended,
          NO_RECEIVER,
          isDeleted,
        );
      }
    } catch (error) {
      // If this node stops serving, the key stays, and the client continues to wait at another
      // node.
      if (toEtcdError(error)?.code !== CODES.unavailable) await this.#leave(place, steps);
      throw error;
    }
  }

  /** If no leader can be reached, the key stays until its lease expires. */
  async #leave({ contender: { key, name, rev }, header, isNew }: Place, call: Call): Promise<void> {
    const remove = { request_delete_range: { ...DELETE, key } };
    const isLastCall = {
      key,
      range_end: NO_BYTES,
      target: 'MOD',
      result: 'EQUAL',
      mod_revision: header?.revision ?? 0,
    } as const;

    // An earlier call with this lease may own the name. A repeated call that is cancelled must not
    // take it away.
    const queue = queueOf(name);
    const isOwner = {
      ...createdAt(queue.key, Number(rev) - 1),
      range_end: queue.range_end,
      result: 'GREATER',
    } as const;

    const leave = isNew
      ? remove
      : { request_txn: { compare: [isOwner], success: [], failure: [remove] } };

    await this.#run('Txn', { compare: [isLastCall], success: [leave], failure: [] }, call).catch(
      () => {},
    );
  }

  #ifPresent(
    { key, rev }: Contender,
    operation: etcd.RequestOp,
    call: Call,
  ): Promise<Init<etcd.TxnResponse>> {
    return this.#run(
      'Txn',
      { compare: [createdAt(key, rev)], success: [operation], failure: [] },
      call,
    );
  }

  /** Errors that a retry cannot fix lose their code, as in etcd. */
  async #run<M extends Step>(
    method: M,
    request: RequestOf<M>,
    call: Call,
  ): Promise<Init<ResponseOf<M>>> {
    try {
      return await this.#options.run(method, request, call);
    } catch (error) {
      const isFinal =
        error instanceof EtcdError &&
        (error.code === CODES.notFound || error.code === CODES.invalid);
      throw isFinal ? failure(error.message) : error;
    }
  }

  /**
   * Passes changes to `isLast` until it returns true. Also resolves if they are compacted, so the
   * caller must read again.
   */
  async #follow(
    range: KeyRangeBounds,
    from: number,
    ended: AbortSignal,
    receiver: Receiver,
    isLast: (change: KeyChange) => boolean,
  ): Promise<void> {
    ended.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const cleanups: (() => void)[] = [];
    const abort = (): void => reject(ended.reason);
    const output = {
      get bufferedBytes() {
        return receiver.bufferedBytes;
      },
      whenClosed: (run: () => void) => void cleanups.push(run),
    };

    let isDone = false;
    ended.addEventListener('abort', abort);
    try {
      this.#options.watches.follow(output, {
        range,
        from,
        changed: (changes) => {
          isDone ||= changes.some(isLast);
          if (isDone) resolve();
        },
        ended: (compactedBelow) =>
          compactedBelow === null
            ? reject(
                ownError('unavailable', 'this node has stopped serving; see: raftkv-tui doctor'),
              )
            : resolve(),
      });
      await promise;
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      if (error.kind !== 'COMPACTED') {
        throw ownError(error.kind === 'OVERLOADED' ? 'exhausted' : 'unavailable', error.message);
      }
    } finally {
      ended.removeEventListener('abort', abort);
      for (const cleanup of cleanups) cleanup();
    }
  }
}

/** Repeats a read while the cluster has no leader or no room. */
async function persist<Result>(
  clock: Clock,
  read: () => Promise<Result>,
  ended: AbortSignal,
): Promise<Result> {
  for (; ; await sleep(clock, RETRY_MS, ended)) {
    ended.throwIfAborted();
    const aborted = Promise.withResolvers<never>();
    const abort = (): void => aborted.reject(ended.reason);
    ended.addEventListener('abort', abort);
    try {
      return await Promise.race([read(), aborted.promise]);
    } catch (error) {
      const isTemporary =
        toEtcdError(error)?.code === CODES.unavailable ||
        (error instanceof RpcError && error.kind === 'OVERLOADED');
      if (!isTemporary) throw error;
    } finally {
      ended.removeEventListener('abort', abort);
    }
  }
}

/** The keys of a name by their age. */
function queueOf(name: Buffer): etcd.RangeRequest {
  const key = Buffer.concat([name, Buffer.from('/')]);
  const range_end = Buffer.concat([name, Buffer.from('0')]);
  return { ...RANGE, key, range_end, sort_target: 'CREATE', limit: 1 };
}

function createdAt(key: Buffer, revision: etcd.Int64): etcd.Compare {
  return { key, range_end: NO_BYTES, target: 'CREATE', result: 'EQUAL', create_revision: revision };
}

function firstRowOf({ responses }: Init<etcd.TxnResponse>): etcd.KeyValue | undefined {
  return responses?.[0]?.response_range?.kvs?.[0] as etcd.KeyValue | undefined;
}

function required(leader: Contender | undefined): Contender {
  if (leader === undefined) throw failure('"leader" field must be provided');
  return leader;
}
