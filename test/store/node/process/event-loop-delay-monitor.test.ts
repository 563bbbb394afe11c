import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { EventLoopDelayMonitor } from '../../../../src/store/node/process/event-loop-delay-monitor.ts';

const WINDOW_MS = 200;

describe('a stall of the event loop', () => {
  // The bug: a stall that began with a window, or just before its end, was in none of the windows.
  it.each([0, 100, 195, 200])('that begins %d ms into a window is reported, and later expires', async (afterMs) => {
    const monitor = new EventLoopDelayMonitor(WINDOW_MS);
    onTestFinished(() => monitor.stop());
    await sleep(afterMs);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 350);
    await expect.poll(() => monitor.delay().maxMs, { interval: 5, timeout: 2_000 }).toBeGreaterThan(300);
    await expect.poll(() => monitor.delay().maxMs).toBeLessThan(300);
  });
});
