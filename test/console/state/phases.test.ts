import { expect, it } from 'vitest';
import { addPhase, listOutages } from '../../../src/console/state/phases.ts';
import { fakeClusterStatus, fakeFault, withNode } from '../../support/fake-picture.ts';

it('does not date an outage back to a disk fault under which writes still worked', () => {
  const healthy = fakeClusterStatus(3);
  const faulty = { ...healthy, faults: [fakeFault(1, 'disk n1 --full', { kind: 'disk', since: 1_000 })] };
  const before = addPhase(addPhase([], healthy, 0), faulty, 1_100);
  const phases = addPhase(before, withNode(faulty, 'n1', {}, { fullDisk: { dir: '/data' } }), 2_000);
  expect(listOutages(phases)).toMatchObject([{ from: 2_000 }]);
});
