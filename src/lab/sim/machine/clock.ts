/**
 * The clocks of one simulated machine: a monotonic clock that can run at a wrong rate and leap
 * ahead, and a wall clock that can be set.
 */
import { asMillis, asWallClockTime, type Millis, type WallClockTime } from '../../../base/brand.ts';
import type { CancelFunction } from '../../../store/replica/ports.ts';
import type { EventQueue } from './event-queue.ts';

const EPOCH_MS = 1_700_000_000_000;

/** The rate of a stopped clock. With 0, its timers would have no time in the queue. */
const STOPPED_RATE = 1e-6;

/**
 * A period in which a simulated monotonic clock ran at one rate. At virtual time `since` it showed
 * `base`.
 */
interface ClockPeriod {
  readonly since: number;
  readonly base: number;
  readonly rate: number;
}

interface Timer {
  readonly dueAt: number;
  /** Number of changes of the simulated clock before the timer was set. */
  readonly clockChanges: number;
  readonly fire: () => void;
  cancel: CancelFunction;
}

export class SimClock {
  readonly #queue: EventQueue;
  #rate = 1;
  /**
   * The simulated monotonic clock showed `#base` at virtual time `#since`. Its later times are
   * computed from these.
   */
  #base: number;
  #since = 0;
  #wallOffsetMs = 0;
  readonly #earlier: ClockPeriod[] = [];
  readonly #timers = new Set<Timer>();

  constructor(queue: EventQueue, startMs: number) {
    this.#queue = queue;
    this.#base = startMs;
  }

  now(): Millis {
    return asMillis(this.#base + (this.#queue.now - this.#since) * this.#rate);
  }

  counted(from: number, to: number): number {
    return this.#at(to) - this.#at(from);
  }

  /** How far this clock has run ahead since the virtual time `from`. Running slow takes nothing off. */
  gainedSince(from: number): number {
    const periods = [...this.#earlier, { since: this.#since, base: this.#base, rate: this.#rate }];
    let gainedMs = 0;
    for (const [at, { base, rate, since }] of periods.entries()) {
      const next = periods[at + 1];
      const until = next?.since ?? this.#queue.now;
      if (until < from) continue;

      const leapMs = next === undefined ? 0 : next.base - (base + (until - since) * rate);
      gainedMs += Math.max(0, rate - 1) * (until - Math.max(since, from)) + Math.max(0, leapMs);
    }
    return gainedMs;
  }

  wallTime(): WallClockTime {
    return asWallClockTime(Math.floor(EPOCH_MS + this.now() + this.#wallOffsetMs));
  }

  /** Virtual time that passes while this simulated clock counts `localMs`. */
  virtual(localMs: number): number {
    return localMs / this.#rate;
  }

  after(localMs: number, run: () => void): CancelFunction {
    const fire = (): void => {
      this.#timers.delete(timer);
      run();
    };

    const cancel = this.#queue.after(this.virtual(localMs), fire);
    const timer: Timer = {
      dueAt: this.now() + localMs,
      clockChanges: this.#earlier.length,
      fire,
      cancel,
    };

    this.#timers.add(timer);
    return () => {
      this.#timers.delete(timer);
      timer.cancel();
    };
  }

  /**
   * Ends the faults of the simulated monotonic clock: it runs at the correct rate, and timers that
   * are set fire on time.
   */
  heal(): void {
    if (this.#rate !== 1) this.setRate(1);
    this.#resetTimers();
  }

  /**
   * Moves the monotonic clock ahead together with its timers, as if this time had passed here
   * alone.
   */
  skip(ms: number): void {
    this.leap(ms);
    this.jump(-ms);
    this.#resetTimers();
  }

  /** Stops the monotonic clock and its timers until the returned function is called. */
  stop(): () => void {
    const rate = this.#rate;
    const change = (to: number): void => {
      this.setRate(to);
      this.#resetTimers();
    };
    change(STOPPED_RATE);
    return () => change(rate);
  }

  #resetTimers(): void {
    for (const timer of this.#timers) {
      if (timer.clockChanges === this.#earlier.length) continue;
      timer.cancel();
      timer.cancel = this.#queue.after(this.virtual(timer.dueAt - this.now()), timer.fire);
    }
  }

  /**
   * Timers that are already set keep their virtual time, so by this clock they fire early or late.
   */
  setRate(rate: number): void {
    this.#rebase(this.now());
    this.#rate = rate;
  }

  leap(ms: number): void {
    this.#rebase(this.now() + ms);
  }

  jump(ms: number): void {
    this.#wallOffsetMs += ms;
  }

  #at(time: number): number {
    const current: ClockPeriod = { since: this.#since, base: this.#base, rate: this.#rate };
    const { base, rate, since } =
      time >= this.#since
        ? current
        : (this.#earlier.findLast((each) => each.since <= time) ?? current);
    return base + (time - since) * rate;
  }

  #rebase(base: number): void {
    this.#earlier.push({ since: this.#since, base: this.#base, rate: this.#rate });
    this.#base = base;
    this.#since = this.#queue.now;
  }
}
