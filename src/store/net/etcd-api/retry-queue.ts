const TICK_MS = 20;
/** Every call is woken after this time, so that it notices its deadline. */
const MAX_WAIT_MS = 1_000;

/**
 * Holds the calls that the leader had no room for. Each call that succeeds has made room, and wakes the call that has waited
 * longest. While none succeeds, a timer wakes one call at a time, because each attempt encodes its request again.
 */
export class RetryQueue {
  readonly #waiting: { readonly since: number; readonly wake: () => void }[] = [];
  #timer: NodeJS.Timeout | undefined;
  /** When a call last succeeded, as a value of `performance.now()`. */
  succeededAt = Number.NEGATIVE_INFINITY;

  wait(): Promise<void> {
    return new Promise((wake) => {
      this.#waiting.push({ since: performance.now(), wake });
      this.#timer ??= setInterval(() => this.#tick(), TICK_MS).unref();
    });
  }

  noteSuccess(): void {
    this.succeededAt = performance.now();
    this.#wakeOne();
  }

  #wakeOne(): void {
    this.#waiting.shift()?.wake();
  }

  #tick(): void {
    this.#wakeOne();
    const overdue = performance.now() - MAX_WAIT_MS;
    while ((this.#waiting[0]?.since ?? overdue) < overdue) this.#wakeOne();
    if (this.#waiting.length > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }
}
