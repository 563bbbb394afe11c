/** Finds out whether a program keeps more for its unfinished calls than the client counts. */

/** Each result is a share of the heap. */
export interface HeapGauge {
  measureUsed(): number;
  /** Leaves out garbage. The result rises only at a full collection. */
  measureLive(): number;
  shareOf(bytes: number): number;
}

/** Measuring the heap for every call would make a burst slower. */
const CALLS_PER_SAMPLE = 64;

/**
 * Follows the part of the heap that the counted bytes of the calls do not explain. A cache that was
 * there before the calls leaves that part level, whereas a document for each call makes it grow.
 */
export class HeapGrowth {
  readonly #heap: HeapGauge;
  #waitingCalls = 0;
  #lowestUncounted = Number.POSITIVE_INFINITY;
  #live = 0;
  #growthPerCall = 0;

  constructor(heap: HeapGauge) {
    this.#heap = heap;
  }

  noteWaitingCall(countedBytes: number): void {
    if (this.#waitingCalls++ % CALLS_PER_SAMPLE !== 0) return;

    const uncounted = this.#heap.measureUsed() - this.#heap.shareOf(countedBytes);
    this.#lowestUncounted = Math.min(this.#lowestUncounted, uncounted);
  }

  /**
   * Returns the share of the heap that an average call keeps besides its counted bytes. `live` stems
   * from the last collection, so it is compared with the calls that were unfinished when it was new.
   */
  measurePerCall(live: number, countedBytes: number, calls: number): number {
    if (live !== this.#live) {
      const uncounted = live - this.#heap.shareOf(countedBytes);
      this.#live = live;
      this.#growthPerCall = (uncounted - this.#lowestUncounted) / calls;
    }
    return this.#growthPerCall;
  }
}
