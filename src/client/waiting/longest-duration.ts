interface Entry {
  readonly endedAt: number;
  readonly ms: number;
}

/** Tells the longest of the durations that have ended since any given time. */
export class LongestDuration {
  /** Only the durations that are longer than all later ones, oldest first. */
  readonly #entries: Entry[] = [];

  add(durationMs: number, now: number): void {
    // Whole milliseconds bound the number of entries.
    const ms = Math.floor(durationMs);
    if (ms === 0) return;

    this.#entries.length = this.#entries.findLastIndex((entry) => entry.ms > ms) + 1;
    this.#entries.push({ endedAt: now, ms });
  }

  msSince(time: number): number {
    return this.#entries.find(({ endedAt }) => endedAt > time)?.ms ?? 0;
  }
}
