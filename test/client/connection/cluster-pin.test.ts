import { expect, it, onTestFinished } from 'vitest';
import { ClusterClient } from '../../../src/client/cluster-client.ts';
import type { NodeDialer } from '../../../src/client/connection/connection.ts';
import { fakeCluster, lead } from '../../drivers/native/fake-nodes.ts';

const OTHER_CLUSTER = { kind: 'FORBIDDEN', outcome: 'definite', data: { reason: 'other-cluster' } };

/** One node for each cluster id in `ids`, which a test may change. The first node leads. */
function setUp(ids: (string | undefined)[], clusterId?: string) {
  const cluster = fakeCluster(ids.length);
  const dial: NodeDialer = async (request) =>
    Object.assign(await cluster.dial(request), {
      clusterId: ids[cluster.nodes.findIndex(({ url }) => url === request.url)],
    });

  const client = new ClusterClient({ endpoints: cluster.nodes, token: 'secret', clusterId, dial });
  onTestFinished(() => client.close());
  const node = (place: number) => cluster.nodes[place] ?? expect.fail('no such node');
  const restart = (place: number, id: string): void => {
    node(place).crash();
    ids[place] = id;
    node(place).up = true;
  };

  return { ...cluster, client, node, restart };
}

it('refuses endpoints of two clusters until one of them stops', async () => {
  const { client, node, store } = setUp(['new', 'old', 'old']);
  await expect(client.put('a', '1')).rejects.toMatchObject(OTHER_CLUSTER);
  await expect(client.get('a', { consistency: 'stale' })).rejects.toMatchObject(OTHER_CLUSTER);
  for (const place of [1, 2]) node(place).crash();
  await client.put('b', '2');
  expect(store.applied).toEqual(['b']);
});

it('accepts nodes that report no cluster', async () => {
  const { client, store } = setUp([undefined, 'one', 'one']);
  await client.put('a', '1');
  expect(store.applied).toEqual(['a']);
});

it('does not follow a recovery', async () => {
  const { client, restart, store } = setUp(['old']);
  await client.put('a', '1');
  restart(0, 'new');
  await expect(client.put('b', '2')).rejects.toMatchObject(OTHER_CLUSTER);
  expect(store.applied).toEqual(['a']);
});

it('leaves the outcome of a write unknown that the former cluster may have applied', async () => {
  const ids = ['old'];
  const { client, node } = setUp(ids);
  await client.put('a', '1');
  ids[0] = 'new';
  node(0).script = () => ({ type: 'die', applied: true });
  await expect(client.put('b', '2')).rejects.toMatchObject({ outcome: 'unknown' });
});

it('does not return to its own cluster while another one answers', async () => {
  const { client, node, restart, store } = setUp(['old', 'old']);
  await client.put('a', '1');
  node(0).crash();
  restart(1, 'new');
  await expect(client.put('b', '2')).rejects.toMatchObject(OTHER_CLUSTER);
  restart(0, 'old');
  await expect(client.put('c', '3')).rejects.toMatchObject(OTHER_CLUSTER);
  node(1).crash();
  await client.put('d', '4');
  expect(store.applied).toEqual(['a', 'd']);
});

it('uses the cluster that the program names, whatever else answers', async () => {
  const { client, node, nodes, store } = setUp(['old', 'old', 'new'], 'new');
  lead(nodes, 0, 9);
  node(2).role = 'leader';
  await client.put('a', '1');
  expect(new Set(store.calls.map((call) => call.node))).toEqual(new Set(['n3']));
});
