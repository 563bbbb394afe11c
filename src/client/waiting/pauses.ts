import { LongestDuration } from './longest-duration.ts';

/**
 * Records the pauses between the cluster's answers while calls wait. An election or an outage is an
 * unusual pause, whereas the pauses of a slow link recur.
 */
export class Pauses {
  readonly #longest = new LongestDuration();
  #answeredAt = Number.NEGATIVE_INFINITY;
  #longestOfQueueMs = 0;
  #resumedAt = Number.NEGATIVE_INFINITY;

  get answeredAt(): number {
    return this.#answeredAt;
  }

  /** When the present queue has formed, or its latest unusual pause has ended. */
  get resumedAt(): number {
    return this.#resumedAt;
  }

  noteNewQueue(now: number): void {
    this.#longestOfQueueMs = 0;
    this.#resumedAt = now;
  }

  noteAnswer(now: number): void {
    this.#longest.add(now - this.#answeredAt, now);

    // The first pause of a queue begins when the queue forms.
    const pauseMs = now - Math.max(this.#answeredAt, this.#resumedAt);
    if (pauseMs > 2 * this.#longestOfQueueMs) this.#resumedAt = now;
    this.#longestOfQueueMs = Math.max(this.#longestOfQueueMs, pauseMs);
    this.#answeredAt = now;
  }

  /** Includes a pause that still lasts. */
  longestMsSince(time: number, now: number): number {
    return Math.max(this.#longest.msSince(time), now - this.#answeredAt);
  }
}
