import { expect, it } from 'vitest';
import { asMillis } from '../../../src/base/brand.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import type { ClusterClient } from '../../../src/client/cluster-client.ts';
import type { SimCluster } from '../../../src/lab/sim/machine/cluster.ts';
import type { NodeEvent } from '../../../src/protocol/status/status.ts';
import type { ReadonlyDeadlines } from '../../../src/store/kv/deadlines.ts';
import { ExpiryClock } from '../../../src/store/replica/expiry-clock.ts';
import { inCluster } from '../../support/in-cluster.ts';

const lastIndexOf = (cluster: SimCluster) => cluster.leader()?.replica?.appliedIndex ?? 0;
const exists = (cluster: SimCluster, key: string) =>
  cluster.referee.model.at(key, cluster.referee.model.revision) !== null;

/** Writes a key, and returns a function that awaits its end and gives its lifetime. */
async function putFor(cluster: SimCluster, kv: ClusterClient, ttlMs: number) {
  const sentAt = cluster.queue.now;
  await kv.call('kv.put', { key: 'k', value: 'v', ttlMs });
  return async () => {
    await cluster.until(() => !exists(cluster, 'k'), 2 * ttlMs + 20_000);
    return cluster.queue.now - sentAt;
  };
}

it('deletes a key on time although one node is killed and leads again and again', () =>
  inCluster(async ({ cluster, kv, pause }) => {
    const lifetime = await putFor(cluster, kv, 60_000);
    for (let kills = 0; kills < 12; kills += 1) {
      const leader = cluster.leader() ?? expect.fail();
      leader.crash();
      await pause(2_000);
      leader.start();
      await pause(1_000);
      cluster.leader()?.replica?.transferLeadership(leader.id);
      await pause(1_000);
    }

    const livedMs = await lifetime();
    expect(livedMs).toBeGreaterThan(60_000);
    expect(livedMs).toBeLessThan(61_000);
  }));

it('stops while all members are stopped, and loses at most ten seconds before that', () =>
  inCluster(async ({ cluster, kv, pause }) => {
    const lifetime = await putFor(cluster, kv, 60_000);
    await pause(35_000);
    for (const node of cluster.nodes.values()) node.crash();
    await pause(30_000);
    for (const node of cluster.nodes.values()) node.start();

    const livedMs = await lifetime();
    expect(livedMs).toBeGreaterThan(90_000);
    expect(livedMs).toBeLessThan(101_000);
  }));

it('counts from the write after a long quiet time, and ignores jumps of wall clocks', () =>
  inCluster(async ({ cluster, kv, pause }) => {
    await pause(30_000);
    const lifetime = await putFor(cluster, kv, 5_000);
    for (const node of cluster.nodes.values()) node.clock.jump(3_600_000);
    expect(Math.floor((await lifetime()) / 1_000)).toBe(5);
  }));

it('counts the gain of a fast follower only once it leads, and only since the last reading', () =>
  inCluster(async ({ cluster, follower, kv, leader, pause }) => {
    const lifetime = await putFor(cluster, kv, 60_000);
    follower.clock.setRate(1.5);
    await pause(38_000);
    follower.clock.heal();
    leader.replica?.transferLeadership(follower.id);

    // The last reading was 8 s ago, and the follower has counted 12 s since then.
    expect(Math.round((await lifetime()) / 1_000)).toBe(56);
  }));

it('proposes the next entry without a pause while more keys are due', () => {
  let due = 10 * LIMITS.changesPerRevision;
  const deadlines = {
    clock: 0,
    readings: 0,
    get first() {
      return due > 0 ? 1_000 : 1_001;
    },
  } as ReadonlyDeadlines;
  let now = asMillis(0);
  const clock = new ExpiryClock({
    now: () => now,
    deadlines: () => deadlines,
    isEstablished: () => true,
    isDiskFull: () => false,
    expire: (_, done) => {
      due -= LIMITS.changesPerRevision;
      done(true);
    },
  });

  now = asMillis(1_000);
  for (let turns = 0; turns < 20; turns += 1) clock.turn(now);
  expect([due, clock.deadline]).toEqual([0, 1_250]);
});

