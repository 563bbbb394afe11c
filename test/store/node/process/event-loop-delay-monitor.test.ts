import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { EventLoopDelayMonitor } from '../../../../src/store/node/process/event-loop-delay-monitor.ts';

const WINDOW_MS = 200;

describe('a stall of the event loop', () => {
  // The bug: a stall that began with a window, or just before its end, was in none of the windows.
  it.each([0, 100, 195, 200])(
    'that begins %d ms into a window is reported, and later expires',
    async (afterMs) => {
      const monitor = new EventLoopDelayMonitor(WINDOW_MS);
      onTestFinished(() => monitor.stop());
      await sleep(afterMs);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 350);
      await expect
        .poll(() => monitor.delay().maxMs, { interval: 5, timeout: 2_000 })
        .toBeGreaterThan(300);
      await expect.poll(() => monitor.delay().maxMs).toBeLessThan(300);
    },
  );
});

describe('an idle event loop', () => {
  /** A monitor on a fake clock, whose loop works only when `stall` says so. */
  function monitorIdleLoop() {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const loop = { nowMs: 0, activeMs: 0, samples: 0 };
    const monitor = new EventLoopDelayMonitor(10_000, () => ({ ...loop, samples: loop.samples++ }));
    const idle = (ms: number): number => {
      const before = loop.samples;
      for (let passed = 0; passed < ms; passed += 1) {
        loop.nowMs += 1;
        vi.advanceTimersByTime(1);
      }
      return loop.samples - before;
    };

    const stall = (ms: number, isWorking: boolean): void => {
      loop.nowMs += ms;
      if (isWorking) loop.activeMs += ms;
      vi.advanceTimersToNextTimer();
    };

    idle(2_000);
    return { monitor, idle, stall };
  }

  it('is woken ten times a second, and fifty times after a stall', () => {
    const { idle, stall } = monitorIdleLoop();
    expect(idle(1_000)).toBe(10);
    stall(150, false);
    expect(idle(1_000)).toBe(50);
  });

  it('reports the whole length of a long turn, and does not take one stall for many', () => {
    const { monitor, idle, stall } = monitorIdleLoop();
    idle(5_000);
    stall(300, true);
    expect(monitor.delay()).toEqual({
      p99Ms: expect.closeTo(0, 0),
      maxMs: expect.closeTo(280, 0),
      recentMaxMs: 280,
    });
    expect(monitor.stalledMs).toBe(260);
  });

  it('reports a stall as recent for two seconds', () => {
    const { monitor, idle, stall } = monitorIdleLoop();
    stall(300, true);
    idle(1_400);
    expect(monitor.delay().recentMaxMs).toBe(280);
    idle(800);
    expect(monitor.delay()).toMatchObject({ maxMs: expect.closeTo(280, 0), recentMaxMs: 0 });
  });
});
