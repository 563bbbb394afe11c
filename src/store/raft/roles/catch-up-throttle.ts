/**
 * Lets clients' writes win over followers that catch up. A wider window may take bandwidth from the
 * other followers, and the link to one follower does not show that. So the leader times its
 * commits, and windows stay wide only while commits take about as long as they do with the basic
 * windows.
 *
 * `RaftLeader` reports each proposal and commit, and one write at a time is timed. send-window.ts
 * passes each window to `limit`.
 */
import type { LogIndex, Millis } from '../../../base/brand.ts';
import { clamp } from '../../../base/numbers.ts';

/** On average, commits may take this many times as long as usual. */
const TOLERANCE = 1.1;
const PERIOD_MS = 200;
/**
 * With this exponent, windows grow by about half in each period in which commits take their usual
 * time.
 */
const GAIN = 4;
/**
 * The lowest factor for the windows. A factor below 1 shrinks no window. It delays the next
 * attempt, which makes up for the last one.
 */
const MIN_FACTOR = 1 / 8;
const MAX_STEP = 2;
const USUAL_WEIGHT = 1 / 2;
/**
 * The throttle stops limiting after about this long without a commit: either no client writes, or
 * the writes wait for the follower that catches up.
 */
const IDLE_MS = 1_000;

export class CatchUpThrottle {
  #timed: { readonly index: LogIndex; readonly proposedAt: Millis } | null = null;
  #period = { endsAt: 0, writes: 0, totalMs: 0, usedFactor: 1 };
  #wasWidened = false;
  /** The mean time of a commit while no window is widened. */
  #usualMs: number | null = null;
  #maxFactor = 1;
  #idleAt = 0;

  /** Returns how much of the `wanted` window a follower gets, which is never less than `basic`. */
  limit(now: Millis, basic: number, wanted: number): number {
    const allowed = now >= this.#idleAt ? wanted : Math.min(wanted, basic * this.#maxFactor);
    this.#period.usedFactor = Math.max(this.#period.usedFactor, allowed / basic);
    return Math.max(basic, Math.floor(allowed));
  }

  onProposed(now: Millis, index: LogIndex): void {
    this.#timed ??= { index, proposedAt: now };
  }

  onCommitted(now: Millis, commitIndex: LogIndex): void {
    if (this.#timed === null || commitIndex < this.#timed.index) return;

    const commitMs = now - this.#timed.proposedAt;
    this.#timed = null;
    this.#idleAt = now + IDLE_MS + 2 * commitMs;

    this.#period.writes += 1;
    this.#period.totalMs += commitMs;
    if (now >= this.#period.endsAt) this.#endPeriod(now);
  }

  #endPeriod(now: Millis): void {
    const { totalMs, usedFactor, writes } = this.#period;
    const meanMs = Math.max(1, totalMs / writes);
    this.#period = {
      endsAt: now + Math.max(PERIOD_MS, 2 * meanMs),
      writes: 0,
      totalMs: 0,
      usedFactor: 1,
    };

    // What a wide window has queued still delays the writes of the next period.
    const isUsual = usedFactor === 1 && !this.#wasWidened;
    this.#wasWidened = usedFactor > 1;
    if (isUsual) {
      this.#usualMs = USUAL_WEIGHT * meanMs + (1 - USUAL_WEIGHT) * (this.#usualMs ?? meanMs);
    }
    if (this.#usualMs === null) return;

    const step = ((TOLERANCE * this.#usualMs) / meanMs) ** GAIN;
    this.#maxFactor = clamp(
      Math.min(this.#maxFactor, usedFactor) * step,
      MIN_FACTOR,
      MAX_STEP * usedFactor,
    );
  }
}
