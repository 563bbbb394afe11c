import type { Clock } from '../../base/clock.ts';
import { LIMITS } from '../../base/limits.ts';
import type { ClientDeadline } from './deadline.ts';
import { LongestDuration } from './longest-duration.ts';
import type { Pace, PaceMark } from './pace.ts';

/** Fewer timeouts may come from a health check among calls that have more time. */
const MIN_TIMEOUTS = 64;
/** Timers fire late in a busy program, so two times count as equal within this share. */
const TOLERANCE = 0.9;

/**
 * Learns after how long the signals of a backlog's calls time out, which an `AbortSignal` does not
 * tell. It learns only in an overload, since giving way gains nothing in an outage or behind a
 * burst. It assumes nothing while calls with a signal wait longer and succeed, and nothing about
 * the calls of a burst. The backlog reports each call, success and failure, and when it has become
 * empty.
 */
export class SignalTimeouts {
  readonly #pace: Pace;
  readonly #successfulWaits = new LongestDuration();
  /** When each signal has first come with a call. A signal of the whole program is soon old. */
  readonly #firstSeen = new WeakMap<AbortSignal, PaceMark>();
  #timeoutMs = 0;
  #count = 0;
  /** How many of those calls had a `deadlineMs` too. */
  #countWithDeadline = 0;
  #failedAt = Number.NEGATIVE_INFINITY;

  constructor(pace: Pace) {
    this.#pace = pace;
  }

  get areKnown(): boolean {
    return this.#count >= MIN_TIMEOUTS;
  }

  noteCall({ signal }: ClientDeadline, clock: Clock): void {
    if (signal === null || this.#firstSeen.has(signal)) return;
    this.#firstSeen.set(signal, this.#pace.mark(clock.now()));
  }

  noteSuccess({ isInBurst, signal }: ClientDeadline, waitedMs: number, now: number): void {
    if (signal === null || isInBurst) return;
    this.#successfulWaits.add(waitedMs, now);
    if (isLonger(waitedMs, this.#timeoutMs)) this.#forget();
  }

  noteFailure(deadline: ClientDeadline, now: number): void {
    const { signal } = deadline;
    const mark = this.#markOf(deadline);
    if (signal === null || mark === undefined) return;

    this.#failedAt = now;
    if (signal.reason?.name !== 'TimeoutError' || !this.#pace.isOverloadedSince(mark, now)) return;

    const ageMs = now - mark.at;
    if (isLonger(this.#successfulWaits.msSince(mark.at), ageMs)) return;

    // A signal that many calls share counts once.
    this.#firstSeen.delete(signal);
    this.#count += 1;
    if (deadline.source === 'call') this.#countWithDeadline += 1;
    this.#timeoutMs = ageMs;
  }

  /** A backlog is also empty if all its calls have just failed, which does not end an overload. */
  noteEmpty(now: number): void {
    if (now - this.#failedAt >= this.#timeoutMs) this.#forget();
  }

  /**
   * Whether the call has used half of its probable time, while the cluster has fallen further
   * behind. A signal that has outlived that time is of another kind. The built-in deadline caps the
   * time, since it runs too while no call succeeds.
   */
  isRunningOut(deadline: ClientDeadline, now: number): boolean {
    // Beside a call's own deadline, a signal usually serves to cancel it.
    if (deadline.source === 'call' && this.#countWithDeadline < MIN_TIMEOUTS) return false;

    const mark = this.areKnown ? this.#markOf(deadline) : undefined;
    if (mark === undefined || !this.#pace.hasFallenBehindSince(mark)) return false;

    const ageMs = now - mark.at;
    if (isLonger(ageMs, this.#timeoutMs)) return false;
    return 2 * ageMs > Math.min(this.#timeoutMs, LIMITS.requestDeadlineMs);
  }

  #forget(): void {
    this.#count = 0;
    this.#countWithDeadline = 0;
  }

  #markOf({ isInBurst, signal }: ClientDeadline): PaceMark | undefined {
    return signal === null || isInBurst ? undefined : this.#firstSeen.get(signal);
  }
}

const isLonger = (ms: number, thanMs: number): boolean => TOLERANCE * ms > thanMs;
