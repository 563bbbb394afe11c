import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { VirtualEnvironment } from '../../src/lab/scenario/virtual-environment.ts';
import { freshHome, ids } from './in-home.ts';
import { Machines } from './machines.ts';
import { buildReleasedProgram, canBuildRelease } from './released-program.ts';

const home = freshHome();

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

it.runIf(canBuildRelease())(
  'grants leases once the last member of release c33900a is updated, and takes plain writes until then',
  async () => {
    const released = await buildReleasedProgram();
    const machines = await Machines.create(join(home.path, '.machines'), 3);
    home.atEnd(() => machines.stopAll());
    await machines.init();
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
    expect(await client.grantLease(TTL_MS, { deadlineMs: 20_000 })).toMatchObject({
      ttlMs: TTL_MS,
    });

    expect((await client.get('plain')).kv?.value).toBe('write');
  },
  300_000,
);
