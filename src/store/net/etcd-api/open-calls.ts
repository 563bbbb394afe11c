import { type Clock, sleep } from '../../../base/clock.ts';
import type { OverloadCounter } from '../../../base/overload-counter.ts';
import { poll } from '../../../base/wait.ts';
import type { NetworkLogger } from '../../../protocol/connection/rpc/rpc-handler.ts';
import type { MethodName } from '../../../protocol/etcd/services.ts';
import type { NodeKvService } from '../api/service.ts';
import { LEADERLESS_MS } from '../api/watch-registry.ts';
import { type Call, isStream } from './call.ts';
import { cancelledError, deadlineError, type EtcdError, etcdError, ownError } from './errors.ts';
import { findUnavailable } from './unavailable.ts';

const TICK_MS = 50;
/** Clients open a refused stream again without a pause, also if they know no other node. */
const REFUSAL_DELAY_MS = 250;
/**
 * A follower of etcd believes in a dead leader for this long, so its clients do not expect "no
 * leader" any sooner.
 */
const ELECTION_WAIT_MS = 1_000;
/** Streams that are ended in one tick, so that the election is not held up. */
const ENDED_AT_ONCE = 256;

export interface OpenCallOptions {
  readonly clock: Clock;
  readonly service: NodeKvService;
  /** The most streams and waiters for locks. A stream costs memory also without a watch. */
  readonly maxStreams: number;
  readonly log: NetworkLogger;
  readonly overloads: OverloadCounter;
}

/**
 * Holds calls back while the node starts or an election runs, and ends the long ones when the node
 * cannot serve them.
 */
export class OpenCalls {
  readonly #options: OpenCallOptions;
  readonly #service: NodeKvService;
  readonly #clock: Clock;
  /** Ends each stream that needs a leader. */
  readonly #needLeader = new Set<(error: EtcdError) => void>();
  /** Ends each stream and each wait for a lock. */
  readonly #open = new Map<(error: EtcdError) => void, MethodName>();
  #isStopping = false;
  /** Whether this process has once applied all that a leader had committed. */
  hasCaughtUp = false;
  #leaderSeenAt = Number.NEGATIVE_INFINITY;
  /** All calls share one wait for a new leader. */
  #election: Promise<unknown> | null = null;

  constructor(options: OpenCallOptions) {
    this.#options = options;
    this.#service = options.service;
    this.#clock = options.clock;
  }

  async endUnservedCalls(signal: AbortSignal): Promise<void> {
    for (; !signal.aborted; await sleep(this.#clock, TICK_MS, signal)) {
      if (this.#open.size > 0 && this.#isUnavailable) this.#endUnavailable();
      if (this.seesLeader() || this.#clock.now() - this.#leaderSeenAt <= LEADERLESS_MS) continue;
      const error = etcdError('noLeader');
      for (const end of [...this.#needLeader].slice(0, ENDED_AT_ONCE)) end(error);
    }
  }

  get #isUnavailable(): boolean {
    return (this.#service.servingError() ?? this.#service.stuckError()) !== null;
  }

  #endUnavailable(): void {
    let ended = 0;
    for (const [end, method] of this.#open) {
      const error = findUnavailable(this.#service, method);
      if (error === null) continue;
      end(error);
      ended += 1;
      if (ended === ENDED_AT_ONCE) return;
    }
  }

  /** Also notes the time if it does. */
  seesLeader(): boolean {
    if (this.#service.leader() === null) return false;
    this.#leaderSeenAt = this.#clock.now();
    return true;
  }

  /** Resolves when there is a leader, or when there has been none for ELECTION_WAIT_MS. */
  async waitForElection(): Promise<void> {
    const timeoutMs = this.#leaderSeenAt + ELECTION_WAIT_MS - this.#clock.now();
    if (timeoutMs <= 0) return;
    this.#election ??= poll(() => this.seesLeader() || this.#isStopping, {
      clock: this.#clock,
      timeoutMs,
    });
    await this.#election;
    this.#election = null;
  }

  /**
   * Waits until the node has caught up, or has turned out to be unable to. Resolves with false if
   * it is still starting.
   */
  async waitForStart(method: MethodName, timeoutMs: number): Promise<boolean> {
    // A lagging node does not refuse watches, and a new one would get old events.
    const sendsEvents = method === 'Watch' || method === 'Observe';
    const hasStarted = (): boolean =>
      this.hasCaughtUp ||
      this.#isUnavailable ||
      (!sendsEvents && this.#service.lagError() !== null);
    await poll(() => hasStarted() || this.#isStopping, { clock: this.#clock, timeoutMs });
    return hasStarted();
  }

  /**
   * etcd serves nothing until it has caught up, so a client that reconnects never gets "no leader",
   * which ends its watches, and a new watch gets no old events. Here a stream waits for a while,
   * and then fails with an error after which clients try again, also on other nodes.
   */
  async admitStream(method: MethodName): Promise<void> {
    if (!(await this.waitForStart(method, LEADERLESS_MS))) {
      throw ownError('unavailable', 'this node is starting, and has not caught up with a leader');
    }
    const error = findUnavailable(this.#service, method);
    if (error === null) return;
    await sleep(this.#clock, REFUSAL_DELAY_MS);
    throw error;
  }

  /**
   * Runs a call that may last for hours. Its signal aborts, with the error for the client as its
   * reason, when the client cancels, at the deadline, when the node stops or becomes unavailable,
   * and for a stream that needs a leader when that is lost.
   */
  async run<Result>(
    method: MethodName,
    call: Call,
    run: (ended: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    if (this.#isStopping) throw etcdError('stopped');
    if (call.isCancelled()) throw cancelledError();
    if (this.#open.size >= this.#options.maxStreams) {
      const detail = `the node has reached its limit of ${this.#options.maxStreams} streams (the sum of maxWatches and maxConnections)`;
      this.#options.log('warn', `${detail}: new streams are refused`);
      this.#options.overloads.refuse('streams');
      throw ownError('exhausted', detail);
    }

    const ended = new AbortController();
    const end = (error: EtcdError): void => ended.abort(error);
    this.#open.set(end, method);
    if (call.needsLeader && isStream(method)) this.#needLeader.add(end);
    call.onClose(() => end(cancelledError()));
    const leftMs = call.expiresAt - this.#clock.now();
    const cancelTimer = Number.isFinite(leftMs)
      ? this.#clock.after(leftMs, () => end(deadlineError()))
      : null;

    try {
      return await run(ended.signal);
    } finally {
      cancelTimer?.();
      this.#open.delete(end);
      this.#needLeader.delete(end);
      ended.abort(null);
    }
  }

  /**
   * Ends all streams and waits for locks, with an error after which clients try another node.
   * Waiters keep their keys.
   */
  stop(): void {
    this.#isStopping = true;
    const error = etcdError('stopped');
    for (const end of this.#open.keys()) end(error);
  }
}
