/**
 * A node's clock with injected errors: it runs at a wrong rate, and its wall clock has an offset.
 */
import { asMillis, asWallClockTime, type Millis, type WallClockTime } from '../../../base/brand.ts';
import type { ClockFaultEffect } from '../../../protocol/fault/plan.ts';
import type { CancelFunction, ReplicaClock } from '../../replica/ports.ts';

interface Timer {
  /** Time at which the timer fires, as the faulty clock shows it. */
  readonly due: number;
  readonly run: () => void;
  cancel: CancelFunction;
}

export class FaultyClock implements ReplicaClock {
  readonly #inner: ReplicaClock;
  readonly #timers = new Set<Timer>();
  #rate = 1;
  #offsetMs = 0;
  /**
   * The time of this clock when the machine's showed `#since`. It never runs backwards, even if its
   * rate changes.
   */
  #base: number;
  #since: number;

  constructor(inner: ReplicaClock) {
    this.#inner = inner;
    this.#base = inner.now();
    this.#since = this.#base;
  }

  now(): Millis {
    return asMillis(this.#base + (this.#inner.now() - this.#since) * this.#rate);
  }

  wallTime(): WallClockTime {
    return asWallClockTime(this.#inner.wallTime() + this.#offsetMs);
  }

  after(delay: Millis, run: () => void): CancelFunction {
    const timer: Timer = { due: this.now() + delay, run, cancel: () => {} };
    this.#timers.add(timer);
    this.#arm(timer);
    return () => {
      timer.cancel();
      this.#timers.delete(timer);
    };
  }

  soon(run: () => void): void {
    this.#inner.soon(run);
  }

  /** Sets the injected errors of the clock. Running timers follow the new rate too. */
  set({ rate, offsetMs }: ClockFaultEffect): void {
    this.#offsetMs = offsetMs;
    if (rate === this.#rate) return;
    this.#base = this.now();
    this.#since = this.#inner.now();
    this.#rate = rate;
    for (const timer of this.#timers) {
      timer.cancel();
      this.#arm(timer);
    }
  }

  #arm(timer: Timer): void {
    const delay = Math.max(0, timer.due - this.now()) / this.#rate;
    timer.cancel = this.#inner.after(asMillis(delay), () => {
      this.#timers.delete(timer);
      timer.run();
    });
  }
}