it('writes entries of its own only while a key has a time to live', () =>
  inCluster(async ({ cluster, kv, pause }) => {
    const lifetime = await putFor(cluster, kv, 25_000);
    const written = lastIndexOf(cluster);
    await lifetime();
    await pause(30_000);
    expect(lastIndexOf(cluster) - written).toBe(3);
  }));

it('deletes keys over the quota', () =>
  inCluster(
    async ({ callAt, cluster, kv, leader }) => {
      const lifetime = await putFor(cluster, kv, 2_000);
      await kv.put('large', 'x'.repeat(2_000));
      await expect(callAt(leader, 'kv.put', { key: 'more', value: '' })).rejects.toMatchObject({
        kind: 'STORAGE_FULL',
      });
      expect(await lifetime()).toBeLessThan(3_000);
    },
    { quotaBytes: 1_000 },
  ));

it('deletes keys while all disks are full, and writes nothing before that', () =>
  inCluster(async ({ callAt, cluster, kv, leader, pause }) => {
    const lifetime = await putFor(cluster, kv, 25_000);
    for (const { disk } of cluster.nodes.values()) disk.fill(true);
    await pause(8_000);
    await expect(callAt(leader, 'kv.put', { key: 'more', value: '' })).rejects.toMatchObject({
      kind: 'STORAGE_FULL',
    });
    const before = cluster.referee.model.clock;
    await pause(15_000);
    expect(cluster.referee.model.clock).toBe(before);
    expect(await lifetime()).toBeLessThan(26_000);
  }));

it('reports an expiry as an ordinary delete, and not as an expired lease', () =>
  inCluster(async ({ kv, leader, pause }) => {
    const events: NodeEvent[] = [];
    const listener = { onEvent: (event: NodeEvent) => events.push(event), onEnd: () => {} };
    await kv.subscribe(leader.id, ['lease'], listener);
    const { revision } = await kv.put('k', 'v', { ttlMs: 1_000 });
    await using watch = kv.watch({ key: 'k', fromRevision: revision + 1 });

    const deletion = { type: 'delete', revision: revision + 1 };
    expect((await watch[Symbol.asyncIterator]().next()).value).toMatchObject(deletion);
    const { versions } = await kv.call('kv.history', { key: 'k' });
    expect(versions).toMatchObject([deletion, { type: 'put' }]);
    await pause(3_000);
    expect(events).toEqual([]);
  }));

it('answers for a deadline like a lease that cannot be renewed, revoked or listed', () =>
  inCluster(async ({ kv, pause }) => {
    await kv.call('kv.cas', { key: 'k', expect: null, value: 'v', ttlMs: 9_000 });
    const lease = (await kv.get('k')).kv?.lease ?? 0;
    await pause(4_000);

    const { remainingMs, keys } = await kv.call('lease.timeToLive', { lease, keys: true });
    expect([Math.round(remainingMs / 1_000), keys]).toEqual([5, ['k']]);
    expect(await kv.call('lease.keepAlive', { leases: [lease] })).toEqual({
      leases: [{ lease, ttlMs: null }],
    });
    expect(await kv.call('lease.revoke', { lease })).toMatchObject({ revoked: false, deleted: 0 });
    expect(await kv.call('lease.list', {})).toMatchObject({
      count: 0,
      clockMs: expect.any(Number),
    });
  }));

it('refuses a time to live beside a lease, or beyond the limit', () =>
  inCluster(async ({ callAt, leader }) => {
    for (const expiry of [{ ttlMs: 1_000, lease: 1 }, { ttlMs: LIMITS.maxLeaseTtlMs + 1 }]) {
      await expect(
        callAt(leader, 'kv.put', { key: 'k', value: '', ...expiry }),
      ).rejects.toMatchObject({
        kind: 'INVALID_PARAMS',
      });
    }
  }));

it('refuses a time to live while a member runs the last release', () =>
  inCluster(
    async ({ kv }) => {
      await expect(kv.call('kv.put', { key: 'k', value: '', ttlMs: 1_000 })).rejects.toMatchObject({
        kind: 'UPGRADE_NEEDED',
      });
    },
    { beginsOld: true },
  ));
