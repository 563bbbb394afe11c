import { expect, it } from 'vitest';
import { SIM_TOKENS } from '../../../../src/lab/sim/machine/host.ts';
import { clientMachine, simCluster } from '../../../support/sim-cluster.ts';

it('relays a connection that a firewall rejects, and ends it when its second half breaks', async () => {
  const cluster = simCluster();
  const machine = clientMachine(cluster);
  const advance = () => cluster.pass(2_000);
  const settle = async <T>(work: Promise<T>) => (await Promise.all([work, advance()]))[0];
  cluster.start();
  await advance();
  machine.blockedNode = 'n2';
  machine.relayThrough('n1');
  const listeners = { onNotification: () => {}, onClose: () => {} };
  const connection = await settle(
    machine.dial({
      url: 'ws://n2',
      token: SIM_TOKENS.admin,
      ca: null,
      timeoutMs: 500,
      ...listeners,
    }),
  );

  expect(connection.relayedBy).toBe('n1');
  expect(await settle(connection.request('node.status', {}, 500))).toMatchObject({ id: 'n2' });
  cluster.network.reset('n1', 'n2');
  await advance();
  expect(connection.open).toBe(false);
});
