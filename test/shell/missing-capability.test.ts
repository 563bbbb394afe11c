import { expect, it } from 'vitest';
import { runShellLine } from '../../src/shell/run-line.ts';
import { contextOf } from '../commands/fake-cluster.ts';
import { FakeDriver } from '../support/fake-driver.ts';
import { fakeClusterStatus } from '../support/fake-picture.ts';

it.each([
  [
    'elect n1',
    'elect does not work on this cluster: its nodes cannot be told to start an election.',
  ],
  ['disarm', 'disarm does not work on this cluster: it has no alarms'],
  ['power-loss n1', 'started with --operation-log'],
])('says why %s does not work on a cluster without that part', async (line, reason) => {
  const { exit, lines } = await runShellLine(
    line,
    contextOf({ ...new FakeDriver(fakeClusterStatus(3)), actionGroups: [] }),
  );
  expect([exit, lines.join(' ')]).toEqual([2, expect.stringContaining(reason)]);
});
