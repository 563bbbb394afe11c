import { writeFile } from 'node:fs/promises';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { asNodeId, type NodeId } from '../../src/base/brand.ts';
import type { TestCluster } from '../../src/cli/testing/testing-library.ts';
import type { ClusterClient } from '../../src/client/cluster-client.ts';
import { clusterFilePaths } from '../../src/ops/cluster/files/directory.ts';
import type { NativeDriver } from '../../src/ops/cluster/native-driver.ts';
import { openLocalCluster } from '../../src/ops/cluster/open-driver.ts';
import { readLastLogFileLines } from '../../src/ops/cluster/processes/node-log-file.ts';
import { findNodeProcess } from '../../src/ops/cluster/processes/processes.ts';
import type { DiskFaultEffect } from '../../src/store/fault/plan.ts';
import { RUNS_FULL_SEARCHES, searchSample } from '../support/search-size.ts';
import { ids, leaderOf, sharedCluster, testCluster, until } from './in-home.ts';

const healedCluster = sharedCluster({ operationLog: true });
let cluster: TestCluster;
beforeEach(async () => {
  cluster = await healedCluster();
});

interface Running {
  readonly dir: string;
  readonly driver: NativeDriver;
  readonly client: ClusterClient;
  readonly leader: NodeId;
  readonly follower: NodeId;
}

async function open(): Promise<Running> {
  const { dir } = cluster;
  const client = await cluster.client();
  const leader = await leaderOf(client, ids(3));
  const driver = await openLocalCluster('default', { home: cluster.home, watch: false });
  onTestFinished(() => driver.close());
  return { dir, driver, client, leader, follower: ids(3).find((id) => id !== leader) ?? leader };
}

const disk = (nodes: readonly NodeId[], effect: Partial<DiskFaultEffect>) =>
  ({ type: 'disk', nodes, effect: { slowMs: [0, 0], hang: false, full: false, fail: null, ...effect }, forMs: null }) as const;

const isDown = (dir: string, node: NodeId) => async () => ((await findNodeProcess(dir, node)).state === 'down' ? true : null);

describe('a disk', () => {
  it('that is slow makes its syncs slow, and is quick again when healed', async () => {
    const { driver, client, follower } = await open();
    await driver.act(disk([follower], { slowMs: [150, 200] }));
    await client.put('a', '1');
    const slow = await until(async () => {
      const { sync } = await client.status(follower);
      return sync.maxMs >= 150 ? sync : null;
    });
    expect(slow.maxMs).toBeGreaterThanOrEqual(150);
    await expect(driver.act({ type: 'undo' })).resolves.toMatchObject({ text: `healed disk ${follower} --slow 150ms..200ms` });
    expect(driver.status().faults).toEqual([]);
  });

  it('that hangs under the leader costs it the leadership, and what it could not write is not acknowledged', async () => {
    const { driver, client, leader } = await open();
    await client.put('a', '1');
    await driver.act(disk([leader], { hang: true }));
    await client.put('a', '2', { deadlineMs: 10_000 });
    const others = ids(3).filter((id) => id !== leader);
    expect(others).toContain(await leaderOf(client, others));
    await driver.act({ type: 'heal', fault: null });
    await leaderOf(client, ids(3));
    expect((await client.get('a')).kv?.value).toBe('2');
  });

  it.each(searchSample([{ fail: 'sync' }, { fail: 'write' }] as const, 2))(
    'with $fail errors ends its node, which healing starts again',
    async (effect) => {
      const { dir, driver, client, follower } = await open();
      await driver.act(disk([follower], effect));
      await client.put(effect.fail, '1');
      await until(isDown(dir, follower));
      expect((await readLastLogFileLines(dir, follower, 1))[0]).toContain('EIO');
      await driver.act({ type: 'heal', fault: null });
      await leaderOf(client, ids(3));
      await until(async () =>
        (await client.get(effect.fail, { consistency: 'stale', node: follower })).kv === null ? null : true,
      );
    },
  );
});

describe('a clock', () => {
  it('that runs twice as fast and an hour ahead harms nothing', async () => {
    const { driver, client, follower } = await open();
    await driver.act({ type: 'clock', nodes: [follower], effect: { rate: 2, offsetMs: 3_600_000 }, forMs: null });
    for (let i = 0; i < 20; i += 1) await client.put('a', String(i));
    expect((await client.get('a')).kv?.value).toBe('19');
    await driver.act({ type: 'heal', fault: null });
  });
});

