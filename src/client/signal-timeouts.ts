import type { Clock } from '../base/clock.ts';
import { LIMITS } from '../base/limits.ts';
import type { ClientDeadline } from './deadline.ts';

/** Fewer timeouts may come from a health check among calls that have more time. */
const MIN_TIMEOUTS = 64;
/** Timers fire late in a busy program, so two times count as equal within this share. */
const TOLERANCE = 0.9;

/**
 * Learns after how long the signals of a backlog's calls time out, which an `AbortSignal` does not
 * tell. It assumes nothing if calls with a signal have waited longer and succeeded, and nothing
 * about a burst. The backlog reports each call, success and failure, and when it has become empty.
 */
export class SignalTimeouts {
  /** When each signal has first come with a call. A signal of the whole program is soon old. */
  readonly #firstSeenAt = new WeakMap<AbortSignal, number>();
  #timeoutMs = 0;
  #count = 0;
  /** How many of those calls had a `deadlineMs` too. */
  #countWithDeadline = 0;
  #longestSuccessfulWaitMs = 0;
  #failedAt = Number.NEGATIVE_INFINITY;

  get areKnown(): boolean {
    return this.#count >= MIN_TIMEOUTS && this.#fitsSuccesses(this.#timeoutMs);
  }

  noteCall({ signal }: ClientDeadline, clock: Clock): void {
    if (signal === null || this.#firstSeenAt.has(signal)) return;
    this.#firstSeenAt.set(signal, clock.now());
  }

  noteSuccess({ isInBurst, signal }: ClientDeadline, waitedMs: number): void {
    if (signal === null || isInBurst) return;
    this.#longestSuccessfulWaitMs = Math.max(this.#longestSuccessfulWaitMs, waitedMs);
  }

  noteFailure(deadline: ClientDeadline, now: number): void {
    const { signal } = deadline;
    const ageMs = this.#ageOf(deadline, now);
    if (signal === null || ageMs === null) return;

    this.#failedAt = now;
    if (signal.reason?.name !== 'TimeoutError' || !this.#fitsSuccesses(ageMs)) return;

    // A signal that many calls share counts once.
    this.#firstSeenAt.delete(signal);
    this.#count += 1;
    if (deadline.source === 'call') this.#countWithDeadline += 1;
    this.#timeoutMs = ageMs;
  }

  /** A backlog is also empty if all its calls have just failed, which does not end an overload. */
  noteEmpty(now: number): void {
    if (now - this.#failedAt < this.#timeoutMs) return;
    this.#count = 0;
    this.#countWithDeadline = 0;
    this.#longestSuccessfulWaitMs = 0;
  }

  /**
   * Whether the call has used half of its probable time. A signal that has outlived that time is
   * of another kind. The built-in deadline caps the time, since it runs too while no call succeeds.
   */
  isRunningOut(deadline: ClientDeadline, now: number): boolean {
    // Beside a call's own deadline, a signal usually serves to cancel it.
    if (deadline.source === 'call' && this.#countWithDeadline < MIN_TIMEOUTS) return false;

    const ageMs = this.areKnown ? this.#ageOf(deadline, now) : null;
    if (ageMs === null || TOLERANCE * ageMs > this.#timeoutMs) return false;
    return 2 * ageMs > Math.min(this.#timeoutMs, LIMITS.requestDeadlineMs);
  }

  #fitsSuccesses(timeoutMs: number): boolean {
    return timeoutMs >= TOLERANCE * this.#longestSuccessfulWaitMs;
  }

  #ageOf({ isInBurst, signal }: ClientDeadline, now: number): number | null {
    const seenAt = signal === null || isInBurst ? undefined : this.#firstSeenAt.get(signal);
    return seenAt === undefined ? null : now - seenAt;
  }
}
