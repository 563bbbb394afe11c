import { createHistogram } from 'node:perf_hooks';
import { RecentMaximum } from '../../../base/recent-maximum.ts';
import { LATE_PING_MS } from '../../../protocol/status/health.ts';
import type { MemberStatus } from '../../../protocol/status/status.ts';

const WINDOW_MS = 10_000;
const RESOLUTION_MS = 20;
/**
 * The interval while the loop is idle and punctual. Each sample wakes the process, which is a large
 * part of its cost then.
 */
const IDLE_INTERVAL_MS = 100;
/** The loop counts as idle once it has been neither late nor busy for this long. */
const IDLE_AFTER_MS = 1_000;
/** Timers of an idle loop fire within this time. */
const PUNCTUAL_MS = 10;
/** An idle loop works for less than this share of an interval. */
const IDLE_ACTIVE_SHARE = 0.3;

interface LoopTimes {
  readonly nowMs: number;
  /** The total time that the loop has spent outside of waiting for events. */
  readonly activeMs: number;
}

const readLoopTimes = (): LoopTimes => ({
  nowMs: performance.now(),
  activeMs: performance.eventLoopUtilization().active,
});

/**
 * Measures the delay of the event loop in windows of ten seconds. Node's `monitorEventLoopDelay`
 * does not fit: a reset makes it drop the interval that is under way, and with it a stall at the
 * end of a window.
 */
export class EventLoopDelayMonitor {
  /** Nanoseconds between the samples of the current window. */
  readonly #histogram = createHistogram();
  readonly #recent = new RecentMaximum();
  readonly #windowMs: number;
  readonly #readTimes: () => LoopTimes;
  #timer: NodeJS.Timeout;
  #intervalMs = RESOLUTION_MS;
  #sampled: LoopTimes;
  #windowStartedAt: number;
  /** The time of the last sample that was late, or that ended a busy interval. */
  #disturbedAt: number;
  #stalledMs = 0;
  #last = { p99Ms: 0, maxMs: 0 };

  constructor(windowMs: number = WINDOW_MS, readTimes: () => LoopTimes = readLoopTimes) {
    this.#windowMs = windowMs;
    this.#readTimes = readTimes;
    this.#sampled = readTimes();
    this.#disturbedAt = this.#sampled.nowMs;
    this.#windowStartedAt = this.#sampled.nowMs;
    this.#timer = this.#startTimer();
  }

  /**
   * The delay beyond the sampling interval: the larger values of the current and the last complete
   * window.
   */
  delay(): MemberStatus['loopDelay'] {
    const running = this.#read();
    return {
      p99Ms: Math.max(running.p99Ms, this.#last.p99Ms),
      maxMs: Math.max(running.maxMs, this.#last.maxMs),
      recentMaxMs: delayMs((this.#recent.read(this.#sampled.nowMs) ?? 0) * 1e6),
    };
  }

  /** The total time in which a ping would have waited long enough to be late. */
  get stalledMs(): number {
    return this.#stalledMs;
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  #startTimer(): NodeJS.Timeout {
    return setTimeout(() => this.#sample(), this.#intervalMs).unref();
  }

  #sample(): void {
    const times = this.#readTimes();
    const lateMs = times.nowMs - this.#sampled.nowMs - this.#intervalMs;
    const activeMs = times.activeMs - this.#sampled.activeMs;

    // A long turn may begin and end within an idle interval. Only the active time shows its length
    // then.
    const gapMs = Math.max(RESOLUTION_MS + lateMs, activeMs);
    this.#record(gapMs);
    this.#recent.add(gapMs, times.nowMs);

    // An idle interval stands for several punctual samples, so that the percentile keeps its
    // meaning.
    for (let ms = RESOLUTION_MS; ms < this.#intervalMs; ms += RESOLUTION_MS) {
      this.#record(RESOLUTION_MS);
    }

    this.#sampled = times;
    if (lateMs > PUNCTUAL_MS || activeMs > IDLE_ACTIVE_SHARE * this.#intervalMs) {
      this.#disturbedAt = times.nowMs;
    }

    this.#intervalMs =
      times.nowMs - this.#disturbedAt > IDLE_AFTER_MS ? IDLE_INTERVAL_MS : RESOLUTION_MS;
    this.#timer = this.#startTimer();
    if (times.nowMs - this.#windowStartedAt < this.#windowMs) return;

    this.#windowStartedAt = times.nowMs;
    this.#last = this.#read();
    this.#histogram.reset();
  }

  #record(gapMs: number): void {
    this.#histogram.record(Math.max(1, Math.round(gapMs * 1e6)));
    this.#stalledMs += Math.max(0, gapMs - LATE_PING_MS);
  }

  #read(): { readonly p99Ms: number; readonly maxMs: number } {
    if (this.#histogram.count === 0) return { p99Ms: 0, maxMs: 0 };
    return { p99Ms: delayMs(this.#histogram.percentile(99)), maxMs: delayMs(this.#histogram.max) };
  }
}

function delayMs(nanoseconds: number): number {
  return Math.max(0, Math.round((nanoseconds / 1e6 - RESOLUTION_MS) * 10) / 10);
}
