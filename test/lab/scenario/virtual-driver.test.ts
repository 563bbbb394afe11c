import { describe } from 'vitest';
import { VirtualEnvironment } from '../../../src/lab/scenario/virtual-environment.ts';
import { describeDriverContract } from '../../support/driver-contract.ts';

describe('the driver of a simulated cluster', () => {
  describeDriverContract(() => VirtualEnvironment.open({ nodes: 3, snapshotEntries: null }), {
    capabilities: [
      'process-faults',
      'link-faults',
      'node-faults',
      'power-loss',
      'transfer-leadership',
      'elections',
      'member-changes',
    ],
    isWritable: true,
  });
});
