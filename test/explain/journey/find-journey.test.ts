/** Compares each claim of a journey with the true state of simulated nodes. */

import { expect, it } from 'vitest';
import type { NodeId } from '../../../src/base/brand.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import { isJourney, type Journey } from '../../../src/explain/journey/journey.ts';
import { describeJourney } from '../../../src/explain/journey/sentences.ts';
import type { SimNode } from '../../../src/lab/sim/machine/node.ts';
import { isVoter } from '../../../src/protocol/raft/quorum.ts';
import type { RaftStatus } from '../../../src/protocol/raft/status.ts';
import type { TraceRecord } from '../../../src/protocol/status/trace.ts';
import { searchSize } from '../../support/search-size.ts';
import { expectJourney, TracedCluster } from '../../support/traced-cluster.ts';

/** The leader's core just after it has sent or handled a message. */
interface Truth {
  readonly record: TraceRecord;
  readonly core: RaftStatus;
}

async function recordTruth(cluster: TracedCluster): Promise<readonly Truth[]> {
  const truths: Truth[] = [];
  const nodes = new Map<NodeId, SimNode>();
  const { driver } = cluster.env;
  const observe = driver.observe.bind(driver);
  driver.observe = (node, status) => {
    nodes.set(node.id, node);
    observe(node, status);
  };

  await cluster.env.pass(100);
  cluster.onRecord = (id, record) => {
    const replica = nodes.get(id)?.replica;
    if (replica?.isLeader) truths.push({ record, core: replica.coreStatus() });
  };

  return truths;
}

function checkClaims(
  { index, term, leader, members, legs, commit, endMs }: Journey,
  all: readonly Truth[],
): void {
  const truths = all.filter(({ core }) => core.term === term && core.lastIndex >= index);
  const hasCopy = ({ core }: Truth, node: NodeId): boolean =>
    (node === leader
      ? core.durableIndex
      : (core.peers.find(({ id }) => id === node)?.matchIndex ?? 0)) >= index;
  const start = truths.find(({ record }) => {
    const fields = record.type === 'sent' ? record.message.fields : {};
    return Number(fields['prevLogIndex']) + Number(fields['entries']) >= index;
  });
  const timeOf = (truth: Truth | undefined): number =>
    (truth?.record.time ?? Number.POSITIVE_INFINITY) - (start?.record.time ?? 0);
  const committed =
    truths.find(({ core }) => core.commitIndex >= index) ??
    expect.fail('The entry is not committed.');
  const { record } = committed;
  const decider =
    record.type === 'received' && record.receiver.commitIndex < index
      ? record.message.from
      : leader;

  expect(commit.cause === 'answer-or-disk' ? [commit.node, leader] : [commit.node]).toContain(
    decider,
  );
  if (commit.cause === 'answer') expect(commit.atMs).toBe(timeOf(committed));
  else expect(commit.atMs).toBeGreaterThanOrEqual(timeOf(committed));
  if (commit.isBeforeOwnDisk) expect(hasCopy(committed, leader)).toBe(false);
  const { configuration } =
    (decider === leader ? truths[truths.indexOf(committed) - 1] : committed)?.core ??
    committed.core;
  expect(members).toMatchObject({ voters: configuration.voters, outgoing: configuration.outgoing });
  expect(
    commit.copies.filter((node) => !hasCopy(committed, node) || !isVoter(configuration, node)),
  ).toEqual([]);
  for (const group of [configuration.voters, configuration.outgoing].filter(
    ({ length }) => length > 0,
  )) {
    expect(group.filter((node) => commit.copies.includes(node)).length).toBeGreaterThan(
      group.length / 2,
    );
  }
  for (const { node, answeredMs, notifiedMs } of legs) {
    const trueMs = timeOf(truths.find((truth) => hasCopy(truth, node)));
    if (answeredMs === null) expect(trueMs, node).toBeGreaterThanOrEqual(endMs);
    else expect(answeredMs, node).toBe(trueMs);
    if (notifiedMs !== null) expect(notifiedMs).toBeGreaterThanOrEqual(timeOf(committed));
  }
}

