import type { Clock } from '../../base/clock.ts';
import type { ClientDeadline } from '../waiting/deadline.ts';

/**
 * A pause that the calls of one client wait out together. Writes that an overloaded node has
 * refused then return as one batch. With a pause each, they would return one by one, and each would
 * need a call and a log entry of its own.
 */
export class SharedPause {
  readonly #clock: Clock;
  #latest = { endsAt: Number.NEGATIVE_INFINITY, ended: Promise.resolve() };

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Joins the running pause if at least half of `pauseMs` is left of it, and begins a new one
   * otherwise.
   */
  async wait(deadline: ClientDeadline, pauseMs: number): Promise<void> {
    const now = this.#clock.now();
    if (this.#latest.endsAt - now < pauseMs / 2) {
      const ended = new Promise<void>((resolve) => void this.#clock.inBackground(pauseMs, resolve));
      this.#latest = { endsAt: now + pauseMs, ended };
    }
    await deadline.within(this.#latest.ended);
  }
}