describe('an event loop', () => {
  it('that stalls is reported, and a long stall deposes a leader', async () => {
    const { driver, client, leader } = await open();
    const { term } = await client.status(leader);
    await driver.act({ type: 'stall', nodes: [leader], stallMs: 2_000 });
    await until(async () => {
      const status = await client.status(leader, { deadlineMs: 5_000 }).catch(() => null);
      return status !== null && status.loopDelay.maxMs >= 1_500 && status.term > term ? true : null;
    });
    await leaderOf(client, ids(3));
  });
});

describe('a power loss', () => {
  it('of all nodes keeps every acknowledged write', async () => {
    const { driver, client } = await open();
    for (let i = 0; i < 50; i += 1) await client.put(`first ${i}`, String(i));
    const lost = await driver.act({ type: 'power-loss', nodes: ids(3), seed: 7, forMs: null });
    expect(lost.text).toMatch(/^power lost on n1 \(\d+ changes not synced\), n2 .* n3 /);
    expect(driver.status().nodes.map(({ state }) => state)).toEqual(['down', 'down', 'down']);
    await driver.act({ type: 'heal', fault: null });
    await leaderOf(client, ids(3));
    const { kvs } = await client.range({ prefix: 'first ' });
    expect(kvs).toHaveLength(50);
  });

  it.runIf(RUNS_FULL_SEARCHES)(
    'after a real one, which has removed the operation log, keeps every acknowledged write too',
    async () => {
      const { dir, client } = await open();
      for (let i = 0; i < 20; i += 1) await client.put(`second ${i}`, String(i));
      await cluster.stop();
      for (const id of ids(3)) {
        for (const path of [clusterFilePaths.process(dir, id), clusterFilePaths.operations(dir, id)])
          await writeFile(path, '', { mode: 0o600 });
      }
      await cluster.start();
      const again = await open();
      await again.driver.act({ type: 'power-loss', nodes: ids(3), seed: 7, forMs: null });
      await again.driver.act({ type: 'heal', fault: null });
      await leaderOf(again.client, ids(3));
      expect((await again.client.range({ prefix: 'second ' })).kvs).toHaveLength(20);
    },
  );

  it('needs the operation log', async () => {
    const cluster = await testCluster({ nodes: 1 });
    const driver = await openLocalCluster('default', { home: cluster.home, watch: false });
    onTestFinished(() => driver.close());
    expect(driver.actionGroups.includes('power-loss')).toBe(false);
    await expect(driver.act({ type: 'power-loss', nodes: ids(1), seed: null, forMs: null })).rejects.toThrow(/--operation-log/);
    expect(driver.status().nodes.map(({ state }) => state)).toEqual(['up']);
  });
});

describe('rot', () => {
  it('is repaired from the others, and refused for a majority', async () => {
    const { driver, client, follower, leader } = await open();
    for (let i = 0; i < 20; i += 1) await client.put(`third ${i}`, String(i));
    const { keys } = await client.status(leader);
    const rot = (node: NodeId, force = false) => driver.act({ type: 'rot', nodes: [node], seed: 3, force });
    await expect(rot(follower)).resolves.toMatchObject({
      text: expect.stringMatching(/^damaged n\d \(\d bits? of wal\/0+1\.log\)$/),
    });
    await until(async () => {
      const status = await client.status(follower, { deadlineMs: 2_000 }).catch(() => null);
      return status !== null && !status.repairing && status.keys === keys ? true : null;
    });
    await expect(rot(leader)).rejects.toThrow(/majority/);
    await expect(driver.act({ type: 'rot', nodes: [asNodeId('n7')], seed: null, force: false })).rejects.toThrow(/no node n7/);
    await leaderOf(client, ids(3));
  });
});

it('gives a node that was paused from outside the faults that were set and healed meanwhile', async () => {
  const { dir, driver, client, follower } = await open();
  const { pid } = await findNodeProcess(dir, follower);
  for (const [action, leads] of [
    [{ type: 'isolate', nodes: [follower], forMs: null }, false],
    [{ type: 'heal', fault: null }, true],
  ] as const) {
    const pids = await Promise.all(ids(3).map(async (id) => Number((await findNodeProcess(dir, id)).pid)));
    for (const each of pids) process.kill(each, 'SIGSTOP');
    for (const id of ids(3)) await until(async () => ((await findNodeProcess(dir, id)).state === 'paused' ? true : null));
    await driver.act(action).finally(() => {
      for (const each of pids) process.kill(each, 'SIGCONT');
    });
    await until(async () => (((await client.status(follower)).leader !== null) === leads ? true : null));
  }
  expect((await findNodeProcess(dir, follower)).pid).toBe(pid);
});
