/**
 * Estimates how much of the process's memory is free for new data. Values live in buffers outside
 * V8's heap. When those are collected, the allocator keeps most of their memory for later buffers,
 * so the system still counts it as used. The free part is therefore what the buffers have lost
 * since their peak, less what the process has given back to the system since then.
 */

/**
 * Free memory may be too fragmented for new values. If the process still grows this near to its
 * limit, none counts as free.
 */
const MARGIN_SHARE = 0.05;
/** A snapshot and a large delete need this much, however small the limit is. */
const MIN_MARGIN_BYTES = 24 * 2 ** 20;

export class ReusableMemory {
  #peakBufferBytes = 0;
  #usedAtPeakBytes = 0;
  #leastUsedBytes = 0;

  /**
   * Takes a measurement of the system's counter and of all buffers, and returns how many of the
   * counted bytes are free.
   */
  measure(
    usedBytes: number,
    bufferBytes: number,
    limitBytes: number = Number.MAX_SAFE_INTEGER,
  ): number {
    const isNearLimit =
      limitBytes - usedBytes <= Math.max(MIN_MARGIN_BYTES, MARGIN_SHARE * limitBytes);
    this.#leastUsedBytes = Math.min(this.#leastUsedBytes, usedBytes);
    const freedBytes = this.#peakBufferBytes - bufferBytes;
    const returnedBytes = this.#usedAtPeakBytes - this.#leastUsedBytes;
    if (freedBytes > returnedBytes) return isNearLimit ? 0 : freedBytes - returnedBytes;
    this.#peakBufferBytes = bufferBytes;
    this.#usedAtPeakBytes = usedBytes;
    this.#leastUsedBytes = usedBytes;
    return 0;
  }
}
