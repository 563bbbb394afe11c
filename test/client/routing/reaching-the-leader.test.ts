/**
 * One url is enough: the client finds whichever node leads, or goes through one that can reach it.
 */

import { afterEach, describe, expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { ClusterClient } from '../../../src/client/cluster-client.ts';
import type { NodeDialer } from '../../../src/client/connection/connection.ts';
import { ConnectionPool } from '../../../src/client/connection/connection-pool.ts';
import { LeaderFinder } from '../../../src/client/routing/leader-finder.ts';
import { type FakeNode, fakeCluster, lead } from '../../drivers/native/fake-nodes.ts';
import { itInFakeTime } from '../../support/fake-time.ts';

const clients: ClusterClient[] = [];
afterEach(() => {
  for (const client of clients.splice(0)) client.close();
});

const at = (nodes: readonly FakeNode[], place: number): FakeNode =>
  nodes[place] ?? expect.fail(`no node at ${place}`);

function clientOf(node: FakeNode, dial: NodeDialer): ClusterClient {
  const client = new ClusterClient({ endpoints: [node.url], token: 'secret', dial });
  clients.push(client);
  return client;
}

/** Nodes that tell each other's urls. */
function talkative(count: number) {
  const cluster = fakeCluster(count);
  const members = cluster.nodes.map(({ id, url }) => ({ id, url }));
  for (const node of cluster.nodes) node.members = members;
  return cluster;
}

describe('a client with the url of one node', () => {
  it('goes on after ten changes of the leader, the first of which takes that node away', async () => {
    const { nodes, store, dial } = talkative(5);
    const client = clientOf(at(nodes, 0), dial);
    await client.put('k0', 'v');
    at(nodes, 0).crash();
    for (let change = 1; change <= 10; change += 1) {
      lead(nodes, 1 + (change % 4), 1 + change);
      await client.put(`k${change}`, 'v', { deadlineMs: 2_000 });
    }
    expect(store.applied).toHaveLength(11);
  });

  it('uses a leader that only a follower of release c33900a names', async () => {
    const { nodes, store, dial } = fakeCluster(3);
    const client = clientOf(at(nodes, 1), dial);
    await client.put('a', '1');
    at(nodes, 0).crash();
    lead(nodes, 2, 2);
    await client.put('b', '2', { deadlineMs: 2_000 });
    expect(store.applied).toEqual(['a', 'b']);
  });

  it('learns new members however many have left', async () => {
    const { nodes, dial } = fakeCluster(60);
    const first = at(nodes, 0);
    const handlers = { onNotification: () => {}, onOpen: () => {}, onClose: () => {} };
    const pool = new ConnectionPool({
      dial,
      token: '',
      ca: null,
      dialTimeoutMs: 1_000,
      ...handlers,
    });

    const given = { url: first.url, id: null };
    const finder = new LeaderFinder(pool, [given]);
    for (const node of nodes.slice(1)) {
      first.members = [first, node];
      given.id = null;
      await finder.learnMembers(given, await pool.connect(given));
    }

    finder.close();
    expect(finder.endpoints.map(({ id }) => id)).toEqual(['n1', 'n60']);
  });

  it('finds another member by its id', async () => {
    const { nodes, dial } = talkative(3);
    const client = clientOf(at(nodes, 0), dial);
    await client.put('a', '1');
    at(nodes, 2).script = () => ({ type: 'serve' });
    await client.get('a', { node: asNodeId('n3'), consistency: 'stale' });
    expect(at(nodes, 2).dials).toBe(1);
  });

  itInFakeTime(
    'sends a call again when the follower that forwarded it has become the leader',
    async () => {
      const { nodes, store, dial } = talkative(3);
      at(nodes, 0).up = false;
      const follower = at(nodes, 1);
      follower.script = ({ method, params }) => {
        if (params['forward'] !== true) {
          return { type: 'error', kind: 'NOT_LEADER', data: follower.hint };
        }
        if (method !== 'kv.put') return { type: 'serve' };
        follower.script = null;
        lead(nodes, 1, 2);
        return { type: 'hang', applied: false };
      };

      await clientOf(follower, dial).put('a', '1');
      expect(store.applied).toEqual(['a']);
    },
  );

  itInFakeTime('stays with a silent leader while its large call is arriving there', async () => {
    const { nodes, store, dial } = talkative(3);
    const leader = at(nodes, 0);
    const client = clientOf(leader, async (request) =>
      Object.assign(await dial(request), { stalledMs: 100 }),
    );

    await client.openSession({});
    leader.silent = true;
    leader.script = () => ({
      type: 'wait',
      until: new Promise((resolve) => setTimeout(resolve, 8_000)),
      next: { type: 'serve' },
    });

    await client.put('a', '1', { deadlineMs: 10_000 });
    expect(store.calls.filter(({ method }) => method === 'kv.put')).toHaveLength(1);
  });

  itInFakeTime('passes calls through a follower when the leader is out of reach', async () => {
    const { nodes, store, dial } = talkative(3);
    at(nodes, 0).unreachable = true;
    at(nodes, 2).unreachable = true;
    const follower = at(nodes, 1);

    // It forwards what it may forward, and refuses the rest with the leader's url.
    follower.script = ({ params }) =>
      params['forward'] === true
        ? { type: 'serve' }
        : { type: 'error', kind: 'NOT_LEADER', data: follower.hint };

    const client = clientOf(follower, dial);
    await client.put('a', '1', { deadlineMs: 5_000 });
    await client.put('b', '2', { deadlineMs: 1_000 });
    expect(store.applied).toEqual(['a', 'b']);
  });

  it('never follows a hint from this machine to another, but goes through the node that gave it', async () => {
    const { nodes, store, dial } = fakeCluster(2);
    const follower = at(nodes, 1);
    follower.hint = { leader: 'n1', url: 'ws://10.1.2.3:7000/' };
    follower.script = ({ params }) =>
      params['forward'] === true
        ? { type: 'serve' }
        : { type: 'error', kind: 'NOT_LEADER', data: follower.hint };

    const dialled: string[] = [];
    const noting: NodeDialer = (request) => {
      dialled.push(request.url);
      return dial(request);
    };

    await clientOf(follower, noting).put('a', '1', { deadlineMs: 2_000 });
    expect(store.applied).toEqual(['a']);
    expect(dialled).toEqual([follower.url]);
  });
});
