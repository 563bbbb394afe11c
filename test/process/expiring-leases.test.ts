import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { NodeId } from '../../src/base/brand.ts';
import { freshHome, ids, testCluster, until } from './in-home.ts';
import { Machines } from './machines.ts';
import { buildReleasedProgram, canBuildRelease } from './released-program.ts';

const home = freshHome();

const TTL_MS = 2_000;

it('keeps a lease through a failover, and deletes its key on all nodes when it expires', async () => {
  const cluster = await testCluster();
  const client = await cluster.client();
  const { id: lease } = await client.grantLease(TTL_MS);
  await client.put('alive', 'yes', { lease });
  await cluster.fault('kill leader');
  for (const end = Date.now() + 2 * TTL_MS; Date.now() < end; await sleep(TTL_MS / 4)) {
    expect(await client.keepLeasesAlive([lease])).toEqual([TTL_MS]);
    expect((await client.get('alive')).kv).toMatchObject({ value: 'yes', lease });
  }
  const keptAliveAt = Date.now();
  expect(await client.keepLeasesAlive([lease])).toEqual([TTL_MS]);
  await cluster.heal();
  const hasKey = async (node: NodeId) => (await client.get('alive', { consistency: 'stale', node })).kv !== null;
  for (const node of ids(3)) await until(async () => ((await hasKey(node)) ? null : true));
  expect(Date.now() - keptAliveAt).toBeGreaterThanOrEqual(TTL_MS);
  for (const node of ids(3)) expect((await client.status(node)).leases).toBe(0);
}, 60_000);

it.runIf(canBuildRelease())(
  'grants leases once the last member of release c33900a is updated, and takes plain writes until then',
  async () => {
    const released = await buildReleasedProgram();
    const machines = await Machines.create(join(home.path, '.machines'), 3);
    home.atEnd(() => machines.stopAll());
    await machines.run('raftkv-tui init --node n1=host1:7000 --node n2=host2:7000 --node n3=host3:7000 --out prod');
    for (const id of ['n1', 'n2', 'n3']) machines.startReleased(id, released);
    await machines.untilVoters('n1', 'n2', 'n3');
    for (const id of ['n1', 'n2']) {
      await machines.stop(id);
      machines.start(id);
      await machines.untilVoters('n1', 'n2', 'n3');
    }
    const client = await machines.client();
    home.atEnd(() => client.close());
    const refusal = { kind: 'UPGRADE_NEEDED', message: expect.stringMatching(/^n3 .* update it/) };
    await expect(client.grantLease(TTL_MS)).rejects.toMatchObject(refusal);
    await client.put('plain', 'write');
    await machines.stop('n3');
    machines.start('n3');
    await machines.untilVoters('n1', 'n2', 'n3');
    expect(await client.grantLease(TTL_MS, { deadlineMs: 20_000 })).toMatchObject({ ttlMs: TTL_MS });
    expect((await client.get('plain')).kv?.value).toBe('write');
  },
  300_000,
);
