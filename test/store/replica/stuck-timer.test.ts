import { describe, expect, it } from 'vitest';
import { asLogIndex, asMillis, asTerm } from '../../../src/base/brand.ts';
import type { SimNode } from '../../../src/lab/sim/machine/node.ts';
import { frequentSnapshotPolicy } from '../../../src/store/replica/snapshotter.ts';
import { StuckTimer } from '../../../src/store/replica/stuck-timer.ts';
import { searchCases } from '../../support/search-size.ts';
import { BUSY_KEY, isReady, ServedCluster } from '../../support/served-cluster.ts';

const key = Buffer.from(BUSY_KEY);
const isStuck = ({ replica }: SimNode): boolean => replica?.isStuck === true;

/** Collects the nodes for which `test` holds at any time from now on. */
function collect(
  { machine, nodes }: ServedCluster,
  test: (node: SimNode) => boolean,
): ReadonlySet<string> {
  const found = new Set<string>();
  machine.runtime.clock.every(50, () => {
    for (const { id } of nodes.filter(test)) found.add(id);
  });
  return found;
}

describe('the timer', () => {
  /**
   * Sends heartbeats to a member that has applied entry 1. Returns whether it is stuck after them.
   */
  function beat(
    timer: StuckTimer,
    fromMs: number,
    toMs: number,
    commit: number,
    term = 1,
  ): boolean {
    for (let now = fromMs; now <= toMs; now += 50) {
      timer.onAppendRequest({ commit: asLogIndex(commit), term: asTerm(term) }, asMillis(now));
      timer.afterTurn(asLogIndex(1), false);
    }
    return timer.isStuck;
  }

  it('counts from when the member fell behind', () => {
    const timer = new StuckTimer(500);
    expect([
      beat(timer, 0, 59_950, 1),
      beat(timer, 60_000, 64_950, 2),
      beat(timer, 65_000, 65_000, 2),
    ]).toEqual([false, false, true]);
  });

  it('does not count a long silence', () => {
    const timer = new StuckTimer(500);
    expect([beat(timer, 0, 0, 2), beat(timer, 60_000, 61_000, 2)]).toEqual([false, false]);
  });

  it('forgets the commit index of a former leader', () => {
    const timer = new StuckTimer(500);
    expect([
      beat(timer, 0, 5_000, 9),
      beat(timer, 5_050, 5_050, 1, 2),
      beat(timer, 5_100, 20_000, 9),
    ]).toEqual([true, false, false]);
  });
});

it('lets a stuck node serve what it can finish, and everything once it advances', () =>
  ServedCluster.run(async (world) => {
    const { kv } = world;
    const node = world.find('follower');
    const etcd = world.etcd(node);
    const { id: ID } = await kv.grantLease(60_000);
    const renewed: unknown[] = [];
    const renewals = etcd.start('LeaseKeepAlive', 60_000, ({ TTL }) => renewed.push(TTL));
    const ended: unknown[] = [];
    node.disk.hang(true);
    await world.keepWriting(4_000);
    expect(await etcd.unary('Put', { key }, 4_000)).toHaveProperty('header');
    expect([isStuck(node), isReady(node)]).toEqual([true, false]);

    void kv
      .watch(
        { key: 'quiet' },
        { firstNode: node.id, onTrouble: ({ message }) => ended.push(message) },
      )
      [Symbol.asyncIterator]()
      .next();
    renewals.send({ ID });
    const { revision } = await kv.get(BUSY_KEY);
    expect(await etcd.unary('Put', { key }, 100)).toMatchObject({ code: 14 });
    expect(await etcd.unary('Range', { key }, 100)).toMatchObject({
      code: 14,
      message: expect.stringContaining('is stuck'),
    });
    expect(await etcd.start('Watch', 1_000, () => {}).ended).toMatchObject({ code: 14 });
    expect(await etcd.unary('Range', { key, serializable: true }, 100)).toMatchObject({ count: 1 });
    for (const method of ['Status', 'Alarm', 'MemberList', 'LeaseLeases'] as const) {
      expect(await etcd.unary(method, {}, 1_000)).toHaveProperty('header');
    }
    expect((await kv.get(BUSY_KEY, { node: node.id, consistency: 'stale' })).revision).toBeLessThan(
      revision,
    );
    for (const _ of world.nodes) {
      expect(await kv.get(BUSY_KEY, { readFrom: 'any', deadlineMs: 200 })).toMatchObject({
        revision,
      });
    }
    await world.sleep(1_000);
    expect([renewed, ended]).toEqual([[60], [expect.stringContaining('is stuck')]]);

    node.disk.hang(false);
    await world.sleep(200);
    expect(isReady(node)).toBe(true);
    expect(await etcd.unary('Put', { key }, 100)).toHaveProperty('header');
  }));

