/**
 * The changes of test/process/year.test.ts in virtual time, where a pause of the writes does not
 * depend on the machine.
 */
import { expect, it } from 'vitest';
import { sleep } from '../../../src/base/clock.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import type { SimCluster } from '../../../src/lab/sim/machine/cluster.ts';
import { SIM_TOKENS } from '../../../src/lab/sim/machine/host.ts';
import type { SimNode } from '../../../src/lab/sim/machine/node.ts';
import { simUrlOf } from '../../../src/lab/sim/machine/node-settings.ts';
import { searchSize } from '../../support/search-size.ts';
import { clientMachine, runTest, simCluster } from '../../support/sim-cluster.ts';

const LONGEST_GAP_MS = 2_000;
const WRITE_PAUSE_MS = 50;
const SEEDS = Array.from({ length: searchSize(10, 1) }, (_, at) => at + 1);

async function changeAndRestartMembers(
  cluster: SimCluster,
  pause: (ms: number) => Promise<void>,
): Promise<void> {
  const machine = clientMachine(cluster);
  const admin = machine.connect(undefined, { token: SIM_TOKENS.admin });
  const leader = (): SimNode => cluster.leader() ?? expect.fail('there is no leader');
  const follower = (): SimNode =>
    cluster.voters.find((node) => node !== leader()) ?? expect.fail('there is no follower');
  const settle = async (): Promise<void> => {
    do await pause(500);
    while (!cluster.isSettled || cluster.voters.length !== cluster.nodes.size);
  };
  const add = async (): Promise<void> => {
    const id = cluster.unusedNodeId;
    const node = cluster.addNode(id);
    admin.replaceMembers(machine.endpoints);
    await admin.admin(leader().id, 'cluster.addMember', { id, url: simUrlOf(id) });
    node.start();
    await settle();
  };
  const remove = async ({ id }: SimNode): Promise<void> => {
    await admin.admin(leader().id, 'cluster.removeMember', { id });
    do await pause(500);
    while (!cluster.isSettled);
    cluster.removeNode(id);
  };
  const restart = async (node: SimNode): Promise<void> => {
    await node.terminate();
    await pause(500);
    node.start();
    await settle();
  };

  await restart(follower());
  await restart(leader());
  cluster.expectMemberChange();
  await add();
  await add();
  const lost = follower();
  lost.crash();
  await remove(lost);
  await add();
  await remove(leader());
  const moved = leader();
  // A simulated machine cannot change its host, so only the path of its address changes.
  await admin.admin(moved.id, 'cluster.updateMember', {
    id: moved.id,
    url: new URL('moved', simUrlOf(moved.id)).href,
  });
  await restart(moved);
  for (const node of cluster.voters) await restart(node);
}

it.each(SEEDS)(
  'never stops writes for 2 s while members are restarted, added, removed and moved (seed %d)',
  async (seed) => {
    const cluster = simCluster({ random: createSeededRandom(seed), valuesRepeat: true });
    const machine = clientMachine(cluster);
    const kv = machine.connect();
    const pause = (ms: number): Promise<void> => sleep(machine.runtime.clock, ms);
    let hasEnded = false;
    const change = async (): Promise<void> => {
      await changeAndRestartMembers(cluster, pause);
      hasEnded = true;
    };

    const write = async (): Promise<void> => {
      while (!hasEnded) {
        const writtenAt = cluster.queue.now;
        await pause(WRITE_PAUSE_MS);
        await kv.put('key', 'value');
        expect(cluster.queue.now - writtenAt).toBeLessThan(LONGEST_GAP_MS);
      }
    };

    await runTest(cluster, async () => {
      await kv.put('key', 'value');
      await Promise.all([change(), write()]);
    });

    expect(cluster.voters).toHaveLength(4);
  },
);
