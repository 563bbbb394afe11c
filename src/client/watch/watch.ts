/**
 * One watch. It moves from node to node, and delivers each change once and in order or ends with an
 * error.
 */

import { type CancelTimer, type Clock, sleep } from '../../base/clock.ts';
import { isClientLimit, isTransient, RpcError } from '../../base/errors.ts';
import { CLIENT_CLOSED, failInNextTurn, forCaller, hasReason } from '../call-errors.ts';
import { runCallback } from '../callbacks.ts';
import { refuseIfGone } from '../connection/cluster-pin.ts';
import type { ConnectionPool, NodeEndpoint } from '../connection/connection-pool.ts';
import type { KvClient } from '../kv-client.ts';
import type { CallOptions, PutOrDeleteEvent, WatchOptions } from '../kv-types.ts';
import { jitter } from '../runtime.ts';
import { onAbort } from '../waiting/deadline.ts';
import { EventBuffer } from './event-buffer.ts';
import { warnOfOutage } from './outage.ts';
import { ACCEPT_MS, nameOf, type WatchParams, type WatchRouter } from './watch-router.ts';

export interface WatchHost {
  readonly kv: Pick<KvClient, 'get' | 'runtime'>;
  readonly router: WatchRouter;
  readonly endpoints: () => readonly NodeEndpoint[];
  readonly isUnreachable: (node: NodeEndpoint) => boolean;
  readonly pool: Pick<ConnectionPool, 'current' | 'pollMs' | 'stretch'>;
  /** A revision that includes every acknowledged write, and none that this client makes later. */
  readonly startRevision: (options: CallOptions) => Promise<number>;
}

export interface WatchBatch {
  readonly events: readonly PutOrDeleteEvent[];
  /**
   * All events up to this revision have been returned. A later revision may have arrived in part.
   */
  readonly completeRevision: number;
}

type Options = WatchOptions & { readonly deadlineMs: number };

const FIRST_PAUSE_MS = 20;
const LONGEST_PAUSE_MS = 500;
/**
 * Longer than a burst of calls: the nodes then have too many watches. A crowd that fails over gets
 * longer.
 */
const MAX_OVERLOAD_MS = 10_000;
/**
 * A node without a leader accepts a watch, and ends it within 3 s. That does not interrupt an
 * outage.
 */
const LEADERLESS_MS = 5_000;
/** A watch on a slow link allows a node up to this long to accept it. */
const LONGEST_ACCEPT_MS = 8_000;
const DONE = { done: true, value: undefined } as const;

