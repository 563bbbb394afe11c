/**
 * Five nodes under load: healthy, and partitioned for so long that the conflict has dropped out of
 * the statuses.
 */
import { asMillis, asNodeId, asTerm } from '../../src/base/brand.ts';
import type { ClusterStatus } from '../../src/cluster/driver.ts';
import { fakeClusterStatus, fakeFault, fakeLog, fakePeer, withNode } from './fake-picture.ts';

const run = (term: number, count: number): number[] => Array.from({ length: count }, () => term);

export const HEALTHY_TERMS = run(1, 2_400);
export const MAJORITY_TERMS = [...run(1, 2_402), ...run(2, 1_100)];
export const MINORITY_TERMS = run(1, 2_550);

export const healthyUnderLoad = (): ClusterStatus => fakeClusterStatus(5, HEALTHY_TERMS, 2_398);

export function partitionedUnderLoad(): ClusterStatus {
  let status = fakeClusterStatus(5, MAJORITY_TERMS, 3_500);
  const peers = ['n2', 'n3', 'n4', 'n5'].map((id, i) =>
    i < 2 ? fakePeer(id, 3_500) : fakePeer(id, 0, { state: 'probe' }),
  );

  status = withNode(status, 'n1', {}, { peers });
  for (const id of ['n4', 'n5']) {
    const votes = { granted: ['n4', 'n5'].map(asNodeId), refused: [] };
    const election = { elapsedMs: asMillis(350), timeoutMs: asMillis(700) };
    status = withNode(
      status,
      id,
      {},
      {
        ...fakeLog(MINORITY_TERMS, 2_400),
        term: asTerm(1),
        role: 'pre-candidate',
        leader: null,
        votes,
        election,
      },
    );
  }

  return { ...status, faults: [fakeFault(1, 'partition n1,n2,n3 / n4,n5')] };
}
