import { expect, it, onTestFinished, vi } from 'vitest';
import { Replica } from '../../../src/store/replica/replica.ts';
import { bytes, EtcdNodes } from './etcd-api/nodes.ts';

it('tells the replica on which connection each write without a session has arrived', async () => {
  await using nodes = await new EtcdNodes().start(3);
  const key = bytes('k');
  const clients = [nodes.client(0), nodes.client(0), nodes.client(1), nodes.client(2)];
  for (const client of clients) await client.call('Put', { key });
  const propose = vi.spyOn(Replica.prototype, 'propose');
  onTestFinished(() => propose.mockRestore());
  const connections = () => new Set(propose.mock.calls.map((call) => call[4]?.connection));

  for (const [at, client] of clients.entries()) {
    const { header } = await client.call('Put', { key });
    await client.call('Txn', { success: [{ request_put: { key } }] });
    await client.call('DeleteRange', { key });
    await client.call('Compact', { revision: header?.revision ?? 0 });
    await client.call('LeaseRevoke', await client.call('LeaseGrant', { TTL: 60 }));
    expect(connections().size).toBe(at + 1);
  }
  await nodes.own(0, 'kv.put', { key: 'k', value: '' });
  await nodes.own(0, 'kv.batch', { writes: [{ method: 'kv.delete', params: { key: 'k' } }] });
  expect(connections().size).toBe(clients.length + 2);
  expect(connections()).not.toContain(undefined);
});
