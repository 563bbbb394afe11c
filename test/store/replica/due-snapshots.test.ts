import { describe, expect, it, vi } from 'vitest';
import type { SimCluster } from '../../../src/lab/sim/machine/cluster.ts';
import { type SimNode, simDeadlineFromNow } from '../../../src/lab/sim/machine/node.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { KvCommand } from '../../../src/store/kv/commands.ts';
import { RaftCore } from '../../../src/store/raft/core.ts';
import { simCluster } from '../../support/sim-cluster.ts';

const PUT = { type: 'put', key: 'gauge', value: 'v' } as const;
const ETCD_PUT: KvCommand = {
  type: 'etcd-transaction',
  compares: [],
  success: [{ ...PUT, lease: null }],
  failure: [],
  request: null,
};

/** At the first level, the revision of etcd's API equals the index after each of its puts. */
async function startCluster(
  beginsOld = false,
): Promise<{ readonly cluster: SimCluster; readonly leader: SimNode }> {
  const machines = { latencyMs: [0.5, 1], syncMs: [0.5, 1], segmentBytes: 65_536 } as const;
  const snapshotPolicy = { entries: 20, share: 0 };
  const cluster = simCluster({ ...machines, snapshotPolicy, valuesRepeat: true, beginsOld });
  cluster.start();
  await cluster.pass(1_500);
  return { cluster, leader: cluster.leader() ?? expect.fail('there is no leader') };
}

function writeSteadily(leader: SimNode, command: KvCommand): void {
  const deadline = simDeadlineFromNow(leader.clock, 1_000);
  leader.replica?.propose(
    encodeKvCommand(command),
    deadline,
    ({ ok }) => ok && writeSteadily(leader, command),
  );
}

const hasSnapshot = ({ replica }: SimNode): boolean =>
  (replica?.coreStatus().snapshotIndex ?? 0) > 0;

describe('under one steady writer', () => {
  it.each(['leader', 'follower'])(
    'a %s takes snapshots although its disk is always behind the commits',
    async (role) => {
      const { cluster, leader } = await startCluster();
      const slow =
        cluster.voters.find(({ replica }) => replica?.coreStatus().role === role) ?? expect.fail();
      slow.disk.slow([15, 15]);
      writeSteadily(leader, { ...PUT, request: null });
      expect(await cluster.until(() => hasSnapshot(slow), 2_000)).toBe(true);
    },
  );

  it("no snapshot looks restored although etcd's API, which needs no session, has made the revision equal the index", async () => {
    const { cluster, leader } = await startCluster(true);
    writeSteadily(leader, ETCD_PUT);
    const lead = (): number =>
      (leader.replica?.appliedIndex ?? 0) - (leader.replica?.machine.revision ?? 0);
    await cluster.pass(20);
    expect([leader.replica?.term, lead()]).toEqual([1, 0]);
    expect(await cluster.until(() => cluster.voters.every(hasSnapshot), 2_000)).toBe(true);
    expect(lead()).toBe(1);
    for (const { replica } of cluster.voters) {
      expect(replica?.coreStatus().snapshotIndex).toBeGreaterThan(20);
    }
  });

  it('a snapshot is reported as overdue if the leader never ends that equality, and an election helps', async () => {
    using _olderLeader = vi.spyOn(RaftCore.prototype, 'appendNoop').mockReturnValue(null);
    const { cluster, leader } = await startCluster(true);
    const follower = cluster.voters.find((node) => node !== leader) ?? expect.fail();
    writeSteadily(leader, ETCD_PUT);
    expect(
      await cluster.until(() => follower.replica?.gauges.isSnapshotOverdue === true, 2_000),
    ).toBe(true);
    expect(follower.replica?.appliedIndex).toBeGreaterThanOrEqual(80);
    leader.replica?.transferLeadership(follower.id);
    expect(await cluster.until(() => cluster.voters.every(hasSnapshot), 2_000)).toBe(true);
    expect(follower.replica?.gauges.isSnapshotOverdue).toBe(false);
  });
});
