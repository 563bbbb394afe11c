import { expect, it } from 'vitest';
import { asMillis, asNodeId } from '../../../src/base/brand.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import { ElectionTimer } from '../../../src/store/raft/election-timer.ts';
import { CoreCluster } from '../../support/core-cluster.ts';

const N1 = asNodeId('n1');
const N2 = asNodeId('n2');
const N3 = asNodeId('n3');
const LONG_MS = 5_000;
const STEP_MS = 10;

/**
 * The leader n1 dies. n2 has a long timeout, and an entry that n3 lacks, so only n2 can be elected.
 * Returns how long that takes.
 */
function timeUntilElection(seed: number): number {
  const cluster = new CoreCluster({
    ids: [N1, N2, N3],
    seed,
    electionMsOf: (id) => (id === N2 ? LONG_MS : 500),
  }).startAll(true);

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

it.each([1, 2, 3])(
  'waits only for its shortest timeout while a candidate with an older log keeps asking (seed %i)',
  (seed) => {
    const tookMs = timeUntilElection(seed);
    expect(tookMs).toBeGreaterThanOrEqual(LONG_MS);
    expect(tookMs).toBeLessThanOrEqual(LONG_MS + LIMITS.leaderGoneMaxMs + STEP_MS);
  },
);

/**
 * Three of four voters run, so two candidates in one term split the votes. Returns the term of the
 * first leader.
 */
function termsUntilElection(seed: number, latencyMs: number, writeMs: number): number {
  const cluster = new CoreCluster({
    ids: [N1, N2, N3, 'n4'],
    seed,
    quickDisks: false,
    sharesMessages: true,
  });

  const dueTimes = new Map<object, number>();
  const hasWaited = (item: object, ms: number): boolean => {
    const dueAt = dueTimes.get(item) ?? cluster.now + ms;
    dueTimes.set(item, dueAt);
    return cluster.now >= dueAt;
  };

  for (const id of [N1, N2, N3]) cluster.start(id);
  while (cluster.now < 60_000) {
    cluster.advance(STEP_MS);
    for (const message of cluster.wire.filter((each) => hasWaited(each, latencyMs))) {
      cluster.deliver(message);
    }
    for (const { core, id, unsynced } of cluster.up()) {
      if (core?.isLeader) return core.term;
      while (
        unsynced[0] !== undefined &&
        hasWaited(unsynced[0], unsynced[0].persist === null ? 0 : writeMs)
      ) {
        cluster.persist(id);
      }
      cluster.tick(id);
    }
  }

  return Number.POSITIVE_INFINITY;
}

it.each([
  { latencyMs: 90, writeMs: 720 },
  { latencyMs: 90, writeMs: 10 },
])(
  'soon ends a series of split votes when a message takes $latencyMs ms and a write $writeMs ms',
  ({ latencyMs, writeMs }) => {
    const terms = Array.from({ length: 1_000 }, (_, seed) =>
      termsUntilElection(seed, latencyMs, writeMs),
    );
    expect(terms.filter((term) => term > 5).length).toBeLessThanOrEqual(2);
  },
);

it('waits long after many failed terms only if a vote has come too late', () => {
  const now = asMillis(0);
  const timer = new ElectionTimer(createSeededRandom(1), now, 500, 50);
  const timeoutAfterFailedTerms = (): number => {
    for (let term = 0; term < 20; term += 1) timer.onTermBegun();
    timer.restart(now);
    timer.allowForDisks(now, 1);
    return timer.timeoutMs;
  };

  timer.onLateVote();
  expect(timeoutAfterFailedTerms()).toBeGreaterThan(8_000);
  timer.onLeaderKnown();
  expect(timeoutAfterFailedTerms()).toBeLessThanOrEqual(4_500);
});
