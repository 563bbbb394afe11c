/** Holds client requests until this node knows a leader. One timer checks for all of them, at this interval in milliseconds. */
const POLL_MS = 10;

interface Waiter {
  readonly until: number;
  readonly done: (found: boolean) => void;
}

export class LeaderWaitQueue {
  readonly #isKnown: () => boolean;
  #waiters: Waiter[] = [];
  #timer: NodeJS.Timeout | null = null;

  constructor(isKnown: () => boolean) {
    this.#isKnown = isKnown;
  }

  /** Resolves with true once a leader is known, or false at `until`. Never at once, so a retry loop cannot block. */
  wait(until: number): Promise<boolean> {
    return new Promise((resolve) => {
      this.#waiters.push({ until, done: resolve });
      this.#timer ??= setInterval(() => this.#poll(), POLL_MS);
    });
  }

  #poll(): void {
    const now = performance.now();
    const known = this.#isKnown();
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const waiter of waiters) {
      if (waiter.until <= now) waiter.done(false);
      else if (known) waiter.done(true);
      else this.#waiters.push(waiter);
    }
    if (this.#waiters.length > 0 || this.#timer === null) return;
    clearInterval(this.#timer);
    this.#timer = null;
  }
}
