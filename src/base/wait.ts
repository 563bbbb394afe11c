/** Node fires longer timers immediately. */
export const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** A timer for any duration, Infinity included. Returns the function that cancels it. */
export function setLongTimeout(run: () => void, ms: number): () => void {
  if (ms > LONGEST_TIMER_MS) return chainTimers(run, ms);

  const timer = setTimeout(run, Math.max(0, ms));
  return () => clearTimeout(timer);
}

function chainTimers(run: () => void, ms: number): () => void {
  let cancel = setLongTimeout(() => {
    cancel = setLongTimeout(run, ms - LONGEST_TIMER_MS);
  }, LONGEST_TIMER_MS);
  return () => cancel();
}

/** The part of a `Clock` that waiting needs. */
interface Timers {
  now(): number;
  after(delayMs: number, run: () => void): () => void;
}

const REAL_TIMERS: Timers = {
  now: () => performance.now(),
  after: (delayMs, run) => setLongTimeout(run, delayMs),
};

/**
 * Resolves after `ms`, or as soon as `signal` is aborted. Unlike node:timers/promises, it follows
 * the fake timers of tests.
 */
export function pause(
  ms: number,
  signal?: AbortSignal,
  clock: Pick<Timers, 'after'> = REAL_TIMERS,
): Promise<void> {
  if (ms <= 0 || signal?.aborted === true) return Promise.resolve();
  return new Promise((resolve) => {
    const end = (): void => {
      cancel();
      signal?.removeEventListener('abort', end);
      resolve();
    };
    const cancel = clock.after(ms, end);
    signal?.addEventListener('abort', end);
  });
}

/** Waits without letting any other code of this thread run. */
export function blockThread(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

interface PollOptions {
  /** Default: the time of this process. */
  readonly clock?: Timers;
  readonly timeoutMs: number;
  readonly intervalMs?: number;
  readonly signal?: AbortSignal;
}

/**
 * Repeats `probe` until it returns neither null nor false. Resolves with null after the timeout or
 * an abort.
 */
export async function poll<T>(
  probe: () => T | null | false | Promise<T | null | false>,
  { clock = REAL_TIMERS, timeoutMs, intervalMs = 50, signal }: PollOptions,
): Promise<T | null> {
  const deadline = clock.now() + timeoutMs;
  while (signal?.aborted !== true) {
    const answer = await probe();
    if (answer !== null && answer !== false) return answer;
    if (clock.now() > deadline) break;
    await pause(intervalMs, signal, clock);
  }
  return null;
}
