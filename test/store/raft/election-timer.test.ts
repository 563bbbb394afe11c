import { expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import { CoreCluster } from '../../support/core-cluster.ts';

const [N1, N2, N3] = [asNodeId('n1'), asNodeId('n2'), asNodeId('n3')] as const;
const LONG_MS = 5_000;
const STEP_MS = 10;

/** The leader n1 dies. n2 has a long timeout, and an entry that n3 lacks, so only n2 can be elected. Returns how long that takes. */
function timeUntilElection(seed: number): number {
  const cluster = new CoreCluster({ ids: [N1, N2, N3], seed, electionMsOf: (id) => (id === N2 ? LONG_MS : 500) }).startAll(true);
  const deliverAll = (): void => {
    for (let message = cluster.wire[0]; message !== undefined; message = cluster.wire[0]) {
      cluster.deliver(message);
      for (const { id } of cluster.up()) cluster.persist(id);
    }
  };
  cluster.step(N1, { type: 'campaign' });
  deliverAll();
  cluster.accepts = ({ from, to }) => from !== N1 || to !== N3;
  cluster.propose(N1, 'x');
  deliverAll();
  cluster.crash(N1);
  const diedAt = cluster.now;
  while (cluster.leader() === null && cluster.now - diedAt < 3 * LONG_MS) {
    cluster.advance(STEP_MS);
    for (const { id } of cluster.up()) cluster.tick(id);
    deliverAll();
  }
  expect(cluster.leader()).toBe(N2);
  return cluster.now - diedAt;
}

it.each([1, 2, 3])('waits only for its shortest timeout while a candidate with an older log keeps asking (seed %i)', (seed) => {
  const tookMs = timeUntilElection(seed);
  expect(tookMs).toBeGreaterThanOrEqual(LONG_MS);
  expect(tookMs).toBeLessThanOrEqual(LONG_MS + LIMITS.leaderGoneMaxMs + STEP_MS);
});