const SEEDS = Array.from({ length: searchSize(48, 4) }, (_, i) => i + 1);

it.each(SEEDS)(
  'claims only what happened, with slow disks, lossy links and gaps: seed %i',
  async (seed) => {
    const random = createSeededRandom(seed);
    const cluster = await TracedCluster.open({ nodes: [5, 3, 4][seed % 3] ?? 5, seed });
    const truths = await recordTruth(cluster);
    for (const { id } of cluster.driver.status().nodes) {
      if (random.next() < 0.5) await cluster.run(`disk ${id} --slow 1ms..15ms`);
    }

    await cluster.run(`link leader ${cluster.followers[0]} --drop 0.2`);
    if (seed % 4 < 2) cluster.startTraffic(12);
    let journeys = 0;
    for (let i = 0; i < 8; i += 1) {
      // The last writes overtake their subscriptions.
      cluster.subscribeDelayMs = i < 6 ? 0 : 4;
      const found = await cluster.type(`put k ${i}`, 230);
      if (!isJourney(found)) continue;
      checkClaims(found, truths);
      journeys += 1;
    }

    expect(journeys).toBeGreaterThanOrEqual(6);
  },
);

it('commits without one slow disk among five, and waits for one of three', async () => {
  const cluster = await TracedCluster.open();
  const slow = cluster.followers.slice(0, 3);
  await cluster.run(`disk ${slow[0]} --slow 100ms`);
  const quick = expectJourney(await cluster.type('put x 1', 500));
  expect(quick.commit.atMs).toBeLessThan(20);
  expect(quick.legs[0]?.answeredMs).toBeGreaterThan(100);
  expect(describeJourney(quick)[3]).toContain(`need not wait for ${slow[0]}`);
  await cluster.run(`disk ${slow[1]},${slow[2]} --slow 100ms`);
  const { commit } = expectJourney(await cluster.type('put x 2'));
  expect(commit.atMs).toBeGreaterThan(100);
  expect(slow).toContain(commit.node);
});

it("tells whether the leader's own disk was needed", async () => {
  const cluster = await TracedCluster.open({ nodes: 3 });
  await cluster.run('disk leader --slow 40ms');
  expect(describeJourney(expectJourney(await cluster.type('put x 1')))[3]).toContain(
    'need not wait for its own disk',
  );
  await cluster.run(`kill ${cluster.followers[0]}`);
  expect(describeJourney(expectJourney(await cluster.type('put x 2')))[2]).toContain(
    'own disk makes a majority, 2 of 3',
  );
});

it('does not count a learner, and needs both majorities while it is promoted', async () => {
  const cluster = await TracedCluster.open({ nodes: 3 });
  await cluster.run(`disk ${cluster.followers.join()} --slow 20ms..40ms`);
  await cluster.run('member add n4 --learner');
  await cluster.env.pass(1_000);
  const truths = await recordTruth(cluster);
  const withLearner = expectJourney(await cluster.type('put x 1'));
  checkClaims(withLearner, truths);
  expect(withLearner.legs.at(-1)).toMatchObject({ node: 'n4', isVoter: false });
  expect(withLearner.legs.at(-1)?.answeredMs).toBeLessThan(withLearner.commit.atMs ?? 0);

  // The joint configuration is appended while the write waits for the slow disks, and applies to it
  // at once.
  await cluster.run(`disk ${cluster.followers.slice(0, 2).join()} --slow 150ms`);
  const node = withLearner.legs.at(-1)?.node ?? expect.fail();
  cluster.clock.after(
    5,
    () => void cluster.driver.act({ type: 'promote-member', node, force: true }),
  );
  const joint = expectJourney(await cluster.type('put x 2'));
  checkClaims(joint, truths);
  expect(describeJourney(joint)[2]).toMatch(
    /both majorities, 2 of 3 old voters \(.*\) and 3 of 4 new voters \(.*n4\)/,
  );
});
