/**
 * Keeps calls waiting before they cost the client or a node any work. A write that waits here has
 * no sequence number, so its failure is definite. docs/decisions/0028-waiting-calls.md explains the
 * three rules: admission (`Allowance`), turns (`Line`) and giving way (`#judgeTurn`).
 */
import type { CancelTimer } from '../../base/clock.ts';
import { RpcError } from '../../base/errors.ts';
import { WINDOW } from '../../store/wire/session-numbers.ts';
import { closedError, failInNextTurn, gaveWayError, toAbortError } from '../call-errors.ts';
import type { Runtime } from '../runtime.ts';
import { Allowance } from './allowance.ts';
import { CallDuration } from './call-duration.ts';
import { estimateCallBytes } from './call-memory.ts';
import type { ClientDeadline, QueueProgress } from './deadline.ts';
import { LANES, type Lane, Line, type Spot } from './line.ts';
import { Pace } from './pace.ts';
import { Pauses } from './pauses.ts';
import { SignalTimeouts } from './signal-timeouts.ts';

export interface BacklogOptions {
  readonly runtime: Runtime;
  /** A backlog that has both counts as one of writes. */
  readonly kind: 'read' | 'write';
  /** The allowance of each lane, if it is not the usual one. */
  readonly allowedCalls?: number;
  /** How many calls may run at once. */
  readonly limit: () => number;
  /** An ordinary call that waits begins only once fewer ordinary calls than this run. */
  readonly refillLimit?: () => number;
  /** The reasons why nodes cannot be reached, for the error of a call that was never sent. */
  readonly failures: () => readonly string[];
  /** Called when a call has left the backlog, with whatever outcome. */
  readonly onEnd?: () => void;
}

/** A search for late calls reads all that wait, so it pauses for a millisecond for this many. */
const CHECKS_PER_MS = 1_000;

type WaitEnd = 'turn' | 'late' | 'gave-way' | 'closed';

/** A burst has 100,000 of these, so a waiting call has no timer and no suspended function. */
interface Waiter {
  readonly deadline: ClientDeadline;
  readonly calledAt: number;
  readonly bytes: number;
  readonly work: () => Promise<unknown>;
  readonly resolve: (spot: Spot<Waiter>) => void;
  stopListening: (() => void) | null;
  end: WaitEnd | null;
}

/**
 * A caller hands its work to `run`. Each call resumes in a reaction to a promise of its own, so it
 * keeps its async context, by which `explore` tells the calls of a program apart.
 */
export class Backlog implements QueueProgress {
  advancedAt = Number.NEGATIVE_INFINITY;
  readonly #options: BacklogOptions;
  readonly #line = new Line<Waiter>();
  readonly #allowances: Readonly<Record<Lane, Allowance>>;
  readonly #pauses = new Pauses();
  readonly #pace = new Pace(this.#pauses);
  readonly #callDuration = new CallDuration(this.#pauses);
  /** Only for writes, since a read that is sent too late leaves nothing in doubt. */
  readonly #signalTimeouts: SignalTimeouts | null;
  #running = 0;
  #runningUrgent = 0;
  /** The calls that have not begun, which a new one must not overtake. */
  #waiting = 0;
  /** When the newest call has begun to wait. */
  #lastCalledAt = 0;
  /** One timer serves all waiting calls. */
  #timerAt = Number.POSITIVE_INFINITY;
  #cancelTimer: CancelTimer = () => {};

  constructor(options: BacklogOptions) {
    const { allowedCalls, kind, runtime } = options;
    const allow = (): Allowance => new Allowance(runtime, kind, allowedCalls);
    this.#options = options;
    this.#allowances = [allow(), allow(), allow()];
    this.#signalTimeouts = kind === 'write' ? new SignalTimeouts(this.#pace) : null;
  }

  /** The calls that have had their turn and have not ended. */
  get running(): number {
    return this.#running;
  }

  get waiting(): number {
    return this.#waiting;
  }

