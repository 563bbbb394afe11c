import type { CancelTimer, Clock } from '../../../base/clock.ts';

const TICK_MS = 20;
/** Every call is woken after this time, so that it notices its deadline. */
const MAX_WAIT_MS = 1_000;

/**
 * Holds the calls that the leader had no room for. Each call that succeeds has made room, and wakes
 * the call that has waited longest. While none succeeds, a timer wakes one call at a time, because
 * each attempt encodes its request again.
 */
export class RetryQueue {
  readonly #waiting: { readonly since: number; readonly wake: () => void }[] = [];
  readonly #clock: Clock;
  #cancelTicks: CancelTimer | undefined;
  /** When a call last succeeded, as a value of `clock.now()`. */
  succeededAt = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  wait(): Promise<void> {
    return new Promise((wake) => {
      this.#waiting.push({ since: this.#clock.now(), wake });
      this.#cancelTicks ??= this.#clock.every(TICK_MS, () => this.#tick());
    });
  }

  noteSuccess(): void {
    this.succeededAt = this.#clock.now();
    this.#wakeOne();
  }

  #wakeOne(): void {
    this.#waiting.shift()?.wake();
  }

  #tick(): void {
    this.#wakeOne();
    const overdue = this.#clock.now() - MAX_WAIT_MS;
    while ((this.#waiting[0]?.since ?? overdue) < overdue) this.#wakeOne();
    if (this.#waiting.length > 0) return;
    this.#cancelTicks?.();
    this.#cancelTicks = undefined;
  }
}
