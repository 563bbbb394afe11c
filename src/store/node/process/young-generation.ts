/**
 * Keeps room for V8's young generation. A forced collection shrinks it to about 1 MiB, and under
 * load it doubles again within a second. If a limit of the process refuses that memory, V8 ends the
 * process. So the memory that it has given up is not free for keys, and it is collected before a
 * doubling that would not fit.
 */

/**
 * A larger reserve would make a node with little data refuse writes. Beyond it, the generation is
 * collected instead.
 */
const MAX_RESERVE_SHARE = 1 / 4;
/** Room for the objects that the same collection moves to the old generation. */
const SLACK_BYTES = 4 * 2 ** 20;

export class YoungGeneration {
  #bytes = 0;
  #peakBytes = 0;
  #hasGrown = false;

  /** Takes a measurement of its size. */
  measure(bytes: number): void {
    if (bytes !== this.#bytes) this.#hasGrown = bytes > this.#bytes;
    this.#bytes = bytes;
    this.#peakBytes = Math.max(this.#peakBytes, bytes);
  }

  /** The memory that it has given up, and will take back under the same load. */
  reserveBytes(limitBytes: number): number {
    return Math.max(0, Math.min(this.#peakBytes, MAX_RESERVE_SHARE * limitBytes) - this.#bytes);
  }

  /**
   * Whether to collect now, because its next doubling would not fit. That is true only once for
   * each growth.
   */
  mustShrink(freeBytes: number): boolean {
    const isDue =
      this.#hasGrown && this.#bytes > SLACK_BYTES && freeBytes < this.#bytes + SLACK_BYTES;
    if (isDue) this.#hasGrown = false;
    return isDue;
  }
}
