/** Real nodes whose node.json differ (docs/decisions/0008-leases.md, 0011-member-lists.md). */

import { readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { asNodeId, type NodeId } from '../../src/base/brand.ts';
import { openLocalCluster } from '../../src/drivers/native/open-driver.ts';
import { clusterFilePaths } from '../../src/hosting/local/folder/directory.ts';
import type { NodeConfig } from '../../src/store/node/config/config.ts';
import { closedDoor } from '../support/closed-door.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { ELECTION_MS, type EmbeddedCluster, embeddedCluster } from './embedded-cluster.ts';
import { ids, leaderOf, until } from './in-home.ts';

const n1 = asNodeId('n1');
const n2 = asNodeId('n2');
const n3 = asNodeId('n3');

/** Stops the nodes, changes their node.json, and starts them again. */
async function restart(
  cluster: EmbeddedCluster,
  nodes: readonly NodeId[],
  change: (id: NodeId, config: NodeConfig) => Partial<NodeConfig>,
) {
  for (const id of nodes) await cluster.stopNode(id);
  for (const id of nodes) {
    const file = clusterFilePaths.config(cluster.dir, id);
    const config = JSON.parse(readFileSync(file, 'utf8'));
    writeFileSync(file, JSON.stringify({ ...config, ...change(id, config) }));
  }
  for (const id of nodes) await cluster.startNode(id);
}

const without =
  (...left: NodeId[]) =>
  (_: NodeId, { members }: NodeConfig) => ({
    members: members.filter(({ id }) => !left.includes(asNodeId(id))),
  });

describe('nodes with different settings', () => {
  it.runIf(RUNS_FULL_SEARCHES)(
    'serve no stale lease read, although the election timeout of the leader is 15 times longer',
    async () => {
      const cluster = await embeddedCluster({ leaseReads: true });
      const client = await cluster.client();
      await restart(cluster, ids(3), (id) => ({ electionMs: id === n1 ? 3_000 : 200 }));
      const driver = await openLocalCluster('default', { home: cluster.home, watch: false });
      onTestFinished(() => driver.close());
      await until(async () => {
        await client.put('k', 'old', { deadlineMs: 20_000 });
        if ((await leaderOf(client, ids(3))) === n1) return true;
        await driver.act({ type: 'transfer', to: n1 }).catch(() => null);
        return null;
      });

      const read = () => client.get('k', { consistency: 'lease', node: n1, deadlineMs: 500 });
      expect((await until(() => read().catch(() => null))).kv?.value).toBe('old');
      await driver.act({ type: 'isolate', nodes: [n1], forMs: null });
      const others = await leaderOf(client, [n2, n3]);
      await client.put('k', 'new', { deadlineMs: 20_000 });
      expect(others).not.toBe(n1);

      // It answers nothing while it is cut off: its lease ended with the promises of the others.
      await expect(read()).rejects.toThrow();
    },
  );
});

describe('nodes with different member lists', () => {
  it.runIf(RUNS_FULL_SEARCHES)(
    'elect no leader if two groups could each have one, and report what to correct',
    async () => {
      const cluster = await embeddedCluster({ nodes: 5 });
      const { dir } = cluster;
      const client = await cluster.client();
      await client.put('k', 'v');
      const n4 = asNodeId('n4');
      const n5 = asNodeId('n5');
      const misconfigure = (id: NodeId, config: NodeConfig) =>
        id === n1 || id === n2 ? without(n4, n5)(id, config) : {};

      // A group may elect a leader before it hears of the other one, so one node of each group
      // starts first.
      for (const id of ids(5)) await cluster.stopNode(id);
      await restart(cluster, [n1, n3], misconfigure);
      const reason =
        'n3 counts n1, n2, n3, n4, n5 as voters, n1 counts n1, n2, n3: correct `members` in the node.json that is wrong, and restart that node';
      await until(async () => {
        const { links } = await client.status(n3).catch(() => ({ links: [] }));
        return links.some(({ peer, refusal }) => peer === n1 && refusal === reason) ? true : null;
      });

      expect(readFileSync(clusterFilePaths.log(dir, n3), 'utf8')).toContain(reason);
      await until(() =>
        readFileSync(clusterFilePaths.log(dir, n1), 'utf8').includes(
          'n1 counts n1, n2, n3 as voters, n3 counts',
        ),
      );

      await restart(cluster, [n2, n4, n5], misconfigure);
      await Promise.all(ids(5).map((id) => until(() => client.status(id).catch(() => null))));
      await expect(client.put('k', 'w', { deadlineMs: 3 * ELECTION_MS })).rejects.toThrow();
      const told = await Promise.all(ids(5).map((id) => client.status(id)));
      expect(told.map(({ role }) => role)).not.toContain('leader');
      const all = JSON.parse(readFileSync(clusterFilePaths.config(dir, n3), 'utf8')).members;
      await restart(cluster, [n1, n2], () => ({ members: all }));
      await client.put('k', 'w', { deadlineMs: 20_000 });
      await leaderOf(client, ids(5));
    },
  );

  it('continue without the only node whose list is wrong', async () => {
    const cluster = await embeddedCluster();
    const client = await cluster.client();
    const door = await closedDoor();
    onTestFinished(() => door.close());
    await restart(cluster, [n3], (_, { members }) => ({
      members: [...members, { id: 'n4', url: door.url }],
    }));

    await client.put('k', 'v', { deadlineMs: 20_000 });
    await leaderOf(client, [n1, n2]);
    const { role, links } = await until(async () => {
      const status = await client.status(n3).catch(() => null);
      return status?.links.filter(({ refusal }) => refusal !== undefined).length === 2
        ? status
        : null;
    });

    expect(role).toBe('follower');
    expect(links.map(({ connected }) => connected)).toEqual([false, false, false]);
  });
});