describe('no node becomes unready', () => {
  // A simulated append takes two operations, and a leader whose append takes a second steps down.
  it.each(
    searchCases(
      [
        [0, 3],
        [300, 3],
        [450, 3],
        [900, 1],
      ] as const,
      [[900, 1]] as const,
    ),
  )('after an idle minute or under load, with %d ms for each operation of %d disks', (ms, count) =>
    ServedCluster.run(async (world) => {
      const unready = collect(world, (node) => !isReady(node));
      for (const { disk } of count === 1 ? [world.find('follower')] : world.nodes) {
        disk.slow([ms, ms]);
      }
      await world.sleep(60_000);
      await world.keepWriting(8_000);
      expect(unready).toEqual(new Set());
    }),
  );

  it('while the quorum depends on a follower with a slow disk', () =>
    ServedCluster.run(async (world) => {
      world.find('follower').crash();
      world.find('follower').disk.slow([3_000, 3_000]);
      const unready = collect(world, (node) => node.isRunning && !isReady(node));
      await world.keepWriting(20_000);
      expect(unready).toEqual(new Set());
    }));

  it('while all disks are full', () =>
    ServedCluster.run(async (world) => {
      for (const { id } of world.nodes) await world.kv.put(id, '');
      for (const { disk } of world.nodes) disk.fill(true);
      await world.kv.put('large', 'x'.repeat(300_000)).catch(() => {});
      await world.sleep(10_000);
      await expect(world.kv.put('small', '')).rejects.toMatchObject({ kind: 'STORAGE_FULL' });
      for (const node of world.nodes) {
        expect(isReady(node)).toBe(true);
        expect(await world.etcd(node).unary('Range', { key }, 1_000)).toMatchObject({ count: 1 });
        expect(
          await world.etcd(node).unary('DeleteRange', { key: Buffer.from(node.id) }, 1_000),
        ).toMatchObject({ deleted: 1 });
      }
    }));
});

it('lets a lagging node refuse new calls and keep its open ones, and serves a client with one endpoint again afterwards', () =>
  ServedCluster.run(
    async (world) => {
      const { kv } = world;
      const node = world.find('follower');
      const etcd = world.etcd(node);
      const own = world.machine.connect(undefined, {
        endpoints: world.machine.endpoints.filter(({ id }) => id === node.id),
      });
      const { id: ID } = await kv.grantLease(600_000);
      await kv.put('lock/holder', '');
      const lock = etcd.unary('Lock', { name: Buffer.from('lock'), lease: ID }, 600_000);
      const renewed: unknown[] = [];
      const watched: unknown[] = [];
      const watch = etcd.start('Watch', 600_000, ({ events }) => watched.push(...events));
      watch.send({ create_request: { key: Buffer.from('lock/holder') } });
      await world.sleep(200);
      const stuck = collect(world, isStuck);
      node.disk.slow([900, 900]);
      await world.keepWriting(4_500);
      expect(isReady(node)).toBe(true);
      await kv.delete('lock/holder');
      expect(await etcd.unary('Put', { key }, 2_500)).toHaveProperty('header');
      expect(isReady(node)).toBe(false);

      etcd.start('LeaseKeepAlive', 60_000, ({ TTL }) => renewed.push(TTL)).send({ ID });
      expect(await etcd.unary('Put', { key }, 100)).toMatchObject({ code: 14 });
      expect(await etcd.unary('Range', { key }, 100)).toMatchObject({
        code: 14,
        message: expect.stringContaining('catching up'),
      });
      expect(await etcd.unary('Range', { key, serializable: true }, 100)).toMatchObject({
        count: 1,
      });
      const { revision } = await own.put(BUSY_KEY, '');
      for (const _ of world.nodes) {
        expect(await own.get(BUSY_KEY, { readFrom: 'any', deadlineMs: 200 })).toMatchObject({
          revision,
        });
      }
      await world.sleep(100);
      expect([renewed, isReady(node)]).toEqual([[600], false]);

      node.disk.slow([1, 1]);
      expect(await lock).toHaveProperty('key');
      expect(await etcd.unary('Put', { key }, 100)).toHaveProperty('header');
      expect([isReady(node), watched.length, stuck]).toEqual([true, 1, new Set()]);
    },
    // With this window, the slow disk takes in fewer entries than are written.
    { replicaSettings: { limits: { inflightAppends: 1, appendEntries: 10 } } },
  ));

describe('a node that needs a snapshot', () => {
  const run = (test: (world: ServedCluster, node: SimNode) => Promise<void>): Promise<void> =>
    ServedCluster.run(
      async (world) => {
        const node = world.find('follower');
        world.cluster.setLinks([
          { from: '*', to: node.id, drop: 1, delayMs: [0, 0], duplicate: 0, until: null },
        ]);
        await world.keepWriting(5_000, 100);
        world.cluster.setLinks([]);
        await test(world, node);
      },
      { snapshotPolicy: frequentSnapshotPolicy(10) },
    );

  it('is not stuck while its slow disk stores that', () =>
    run(async (world, node) => {
      const stuck = collect(world, isStuck);
      node.disk.slow([900, 900]);
      await world.sleep(7_000);
      expect(world.cluster.snapshots.installed).toBe(0);
      await world.sleep(30_000);
      expect([world.cluster.snapshots.installed, stuck]).toEqual([1, new Set()]);
    }));

  it.each(['fill', 'hang'] as const)('is stuck if its disk cannot store that (%s)', (fault) =>
    run(async (world, node) => {
      node.disk[fault](true);
      await world.sleep(6_000);
      const advancing = collect(world, (each) => each === node && !isStuck(node));
      await world.sleep(10_000);
      expect(advancing).toEqual(new Set());
    }),
  );
});
