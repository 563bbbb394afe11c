import { writeFile } from 'node:fs/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { asNodeId, type NodeId } from '../../src/base/brand.ts';
import { RpcError } from '../../src/base/errors.ts';
import type { ClusterClient } from '../../src/client/cluster-client.ts';
import type { NativeDriver } from '../../src/drivers/native/native-driver.ts';
import { openLocalCluster } from '../../src/drivers/native/open-driver.ts';
import { clusterFilePaths } from '../../src/hosting/local/folder/directory.ts';
import { readLastLogFileLines } from '../../src/hosting/local/processes/node-log-file.ts';
import {
  findNodeProcess,
  pauseNode,
  resumeNode,
} from '../../src/hosting/local/processes/processes.ts';
import type { DiskFaultEffect } from '../../src/protocol/fault/plan.ts';
import { RUNS_FULL_SEARCHES, searchSample } from '../support/search-size.ts';
import { ids, leaderOf, sharedCluster, until } from './in-home.ts';

const healedCluster = sharedCluster({ operationLog: true });

interface Running {
  readonly dir: string;
  readonly driver: NativeDriver;
  readonly client: ClusterClient;
  readonly leader: NodeId;
  readonly follower: NodeId;
}

async function open(): Promise<Running> {
  const cluster = await healedCluster();
  const { dir } = cluster;
  const client = await cluster.client();
  const leader = await leaderOf(client, ids(3));
  const driver = await openLocalCluster('default', { home: cluster.home, watch: false });
  onTestFinished(() => driver.close());
  return { dir, driver, client, leader, follower: ids(3).find((id) => id !== leader) ?? leader };
}

const disk = (nodes: readonly NodeId[], effect: Partial<DiskFaultEffect>) =>
  ({
    type: 'disk',
    nodes,
    effect: { slowMs: [0, 0], hang: false, full: false, fail: null, ...effect },
    forMs: null,
  }) as const;

const isDown = (dir: string, node: NodeId) => async () =>
  (await findNodeProcess(dir, node)).state === 'down' ? true : null;

describe('a single node', () => {
  const singleProcess = sharedCluster({ nodes: 1 });

  it('refuses a power loss without the operation log', async () => {
    const cluster = await singleProcess();
    const driver = await openLocalCluster('default', { home: cluster.home, watch: false });
    onTestFinished(() => driver.close());
    expect(driver.actionGroups.includes('power-loss')).toBe(false);
    await expect(
      driver.act({ type: 'power-loss', nodes: ids(1), seed: null, forMs: null }),
    ).rejects.toThrow(/--operation-log/);
    expect(driver.status().nodes.map(({ state }) => state)).toEqual(['up']);
  });

  it('leaves the outcome of a write unknown while it is paused', async () => {
    const cluster = await singleProcess();
    const { dir } = cluster;
    const client = await cluster.client();
    await client.put('a', '1');
    await pauseNode(dir, 'n1');
    const error = await client
      .put('a', '2', { deadlineMs: 700 })
      .catch((thrown: unknown) => thrown);

    await resumeNode(dir, 'n1');
    expect(error).toBeInstanceOf(RpcError);
    expect(error).toMatchObject({ kind: 'UNKNOWN_OUTCOME', outcome: 'unknown' });
    await client.put('b', '3');

    // The paused node had the write in its socket and applied it after all, so "definite" would
    // have been wrong.
    expect((await client.get('a')).kv?.value).toBe('2');
  });
});

