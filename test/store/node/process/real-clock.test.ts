import { performance } from 'node:perf_hooks';
import { expect, it, onTestFinished, vi } from 'vitest';
import { asMillis } from '../../../../src/base/brand.ts';
import { LIMITS } from '../../../../src/base/limits.ts';
import { systemClock } from '../../../../src/store/node/process/real-clock.ts';

it.each([
  [0, ['a', 'b', 'next turn', 'c']],
  [LIMITS.turnMs + 1, ['a', 'next turn', 'b', 'c']],
])('callbacks after one that took %i ms run in the order %j', async (tookMs, order) => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const seen: string[] = [];
  await new Promise<void>((resolve) => {
    systemClock.soon(() => {
      seen.push('a');
      now.mockReturnValue(tookMs);
      setImmediate(() => seen.push('next turn'));
      systemClock.soon(() => {
        seen.push('c');
        resolve();
      });
    });
    systemClock.soon(() => seen.push('b'));
  });

  expect(seen).toEqual(order);
});

it('reads the sockets once more before the first callback after a long turn', async () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(10 * LIMITS.heartbeatMs);
  onTestFinished(() => now.mockRestore());
  const seen: string[] = [];
  await new Promise<void>((resolve) => {
    systemClock.soon(() => {
      seen.push('callback');
      resolve();
    });
    setImmediate(() => {
      seen.push('end of the long turn');
      now.mockReturnValue(20 * LIMITS.heartbeatMs);
      setImmediate(() => seen.push('end of the next turn'));
    });
  });

  await new Promise(setImmediate);
  expect(seen).toEqual(['end of the long turn', 'callback', 'end of the next turn']);
});

// The bug: a crowd that arrived during the extra read of an idle leader deposed it, because its
// followers' replies were unread.
it('reads the sockets again if the extra read was itself a much longer turn', async () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  await new Promise<void>(systemClock.soon);
  now.mockReturnValue(LIMITS.heartbeatMs + 1);
  const seen: string[] = [];
  const ran = new Promise<void>(systemClock.soon).then(() => seen.push('callback'));
  setImmediate(() => {
    now.mockReturnValue(20 * LIMITS.heartbeatMs);
    setImmediate(() => seen.push('end of the long turn'));
  });

  await ran;
  expect(seen).toEqual(['end of the long turn', 'callback']);
});

it("waits for a time that Node's own timer cannot hold", async () => {
  const run = vi.fn();
  onTestFinished(systemClock.after(asMillis(2 ** 31), run));
  await new Promise<void>((resolve) => systemClock.after(asMillis(2), resolve));
  expect(run).not.toHaveBeenCalled();
});
