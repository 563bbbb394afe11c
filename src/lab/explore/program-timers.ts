import { AsyncResource } from 'node:async_hooks';
import { type Clock, createClock } from '@sinonjs/fake-timers';
import { isObjectLike } from '../../base/properties.ts';
import type { SimProcess } from '../sim/machine/sim-process.ts';

/** Node treats a longer delay as 1 ms. */
const LONGEST_DELAY_MS = 2 ** 31 - 1;
/** An immediate takes some virtual time, so that a loop of them does not stop the clock. */
const IMMEDIATE_MS = 0.1;
/** Covers the rounding of a sum of times. */
const EPSILON_MS = 1e-6;

type Callback = (...args: unknown[]) => void;

/** The handles of all programs, since one program may clear the timer of another. */
const cancellers = new WeakMap<object, () => void>();

/**
 * The timers and clocks of one program. A fake clock of @sinonjs/fake-timers keeps them, and
 * follows the time of the simulated process: it catches up whenever the program uses it, and
 * whenever a timer is due. Each callback then gets a turn of its own in that process, so it waits
 * during a pause and never runs after a crash.
 */
export class ProgramTimers {
  /** The longest delays of the timers so far, which faults may have to outlast. */
  longestSetMs = 0;
  longestFiredMs = 0;
  readonly #process: SimProcess;
  readonly #inContext: (run: () => void) => void;
  readonly #epochMs: number;
  readonly #fake: Clock;
  /** The timers that will still fire, by their numbers. */
  readonly #pending = new Map<number, () => void>();

  constructor(simProcess: SimProcess, epochMs: number, inContext: (run: () => void) => void) {
    this.#process = simProcess;
    this.#inContext = inContext;
    this.#epochMs = epochMs;
    this.#fake = createClock(this.#wallTime());
  }

  get hasPending(): boolean {
    return this.#pending.size > 0;
  }

  /** The fake clock, at the current virtual time. */
  get clock(): Clock {
    const behindMs = this.#wallTime() - this.#fake.now;
    if (behindMs > 0) this.#fake.tick(behindMs);
    return this.#fake;
  }

  set(
    kind: 'timeout' | 'interval' | 'immediate',
    callback: Callback,
    delay: unknown,
    args: readonly unknown[],
  ): NodeJS.Timeout {
    if (typeof callback !== 'function') {
      throw Object.assign(new TypeError('The callback of a timer must be a function.'), {
        code: 'ERR_INVALID_ARG_TYPE',
      });
    }

    const isValid = Number(delay) >= 1 && Number(delay) <= LONGEST_DELAY_MS;
    const timeoutMs = isValid ? Math.trunc(Number(delay)) : 1;
    const delayMs = kind === 'immediate' ? 0 : timeoutMs;
    this.longestSetMs = Math.max(this.longestSetMs, delayMs);
    let isCancelled = false;
    let cancelTurn = (): void => {};
    const scope = new AsyncResource('ProgramTimer');
    const fire = (): void => {
      this.longestFiredMs = Math.max(this.longestFiredMs, delayMs);
      // An interval starts again only when it fires, so it fires once after a pause.
      if (kind === 'interval') handle.refresh();
      // The simulator's events run inside a promise. After a tick, as after a real timer, further
      // ticks come before promises.
      process.nextTick(() =>
        scope.runInAsyncScope(() => this.#inContext(() => callback.apply(handle, [...args]))),
      );
    };

    const onDue = (): void => {
      cancelTurn = this.#process.after(0, () => this.#pending.delete(Number(handle)) && fire());
    };

    const handle = this.clock.setTimeout(onDue, delayMs) as unknown as NodeJS.Timeout;
    const cancel = (): NodeJS.Timeout => {
      isCancelled = true;
      if (this.#pending.delete(Number(handle))) this.#fake.clearTimeout(Number(handle));
      return handle;
    };

    const start = (): NodeJS.Timeout => {
      this.#pending.set(Number(handle), cancel);
      this.#process.after(delayMs || IMMEDIATE_MS, () => this.clock.tick(0));
      return handle;
    };

    const refresh = handle.refresh.bind(handle);
    handle.refresh = () => {
      if (isCancelled) return handle;
      this.clock.tick(0);
      cancelTurn();
      refresh();
      return start();
    };

    cancellers.set(handle, cancel);
    return Object.assign(start(), { close: cancel, [Symbol.dispose]: cancel });
  }

  /** Returns false if the timer is not a virtual one. */
  clear(handle: unknown): boolean {
    const cancel = isObjectLike(handle)
      ? cancellers.get(handle)
      : this.#pending.get(Number(handle));
    cancel?.();
    return cancel !== undefined;
  }

  /** Like `setTimeout` and `setImmediate` of node:timers/promises. */
  wait<T>(
    kind: 'timeout' | 'immediate',
    delay: unknown,
    value: T,
    signal?: AbortSignal,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        timer.close();
        reject(abortErrorOf(signal));
      };
      const end = (): void => {
        signal?.removeEventListener('abort', abort);
        resolve(value);
      };
      const timer = this.set(kind, end, delay, []);
      if (signal?.aborted === true) abort();
      else signal?.addEventListener('abort', abort, { once: true });
    });
  }

  /**
   * Like `setInterval` of node:timers/promises, which keeps the ticks that come while the loop's
   * body runs.
   */
  async *repeat<T>(delay: unknown, value: T, signal?: AbortSignal): AsyncGenerator<T> {
    let dueTicks = 0;
    let changed = Promise.withResolvers<void>();
    const tick = (): void => {
      dueTicks += 1;
      changed.resolve();
    };

    const timer = this.set('interval', tick, delay, []);
    const stop = (): void => {
      timer.close();
      changed.resolve();
    };

    signal?.addEventListener('abort', stop);
    try {
      while (signal?.aborted !== true) {
        changed = Promise.withResolvers();
        await changed.promise;
        for (; dueTicks > 0; dueTicks -= 1) yield value;
      }
      throw abortErrorOf(signal);
    } finally {
      stop();
      signal?.removeEventListener('abort', stop);
    }
  }

  #wallTime(): number {
    return this.#epochMs + Math.floor(this.#process.clock.now() + EPSILON_MS);
  }
}

function abortErrorOf(signal: AbortSignal | undefined): Error {
  const error = new Error('The operation was aborted', { cause: signal?.reason });
  return Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' });
}