export class Watch implements AsyncIterableIterator<PutOrDeleteEvent>, AsyncDisposable {
  /** Resolves when no further event will be received. */
  readonly ended: Promise<void>;
  readonly #host: WatchHost;
  readonly #clock: Clock;
  readonly #params: WatchParams;
  readonly #options: Options;
  readonly #buffer = new EventBuffer();
  readonly #end = new AbortController();
  #changed = Promise.withResolvers<void>();
  #hasStarted = false;
  #isCancelled = false;
  #acceptMs = ACCEPT_MS;
  #lastError: RpcError | null = null;
  #cancelDeadline: CancelTimer = () => {};
  /**
   * When a node last served the watch, and since when nodes have answered that they have no room
   * for it.
   */
  #servedAt: number;
  #overloadedAt: number | null = null;
  /**
   * An error that a retry does not fix. Each other node gets one attempt to continue from revision
   * `next`.
   */
  #refusal: {
    readonly error: RpcError;
    readonly next: number;
    readonly tried: Set<NodeEndpoint>;
  } | null = null;

  constructor(host: WatchHost, params: WatchParams, options: Options) {
    this.#host = host;
    this.#clock = host.kv.runtime.clock;
    this.#servedAt = this.#clock.now();
    this.#params = params;
    this.#options = options;
    const stopListening = onAbort(options.signal, () => void this.return());
    this.ended = this.#run()
      .catch((error: unknown) => this.fail(error))
      .finally(stopListening);
  }

  /** Throws the error that ended the watch after all earlier events were returned. */
  async next(): Promise<IteratorResult<PutOrDeleteEvent, undefined>> {
    while (this.#buffer.isEmpty && !this.#end.signal.aborted) await this.#changed.promise;
    if (this.#isCancelled || this.#options.signal?.aborted) return DONE;
    const value = this.#buffer.take();
    if (value === undefined) return this.throw(forCaller(this.#end.signal.reason));
    if (this.#buffer.isEmpty) this.#wake();
    return { done: false, value };
  }

  /**
   * Returns all events that have arrived, once there are any or the watch has passed revision
   * `after`. Null after a cancellation.
   */
  async nextBatch(after: number): Promise<WatchBatch | null> {
    const buffer = this.#buffer;
    while (buffer.isEmpty && buffer.next <= after + 1 && !this.#end.signal.aborted) {
      await this.#changed.promise;
    }
    if (this.#isCancelled) return null;
    if (buffer.isEmpty && this.#end.signal.aborted) return this.throw(this.#end.signal.reason);
    const events = buffer.takeAll();
    this.#wake();
    return { events, completeRevision: buffer.next - 1 };
  }

  async return(): Promise<typeof DONE> {
    this.#isCancelled = true;
    this.fail(null);
    return DONE;
  }

  async throw(error: unknown): Promise<never> {
    await this.return();
    if (hasReason(error, CLIENT_CLOSED)) return failInNextTurn(this.#clock, error);
    throw error;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  fail(error: unknown): void {
    this.#cancelDeadline();
    this.#end.abort(error);
    this.#wake();
  }

  #wake(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  async #run(): Promise<void> {
    const { endpoints, startRevision } = this.#host;
    const { signal } = this.#end;
    this.#buffer.next =
      this.#params.fromRevision ??
      (await startRevision({ deadlineMs: this.#options.deadlineMs, signal })) + 1;

    if (signal.aborted) return;
    const remainingMs = this.#servedAt + this.#options.deadlineMs - this.#clock.now();
    this.#cancelDeadline = this.#clock.after(remainingMs, () =>
      this.fail(this.#timeoutError(this.#lastError)),
    );

    // A random first node spreads the watches over the cluster.
    const { runtime } = this.#host.kv;
    const reachable = endpoints().filter((node) => !this.#host.isUnreachable(node));
    const candidates = reachable.length > 0 ? reachable : endpoints();
    const first =
      endpoints().find(({ id }) => id === this.#options.firstNode) ??
      candidates[Math.floor(runtime.random() * candidates.length)];

    let turn = first === undefined ? 0 : endpoints().indexOf(first);
    while (!signal.aborted) {
      const node = endpoints()[turn % endpoints().length];
      if (node === undefined) {
        throw new RpcError('NO_QUORUM', { detail: 'the client knows no node' });
      }
      const error = await this.#receiveFrom(node);
      if (error === null) {
        while (!this.#buffer.isEmpty && !signal.aborted) await this.#changed.promise;
        this.#servedAt = this.#clock.now();
        continue;
      }
      this.#lastError = error;
      await this.#checkRefusal(node, this.#hasStarted ? refuseIfGone(error) : error);
      this.#checkTime(error);
      if (!signal.aborted) {
        this.#notify(() => this.#options.onTrouble?.(error, this.#buffer.next - 1));
      }
      turn += 1;
      const pauseMs = Math.min(
        FIRST_PAUSE_MS + (this.#clock.now() - this.#servedAt) / 2,
        this.#host.pool.stretch(LONGEST_PAUSE_MS),
      );
      await sleep(this.#clock, jitter(runtime, pauseMs), signal);
    }
  }

  /**
   * Resolves with the node's failure, or with null when the watch has ended or its buffer is full.
   */
  async #receiveFrom(node: NodeEndpoint): Promise<RpcError | null> {
    const { promise, resolve } = Promise.withResolvers<RpcError | null>();
    const openedAt = this.#clock.now();
    const isResumed = this.#hasStarted;
    let isAccepted = false;
    let isLeaderless = false;
    const leaveIfFull = (): void => {
      if (isAccepted && this.#buffer.isFull) cancel();
    };

    const params = { ...this.#params, fromRevision: this.#buffer.resume() };
    const cancel = this.#host.router.open(
      node,
      params,
      {
        onAccept: (revision) => {
          isAccepted = true;
          this.#onStarted(node, revision);
          leaveIfFull();
        },
        onNotice: (notice) => {
          this.#buffer.add(notice);
          isLeaderless =
            notice.ended?.kind === 'NO_QUORUM' && this.#clock.now() - openedAt < LEADERLESS_MS;
          this.#wake();
          leaveIfFull();
        },
        onEnd: resolve,
      },
      this.#acceptMs,
    );

    const error = await promise.finally(onAbort(this.#end.signal, cancel));
    if (error?.kind === 'UNKNOWN_OUTCOME') {
      this.#acceptMs = Math.min(1.5 * this.#acceptMs, LONGEST_ACCEPT_MS);
    }

    const isStillOut = isResumed && isLeaderless && this.#buffer.next === params.fromRevision;
    if (isAccepted && !isStillOut) this.#servedAt = this.#clock.now();
    return error;
  }

  #onStarted(node: NodeEndpoint, revision: number): void {
    this.#hasStarted = true;
    this.#cancelDeadline();
    this.#overloadedAt = null;
    // A node that is behind accepts a revision which the others have compacted, and may never
    // deliver it.
    if (this.#refusal?.error.kind !== 'COMPACTED') this.#refusal = null;
    this.#notify(() => this.#options.onStart?.(nameOf(node), revision));
  }

  #notify(callback: () => unknown): void {
    runCallback(callback, (error) => this.fail(error));
  }

  async #checkRefusal(node: NodeEndpoint, error: RpcError): Promise<void> {
    const { next } = this.#buffer;
    // A new watch learns immediately that the nodes are full. One that has started waits for room.
    const mayPass = isTransient(error) && (this.#hasStarted || !isClientLimit(error));
    if (this.#refusal?.next !== next) {
      this.#refusal = mayPass ? null : { error, next, tried: new Set() };
    }

    if (this.#refusal === null) return;
    // A refused watch is more informative than a refused connection to another node.
    const isOwnLimit = isClientLimit(error) && this.#host.pool.current(node) !== null;
    if (isOwnLimit && isClientLimit(this.#refusal.error)) {
      this.#refusal = { ...this.#refusal, error };
    }

    const { error: refusal, tried } = this.#refusal;
    tried.add(node);
    if (
      this.#host.endpoints().every((each) => tried.has(each)) &&
      !(await this.#skipUnchanged(refusal))
    ) {
      throw refusal;
    }
  }

  /**
   * A single key that still has the version which was last reported has missed nothing in the
   * compacted revisions.
   */
  async #skipUnchanged({ kind }: RpcError): Promise<boolean> {
    const { key } = this.#params;
    if (kind !== 'COMPACTED' || key === undefined || !this.#hasStarted) return false;

    const found = await this.#host.kv.get(key, { signal: this.#end.signal }).catch(() => null);
    if (
      !found?.kv ||
      found.kv.modRevision >= this.#buffer.next ||
      found.revision < this.#buffer.next
    ) {
      return false;
    }

    this.#buffer.next = found.revision + 1;
    return true;
  }

  #checkTime(error: RpcError): void {
    const { maxOutageMs = Number.POSITIVE_INFINITY } = this.#options;
    const now = this.#clock.now();
    if (this.#hasStarted && now - this.#servedAt >= maxOutageMs) throw this.#timeoutError(error);
    warnOfOutage(this.#host.kv, this.#options, now - this.#servedAt, error);
    if (error.kind !== 'OVERLOADED') return;
    this.#overloadedAt ??= now;
    if (now - this.#overloadedAt >= Math.max(MAX_OVERLOAD_MS, this.#host.pool.pollMs)) throw error;
  }

  /** A watch changes nothing, also when its request got no response. */
  #timeoutError(last: RpcError | null): RpcError {
    if (this.#refusal !== null) return this.#refusal.error;
    return last?.outcome === 'definite'
      ? last
      : new RpcError('NO_QUORUM', { detail: 'no node accepted the watch in time' });
  }
}
