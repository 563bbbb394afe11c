import { expect, it } from 'vitest';
import { asNodeId, asTerm } from '../../../src/base/brand.ts';
import { addPhase, formatOutageLength, listOutages } from '../../../src/console/state/phases.ts';
import { fakeClusterStatus, fakeFault, withNode } from '../../support/fake-picture.ts';

it('does not date an outage back to a disk fault under which writes still worked', () => {
  const healthy = fakeClusterStatus(3);
  const faulty = {
    ...healthy,
    faults: [fakeFault(1, 'disk n1 --full', { kind: 'disk', since: 1_000 })],
  };

  const before = addPhase(addPhase([], healthy, 0), faulty, 1_100);
  const phases = addPhase(
    before,
    withNode(faulty, 'n1', {}, { fullDisk: { dir: '/data' } }),
    2_000,
  );

  expect(listOutages(phases)).toMatchObject([{ from: 2_000 }]);
});

it('gives only a lower bound for an outage of whose beginning nothing is reported', () => {
  const healthy = fakeClusterStatus(3);
  const full = withNode(healthy, 'n1', {}, { fullDisk: { dir: '/data' } });
  const phases = addPhase(addPhase(addPhase([], healthy, 0), full, 2_000), healthy, 5_000);
  expect(listOutages(phases).map(formatOutageLength)).toEqual(['at least 3.0 s']);
});

it('takes the term of a leader that it cannot reach from the followers, and assumes no outage when that leader changes', () => {
  const unreachable = withNode(
    fakeClusterStatus(3),
    'n1',
    { unknown: 'no route', names: [] },
    null,
  );
  const before = addPhase([], unreachable, 0);
  expect(before).toMatchObject([{ leader: 'n1', term: unreachable.nodes[1]?.status?.term }]);

  const term = asTerm(9);
  const moved = {
    ...withNode(unreachable, 'n2', {}, { role: 'leader', term, lastTerm: term }),
    leader: asNodeId('n2'),
    term,
  };
  expect(addPhase(before, moved, 1_000).map(({ leader }) => leader)).toEqual(['n1', 'n2']);
});
