import { describe } from 'vitest';
import { startScenarioCluster } from '../../src/lab/scenario/live-cluster.ts';
import { describeDriverContract } from '../support/driver-contract.ts';

describe('the driver of local processes', () => {
  describeDriverContract(
    () => startScenarioCluster({ nodes: 3, snapshotEntries: null }, new AbortController().signal),
    {
      capabilities: [
        'process-faults',
        'link-faults',
        'client-faults',
        'node-faults',
        'power-loss',
        'transfer-leadership',
        'elections',
        'member-changes',
        'refill',
        'trust',
        'stop-cluster',
        'detach',
      ],
      isWritable: true,
    },
  );
});
