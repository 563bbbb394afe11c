import type { CancelTimer, Clock } from './clock.ts';

/**
 * Runs callbacks in the order in which they were added, none before its time. Their delays overlap,
 * like those on a wire.
 */
export class DelayQueue {
  /** The sum of the sizes that wait. */
  bytes = 0;
  readonly #clock: Clock;
  readonly #onResize: ((addedBytes: number) => void) | undefined;
  readonly #items: {
    readonly dueAt: number;
    readonly bytes: number;
    readonly deliver: () => void;
  }[] = [];
  #cancelTimer: CancelTimer | undefined;

  constructor(clock: Clock, onResize?: (addedBytes: number) => void) {
    this.#clock = clock;
    this.#onResize = onResize;
  }

  get length(): number {
    return this.#items.length;
  }

  add(delayMs: number, bytes: number, deliver: () => void): void {
    this.#count(bytes);
    if (this.#items.push({ dueAt: this.#clock.now() + delayMs, bytes, deliver }) === 1) {
      this.#schedule();
    }
  }

  release(until: number = Number.POSITIVE_INFINITY): void {
    for (
      let first = this.#items[0];
      first !== undefined && first.dueAt <= until;
      first = this.#items[0]
    ) {
      this.#items.shift();
      this.#count(-first.bytes);
      first.deliver();
    }
    this.#schedule();
  }

  clear(): void {
    this.#items.length = 0;
    this.#count(-this.bytes);
    this.#schedule();
  }

  #count(bytes: number): void {
    this.bytes += bytes;
    this.#onResize?.(bytes);
  }

  #schedule(): void {
    this.#cancelTimer?.();
    const [first] = this.#items;
    if (first === undefined) return;
    this.#cancelTimer = this.#clock.after(
      Math.max(1, Math.ceil(first.dueAt - this.#clock.now())),
      () => this.release(this.#clock.now()),
    );
  }
}
