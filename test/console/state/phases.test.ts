import { expect, it } from 'vitest';
import { addPhase, formatOutageLength, listOutages } from '../../../src/console/state/phases.ts';
import { fakeClusterStatus, fakeFault, withNode } from '../../support/fake-picture.ts';

it('does not date an outage back to a disk fault under which writes still worked', () => {
  const healthy = fakeClusterStatus(3);
  const faulty = { ...healthy, faults: [fakeFault(1, 'disk n1 --full', { kind: 'disk', since: 1_000 })] };
  const before = addPhase(addPhase([], healthy, 0), faulty, 1_100);
  const phases = addPhase(before, withNode(faulty, 'n1', {}, { fullDisk: { dir: '/data' } }), 2_000);
  expect(listOutages(phases)).toMatchObject([{ from: 2_000 }]);
});

it('gives only a lower bound for an outage of whose beginning nothing is reported', () => {
  const healthy = fakeClusterStatus(3);
  const full = withNode(healthy, 'n1', {}, { fullDisk: { dir: '/data' } });
  const phases = addPhase(addPhase(addPhase([], healthy, 0), full, 2_000), healthy, 5_000);
  expect(listOutages(phases).map(formatOutageLength)).toEqual(['at least 3.0 s']);
});
