import type { Pauses } from './pauses.ts';

/**
 * Estimates how long a call needs after its turn, from the latest calls of the present queue. Calls
 * that have sat out an election or an outage say nothing about that.
 */
export class CallDuration {
  readonly #pauses: Pauses;
  #ms = 0;
  #suspectedMs = 0;
  #succeededAt = Number.NEGATIVE_INFINITY;

  constructor(pauses: Pauses) {
    this.#pauses = pauses;
  }

  get ms(): number {
    return this.#ms;
  }

  /** Until there is an estimate, a guess from calls that an outage may have delayed. */
  get suspectedMs(): number {
    return this.#ms === 0 ? this.#suspectedMs : 0;
  }

  /** Call it when calls begin to wait. A queue that giving way has just emptied continues. */
  restart(now: number): void {
    if (now - this.#pauses.answeredAt < this.#ms) return;

    this.#ms = 0;
    this.#suspectedMs = 0;
    this.#pauses.noteNewQueue(now);
  }

  /** A write that began at once may then have waited for its number, behind thousands of others. */
  noteSuccess(begunAt: number, now: number, hasWaited: boolean): void {
    const isTypical = hasWaited && begunAt >= this.#pauses.resumedAt;
    if (isTypical) this.#ms = now - begunAt;
    this.#suspectedMs = isTypical ? 0 : 2 * (now - begunAt);
    this.#succeededAt = now;
  }

  /** If the cluster answers and yet no call succeeds, their turns come too late. */
  noteTimeout(begunAt: number, now: number): void {
    if (this.#succeededAt > begunAt) return;

    const { answeredAt, resumedAt } = this.#pauses;
    const isAnswering = begunAt >= resumedAt && answeredAt > begunAt;
    if (isAnswering) this.#ms = Math.max(this.#ms, now - begunAt);
    this.#suspectedMs = now - begunAt;
  }
}
