import { it, onTestFinished, vi } from 'vitest';

/**
 * A test without sockets in which time jumps to the next timer whenever all promises have settled.
 */
export function itInFakeTime(name: string, test: () => Promise<void>): void {
  it(name, async ({ signal }) => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    onTestFinished(() => void vi.useRealTimers());
    let hasEnded = false;
    const ended = test();
    void Promise.allSettled([ended]).then(() => {
      hasEnded = true;
    });
    while (!hasEnded && !signal.aborted) await vi.advanceTimersToNextTimerAsync();
    await ended;
  });
}
