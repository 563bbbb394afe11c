import { describe } from 'vitest';
import { recordedDriver } from '../../../../src/ops/cluster/recording/past-driver.ts';
import { type DriverUnderTest, describeDriverContract } from '../../../support/driver-contract.ts';
import { fakeClusterStatus, fakeEvent } from '../../../support/fake-picture.ts';

/** No time passes in the past. */
async function openRecording(): Promise<DriverUnderTest> {
  const driver = recordedDriver(fakeClusterStatus(3), [fakeEvent(1, 'n1 leads'), fakeEvent(2, 'n2 follows')]);
  return { driver, run: (work) => work, until: (isSo) => isSo(), close: () => driver.close() };
}

describe('the driver of a recording', () => {
  describeDriverContract(openRecording, { capabilities: [], isWritable: false });
});
