import { expect, it } from 'vitest';
import { listClients } from '../../../src/drivers/native/callers.ts';
import { fakeCluster } from '../../commands/fake-cluster.ts';
import { inCluster } from '../../support/in-cluster.ts';

it('counts the leases whose client a restarted node has forgotten', () =>
  inCluster(async ({ kv, leader, pause }) => {
    await kv.grantLease(60_000);
    leader.crash();
    leader.start();
    await pause(3_000);
    await kv.grantLease(60_000);
    const status = fakeCluster().status();
    const nodes = await Promise.all(
      status.nodes.slice(0, 3).map(async (node) => ({
        ...node,
        status: await kv.call('node.status', {}, { node: node.id }),
      })),
    );

    const { clients, leases } = await listClients(kv, { ...status, nodes });
    expect(clients.reduce((sum, client) => sum + client.leases, 0)).toBe(1);
    expect(leases).toBe(2);
  }));
