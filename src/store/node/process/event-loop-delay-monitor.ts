import { createHistogram } from 'node:perf_hooks';
import { LATE_PING_MS } from '../../replica/health.ts';

const WINDOW_MS = 10_000;
const RESOLUTION_MS = 20;

/**
 * Measures the delay of the event loop in windows of ten seconds. Node's `monitorEventLoopDelay` does not fit: a reset makes it
 * drop the interval that is under way, and with it a stall at the end of a window.
 */
export class EventLoopDelayMonitor {
  /** Nanoseconds between the samples of the current window. */
  readonly #histogram = createHistogram();
  readonly #timer: NodeJS.Timeout;
  #sampledAt = performance.now();
  #windowStartedAt = this.#sampledAt;
  #stalledMs = 0;
  #last = { p99Ms: 0, maxMs: 0 };

  constructor(windowMs: number = WINDOW_MS) {
    this.#timer = setInterval(() => this.#sample(windowMs), RESOLUTION_MS).unref();
  }

  /** The delay beyond the sampling interval: the larger values of the current and the last complete window. */
  delay(): { readonly p99Ms: number; readonly maxMs: number } {
    const running = this.#read();
    return { p99Ms: Math.max(running.p99Ms, this.#last.p99Ms), maxMs: Math.max(running.maxMs, this.#last.maxMs) };
  }

  /** The total time in which a ping would have waited long enough to be late. */
  get stalledMs(): number {
    return this.#stalledMs;
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #sample(windowMs: number): void {
    const now = performance.now();
    this.#histogram.record(Math.max(1, Math.round((now - this.#sampledAt) * 1e6)));
    this.#stalledMs += Math.max(0, now - this.#sampledAt - LATE_PING_MS);
    this.#sampledAt = now;
    if (now - this.#windowStartedAt < windowMs) return;
    this.#windowStartedAt = now;
    this.#last = this.#read();
    this.#histogram.reset();
  }

  #read(): { readonly p99Ms: number; readonly maxMs: number } {
    if (this.#histogram.count === 0) return { p99Ms: 0, maxMs: 0 };
    return { p99Ms: delayMs(this.#histogram.percentile(99)), maxMs: delayMs(this.#histogram.max) };
  }
}

function delayMs(nanoseconds: number): number {
  return Math.max(0, Math.round((nanoseconds / 1e6 - RESOLUTION_MS) * 10) / 10);
}
