/** Leases expire on simulated nodes, and the driver reports them as the console shows them. */
import { expect, it, onTestFinished } from 'vitest';
import { VirtualEnvironment } from '../../../src/lab/scenario/virtual-environment.ts';

async function openCluster() {
  const env = await VirtualEnvironment.open({ nodes: 3, snapshotEntries: null });
  onTestFinished(() => env.close());
  const { kv } = env.driver;
  const notes: string[] = [];
  env.driver.onEvent(({ kind, severity, text }) => {
    if (kind === 'note') notes.push(`${severity}: ${text}`);
  });

  const grant = async (ttlMs: number, keyOf: (hexId: string) => string, alias?: string) => {
    const { lease } = await env.run(kv.call('lease.grant', { ttlMs, ...(alias && { alias }) }));
    const key = keyOf(BigInt(alias ?? lease).toString(16));
    await env.run(kv.call('kv.put', { key, value: '', lease }));
    return lease;
  };

  return {
    env,
    grant,
    claim: (name: string, ttlMs: number, alias?: string) =>
      grant(ttlMs, (hexId) => `${name}/${hexId}`, alias),
    notesAfter: async (ms: number) => {
      await env.pass(ms);
      return notes.splice(0);
    },
  };
}

it('names the lock of a holder, and not that of a waiting program', async () => {
  const { claim, notesAfter } = await openCluster();
  const holder = await claim('billing', 5_000);
  const waiter = await claim('billing', 1_000);
  expect(await notesAfter(3_000)).toEqual([`info: reports that lease ${waiter} expired`]);
  expect(await notesAfter(4_000)).toEqual([`warn: revokes lock billing: lease ${holder} expired`]);
});

it('takes no other key for a claim', async () => {
  const { claim, grant, notesAfter } = await openCluster();
  await grant(60_000, () => 'jobs/data');
  await claim('jobs/nightly', 60_000);
  await grant(1_000, () => 'services/web');
  await claim('jobs', 1_000);
  expect(await notesAfter(3_000)).toEqual(['warn: revokes lock jobs: 2 leases expired']);
});

it("names the lock of a lease that has another id in etcd's API", async () => {
  const { claim, notesAfter } = await openCluster();
  const lease = await claim('billing', 1_000, '5000000000000000001');
  expect(await notesAfter(3_000)).toEqual([`warn: revokes lock billing: lease ${lease} expired`]);
});

it('names three of many locks', async () => {
  const { claim, notesAfter } = await openCluster();
  for (const name of 'abcde') await claim(name, 1_000);
  expect(await notesAfter(3_000)).toEqual([
    'warn: revokes locks a, b, c and others: 5 leases expired',
  ]);
});

it('is silent about a lease that its client revokes', async () => {
  const { claim, env, notesAfter } = await openCluster();
  const lease = await claim('billing', 1_000);
  await env.run(env.driver.kv.call('lease.revoke', { lease }));
  expect(await notesAfter(3_000)).toEqual([]);
});