  /** Calls `work` at the call's turn. `isAllowed` can extend the allowance of its lane. */
  run<T>(
    params: unknown,
    deadline: ClientDeadline,
    isUrgent: boolean,
    work: () => Promise<T>,
    isAllowed?: () => boolean,
  ): Promise<T> {
    const { runtime } = this.#options;
    const bytes = estimateCallBytes(params);
    const lane = this.#laneOf(deadline, isUrgent);
    const allowance = this.#allowances[lane];
    this.#pace.noteCall();
    this.#signalTimeouts?.noteCall(deadline, runtime.clock);
    if (this.#canBeginAtOnce()) {
      allowance.take(bytes);
      this.#count(lane, 1);
      return this.#perform(work, bytes, lane, null);
    }

    if (!allowance.admits(bytes, isUrgent, isAllowed)) {
      // A loop that repeats a refused call must not keep the calls ahead of it from finishing.
      return failInNextTurn(runtime.clock, runtime.callMemory.explainRefusal());
    }

    allowance.take(bytes);
    const { promise, resolve } = Promise.withResolvers<Spot<Waiter>>();
    const calledAt = runtime.clock.now();
    const waiter = { deadline, calledAt, bytes, work, resolve, stopListening: null, end: null };
    if (this.#line.firstSpot === null) this.#callDuration.restart(calledAt);
    const spot = this.#line.add(waiter, lane);
    this.#waiting += 1;
    this.#lastCalledAt = calledAt;
    spot.item.stopListening = deadline.onCancel(() => this.#endWait(spot, 'late'));
    this.#scheduleCheck(deadline.remainingMs, calledAt);

    const result = promise.then(this.#resume) as Promise<T>;
    this.refill();
    return result;
  }

  /** Fails all calls that wait. */
  close(): void {
    for (const spot of this.#line) this.#endWait(spot, 'closed');
  }

  /** Gives waiting calls their turn. Call it when `refillLimit` has grown. */
  refill(): void {
    for (let spot = this.#nextTurn(); spot !== null; spot = this.#nextTurn()) {
      this.#endWait(spot, this.#judgeTurn(spot.item));
    }
  }

  /** A write that has then waited in the key order asks this again at its turn there. */
  isSignalRunningOut(deadline: ClientDeadline): boolean {
    return this.#signalTimeouts?.isRunningOut(deadline, this.#lastCalledAt) === true;
  }

  /** If all writes come too late, only their cancellations show that the cluster answers. */
  noteAnswer(now: number): void {
    this.#pauses.noteAnswer(now);
  }

  /** Ordinary writes share one lane, which keeps the order of each key. */
  #laneOf({ isInBurst }: ClientDeadline, isUrgent: boolean): Lane {
    if (isUrgent) return LANES.step;
    return isInBurst && this.#options.kind === 'read' ? LANES.burst : LANES.single;
  }

  /**
   * Writes beyond those in flight usually wait further on. They wait here if they may have to give
   * way, or to be refused.
   */
  #canBeginAtOnce(): boolean {
    const { limit, runtime } = this.#options;
    if (this.#waiting > 0 || this.#running >= limit()) return false;
    if (this.#signalTimeouts?.areKnown === true) return false;
    return this.#running < WINDOW || !runtime.callMemory.isShortOfHeap();
  }

  #nextTurn(): Spot<Waiter> | null {
    const { limit, refillLimit = limit } = this.#options;
    const spot = this.#line.firstSpot;
    if (spot === null || this.#running >= limit()) return null;

    const newest = this.#line.lastOf(spot.lane) ?? spot;
    if (this.#letsPass(spot.item, newest.item)) return newest;

    const runningOrdinary = this.#running - this.#runningUrgent;
    return runningOrdinary < refillLimit() ? spot : this.#line.firstOf(LANES.step);
  }

  /**
   * A slow link and an outage look alike until a new call has succeeded. Meanwhile a read that may
   * be too late lets one with more time pass. A write cannot, since it must keep its order.
   */
  #letsPass(first: Waiter, newest: Waiter): boolean {
    const { suspectedMs } = this.#callDuration;
    if (suspectedMs === 0 || this.#options.kind === 'write') return false;

    const leftMs = first.deadline.remainingIn(this);
    return leftMs <= suspectedMs && leftMs < newest.deadline.remainingIn(this);
  }

  #endWait(spot: Spot<Waiter>, end: WaitEnd): void {
    const waiter = spot.item;
    this.#line.remove(spot);
    if (end === 'turn') this.#count(spot.lane, 1);
    waiter.stopListening?.();
    waiter.end = end;
    waiter.resolve(spot);

    if (this.#line.firstSpot === null) this.#noteEmpty();
  }

  #noteEmpty(): void {
    this.#signalTimeouts?.noteEmpty(this.#options.runtime.clock.now());
    this.#cancelTimer();
    this.#timerAt = Number.POSITIVE_INFINITY;
  }

  readonly #resume = ({ item, lane }: Spot<Waiter>): Promise<unknown> => {
    const { bytes, deadline, end, work } = item;
    this.#waiting -= 1;
    if (end === 'turn') return this.#perform(work, bytes, lane, item);

    this.#signalTimeouts?.noteFailure(deadline, this.#options.runtime.clock.now());
    this.#leave(bytes, lane);
    if (end === 'closed') throw closedError();
    throw end === 'gave-way' ? gaveWayError() : this.#neverSent(deadline);
  };

  /** `waiter` is null if the call has not waited. */
  async #perform<T>(
    work: () => Promise<T>,
    bytes: number,
    lane: Lane,
    waiter: Waiter | null,
  ): Promise<T> {
    const { clock } = this.#options.runtime;
    const begunAt = clock.now();
    try {
      const result = await work();
      this.#pace.noteSuccess();
      if (this.#waiting > 0) this.#noteProgress(waiter, begunAt);
      return result;
    } catch (error) {
      if (waiter !== null) this.#noteFailure(waiter.deadline, begunAt);
      throw error;
    } finally {
      this.#count(lane, -1);
      this.refill();
      this.#leave(bytes, lane);
    }
  }

  #noteProgress(waiter: Waiter | null, begunAt: number): void {
    const now = this.#options.runtime.clock.now();
    this.advancedAt = now;
    this.noteAnswer(now);
    this.#callDuration.noteSuccess(begunAt, now, waiter !== null);
    if (waiter === null) return;

    this.#signalTimeouts?.noteSuccess(waiter.deadline, begunAt - waiter.calledAt, now);
  }

  #noteFailure(deadline: ClientDeadline, begunAt: number): void {
    const now = this.#options.runtime.clock.now();
    this.#signalTimeouts?.noteFailure(deadline, now);

    const isTimeout = deadline.remainingMs === 0 && !deadline.cancelled;
    if (isTimeout) this.#callDuration.noteTimeout(begunAt, now);
  }

  #count(lane: Lane, change: number): void {
    this.#running += change;
    if (lane === LANES.step) this.#runningUrgent += change;
  }

