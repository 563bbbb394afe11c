/**
 * Estimates how long a call needs after its turn, from the latest calls of the present queue. Calls
 * that have sat out an election or an outage say nothing about that. They end after an unusual pause
 * of the cluster's answers, whereas the pauses of a slow link recur.
 */
export class CallDuration {
  #ms = 0;
  #suspectedMs = 0;
  #succeededAt = Number.NEGATIVE_INFINITY;
  #answeredAt = Number.NEGATIVE_INFINITY;
  #longestPauseMs = 0;
  /** When the queue has formed, or the latest unusual pause has ended. */
  #resumedAt = Number.NEGATIVE_INFINITY;

  get ms(): number {
    return this.#ms;
  }

  /** Until there is an estimate, a guess from calls that an outage may have delayed. */
  get suspectedMs(): number {
    return this.#ms === 0 ? this.#suspectedMs : 0;
  }

  /** Call it when calls begin to wait. A queue that giving way has just emptied continues. */
  restart(now: number): void {
    if (now - this.#answeredAt < this.#ms) return;

    this.#ms = 0;
    this.#suspectedMs = 0;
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

  /** A write that began at once may then have waited for its number, behind thousands of others. */
  noteSuccess(begunAt: number, now: number, hasWaited: boolean): void {
    const isTypical = hasWaited && begunAt >= this.#resumedAt;
    if (isTypical) this.#ms = now - begunAt;
    this.#suspectedMs = isTypical ? 0 : 2 * (now - begunAt);
    this.#succeededAt = now;
  }

  /** If the cluster answers and yet no call succeeds, their turns come too late. */
  noteTimeout(begunAt: number, now: number): void {
    if (this.#succeededAt > begunAt) return;

    const isAnswering = begunAt >= this.#resumedAt && this.#answeredAt > begunAt;
    if (isAnswering) this.#ms = Math.max(this.#ms, now - begunAt);
    this.#suspectedMs = now - begunAt;
  }
}
