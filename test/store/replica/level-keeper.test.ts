import { expect, it } from 'vitest';
import { asMillis } from '../../../src/base/brand.ts';
import type { SimCluster } from '../../../src/lab/sim/machine/cluster.ts';
import { DATA_DIR } from '../../../src/lab/sim/machine/disk.ts';
import type { SimNode } from '../../../src/lab/sim/machine/node.ts';
import { readMarkedLevel } from '../../../src/store/node/recovery/record.ts';
import { inCluster } from '../../support/in-cluster.ts';

const PUT_ALL = { keys: ['a', 'b'], values: ['1', '2'] };
const OLD = { beginsOld: true };

const markOf = ({ disk }: SimNode) => readMarkedLevel(disk.files, DATA_DIR);
const levelsOf = ({ nodes }: SimCluster) =>
  [...nodes.values()].map((node) => [node.replica?.machine.level, markOf(node)]);

function restart(cluster: SimCluster, node: SimNode, release: 'last' | 'newest'): void {
  cluster.releases.install(node.id, release);
  node.crash();
  node.start();
}

it('reaches level 7 before the first write of a new cluster, without a revision', () =>
  inCluster(async ({ cluster, kv, leader }) => {
    const texts = leader.replica?.entries(1 as never, 3).map(({ data }) => data);
    expect(texts).toEqual(['', 'l 0 0 0 7 ', 'o']);
    expect(levelsOf(cluster)).toEqual([
      [7, 7],
      [7, 7],
      [7, 7],
    ]);
    expect(await kv.call('kv.putAll', PUT_ALL)).toEqual({ revision: 2 });
  }));

it('stays at level 6 until the last member is upgraded, and names that member', () =>
  inCluster(async ({ cluster, kv, pause }) => {
    const [n1, n2, n3] = [...cluster.nodes.values()] as [SimNode, SimNode, SimNode];
    n3.crash();
    for (const node of [n1, n2]) restart(cluster, node, 'newest');
    await kv.put('k', 'v');
    await pause(3_000);
    expect(cluster.leader()?.parts?.status()).toMatchObject({ level: 6, levelAwaits: ['n3'] });

    n3.start();
    await pause(3_000);
    expect(levelsOf(cluster)).toEqual([
      [6, 6],
      [6, 6],
      [6, 6],
    ]);
    await expect(kv.call('kv.putAll', PUT_ALL)).rejects.toMatchObject({
      kind: 'UPGRADE_NEEDED',
      message: expect.stringContaining('It waits for n3.'),
    });

    restart(cluster, n3, 'newest');
    await pause(3_000);
    expect(levelsOf(cluster)).toEqual([
      [7, 7],
      [7, 7],
      [7, 7],
    ]);
    expect(await kv.call('kv.putAll', PUT_ALL)).toEqual({ revision: 3 });
  }, OLD));

it('refuses a member of the last release once the level has risen', () =>
  inCluster(async ({ cluster, follower, leader, pause }) => {
    cluster.releases.install(follower.id, 'last');
    cluster.replaceDisk(follower);
    follower.start();
    await pause(3_000);

    expect(follower.replica?.log.lastIndex).toBe(0);
    expect(leader.parts?.status().links).toContainEqual(
      expect.objectContaining({
        refusalKind: 'old-release',
        refusal: expect.stringContaining('cannot read format 7'),
      }),
    );
  }));

it('takes the level from the data if the mark is missing', () =>
  inCluster(async ({ follower, pause }) => {
    follower.crash();
    follower.folder.memory.unlink(`${DATA_DIR}/format.json`, () => {});
    follower.folder.memory.run();
    expect(markOf(follower)).toBeNull();

    follower.start();
    await pause(100);
    expect(markOf(follower)).toBe(7);
  }));

it('halts at a committed command that it cannot read, and applies nothing after it', () =>
  inCluster(async ({ cluster, kv, leader, pause }) => {
    await kv.put('before', 'v');
    const replica = leader.replica ?? expect.fail('the leader is down');
    const index = replica.log.lastIndex + 1;
    // The simulator's reference machine cannot read the entry either.
    cluster.referee.observe = () => {};
    cluster.folders.halted = () => {};
    const deadline = asMillis(leader.clock.now() + 1_000);
    for (const data of ['z 0 0 0 ', 'p 0 0 0 1 kv']) replica.propose(data, deadline, () => {});
    await pause(500);

    expect(replica.halted).toEqual({ cause: 'unreadable-entry', index });
    expect([replica.appliedIndex, replica.machine.size]).toEqual([index - 1, 1]);
  }));
