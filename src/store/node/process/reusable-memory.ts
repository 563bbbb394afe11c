/**
 * Estimates how much of the process's memory is free for new data. Values live in buffers outside V8's heap. When those are
 * collected, the allocator keeps most of their memory for later buffers, so the system still counts it as used. The free part is
 * therefore what the buffers have lost since their peak, less what the process has given back to the system since then.
 */
export class ReusableMemory {
  #peakBufferBytes = 0;
  #usedAtPeakBytes = 0;
  #leastUsedBytes = 0;

  /** Takes a measurement of the system's counter and of all buffers, and returns how many of the counted bytes are free. */
  measure(usedBytes: number, bufferBytes: number): number {
    this.#leastUsedBytes = Math.min(this.#leastUsedBytes, usedBytes);
    const freedBytes = this.#peakBufferBytes - bufferBytes;
    const returnedBytes = this.#usedAtPeakBytes - this.#leastUsedBytes;
    if (freedBytes > returnedBytes) return freedBytes - returnedBytes;
    this.#peakBufferBytes = bufferBytes;
    this.#usedAtPeakBytes = usedBytes;
    this.#leastUsedBytes = usedBytes;
    return 0;
  }
}
