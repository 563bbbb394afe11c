/** Waits during a torture run, which an interruption ends. */
import { setTimeout as sleep } from 'node:timers/promises';

/** Milliseconds between two looks at the cluster of a torture test. */
export const TORTURE_POLL_MS = 50;

/** Resolves after `ms`, or at once when `signal` is aborted. */
export async function pauseUnlessAborted(signal: AbortSignal, ms: number): Promise<void> {
  await sleep(ms, null, { signal }).catch(() => null);
}

/** Polls with `ask` until that returns a result; null after `timeoutMs` or an interruption. */
export async function pollUntilResult<T>(
  signal: AbortSignal,
  ask: () => T | null | Promise<T | null>,
  timeoutMs: number,
): Promise<T | null> {
  const giveUpAt = performance.now() + timeoutMs;
  while (!signal.aborted) {
    const answer = await ask();
    if (answer !== null || performance.now() > giveUpAt) return answer;
    await pauseUnlessAborted(signal, TORTURE_POLL_MS);
  }
  return null;
}
