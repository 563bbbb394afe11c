import { describe } from 'vitest';
import { describeDriverContract } from '../support/driver-contract.ts';
import { isEtcdInstalled, skippedWithoutEtcd, startEtcdUnderTest } from '../support/etcd-under-test.ts';

describe.skipIf(!isEtcdInstalled)(`the driver of etcd${skippedWithoutEtcd}`, () => {
  describeDriverContract(() => startEtcdUnderTest(), {
    capabilities: [
      'process-faults',
      'transfer-leadership',
      'member-changes',
      'compaction',
      'defragmentation',
      'confirmed-changes',
      'alarms',
      'leases',
      'stop-cluster',
      'detach',
    ],
    isWritable: true,
    showsLog: false,
  });
});
