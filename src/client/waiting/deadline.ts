/** Deadlines, timers and abort signals of client calls. */
import { type CancelTimer, type Clock, realClock } from '../../base/clock.ts';
import { invalidInput } from '../arguments/strict-input.ts';

/** A queue inside the client. A long queue that moves is not a failure of the cluster. */
export interface QueueProgress {
  /** When a call that others waited for has last succeeded. It restarts a built-in deadline. */
  readonly advancedAt: number;
  /**
   * Only for a call that waits for its key: when a write that others waited for in that way has
   * last succeeded. It restarts any default deadline.
   */
  readonly keyAdvancedAt?: number;
}

/**
 * Where a deadline comes from: the `deadlineMs` of the call, the `defaultDeadlineMs` of its client,
 * or neither.
 */
export type DeadlineSource = 'call' | 'client' | 'built-in';

/** A program that makes more calls than this before it awaits anything makes a burst. */
const BURST_CALLS = 256;
/**
 * The client starts no further attempt with less than this many milliseconds left, since timers may
 * fire slightly early.
 */
export const TIMER_TOLERANCE_MS = 2;

export class ClientDeadline {
  /** The deadlines that have begun since the program last awaited anything. */
  static readonly #newest: ClientDeadline[] = [];
  readonly source: DeadlineSource;
  readonly signal: AbortSignal | null;
  /** For the first calls of a burst, it becomes true only when the loop has ended. */
  isInBurst: boolean;
  /** True once a queue has accepted the call. Its later steps share this deadline. */
  isAccepted = false;
  /** When its signal has first come with a call. A signal of the whole program is soon old. */
  readonly signalSeenAt: number;
  readonly totalMs: number;
  #at: number;
  readonly #clock: Clock;

  constructor(
    milliseconds: number,
    signal: AbortSignal | null = null,
    clock: Clock = realClock,
    source: DeadlineSource = 'call',
  ) {
    this.source = source;
    this.#clock = clock;
    this.totalMs = milliseconds;
    const now = clock.now();
    this.#at = now + milliseconds;
    this.signal = signal;
    this.signalSeenAt = (signal && signalsSeenAt.get(signal)) ?? now;
    if (signal !== null) signalsSeenAt.set(signal, this.signalSeenAt);

    const count = ClientDeadline.#newest.push(this);
    this.isInBurst = count > BURST_CALLS;
    if (count === 1) void Promise.resolve().then(ClientDeadline.#markBurst);
  }

  /** No call is sent before the loop that makes a burst has ended, which may take seconds. */
  static #markBurst(): void {
    const all = ClientDeadline.#newest;
    if (all.length > BURST_CALLS) {
      for (const each of all) {
        each.isInBurst = true;
        if (each.source === 'built-in') each.#countFrom(each.#clock.now());
      }
    }
    all.length = 0;
  }

  /** Gives the call its whole time again from `time`, unless that would shorten it. */
  #countFrom(time: number): void {
    this.#at = Math.max(this.#at, time + this.totalMs);
  }

  #restartAfter({ advancedAt, keyAdvancedAt }: QueueProgress): void {
    if (this.source === 'built-in') this.#countFrom(advancedAt);
    if (this.source !== 'call' && keyAdvancedAt !== undefined) this.#countFrom(keyAdvancedAt);
  }

  /** Like `remainingMs`, after the progress of `queue` has had its effect. */
  remainingIn(queue: QueueProgress): number {
    this.#restartAfter(queue);
    return this.remainingMs;
  }

  /** Returns the function that stops listening, or null if there is nothing to listen for. */
  onCancel(run: () => void): (() => void) | null {
    return this.signal === null || this.cancelled ? null : onAbort(this.signal, run);
  }

  /** Whether a call that has timed out in `queue` did so because the queue is long, not stuck. */
  sawProgressOf({ advancedAt, keyAdvancedAt = advancedAt }: QueueProgress): boolean {
    const endedAt = Math.min(this.#at, this.#clock.now());
    return endedAt - Math.max(advancedAt, keyAdvancedAt) < this.totalMs / 2;
  }

  /**
   * Calls `expire` at the deadline or on cancellation, but never synchronously. The queue's
   * progress may restart the deadline. Returns the function that ends the wait.
   */
  waitInQueue(queue: QueueProgress, expire: () => void): () => void {
    const listeners = this.signal === null ? null : listenersOf(this.signal);
    const stop = (): void => {
      cancelTimer();
      listeners?.delete(check);
      this.#restartAfter(queue);
    };
    const check = (): void => {
      stop();
      if (this.remainingMs > 0) cancelTimer = this.#atEnd(check, listeners);
      else expire();
    };

    let cancelTimer = this.#atEnd(check, listeners);
    return stop;
  }

  #atEnd(run: () => void, abortListeners: Set<() => void> | null): CancelTimer {
    abortListeners?.add(run);
    return this.#clock.after(Math.ceil(this.remainingMs), run);
  }

  /** Like `within`, for a turn in a queue. `turn` must not reject. */
  untilTurn<T>(turn: Promise<T>, queue: QueueProgress): Promise<T | typeof TIMED_OUT> {
    return new Promise((resolve) => {
      const stop = this.waitInQueue(queue, () => resolve(TIMED_OUT));
      void turn.then((value) => {
        stop();
        resolve(value);
      });
    });
  }

  get cancelled(): boolean {
    return this.signal?.aborted ?? false;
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
      const listeners = this.signal === null ? null : listenersOf(this.signal);
      const end = (): void => {
        cancelTimer();
        listeners?.delete(expire);
      };

      const expire = (): void => {
        end();
        resolve(TIMED_OUT);
      };

      // The end of a burst's loop restarts the deadline after this timer was set.
      const at = this.#at;
      let cancelTimer = this.#clock.after(Math.ceil(Math.min(atMostMs, this.remainingMs)), () => {
        if (at === this.#at || Number.isFinite(atMostMs)) expire();
        else cancelTimer = this.#clock.after(Math.ceil(this.remainingMs), expire);
      });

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

/** Whether `signal` has aborted as `AbortSignal.timeout` does, and not by a step of the program. */
export const hasTimedOut = (signal: AbortSignal | null | undefined): boolean =>
  signal?.reason?.name === 'TimeoutError';

const signalsSeenAt = new WeakMap<AbortSignal, number>();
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
    // A callback may end the wait of a later one.
    for (const expire of [...all]) if (all.has(expire)) expire();
  };
  signal.addEventListener('abort', notifyAll, { once: true });
  return all;
}
