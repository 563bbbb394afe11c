/**
 * A moving average of an amount per second. Each amount is spread over the time since the last, so
 * one burst counts little.
 */
export class RecentRate {
  #perSecond = 0;
  #updatedAt: number;

  constructor(now: number) {
    this.#updatedAt = now;
  }

  /** As of the last `add`. */
  get perSecond(): number {
    return this.#perSecond;
  }

  get updatedAt(): number {
    return this.#updatedAt;
  }

  add(now: number, amount: number): void {
    this.#perSecond = (this.#perSecond + amount) / (1 + Math.max(0, now - this.#updatedAt) / 1_000);
    this.#updatedAt = now;
  }
}
