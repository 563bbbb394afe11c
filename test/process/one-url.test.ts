/**
 * What is seen of a cluster by the url of a single node: all of it, whichever node leads, and with
 * the nodes that are gone.
 */

import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { asNodeId, type NodeId } from '../../src/base/brand.ts';
import { ClusterClient } from '../../src/client/cluster-client.ts';
import { clusterFilePaths, readAccessToken } from '../../src/hosting/local/folder/directory.ts';
import { stopAllNodes } from '../../src/hosting/local/launch/lifecycle.ts';
import { findCluster } from '../../src/hosting/local/processes/find-cluster.ts';
import { searchSize } from '../support/search-size.ts';
import { type EmbeddedCluster, sharedEmbeddedCluster } from './embedded-cluster.ts';
import { crashNode } from './embedded-nodes.ts';
import { until } from './in-home.ts';
import { runCommand } from './run-command.ts';

const healedCluster = sharedEmbeddedCluster();
let cluster: EmbeddedCluster;
beforeEach(async () => {
  cluster = await healedCluster();
});

const CHANGES = searchSize(10, 2);
const environment = () => ({
  RAFTKV_HOME: cluster.home,
  XDG_CONFIG_HOME: join(cluster.home, '.config'),
});

async function status(
  ...options: readonly string[]
): Promise<{ readonly exit: number; readonly first: string; readonly rows: number }> {
  const { exit, out } = await runCommand([...options, 'status'], environment());
  const lines = out.split('\n');
  return { exit, first: lines[0] ?? '', rows: lines.filter((line) => /^n\d/.test(line)).length };
}

it('a client that was given one url continues to write through changes of the leader', async () => {
  const { dir, file } = await findCluster({ home: cluster.home });
  const [first] = file.nodes;
  const client = new ClusterClient({
    endpoints: [first?.url ?? ''],
    token: await readAccessToken(dir, 'client'),
  });

  onTestFinished(() => client.close());
  const watcher = await cluster.client();
  const leaderBut = (former: string | null): Promise<NodeId> =>
    until(async () => {
      const answers = await Promise.allSettled(
        file.nodes.map(({ id }) => watcher.status(asNodeId(id), { retry: false, deadlineMs: 500 })),
      );
      const leads = answers.flatMap((answer) =>
        answer.status === 'fulfilled' && answer.value.role === 'leader' ? [answer.value] : [],
      );
      return leads.find(({ id }) => id !== former)?.id ?? null;
    });

  await client.put('k0', '0');
  for (let change = 1; change <= CHANGES; change += 1) {
    const leader = await leaderBut(null);
    await cluster.stopNode(leader);
    await client.put(`k${change}`, String(change), { deadlineMs: 10_000 });
    await leaderBut(leader);
    await cluster.startNode(leader);
  }

  const { count } = await client.range({ prefix: 'k', countOnly: true });
  expect(count).toBe(CHANGES + 1);
}, 90_000);

describe('a command with --url', () => {
  it('transfers the leadership with an admin token, and names that token to a caller with a client token', async () => {
    const { dir, file } = await findCluster({ home: cluster.home });
    const leader = await cluster.leader();
    const to = file.nodes.map(({ id }) => id).find((id) => id !== leader) ?? '';
    const run = async (role: 'client' | 'admin'): Promise<string> => {
      const args = [
        '--url',
        file.nodes[0]?.url ?? '',
        '--token-file',
        clusterFilePaths.token(dir, role),
        'transfer',
        to,
      ];
      const { out, err } = await runCommand(args, environment());
      return out + err;
    };

    expect(await run('client')).toContain('--token-file admin.token');
    expect(await run('admin')).toContain(
      `to transfer leadership to ${to}\n${to} is now the leader`,
    );

    const client = await cluster.client();
    expect((await client.status(asNodeId(to))).role).toBe('leader');
  });
});

// This comes last, since a cluster that was stopped needs a whole election timeout to heal.
describe('status', () => {
  it('counts all voters, from inside and by one url, with one, two and three of three dead, and after a stop', async () => {
    const { dir, file } = await findCluster({ home: cluster.home });
    const leader = await cluster.leader();
    const [asked, ...others] = [...file.nodes].sort(({ id }) => (id === leader ? -1 : 1));
    const byUrl = [
      '--url',
      asked?.url ?? '',
      '--token-file',
      clusterFilePaths.token(dir, 'client'),
    ];

    expect(await status()).toMatchObject({
      exit: 0,
      first: expect.stringContaining('3/3 up'),
      rows: 3,
    });

    expect(await status(...byUrl)).toMatchObject({
      exit: 0,
      first: expect.stringContaining('3/3 up'),
      rows: 3,
    });

    await crashNode(cluster, others[0]?.id ?? '');
    expect(await status()).toMatchObject({
      exit: 0,
      first: expect.stringContaining('2/3 up'),
      rows: 3,
    });

    expect(await status(...byUrl)).toMatchObject({
      exit: 0,
      first: expect.stringContaining('2/3 up'),
      rows: 3,
    });

    await crashNode(cluster, others[1]?.id ?? '');
    expect(await status()).toMatchObject({
      exit: 4,
      first: expect.stringContaining('1/3 up'),
      rows: 3,
    });

    expect(await status(...byUrl)).toMatchObject({
      exit: 4,
      first: expect.stringContaining('1/3 up'),
      rows: 3,
    });

    await crashNode(cluster, asked?.id ?? '');
    expect(await status()).toMatchObject({ exit: 4, first: expect.stringContaining('0/3 up') });
    await stopAllNodes(dir);
    expect(await status()).toMatchObject({ exit: 0, first: expect.stringContaining('0/3 up') });
  });
});
