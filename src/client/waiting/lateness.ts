import type { Clock } from '../../base/clock.ts';
import {
  type ClientDeadline,
  type DeadlineSource,
  hasTimedOut,
  TIMER_TOLERANCE_MS,
} from './deadline.ts';

/** Fewer may be health checks among calls that have more time. */
export const TIMEOUTS_IN_A_ROW = 8;

/**
 * The rule of giving way. Under lasting overload, each call would otherwise be sent just before its
 * end, and none would succeed. A queue reports how each call has ended after its turn, and asks
 * whether a call is late when others wait for that turn too. No call is late until several in a row
 * have run out of time.
 */
export class Lateness {
  readonly #clock: Clock;
  #timeouts = 0;
  /** The whole time that the last of those calls had. */
  #timeoutMs = 0;
  /** If a signal has ended that call, where its deadline came from. */
  #sourceBesideSignal: DeadlineSource | null = null;
  /** When a call has last run out of time or been late. The overload ends `#timeoutMs` later. */
  #overloadedAt = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  noteSuccess(): void {
    this.#timeouts = 0;
  }

  noteFailure(deadline: ClientDeadline): void {
    const hasSignalTimedOut = hasTimedOut(deadline.signal);
    const hasDeadlinePassed = !deadline.cancelled && deadline.remainingMs <= TIMER_TOLERANCE_MS;
    if (!hasSignalTimedOut && !hasDeadlinePassed) return;

    this.#timeouts += 1;
    if (this.#timeouts < TIMEOUTS_IN_A_ROW) return;

    const now = this.#clock.now();
    this.#timeoutMs = hasSignalTimedOut ? now - deadline.signalSeenAt : deadline.totalMs;
    this.#sourceBesideSignal = hasSignalTimedOut ? deadline.source : null;
    this.#overloadedAt = now;
  }

  /** Whether the call is late, and so lets the newest pass. A late call prolongs the overload. */
  givesWay(deadline: ClientDeadline): boolean {
    const now = this.#clock.now();
    if (now - this.#overloadedAt > this.#timeoutMs) return false;

    const isLate =
      deadline.remainingMs < Math.min(this.#timeoutMs, deadline.totalMs) / 2 ||
      this.#isSignalLate(deadline, now);
    if (isLate) this.#overloadedAt = now;
    return isLate;
  }

  /** For a queue in which no call may pass. A burst is spared, since all of it would fail. */
  mustFail(deadline: ClientDeadline): boolean {
    return !deadline.isInBurst && deadline.remainingMs > 0 && this.givesWay(deadline);
  }

  /** A signal does not tell its time. One that has long outlived the others is of another kind. */
  #isSignalLate({ signal, signalSeenAt, source }: ClientDeadline, now: number): boolean {
    if (signal === null || source !== this.#sourceBesideSignal) return false;

    const ageMs = now - signalSeenAt;
    return ageMs > this.#timeoutMs / 2 && ageMs <= 1.5 * this.#timeoutMs;
  }
}
