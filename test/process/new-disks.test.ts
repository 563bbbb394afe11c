/**
 * Nodes that start with an empty data folder: in a new cluster, in one that runs, and where most
 * disks are gone.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { asNodeId, type NodeId } from '../../src/base/brand.ts';
import { clusterFilePaths } from '../../src/hosting/local/folder/directory.ts';
import { readLastLogFileLines } from '../../src/hosting/local/processes/node-log-file.ts';
import { programFile } from '../../src/hosting/system/program.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { ELECTION_MS, type EmbeddedCluster, embeddedCluster } from './embedded-cluster.ts';
import { createStoppedCluster, runEmbeddedNode } from './embedded-nodes.ts';
import { freshHome, ids, leaderOf, until } from './in-home.ts';

const home = freshHome();
const PROGRAM = programFile();
const KEYS = 200;
const N1 = asNodeId('n1');
const N2 = asNodeId('n2');
const N3 = asNodeId('n3');

async function loseDisk(cluster: EmbeddedCluster, id: NodeId): Promise<void> {
  await cluster.stopNode(id);
  await rm(clusterFilePaths.data(cluster.dir, id), { recursive: true });
}

describe('a node that comes back with an empty data folder', () => {
  it.runIf(RUNS_FULL_SEARCHES)(
    'causes no election, is refilled by the leader, and then votes again',
    async () => {
      const cluster = await embeddedCluster();
      const { dir } = cluster;
      const client = await cluster.client();
      for (let key = 0; key < KEYS; key += 1) await client.put(`key/${key}`, `value ${key}`);
      const leader = await leaderOf(client, ids(3));
      const { term } = await client.status(leader);
      const [victim = N1, other = N2] = ids(3).filter((id) => id !== leader);
      await loseDisk(cluster, victim);
      await cluster.startNode(victim);
      let writes = 0;
      await until(async () => {
        await client.put('meanwhile', String(writes));
        writes += 1;
        const status = await client
          .status(victim, { deadlineMs: 500, retry: false })
          .catch(() => null);
        return status !== null && !status.repairing && status.lastIndex > KEYS ? true : null;
      });

      expect(await client.status(leader)).toMatchObject({ role: 'leader', term });
      const log = (await readLastLogFileLines(dir, victim, 20)).join('\n');
      expect(log).toContain(`${victim} has an empty disk and waits for`);
      expect(log).toContain('repaired: the log is complete again');

      // Without the vote of that node no other can be elected now.
      await cluster.stopNode(leader);
      await leaderOf(client, [victim, other]);
      expect((await client.get('key/7')).kv?.value).toBe('value 7');
    },
  );
});

describe('two of three nodes that come back with empty data folders', () => {
  it('do not serve without the third, and tell a running client why', async () => {
    const cluster = await embeddedCluster();
    const client = await cluster.client();

    // The client asks the former leader first, so that node is one of the empty ones.
    const leader = await leaderOf(client, ids(3));
    const [intact = N1, other = N2] = ids(3).filter((id) => id !== leader);
    const empty = [leader, other].toSorted();
    for (const id of ids(3)) await until(async () => (await client.status(id)).life ?? null);
    await loseDisk(cluster, other);
    await client.put('key', 'old');

    // The log records that an entry is committed when it takes a later one.
    for (let later = 0; later < 5; later += 1) await client.put('later', String(later));
    await cluster.stopNode(intact);
    await loseDisk(cluster, leader);
    const waitsFor = async (id: NodeId): Promise<string> =>
      (await client.status(id, { deadlineMs: 500, retry: false }).catch(() => null))?.waitsFor ??
      '';

    for (const id of empty) await cluster.startNode(id);
    await until(async () => (await waitsFor(other)).endsWith(`waits for ${intact} to answer`));
    await cluster.startNode(intact);
    const cause = `2 of 3 disks are empty (${empty.join(', ')})`;
    for (const id of empty) await until(async () => (await waitsFor(id)).startsWith(cause));
    await expect(client.put('key', 'new', { deadlineMs: 3 * ELECTION_MS })).rejects.toMatchObject({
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
  it('detects that it is new when its nodes start without --new-cluster', async () => {
    const dir = await createStoppedCluster(home.path, 3);
    const client = await home.client();
    await runEmbeddedNode(dir, N1);
    await runEmbeddedNode(dir, N2);
    await until(async () =>
      (await client.status(N1).catch(() => null))?.waitsFor?.endsWith('waits for n3 to answer')
        ? true
        : null,
    );

    await runEmbeddedNode(dir, N3);
    await leaderOf(client, ids(3));
    await client.put('key', 'value');
    for (const id of ids(3)) {
      expect((await readLastLogFileLines(dir, id, 50)).join('\n')).not.toContain('repair');
    }
  });

  it('refuses --new-cluster on a node that has data', async () => {
    const cluster = await embeddedCluster({ nodes: 1 });
    const { dir } = cluster;
    await cluster.stop();
    const argv = [PROGRAM, 'node', '--config', clusterFilePaths.config(dir, 'n1'), '--new-cluster'];
    const node = spawn(process.execPath, argv, { stdio: ['ignore', 'ignore', 'pipe'] });
    onTestFinished(() => void node.kill('SIGKILL'));
    let stderr = '';
    node.stderr.on('data', (chunk: Buffer) => {
      stderr += chunk.toString();
    });

    expect(await once(node, 'close')).toEqual([78, null]);
    expect(stderr).toContain('n1 has data in');
    expect(stderr).toContain('Start it without --new-cluster');
  });
});
