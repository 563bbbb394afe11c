import { type Clock, sleep } from '../../../base/clock.ts';
import type { OverloadCounter } from '../../../base/overload-counter.ts';
import { poll } from '../../../base/wait.ts';
import type { NodeKvService } from '../api/service.ts';
import type { NetworkLogger } from '../rpc/rpc-handler.ts';
import type { Call } from './call.ts';
import { cancelledError, deadlineError, type EtcdError, etcdError, ownError } from './errors.ts';

const TICK_MS = 50;
export const LEADERLESS_MS = 3_000;
/** A follower of etcd believes in a dead leader for this long, so its clients do not expect "no leader" any sooner. */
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

/** Holds calls back while the node starts or an election runs, and ends the long ones when the leader is lost or the node stops. */
export class OpenCalls {
  readonly #options: OpenCallOptions;
  readonly #service: NodeKvService;
  readonly #clock: Clock;
  /** Ends each stream that needs a leader. */
  readonly #needLeader = new Set<(error: EtcdError) => void>();
  /** Ends each stream and each wait for a lock. */
  readonly #open = new Set<(error: EtcdError) => void>();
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

  async endLeaderlessStreams(signal: AbortSignal): Promise<void> {
    for (; !signal.aborted; await sleep(this.#clock, TICK_MS, signal)) {
      if (this.seesLeader() || this.#clock.now() - this.#leaderSeenAt <= LEADERLESS_MS) continue;
      const error = etcdError('noLeader');
      for (const end of [...this.#needLeader].slice(0, ENDED_AT_ONCE)) end(error);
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
    this.#election ??= poll(() => this.seesLeader() || this.#isStopping, { clock: this.#clock, timeoutMs });
    await this.#election;
    this.#election = null;
  }

  /** Resolves with false if the node is still starting, or has stopped serving, after `timeoutMs`. */
  async waitUntilReady(timeoutMs: number): Promise<boolean> {
    const isReady = (): boolean => this.hasCaughtUp && this.#service.servingError() === null;
    await poll(() => isReady() || this.#isStopping, { clock: this.#clock, timeoutMs });
    return isReady();
  }

  /**
   * Runs a call that may last for hours. Its signal aborts, with the error for the client as its reason, when the client cancels,
   * at the deadline, when the node stops, and with `needsLeader` when the leader is lost.
   */
  async run<Result>(call: Call, needsLeader: boolean, run: (ended: AbortSignal) => Promise<Result>): Promise<Result> {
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
    this.#open.add(end);
    if (needsLeader) this.#needLeader.add(end);
    call.onClose(() => end(cancelledError()));
    const leftMs = call.expiresAt - this.#clock.now();
    const cancelTimer = Number.isFinite(leftMs) ? this.#clock.after(leftMs, () => end(deadlineError())) : null;
    try {
      return await run(ended.signal);
    } finally {
      cancelTimer?.();
      this.#open.delete(end);
      this.#needLeader.delete(end);
      ended.abort(null);
    }
  }

  /** Ends all streams and waits for locks, with an error after which clients try another node. Waiters keep their keys. */
  stop(): void {
    this.#isStopping = true;
    const error = etcdError('stopped');
    for (const end of this.#open) end(error);
  }
}
