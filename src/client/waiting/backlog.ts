/**
 * Keeps calls waiting before they cost the client or a node any work. A write that waits here has
 * no sequence number, so its failure is definite. docs/decisions/0028-waiting-calls.md explains the
 * three rules: admission (`Allowance`), turns (`Line`) and giving way (`Lateness`).
 */
import type { CancelTimer } from '../../base/clock.ts';
import { RpcError } from '../../base/errors.ts';
import { closedError, toAbortError } from '../call-errors.ts';
import type { Runtime } from '../runtime.ts';
import { Allowance } from './allowance.ts';
import { BYTES_PER_CALL, estimateCallBytes } from './call-memory.ts';
import type { ClientDeadline, QueueProgress } from './deadline.ts';
import { Lateness } from './lateness.ts';
import { LANES, type Lane, Line, type Spot } from './line.ts';

export interface BacklogOptions {
  readonly runtime: Runtime;
  /** Whether calls must begin in their order. Their `work` then lets newer ones pass late ones. */
  readonly isOrdered: boolean;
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

/**
 * A late call of an ordered backlog begins `aside`. It takes its place in the order but no room, so
 * the backlog moves on to newer calls, which can then pass it.
 */
type WaitEnd = 'turn' | 'aside' | 'expired' | 'closed';

interface AcceptedCall {
  readonly deadline: ClientDeadline;
  readonly allowance: Allowance;
  readonly bytes: number;
  readonly work: () => Promise<unknown>;
}

/** A burst has 100,000 of these, so a waiting call has no timer and no suspended function. */
interface Waiter extends AcceptedCall {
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
  readonly lateness: Lateness;
  readonly #options: BacklogOptions;
  readonly #line = new Line<Waiter>();
  readonly #allowances: Readonly<Record<Lane, Allowance>>;
  #running = 0;
  #runningUrgent = 0;
  #runningAside = 0;
  /** The calls that have not begun, which a new one must not overtake. */
  #waiting = 0;
  /** One timer serves all waiting calls. */
  #timerAt = Number.POSITIVE_INFINITY;
  #cancelTimer: CancelTimer = () => {};

  constructor(options: BacklogOptions) {
    const allow = (): Allowance => new Allowance(options.runtime);
    this.lateness = new Lateness(options.runtime.clock);
    this.#options = options;
    this.#allowances = [allow(), allow(), allow()];
  }

  /** The calls that have had their turn and have not ended. */
  get running(): number {
    return this.#running + this.#runningAside;
  }

  get waiting(): number {
    return this.#waiting;
  }

  /** Calls `work` at the call's turn. */
  run<T>(
    params: unknown,
    deadline: ClientDeadline,
    isUrgent: boolean,
    work: () => Promise<T>,
  ): Promise<T> {
    const { isOrdered, limit, runtime } = this.#options;
    const { isInBurst } = deadline;
    const bytes = estimateCallBytes(params);

    // Large values count as bulk too, so that an upload gets no small call refused.
    const isBulk = isInBurst || bytes > 2 * BYTES_PER_CALL;
    const allowance = this.#allowances[laneOf(isUrgent, isBulk)];
    const isStepOfAcceptedBurst = isInBurst && deadline.isAccepted;
    if (allowance.isFull && !isStepOfAcceptedBurst) return allowance.refuse();

    allowance.take(bytes);
    deadline.isAccepted = true;

    // Ordinary writes share one lane, which keeps the order of each key.
    const lane = laneOf(isUrgent, isInBurst && !isOrdered);
    if (this.#waiting === 0 && this.#running < limit()) {
      this.#count(lane, 1);
      return this.#perform({ allowance, bytes, deadline, work }, lane) as Promise<T>;
    }

    const { promise, resolve } = Promise.withResolvers<Spot<Waiter>>();
    const waiter = { deadline, allowance, bytes, work, resolve, stopListening: null, end: null };
    const spot = this.#line.add(waiter, lane);
    this.#waiting += 1;
    spot.item.stopListening = deadline.onCancel(() => this.#endWait(spot, 'expired'));
    this.#scheduleCheck(deadline.remainingMs, runtime.clock.now());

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
    for (let first = this.#nextTurn(); first !== null; first = this.#nextTurn()) {
      if (!this.#givesWay(first)) this.#giveTurn(first);
      else if (this.#options.isOrdered) this.#endWait(first, 'aside');
      else this.#giveTurn(this.#line.lastOf(first.lane) ?? first);
    }
  }

  #givesWay({ item: { deadline }, next }: Spot<Waiter>): boolean {
    return next !== null && deadline.remainingIn(this) > 0 && this.lateness.givesWay(deadline);
  }

  #giveTurn(spot: Spot<Waiter>): void {
    this.#endWait(spot, spot.item.deadline.remainingIn(this) > 0 ? 'turn' : 'expired');
  }

  #nextTurn(): Spot<Waiter> | null {
    const { limit, refillLimit = limit } = this.#options;
    const spot = this.#line.firstSpot;
    if (spot === null || this.#running >= limit()) return null;

    const runningOrdinary = this.#running - this.#runningUrgent;
    return runningOrdinary < refillLimit() ? spot : this.#line.firstOf(LANES.step);
  }

  #endWait(spot: Spot<Waiter>, end: WaitEnd): void {
    const waiter = spot.item;
    this.#line.remove(spot);
    if (end === 'turn') this.#count(spot.lane, 1);
    if (end === 'aside') this.#count('aside', 1);
    waiter.stopListening?.();
    waiter.end = end;
    waiter.resolve(spot);

    if (this.#line.firstSpot !== null) return;
    this.#cancelTimer();
    this.#timerAt = Number.POSITIVE_INFINITY;
  }

  readonly #resume = ({ item, lane }: Spot<Waiter>): Promise<unknown> => {
    this.#waiting -= 1;
    if (item.end === 'turn') return this.#perform(item, lane);
    if (item.end === 'aside') return this.#perform(item, 'aside');

    this.#leave(item);
    throw item.end === 'closed' ? closedError() : this.#neverSent(item.deadline);
  };

  async #perform(call: AcceptedCall, lane: Lane | 'aside'): Promise<unknown> {
    try {
      const result = await call.work();
      this.lateness.noteSuccess();
      if (this.#waiting > 0) this.advancedAt = this.#options.runtime.clock.now();
      return result;
    } catch (error) {
      this.lateness.noteFailure(call.deadline);
      throw error;
    } finally {
      this.#count(lane, -1);
      this.refill();
      this.#leave(call);
    }
  }

  #count(lane: Lane | 'aside', change: number): void {
    if (lane === 'aside') this.#runningAside += change;
    else this.#running += change;
    if (lane === LANES.step) this.#runningUrgent += change;
  }

  #leave({ allowance, bytes }: AcceptedCall): void {
    allowance.free(bytes);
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
      if (leftMs === 0) this.#endWait(spot, 'expired');
      else nextMs = Math.min(nextMs, leftMs);
    }

    const pauseMs = Math.max(nextMs, this.#waiting / CHECKS_PER_MS);
    this.#scheduleCheck(pauseMs, this.#options.runtime.clock.now());
  };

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

function laneOf(isUrgent: boolean, isBulk: boolean): Lane {
  if (isUrgent) return LANES.step;
  return isBulk ? LANES.burst : LANES.single;
}
