/**
 * Estimates how long a call needs after its turn, from the latest calls of the present queue. Calls
 * that have sat out an election or an outage say nothing about that. They end after an unusual pause
 * of the cluster's answers, whereas the pauses of a slow link recur.
 */
export class CallDuration {
  #ms = 0;
  #isStalled = false;
  #succeededAt = Number.NEGATIVE_INFINITY;
  #answeredAt = Number.NEGATIVE_INFINITY;
  #longestPauseMs = 0;
  /** When the queue has formed, or the latest unusual pause has ended. */
  #resumedAt = Number.NEGATIVE_INFINITY;

  get ms(): number {
    return this.#ms;
  }

  /** Whether a call has had its turn and timed out, and none has succeeded since that turn. */
  get isStalled(): boolean {
    return this.#isStalled;
  }

  /** Call it when calls begin to wait. */
  restart(now: number): void {
    this.#ms = 0;
    this.#isStalled = false;
    this.#answeredAt = now;
    this.#resumedAt = now;
    this.#longestPauseMs = 0;
  }

  noteAnswer(now: number): void {
    const pauseMs = now - this.#answeredAt;
    if (pauseMs > 2 * this.#longestPauseMs) this.#resumedAt = now;
    this.#longestPauseMs = Math.max(this.#longestPauseMs, pauseMs);
    this.#answeredAt = now;
  }

  noteSuccess(begunAt: number, now: number): void {
    this.#isStalled = false;
    this.#succeededAt = now;
    if (begunAt >= this.#resumedAt) this.#ms = now - begunAt;
  }

  /** If the cluster answers and yet no call succeeds, their turns come too late. */
  noteTimeout(begunAt: number, now: number): void {
    if (this.#succeededAt > begunAt) return;
    this.#isStalled = true;

    const ranMs = now - begunAt;
    const isAnswering = begunAt >= this.#resumedAt && now - this.#answeredAt < ranMs / 2;
    if (isAnswering) this.#ms = Math.max(this.#ms, ranMs);
  }
}