describe('a disk fault', () => {
  it('slows the syncs of a node until it is undone', async () => {
    const { driver, client, follower } = await open();
    await driver.act(disk([follower], { slowMs: [150, 200] }));
    await client.put('a', '1');
    const slow = await until(async () => {
      const { sync } = await client.status(follower);
      return sync.maxMs >= 150 ? sync : null;
    });

    expect(slow.maxMs).toBeGreaterThanOrEqual(150);
    await expect(driver.act({ type: 'undo' })).resolves.toMatchObject({
      text: `healed disk ${follower} --slow 150ms..200ms`,
    });

    expect(driver.status().faults).toEqual([]);
  });

  it("that hangs the leader's disk leads to another leader, which takes the write", async () => {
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
    'with $fail errors ends the node, and healing starts it again',
    async (effect) => {
      const { dir, driver, client, follower } = await open();
      await driver.act(disk([follower], effect));
      await client.put(effect.fail, '1');
      await until(isDown(dir, follower));
      expect((await readLastLogFileLines(dir, follower, 1))[0]).toContain('EIO');
      await driver.act({ type: 'heal', fault: null });
      await leaderOf(client, ids(3));
      await until(async () =>
        (await client.get(effect.fail, { consistency: 'stale', node: follower })).kv === null
          ? null
          : true,
      );
    },
  );
});

describe('a clock fault', () => {
  it('does not disturb calls when a follower runs twice as fast and an hour ahead', async () => {
    const { driver, client, follower } = await open();
    await driver.act({
      type: 'clock',
      nodes: [follower],
      effect: { rate: 2, offsetMs: 3_600_000 },
      forMs: null,
    });
    for (let i = 0; i < 20; i += 1) await client.put('a', String(i));
    expect((await client.get('a')).kv?.value).toBe('19');
    await driver.act({ type: 'heal', fault: null });
  });
});

describe('a stall of the event loop', () => {
  it('is reported, and deposes a leader if it is long', async () => {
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
    expect(lost.text).toBe('power lost on n1, n2, n3');
    expect(driver.status().nodes.map(({ state }) => state)).toEqual(['down', 'down', 'down']);
    await driver.act({ type: 'heal', fault: null });
    await leaderOf(client, ids(3));
    const { kvs } = await client.range({ prefix: 'first ' });
    expect(kvs).toHaveLength(50);
  });

  it.runIf(RUNS_FULL_SEARCHES)(
    'keeps every acknowledged write after a real power loss has emptied the operation log',
    async () => {
      const cluster = await healedCluster();
      const { dir, client } = await open();
      for (let i = 0; i < 20; i += 1) await client.put(`second ${i}`, String(i));
      await cluster.stop();
      for (const id of ids(3)) {
        for (const path of [
          clusterFilePaths.process(dir, id),
          clusterFilePaths.operations(dir, id),
        ]) {
          await writeFile(path, '', { mode: 0o600 });
        }
      }

      await cluster.start();
      const again = await open();
      await again.driver.act({ type: 'power-loss', nodes: ids(3), seed: 7, forMs: null });
      await again.driver.act({ type: 'heal', fault: null });
      await leaderOf(again.client, ids(3));
      expect((await again.client.range({ prefix: 'second ' })).kvs).toHaveLength(20);
    },
  );
});

describe('rot', () => {
  it('is repaired from the others, and refused for a majority', async () => {
    const { driver, client, follower, leader } = await open();
    for (let i = 0; i < 20; i += 1) await client.put(`third ${i}`, String(i));
    const { keys } = await client.status(leader);
    const rot = (node: NodeId, force = false) =>
      driver.act({ type: 'rot', nodes: [node], seed: 3, force });
    await expect(rot(follower)).resolves.toMatchObject({
      text: expect.stringMatching(/^damaged n\d \(\d bits? of wal\/0+1\.log\)$/),
    });

    await until(async () => {
      const status = await client.status(follower, { deadlineMs: 2_000 }).catch(() => null);
      return status !== null && !status.repairing && status.keys === keys ? true : null;
    });

    await expect(rot(leader)).rejects.toThrow(/majority/);
    await expect(
      driver.act({ type: 'rot', nodes: [asNodeId('n7')], seed: null, force: false }),
    ).rejects.toThrow(/no node n7/);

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
    const pids = await Promise.all(
      ids(3).map(async (id) => Number((await findNodeProcess(dir, id)).pid)),
    );
    for (const each of pids) process.kill(each, 'SIGSTOP');
    for (const id of ids(3)) {
      await until(async () => ((await findNodeProcess(dir, id)).state === 'paused' ? true : null));
    }
    await driver.act(action).finally(() => {
      for (const each of pids) process.kill(each, 'SIGCONT');
    });
    await until(async () =>
      ((await client.status(follower)).leader !== null) === leads ? true : null,
    );
  }

  expect((await findNodeProcess(dir, follower)).pid).toBe(pid);
});

describe('a write to a paused leader', () => {
  it('is applied once when another leader is elected', async () => {
    const { dir, client, leader } = await open();
    await client.put('a', '1');
    await pauseNode(dir, leader);
    await client.cas('b', null, '2', { deadlineMs: 20_000 }).finally(() => resumeNode(dir, leader));
    await leaderOf(client, ids(3));
    expect((await client.get('b')).kv).toMatchObject({ value: '2', version: 1 });
  });
});
