/**
 * The same seeded calls go to real etcd and to each node in turn. ETCD_API_CALLS and ETCD_API_SEED
 * choose a longer run.
 */

import { expect, it, onTestFinished } from 'vitest';
import type { TestCluster } from '../../src/cli/testing/testing-library.ts';
import { etcdEndpointsOf } from '../support/etcd-access.ts';
import { ALL_KEYS, Comparison, comparable, type Message } from '../support/etcd-comparison.ts';
import { EtcdGrpc } from '../support/etcd-grpc.ts';
import { startEtcdMembers } from '../support/etcd-members.ts';
import { needs } from '../support/programs.ts';
import { RUNS_FULL_SEARCHES, searchSize } from '../support/search-size.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { ids, testCluster } from './in-home.ts';

const CALLS = Number(process.env['ETCD_API_CALLS'] ?? searchSize(2_000, 400));
const CALLS_PER_NODE = 100;

it(`answers ${CALLS} seeded calls as etcd does`, {
  ...needs('etcd'),
  timeout: 60_000 + 50 * CALLS,
}, async () => {
  const real = await startEtcdMembers();
  onTestFinished(() => real.close());
  const cluster = await embeddedCluster({
    nodes: 3,
    etcdApi: { noLogin: true },
    electionMs: 5_000,
    snapshotEntries: 100,
  });

  const reference = new EtcdGrpc(real.endpoints[0] ?? '');
  const nodes = (await etcdEndpointsOf(cluster)).map((endpoint) => new EtcdGrpc(endpoint));
  onTestFinished(() => [reference, ...nodes].forEach((client) => void client.close()));
  const comparison = new Comparison(reference, nodes);
  const restart = () =>
    Promise.all([
      real.stop(0, 'SIGTERM').then(() => real.start(0)),
      cluster.stop().then(() => cluster.heal()),
    ]);

  for (let steps = 0; comparison.calls < CALLS; steps += 1) {
    if (steps % CALLS_PER_NODE === 0) await comparison.changeNode();
    if (steps % 100 === 50) await comparison.cancelCalls();
    if (steps % 1_000 === 200) await comparison.acrossRestart(restart);
    await comparison.step();
  }

  await comparison.deleteLargeRange();
  await comparison.endWatches();
  if ('ETCD_API_CALLS' in process.env) console.log(comparison.counts);
  const rare = [
    'events',
    'Compact',
    'LeaseRevoke',
    'etcdserver: key not found',
    'etcdserver: mvcc: required revision has been compacted',
  ];

  expect(Object.keys(comparison.counts)).toEqual(expect.arrayContaining(rare));
});

/** One engine's three nodes, with a connection to each. */
async function connect(cluster: TestCluster) {
  const nodes = (await etcdEndpointsOf(cluster)).map((endpoint) => new EtcdGrpc(endpoint));
  onTestFinished(() => nodes.forEach((client) => void client.close()));
  const at = (node: string): EtcdGrpc => nodes[Number(node.slice(1)) - 1] as EtcdGrpc;
  const read = async (node: string, serializable: boolean): Promise<Message> =>
    comparable({}, await at(node).call('Range', { ...ALL_KEYS, serializable }));
  const kv = await cluster.client();
  return {
    /**
     * Resolves with the leader of the majority, and with a probe of the node that the fault leaves
     * behind.
     */
    inject: async (fault: string) => {
      await Promise.all(ids(3).map((node) => read(node, false)));
      const leader = await cluster.leader();
      const follower = ids(3).find((id) => id !== leader) ?? '';
      await cluster.fault(fault.replace('LEADER', leader).replace('FOLLOWER', follower));
      const node = fault.includes('FOLLOWER') ? follower : leader;
      const probe = async () => ({
        stale: await read(node, true),
        linearizable: await kv.get('key', { node: node as never, deadlineMs: 500 }).then(
          () => 'served',
          () => 'refused',
        ),
      });

      return { leader: at(await cluster.leader()), probe };
    },
    heal: () => cluster.heal().then(() => Promise.all(ids(3).map((node) => read(node, true)))),
  };
}

it.runIf(RUNS_FULL_SEARCHES)(
  'answers as etcd does on both sides of a partition, and after it',
  { ...needs('etcd'), timeout: 180_000 },
  async () => {
    // No election may interrupt the calls, even on a loaded machine.
    const options = { nodes: 3, etcdApi: 'no-login', electionMs: 3_000 } as const;
    const real = await connect(await testCluster({ ...options, engine: 'etcd' }));
    const ours = await connect(await testCluster(options));
    let comparison: Comparison | undefined;
    for (const fault of ['partition FOLLOWER', 'cut LEADER FOLLOWER', 'isolate LEADER']) {
      const [realSides, ourSides] = await Promise.all([real.inject(fault), ours.inject(fault)]);
      comparison ??= new Comparison(realSides.leader, [ourSides.leader]);
      comparison.use(realSides.leader, ourSides.leader);
      for (const end = comparison.calls + CALLS_PER_NODE; comparison.calls < end;) {
        await comparison.step();
      }
      await comparison.endWatches();
      const [realBehind, ourBehind] = await Promise.all([realSides.probe(), ourSides.probe()]);
      expect(ourBehind, fault).toEqual(realBehind);
      expect(realBehind.linearizable).toBe('refused');
      expect(realBehind.stale['revision']).toBeLessThan(comparison.draw.revision);
      const [realData, ourData] = await Promise.all([real.heal(), ours.heal()]);
      expect(ourData, `after ${fault}`).toEqual(realData);
      expect(realData.map((data) => data['revision'])).toEqual(
        Array(3).fill(comparison.draw.revision),
      );
    }
  },
);
