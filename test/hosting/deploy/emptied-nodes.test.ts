import { expect, it, onTestFinished, vi } from 'vitest';
import { askUntilJoined } from '../../../src/hosting/deploy/emptied-nodes.ts';

const restored = { clusterId: 'new', configuredId: 'first', isEmpty: false };

it.each([
  ['an empty node that never joins', { clusterId: 'first', isEmpty: true }, true],
  ['an old node with data', { clusterId: 'first', isEmpty: false }, false],
  ['an empty node of another deployment', { clusterId: 'other', isEmpty: true }, false],
])('returns the mix with %s, for the caller to refuse', async (_, node, waits) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const ask = vi.fn(async () => [restored, node]);
  const answers = askUntilJoined(ask);
  await vi.runAllTimersAsync();
  expect(await answers).toEqual([restored, node]);
  expect(ask.mock.calls.length > 1).toBe(waits);
});
