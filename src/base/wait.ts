/** Node fires longer timers immediately. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** A timer for any duration, Infinity included. Returns the function that cancels it. */
export function setLongTimeout(run: () => void, ms: number): () => void {
  let timer: NodeJS.Timeout;
  const arm = (left: number): void => {
    timer =
      left > LONGEST_TIMER_MS ? setTimeout(arm, LONGEST_TIMER_MS, left - LONGEST_TIMER_MS) : setTimeout(run, Math.max(0, left));
  };
  arm(ms);
  return () => clearTimeout(timer);
}

/** Resolves after `ms`, or as soon as `signal` is aborted. Unlike node:timers/promises, it follows the fake timers of tests. */
export function pause(ms: number, signal?: AbortSignal): Promise<void> {
  if (ms <= 0 || signal?.aborted === true) return Promise.resolve();
  return new Promise((resolve) => {
    const end = (): void => {
      cancel();
      signal?.removeEventListener('abort', end);
      resolve();
    };
    const cancel = setLongTimeout(end, ms);
    signal?.addEventListener('abort', end);
  });
}

interface PollOptions {
  readonly timeoutMs: number;
  readonly intervalMs?: number;
  readonly signal?: AbortSignal;
}

/** Repeats `probe` until it returns neither null nor false. Resolves with null after the timeout or an abort. */
export async function poll<T>(
  probe: () => T | null | false | Promise<T | null | false>,
  { timeoutMs, intervalMs = 50, signal }: PollOptions,
): Promise<T | null> {
  const deadline = performance.now() + timeoutMs;
  while (signal?.aborted !== true) {
    const answer = await probe();
    if (answer !== null && answer !== false) return answer;
    if (performance.now() > deadline) break;
    await pause(intervalMs, signal);
  }
  return null;
}
