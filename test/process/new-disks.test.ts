/** Nodes that start with an empty data folder: in a new cluster, in one that runs, and where most disks are gone. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { asNodeId, type NodeId } from '../../src/base/brand.ts';
import { clusterFilePaths, writeNodeConfigs } from '../../src/ops/cluster/files/directory.ts';
import { createClusterFolder } from '../../src/ops/cluster/launch/lifecycle.ts';
import { readLastLogFileLines } from '../../src/ops/cluster/processes/node-log-file.ts';
import { killNode, spawnNodeProcess } from '../../src/ops/cluster/processes/processes.ts';
import { programFile } from '../../src/ops/cluster/processes/program.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { freshHome, ids, leaderOf, testCluster, until } from './in-home.ts';

const home = freshHome();
const PROGRAM = programFile();
const KEYS = 200;
const [N1, N2, N3] = [asNodeId('n1'), asNodeId('n2'), asNodeId('n3')];

async function loseDisk(dir: string, id: NodeId): Promise<void> {
  await killNode(dir, id);
  await rm(clusterFilePaths.data(dir, id), { recursive: true });
}

describe('a node that comes back with an empty data folder', () => {
  it.runIf(RUNS_FULL_SEARCHES)('disturbs nobody, is filled by the leader, and then has its vote again', async () => {
    const cluster = await testCluster();
    const { dir } = cluster;
    const client = await cluster.client();
    const leader = await leaderOf(client, ids(3));
    const { term } = await client.status(leader);
    for (let key = 0; key < KEYS; key += 1) await client.put(`key/${key}`, `value ${key}`);
    const [victim = N1, other = N2] = ids(3).filter((id) => id !== leader);
    await loseDisk(dir, victim);
    await spawnNodeProcess(dir, victim);
    let writes = 0;
    await until(async () => {
      await client.put('meanwhile', String(writes));
      writes += 1;
      const status = await client.status(victim, { deadlineMs: 500, retry: false }).catch(() => null);
      return status !== null && !status.repairing && status.lastIndex > KEYS ? true : null;
    });
    expect(await client.status(leader)).toMatchObject({ role: 'leader', term });
    const log = (await readLastLogFileLines(dir, victim, 20)).join('\n');
    expect(log).toContain(`${victim} has an empty disk and waits for`);
    expect(log).toContain('repaired: the log is complete again');
    // Without the vote of that node no other can be elected now.
    await killNode(dir, leader);
    await leaderOf(client, [victim, other]);
    expect((await client.get('key/7')).kv?.value).toBe('value 7');
  });
});

describe('two of three nodes that come back with empty data folders', () => {
  it('do not serve without the third, and tell a running client why', async () => {
    const cluster = await testCluster();
    const { dir } = cluster;
    const client = await cluster.client();
    // The client asks the former leader first, so that node is one of the empty ones.
    const leader = await leaderOf(client, ids(3));
    const [intact = N1, other = N2] = ids(3).filter((id) => id !== leader);
    const empty = [leader, other].toSorted();
    for (const id of ids(3)) await until(async () => (await client.status(id)).life ?? null);
    await loseDisk(dir, other);
    await client.put('key', 'old');
    // The log records that an entry is committed when it takes a later one.
    for (let later = 0; later < 5; later += 1) await client.put('later', String(later));
    await killNode(dir, intact);
    await loseDisk(dir, leader);
    const waitsFor = async (id: NodeId): Promise<string> =>
      (await client.status(id, { deadlineMs: 500, retry: false }).catch(() => null))?.waitsFor ?? '';
    for (const id of empty) await spawnNodeProcess(dir, id);
    await until(async () => (await waitsFor(other)).endsWith(`waits for ${intact} to answer`));
    await spawnNodeProcess(dir, intact);
    const cause = `2 of 3 disks are empty (${empty.join(', ')})`;
    for (const id of empty) await until(async () => (await waitsFor(id)).startsWith(cause));
    await expect(client.put('key', 'new', { deadlineMs: 1_500 })).rejects.toMatchObject({
      // The kind depends on whether the client has learned the cluster's life.
      kind: expect.toBeOneOf(['NO_QUORUM', 'NOT_LEADER']),
      outcome: 'definite',
      message: expect.stringContaining(cause),
    });
    // The intact node answers, whichever node is asked first.
    expect((await client.get('key', { consistency: 'stale' })).kv?.value).toBe('old');
    for (const id of [N1, N2, N3]) expect((await client.status(id)).leader).toBeNull();
  });
});

describe('a new cluster', () => {
  it('that is launched by hand finds out by itself that it is new', async () => {
    const { dir, file } = await createClusterFolder({ home: home.path, count: 3 });
    await writeNodeConfigs(dir, file, ['n1', 'n2', 'n3']);
    const client = await home.client();
    await spawnNodeProcess(dir, N1);
    await spawnNodeProcess(dir, N2);
    await until(async () =>
      (await client.status(N1).catch(() => null))?.waitsFor?.endsWith('waits for n3 to answer') ? true : null,
    );
    await spawnNodeProcess(dir, N3);
    await leaderOf(client, ids(3));
    await client.put('key', 'value');
    for (const id of ids(3)) expect((await readLastLogFileLines(dir, id, 50)).join('\n')).not.toContain('repair');
  });

  it('refuses --new-cluster on a node that has data', async () => {
    const cluster = await testCluster({ nodes: 1 });
    const { dir } = cluster;
    await cluster.stop();
    const argv = [PROGRAM, 'node', '--config', clusterFilePaths.config(dir, 'n1'), '--new-cluster'];
    const node = spawn(process.execPath, argv, { stdio: ['ignore', 'ignore', 'pipe'] });
    onTestFinished(() => void node.kill('SIGKILL'));
    let told = '';
    node.stderr.on('data', (chunk: Buffer) => {
      told += chunk.toString();
    });
    expect(await once(node, 'close')).toEqual([78, null]);
    expect(told).toContain('n1 has data in');
    expect(told).toContain('Start it without --new-cluster');
  });
});
