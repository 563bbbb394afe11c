import { expect, it, onTestFinished } from 'vitest';
import { VirtualEnvironment } from '../../src/lab/scenario/virtual-environment.ts';
import { ids } from './in-home.ts';

const TTL_MS = 2_000;

it('keeps a lease through a failover, and deletes its key on all nodes when it expires', async () => {
  const world = await VirtualEnvironment.open({ nodes: 3, snapshotEntries: null });
  onTestFinished(() => world.close());
  const { driver } = world;
  const { kv } = driver;
  const { id: lease } = await world.run(kv.grantLease(TTL_MS));
  await world.run(kv.put('alive', 'yes', { lease }));
  await world.run(
    driver.act({
      type: 'kill',
      nodes: [driver.status().leader ?? expect.fail('no leader')],
      forMs: null,
    }),
  );

  for (const end = world.now + 2 * TTL_MS; world.now < end; await world.pass(TTL_MS / 4)) {
    expect(await world.run(kv.keepLeasesAlive([lease]))).toEqual([TTL_MS]);
    expect((await world.run(kv.get('alive'))).kv).toMatchObject({ value: 'yes', lease });
  }

  const keptAliveAt = world.now;
  expect(await world.run(kv.keepLeasesAlive([lease]))).toEqual([TTL_MS]);
  await world.run(driver.act({ type: 'heal', fault: null }));
  const countKeysAndLeases = () =>
    driver.status().nodes.map(({ status }) => [status?.keys, status?.leases]);
  await world.pass(keptAliveAt + TTL_MS - 1 - world.now);
  expect(countKeysAndLeases()).toEqual(ids(3).map(() => [1, 1]));
  await world.pass(TTL_MS);
  expect(countKeysAndLeases()).toEqual(ids(3).map(() => [0, 0]));
  for (const node of ids(3)) {
    expect((await world.run(kv.get('alive', { consistency: 'stale', node }))).kv).toBeNull();
  }
});
