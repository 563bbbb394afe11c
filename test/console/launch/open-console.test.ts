import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { waitForInitialClusterStatus } from '../../../src/console/launch/open-console.ts';
import { FakeDriver } from '../../support/fake-driver.ts';
import { fakeClusterStatus } from '../../support/fake-picture.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function openBeforeAnyAnswer(dir: string | null) {
  const cluster = fakeClusterStatus(3);
  const driver = new FakeDriver({
    ...cluster,
    dir,
    nodes: cluster.nodes.map((node) => ({ ...node, status: null })),
  });
  const opened = vi.fn();
  void waitForInitialClusterStatus(driver).then(opened);
  return { opened, answer: () => driver.setClusterStatus(cluster) };
}

it('waits for the late answers of local nodes, which it would otherwise show and record as starting', async () => {
  const { opened, answer } = openBeforeAnyAnswer('/demo');
  await vi.advanceTimersByTimeAsync(1_500);
  expect(opened).not.toHaveBeenCalled();
  answer();
  await vi.advanceTimersByTimeAsync(0);
  expect(opened).toHaveBeenCalled();
});

it.each([
  ['local', 2_000, '/demo'],
  ['remote', 150, null],
])('opens without the answers of %s nodes after %i ms', async (_, ms, dir) => {
  const { opened } = openBeforeAnyAnswer(dir);
  await vi.advanceTimersByTimeAsync(ms);
  expect(opened).toHaveBeenCalled();
});
