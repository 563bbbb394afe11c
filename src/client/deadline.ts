/** Deadlines, timers and abort signals of client calls. */
import { type Clock, realClock } from '../base/clock.ts';
import { invalidInput } from './strict-input.ts';

export class ClientDeadline {
  readonly #milliseconds: number;
  #at: number;
  readonly #signal: AbortSignal | null;
  readonly #clock: Clock;

  constructor(milliseconds: number, signal: AbortSignal | null = null, clock: Clock = realClock) {
    this.#clock = clock;
    this.#milliseconds = milliseconds;
    this.#at = clock.now() + milliseconds;
    this.#signal = signal;
  }

  /** Gives the call its whole time again from `time`, unless that would shorten it. */
  countFrom(time: number): void {
    this.#at = Math.max(this.#at, time + this.#milliseconds);
  }

  get cancelled(): boolean {
    return this.#signal?.aborted ?? false;
  }

  /**
   * Milliseconds left for the client call; 0 once the deadline has passed or the call was
   * cancelled.
   */
  get remainingMs(): number {
    return this.cancelled ? 0 : Math.max(0, this.#at - this.#clock.now());
  }

  /**
   * Waits for a part of the client call. Settles as `promise` does, or resolves to `TIMED_OUT`
   * after `atMostMs`, at the deadline or on cancellation, whichever comes first. The promise itself
   * continues; a later rejection is handled.
   */
  within<T>(
    promise: Promise<T>,
    atMostMs = Number.POSITIVE_INFINITY,
  ): Promise<T | typeof TIMED_OUT> {
    return new Promise((resolve, reject) => {
      const listeners = this.#signal === null ? null : listenersOf(this.#signal);
      const end = (): void => {
        cancelTimer();
        listeners?.delete(expire);
      };

      const expire = (): void => {
        end();
        resolve(TIMED_OUT);
      };

      const cancelTimer = this.#clock.after(
        Math.ceil(Math.min(atMostMs, this.remainingMs)),
        expire,
      );

      listeners?.add(expire);
      promise.then(
        (value) => {
          end();
          resolve(value);
        },
        (error: unknown) => {
          end();
          reject(error);
        },
      );
    });
  }

  /** Waits for the given time, but not beyond the call's deadline or its cancellation. */
  async sleep(milliseconds: number): Promise<void> {
    await this.within(new Promise<never>(() => {}), milliseconds);
  }
}

/**
 * Result of `ClientDeadline.within` when the deadline, the given timeout or a cancellation came
 * first.
 */
export const TIMED_OUT = Symbol('late');

export function checkDuration(name: string, ms: number): number {
  if (typeof ms === 'number' && !Number.isNaN(ms)) return ms;
  throw invalidInput(`${name} must be a number of milliseconds, not '${ms}'`);
}

/**
 * Calls `run` when `signal` aborts, or immediately if it has. Returns the function that stops
 * listening.
 */
export function onAbort(signal: AbortSignal | undefined, run: () => void): () => void {
  const all = signal ? listenersOf(signal).add(run) : null;
  if (signal?.aborted) run();
  return () => void all?.delete(run);
}

const waiting = new WeakMap<AbortSignal, Set<() => void>>();

/**
 * The callbacks of a signal share one listener: adding a listener scans all others, and many calls
 * may share a signal.
 */
function listenersOf(signal: AbortSignal): Set<() => void> {
  const known = waiting.get(signal);
  if (known !== undefined) return known;
  const all = new Set<() => void>();
  waiting.set(signal, all);
  const notifyAll = (): void => {
    for (const expire of [...all]) expire();
  };
  signal.addEventListener('abort', notifyAll, { once: true });
  return all;
}
