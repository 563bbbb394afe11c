/**
 * Latencies of benchmark operations in milliseconds, kept in Node's histogram: constant memory, and
 * no percentile more than 1 % too high.
 */
import { createHistogram } from 'node:perf_hooks';
import { clamp } from '../../base/numbers.ts';

const NS_PER_MS = 1_000_000;
/**
 * Longest benchmark latency that is recorded exactly, in nanoseconds: one hour. A longer one is
 * recorded as one hour.
 */
const MAX_NS = 3_600_000 * NS_PER_MS;

export class LatencyHistogram {
  readonly #nanoseconds = createHistogram({ lowest: 1, highest: MAX_NS, figures: 2 });
  #maxMs = 0;

  record(ms: number, times: number = 1): void {
    const ns = clamp(Math.ceil(ms * NS_PER_MS), 1, MAX_NS);
    for (let i = 0; i < times; i += 1) this.#nanoseconds.record(ns);
    this.#maxMs = Math.max(this.#maxMs, ms);
  }

  get count(): number {
    return this.#nanoseconds.count;
  }

  get max(): number {
    return this.#maxMs;
  }

  get mean(): number {
    return this.count === 0 ? 0 : this.#nanoseconds.mean / NS_PER_MS;
  }

  /**
   * The latency in milliseconds that `fraction` of all operations did not exceed; 0 if nothing was
   * recorded.
   */
  percentile(fraction: number): number {
    if (this.count === 0) return 0;
    return Math.min(
      this.#maxMs,
      this.#nanosecondsAt(Math.max(1, Math.ceil(fraction * this.count))) / NS_PER_MS,
    );
  }

  /** Counts the latencies in each of `cells` logarithmic steps from the smallest to the largest. */
  shape(cells: number): readonly { readonly upTo: number; readonly count: number }[] {
    if (this.count === 0) return [];
    const min = this.#nanosecondsAt(1);
    const greatest = this.#nanosecondsAt(this.count);
    const steps = greatest === min ? 1 : cells;
    let before = 0;
    return Array.from({ length: steps }, (_, i) => {
      const upTo = i === steps - 1 ? greatest : min * (greatest / min) ** ((i + 1) / steps);
      const total = this.#countUpTo(upTo);
      const count = total - before;
      before = total;
      return { upTo: upTo / NS_PER_MS, count };
    });
  }

  /**
   * The recorded latency with this rank, in nanoseconds. Ranks go from 1 for the shortest to
   * `count` for the longest.
   */
  #nanosecondsAt(rank: number): number {
    return this.#nanoseconds.percentile((100 * rank) / this.count);
  }

  #countUpTo(nanoseconds: number): number {
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if (this.#nanosecondsAt(middle) <= nanoseconds) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}
