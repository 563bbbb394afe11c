/**
 * Seeds check the definite errors of etcd's puts. Here each kind of write goes to a follower that
 * can send but not receive, either while it still knows its leader or after it has lost it.
 */
import { describe, expect, it } from 'vitest';
import { isDefiniteEtcdError } from '../../../src/lab/sim/etcd/etcd-program.ts';
import type { SimEtcdClient } from '../../../src/lab/sim/etcd/sim-etcd-client.ts';
import { EtcdError } from '../../../src/store/net/etcd-api/errors.ts';
import { ServedCluster } from '../../support/served-cluster.ts';

const TIMEOUT_MS = 20_000;
const name = Buffer.from('lock');
const key = Buffer.from('lock/holder');

type Write = (
  client: SimEtcdClient,
  holder: { key: Buffer; lease: number; rev: number },
) => Promise<unknown>;

const WRITES: Readonly<Record<string, Write>> = {
  Put: (client) => client.unary('Put', { key }, TIMEOUT_MS),
  DeleteRange: (client) => client.unary('DeleteRange', { key }, TIMEOUT_MS),
  Txn: (client) => client.unary('Txn', { success: [{ request_put: { key } }] }, TIMEOUT_MS),
  Compact: (client, { rev }) => client.unary('Compact', { revision: rev }, TIMEOUT_MS),
  LeaseGrant: (client) => client.unary('LeaseGrant', { TTL: 600 }, TIMEOUT_MS),
  LeaseRevoke: (client, { lease }) => client.unary('LeaseRevoke', { ID: lease }, TIMEOUT_MS),
  Lock: (client, { lease }) => client.unary('Lock', { name, lease }, TIMEOUT_MS),
  Unlock: (client) => client.unary('Unlock', { key }, TIMEOUT_MS),
  Campaign: (client, { lease }) => client.unary('Campaign', { name, lease }, TIMEOUT_MS),
  Proclaim: (client, leader) => client.unary('Proclaim', { leader }, TIMEOUT_MS),
  Resign: (client, leader) => client.unary('Resign', { leader }, TIMEOUT_MS),
};

async function check(world: ServedCluster, write: Write, isApplied: boolean): Promise<void> {
  const { cluster, kv } = world;
  const { id: lease } = await kv.grantLease(600_000);

  // The lease monitor would take a revocation for an early expiry.
  cluster.referee.leases.revokedWithoutSession(lease);
  const { revision: rev } = await kv.put(key.toString(), '');
  await world.sleep(200);
  const leader = world.find('leader');
  const follower = world.find('follower');
  const before = leader.replica?.coreStatus().lastIndex ?? 0;
  cluster.setLinks([
    { from: '*', to: follower.id, drop: 1, delayMs: [0, 0], duplicate: 0, until: null },
  ]);

  if (!isApplied) await world.sleep(3_000);
  const outcome = await write(world.etcd(follower), { key, lease, rev });
  cluster.setLinks([]);
  await world.sleep(1_000);
  expect(outcome).toBeInstanceOf(EtcdError);
  expect({
    isDefinite: outcome instanceof EtcdError && isDefiniteEtcdError(outcome),
    commitIndex: leader.replica?.coreStatus().commitIndex,
  }).toEqual({ isDefinite: !isApplied, commitIndex: before + (isApplied ? 1 : 0) });
}

describe.each(Object.entries(WRITES))('a forwarded %s', (_, write) => {
  it('has an unknown outcome if its response is lost', () =>
    ServedCluster.run((world) => check(world, write, true)));
  it('is never applied after a definite error', () =>
    ServedCluster.run((world) => check(world, write, false)));
});
