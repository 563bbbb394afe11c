import { describe, expect, it } from 'vitest';
import { recordedDriver } from '../../../src/cluster/recording/past-driver.ts';
import { runShellLine } from '../../../src/shell/run-line.ts';
import { contextOf } from '../../commands/fake-cluster.ts';
import { type DriverUnderTest, describeDriverContract } from '../../support/driver-contract.ts';
import { fakeClusterStatus, fakeEvent } from '../../support/fake-picture.ts';

/** No time passes in the past. */
async function openRecording(): Promise<DriverUnderTest> {
  const driver = recordedDriver(fakeClusterStatus(3), [
    fakeEvent(1, 'n1 leads'),
    fakeEvent(2, 'n2 follows'),
  ]);
  return { driver, run: (work) => work, until: (isSo) => isSo(), close: () => driver.close() };
}

describe('the driver of a recording', () => {
  describeDriverContract(openRecording, { capabilities: [], isWritable: false });

  it.each([
    ['lease ls', 'leases and locks are not recorded'],
    ['member', 'member needs the live cluster. Read-only.'],
  ])('explains why it cannot answer %s', async (line, reason) => {
    const context = contextOf(recordedDriver(fakeClusterStatus(3), []), {
      wall: 0,
      readOnlyReason: 'Read-only.',
    });
    expect((await runShellLine(line, context)).lines.join(' ')).toContain(reason);
  });
});
