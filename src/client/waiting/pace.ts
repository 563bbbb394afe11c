import type { Pauses } from './pauses.ts';

/** The state of a `Pace` at some time, to compare with later. */
export interface PaceMark {
  readonly at: number;
  readonly calls: number;
  readonly successes: number;
}

/**
 * Compares how fast a program makes calls with how fast they succeed. Calls wait long in an
 * overload, in an outage and behind a burst, and this comparison tells those apart.
 */
export class Pace {
  readonly #pauses: Pauses;
  #calls = 0;
  #successes = 0;

  constructor(pauses: Pauses) {
    this.#pauses = pauses;
  }

  noteCall(): void {
    this.#calls += 1;
  }

  noteSuccess(): void {
    this.#successes += 1;
  }

  mark(now: number): PaceMark {
    return { at: now, calls: this.#calls, successes: this.#successes };
  }

  /** A burst that was made before the mark does not count, however long it takes. */
  hasFallenBehindSince(mark: PaceMark): boolean {
    return this.#calls - mark.calls > this.#successes - mark.successes;
  }

  /**
   * Whether the cluster would have fallen behind even without the longest pause of its answers. That
   * pause counts twice, since the cluster needs time to recover from it.
   */
  isOverloadedSince(mark: PaceMark, now: number): boolean {
    const pauseMs = this.#pauses.longestMsSince(mark.at, now);
    const answeringShare = 1 - (2 * pauseMs) / (now - mark.at);
    return answeringShare * (this.#calls - mark.calls) > this.#successes - mark.successes;
  }
}
