import { expect, it } from 'vitest';
import type { ObservedNode } from '../../src/cluster/driver.ts';
import { judgeHealth } from '../../src/commands/cluster-health.ts';
import { FakeDriver } from '../support/fake-driver.ts';
import { fakeClusterStatus } from '../support/fake-picture.ts';

type Change = (node: ObservedNode) => Partial<ObservedNode>;

const paused: Change = () => ({ state: 'paused' });
const stopped: Change = () => ({ state: 'down', isStopped: true });
const unasked: Change = () => ({ status: null, seenAt: null });
const full: Change = ({ status }) => ({
  status: status && { ...status, fullDisk: { dir: '/data' } },
});

it.each<[string, Change, number, object]>([
  ['a healthy cluster', paused, 0, { state: 'ok', up: 3, detail: null }],
  ['a frozen node', paused, 1, { state: 'warning', up: 2, detail: expect.stringContaining('n3') }],
  ['a lost majority', paused, 2, { state: 'unavailable', up: 1 }],
  ['a full disk', full, 1, { state: 'error', detail: expect.stringContaining('full') }],
  ['a stopped cluster', stopped, 3, { state: 'stopped', up: 0, detail: null }],
  ['nodes that have not answered', unasked, 3, { state: expect.stringMatching(/^un/), up: 0 }],
])('judges %s', (_, change, count, expected) => {
  const status = fakeClusterStatus(3);
  const nodes = status.nodes.map((node, i) =>
    i < 3 - count ? node : { ...node, ...change(node) },
  );
  expect(judgeHealth(new FakeDriver({ ...status, nodes }))).toMatchObject(expected);
});
