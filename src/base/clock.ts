/**
 * Time and timers as a value, so that the same code runs on a real machine and in the simulator.
 */
import { asMillis, asWallClockTime, type Millis, type WallClockTime } from './brand.ts';
import { pause, setLongTimeout } from './wait.ts';

/** Cancels a timer. It does nothing if the timer has fired. */
export type CancelTimer = () => void;

export interface Clock {
  /** Monotonic time. */
  now(): Millis;
  wallTime(): WallClockTime;
  /** Accepts any delay, Infinity included. */
  after(delayMs: number, run: () => void): CancelTimer;
  /** Like `after`, but the timer does not keep the process alive. */
  inBackground(delayMs: number, run: () => void): CancelTimer;
  /** Repeats `run`. The timer does not keep the process alive. */
  every(intervalMs: number, run: () => void): CancelTimer;
  /** Calls `run` after the event loop has served the sockets that are ready. */
  nextTurn(run: () => void): void;
}

export const realClock: Clock = {
  now: () => asMillis(performance.now()),
  wallTime: () => asWallClockTime(Date.now()),
  after: (delayMs, run) => setLongTimeout(run, delayMs),
  inBackground: (delayMs, run) => {
    const timer = setTimeout(run, delayMs).unref();
    return () => clearTimeout(timer);
  },
  every: (intervalMs, run) => {
    const timer = setInterval(run, intervalMs).unref();
    return () => clearInterval(timer);
  },
  nextTurn: (run) => void setImmediate(run),
};

/** Resolves after `ms` on this clock, or as soon as `signal` is aborted. */
export function sleep(
  clock: Pick<Clock, 'after'>,
  ms: number,
  signal?: AbortSignal,
): Promise<void> {
  return pause(ms, signal, clock);
}
