import { expect, it } from 'vitest';
import { poll } from '../../src/base/wait.ts';

it('polls until there is an answer, and takes 0 for one', async () => {
  const answers = [null, false, 0, 1];
  expect(await poll(() => answers.shift(), { timeoutMs: 60_000, intervalMs: 1 })).toBe(0);
});

it('gives up after the timeout, and in the middle of a pause when aborted', async () => {
  expect(await poll(() => false, { timeoutMs: 0, intervalMs: 1 })).toBeNull();
  expect(
    await poll(() => false, { timeoutMs: 1e6, intervalMs: 1e6, signal: AbortSignal.timeout(1) }),
  ).toBeNull();
});
