import { expect, it } from 'vitest';
import { createSeededRandom } from '../../../../src/base/random.ts';
import { ClientMachine } from '../../../../src/lab/sim/clients/client-machine.ts';
import { SimCluster } from '../../../../src/lab/sim/machine/cluster.ts';
import { SIM_TOKENS } from '../../../../src/lab/sim/machine/host.ts';

it('relays a connection that a firewall rejects, and ends it when its second half breaks', async () => {
  const random = createSeededRandom(1);
  const timing = { latencyMs: [0.2, 1], syncMs: [0.2, 1] } as const;
  const cluster = new SimCluster({ random, ...timing, nodes: 3, segmentBytes: 262_144, note: () => {} });
  const machine = new ClientMachine(cluster, 'client', random.fork('client'));
  const advance = () => cluster.queue.advance(cluster.queue.now + 2_000, () => false);
  const settle = async <T>(work: Promise<T>) => (await Promise.all([work, advance()]))[0];
  cluster.start();
  await advance();
  machine.blockedNode = 'n2';
  machine.relayThrough('n1');
  const listeners = { onNotification: () => {}, onClose: () => {} };
  const connection = await settle(
    machine.dial({ url: 'ws://n2', token: SIM_TOKENS.admin, ca: null, timeoutMs: 500, ...listeners }),
  );
  expect(connection.relayedBy).toBe('n1');
  expect(await settle(connection.request('node.status', {}, 500))).toMatchObject({ id: 'n2' });
  cluster.network.reset('n1', 'n2');
  await advance();
  expect(connection.open).toBe(false);
});
