import { expect, it } from 'vitest';
import { SimMemberChangeInjector } from '../../../../src/lab/sim/faults/member-change-injector.ts';
import { simDeadlineFromNow } from '../../../../src/lab/sim/machine/node.ts';
import { encodeKvCommand } from '../../../../src/store/kv/command-text.ts';
import { runUntil, simCluster } from '../../../support/sim-cluster.ts';

const PUT = encodeKvCommand({ type: 'put', key: 'k', value: 'v', request: null });

it('does not halt a learner whose new disk is half filled when a member that knew its former disk returns', async () => {
  const cluster = simCluster({
    valuesRepeat: true,
    replicaSettings: { limits: { appendEntries: 1, inflightAppends: 1 } },
  });
  const until = (what: string, isDone: () => boolean) => runUntil(cluster, what, isDone, 30_000);
  cluster.start();
  await until('a leader', () => cluster.hasConverged());
  const first = cluster.leader() ?? expect.fail();
  for (let count = 0; count < 100; count += 1) {
    first.replica?.propose(PUT, simDeadlineFromNow(first.clock, 9_000), () => {});
  }
  const id = cluster.unusedNodeId;
  new SimMemberChangeInjector(cluster, () => {}).add(id, true);
  await until('the learner', () => cluster.members.length === 4 && cluster.hasConverged());
  await cluster.pass(11_000);

  first.crash();
  await until('another leader', () => cluster.hasLeader());
  const learner = cluster.nodes.get(id) ?? expect.fail();
  cluster.replaceDisk(learner);
  learner.start();
  await until('the first entries', () => (learner.replica?.log.lastIndex ?? 0) >= 10);
  const leader = cluster.leader() ?? expect.fail();
  cluster.setLinks([
    { from: leader.id, to: id, drop: 0, delayMs: [100, 100], duplicate: 0, until: null },
  ]);
  first.start();
  await cluster.pass(3_000);
  expect(learner.replica?.log.lastIndex).toBeLessThan(100);
  expect(learner.replica?.halted).toBeNull();

  cluster.setLinks([]);
  await until('the rest of the log', () => cluster.hasConverged());
});