  #leave(bytes: number, lane: Lane): void {
    this.#allowances[lane].free(bytes);
    this.#options.onEnd?.();
  }

  #scheduleCheck(delayMs: number, now: number): void {
    if (now + delayMs >= this.#timerAt) return;
    this.#cancelTimer();
    this.#timerAt = now + delayMs;
    this.#cancelTimer = this.#options.runtime.clock.after(Math.ceil(delayMs), this.#failLateCalls);
  }

  readonly #failLateCalls = (): void => {
    this.#timerAt = Number.POSITIVE_INFINITY;
    let nextMs = Number.POSITIVE_INFINITY;
    for (const spot of this.#line) {
      const leftMs = spot.item.deadline.remainingIn(this);
      if (leftMs === 0) this.#endWait(spot, 'late');
      else nextMs = Math.min(nextMs, leftMs);
    }

    const pauseMs = Math.max(nextMs, this.#waiting / CHECKS_PER_MS);
    this.#scheduleCheck(pauseMs, this.#options.runtime.clock.now());
  };

  /**
   * Under lasting overload, every call would otherwise be sent just before its deadline, and none
   * would succeed. A call gives up its turn only to much later ones, so the calls of one burst use
   * all the time that they have.
   */
  #judgeTurn({ calledAt, deadline }: Waiter): WaitEnd {
    if (deadline.remainingIn(this) === 0) return 'late';
    if (this.isSignalRunningOut(deadline)) return 'gave-way';

    const leadMs = this.#lastCalledAt - calledAt;
    const callMs = deadline.source === 'built-in' ? 0 : this.#callDuration.ms;
    const neededMs = Math.min(2 * callMs, 4 * leadMs);
    return deadline.remainingMs > neededMs ? 'turn' : 'gave-way';
  }

  #neverSent(deadline: ClientDeadline): RpcError {
    const cause = 'It waited for earlier calls of this client.';
    if (deadline.cancelled) {
      const detail = `The call was cancelled before it was sent. ${cause}`;
      return toAbortError(new RpcError('NO_QUORUM', { detail }));
    }

    const why = ['Time ran out before the call was sent.', cause];
    const failures = this.#options.failures().join('; ');
    return new RpcError(deadline.sawProgressOf(this) ? 'OVERLOADED' : 'NO_QUORUM', {
      detail: [...why, failures].filter(Boolean).join(' '),
    });
  }
}
