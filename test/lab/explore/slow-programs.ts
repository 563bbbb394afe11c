/**
 * Everyday programs whose leases and timers last for minutes. Each has a careful form, and a naive
 * one with a single mistake.
 */
import assert from 'node:assert/strict';
import type { RaftKvClient } from '../../../src/cli/client-library.ts';
import type { ExploreOptions, World } from '../../../src/cli/testing/testing-library.ts';

type Test = (world: World, isCareful: boolean) => Promise<void>;

export interface SlowProgram {
  readonly test: Test;
  /** What the test needs even without a fault. */
  readonly options?: ExploreOptions;
  /**
   * The options that its verdicts name. The search cannot see a duration that is only stored in a
   * value.
   */
  readonly advised?: ExploreOptions;
}

const MINUTE_MS = 60_000;

const read = async (client: RaftKvClient, key: string): Promise<string | undefined> =>
  (await client.get(key)).kv?.value;
const count = async (client: RaftKvClient, prefix: string): Promise<number> =>
  (await client.range({ prefix })).count;

const spawnTwo = <T>(
  world: World,
  main: (client: RaftKvClient, name: string) => Promise<T>,
): Promise<(T | undefined)[]> =>
  Promise.all(['ann', 'bob'].map((name) => world.spawn(name, (client) => main(client, name))));

const session: Test = async (world, isCareful) => {
  const isLoggedIn = await world.spawn('web', async (client) => {
    const write = client.put('session/ann', 'in', {
      lease: await client.grantLease(15 * MINUTE_MS),
    });
    await (isCareful ? write : write.catch(() => null));
    return true;
  });
  await world.heal();
  if (isLoggedIn) assert.equal(await read(world.client(), 'session/ann'), 'in');
};

const lockedJob: Test = async (world, isCareful) => {
  await spawnTwo(world, async (client, name) => {
    await using lock = await client.lock('invoice', { ttlMs: 2 * MINUTE_MS });
    if ((await count(client, 'paid/')) > 0) return;
    await client.transaction({
      compare: isCareful ? [lock.fence] : [],
      success: [{ put: `paid/${name}`, value: '' }],
    });
  });
  await world.heal();
  assert.ok((await count(world.client(), 'paid/')) <= 1, 'the invoice was paid twice');
};

const leaderReport: Test = async (world, isCareful) => {
  await spawnTwo(world, async (client, name) => {
    await using term = await client.election('reporter').campaign(name, { ttlMs: 3 * MINUTE_MS });
    if ((await count(client, 'reports/')) > 0) return;
    await world.sleep(MINUTE_MS / 2);
    if (term.signal.aborted) return;
    await client.transaction({
      compare: isCareful ? [term.fence] : [],
      success: [{ put: `reports/${name}`, value: '' }],
    });
  });

  await world.heal();
  assert.ok((await count(world.client(), 'reports/')) <= 1, 'there are two reports');
};

const registry: Test = async (world, isCareful) => {
  const register = async (client: RaftKvClient): Promise<void> => {
    const lease = await client.lease({ ttlMs: 2 * MINUTE_MS });
    if (isCareful) lease.signal.addEventListener('abort', () => process.exit(1));
    await client.put('services/web', 'ready', { lease });
  };
  await world.spawn('web', register, { service: true });
  await world.heal();
  await world.sleep(10_000);
  assert.equal(await read(world.client(), 'services/web'), 'ready');
};

const leasedClaim: Test = async (world, isCareful) => {
  await spawnTwo(world, async (client, name) => {
    while ((await count(client, 'done/')) === 0) {
      const lease = await client.grantLease(2 * MINUTE_MS);
      const compare = ['claim', 'done/ann', 'done/bob'].map((key) => ({ key, exists: false }));
      const { revision, succeeded } = await client.transaction({
        compare,
        success: [{ put: 'claim', value: name, lease }],
      });
      const isMine = isCareful ? [{ key: 'claim', modRevision: revision }] : [];
      if (succeeded) {
        await client.transaction({
          compare: isMine,
          success: [{ put: `done/${name}`, value: '' }],
        });
      } else {
        await world.sleep(20_000);
      }
    }
  });

  await world.heal();
  assert.ok((await count(world.client(), 'done/')) <= 1, 'the job was completed twice');
};

const timedClaim: Test = async (world, isCareful) => {
  await spawnTwo(world, async (client, name) => {
    while ((await read(client, 'job')) !== 'done') {
      const { changed, revision } = await client.update('job', (until) =>
        until === 'done' || Number(until) > Date.now()
          ? undefined
          : String(Date.now() + 2 * MINUTE_MS),
      );
      const success = ['job', `done/${name}`].map((key) => ({ put: key, value: 'done' }));
      if (changed) {
        await client.transaction({
          compare: isCareful ? [{ key: 'job', modRevision: revision }] : [],
          success,
        });
      } else {
        await world.sleep(10_000);
      }
    }
  });

  await world.heal();
  assert.ok((await count(world.client(), 'done/')) <= 1, 'the job was completed twice');
};

const poller: Test = async (world, isCareful) => {
  let mode: string | undefined;
  await world.client().put('mode', 'old');
  void world.spawn('poller', async (client) => {
    for (;;) {
      const reading = read(client, 'mode');
      mode = await (isCareful ? reading.catch(() => mode) : reading);
      await world.sleep(MINUTE_MS);
    }
  });

  await world.sleep(1_000);
  await world.client().put('mode', 'new');
  await world.heal();
  await world.sleep(MINUTE_MS + 10_000);
  assert.equal(mode, 'new');
};

const rateLimit: Test = async (world, isCareful) => {
  const admitted = await spawnTwo(world, async (client, name) => {
    if (name === 'bob') await world.sleep(50);
    if ((await read(client, 'resets/eve')) !== undefined) return false;
    const step = { put: 'resets/eve', value: name, lease: await client.grantLease(5 * MINUTE_MS) };
    const compare = isCareful ? [{ key: 'resets/eve', exists: false }] : [];
    return (await client.transaction({ compare, success: [step] })).succeeded;
  });
  await world.heal();
  assert.ok(admitted.filter(Boolean).length <= 1, 'both requests were admitted');
};

const idempotencyKey: Test = async (world, isCareful) => {
  const charge = async (client: RaftKvClient): Promise<unknown> => {
    const seen = { put: 'seen/7', value: '', lease: await client.grantLease(10 * MINUTE_MS) };
    const success = [
      { put: `charges/${crypto.randomUUID()}`, value: '' },
      ...(isCareful ? [seen] : []),
    ];
    const result = await client.transaction({
      compare: [{ key: 'seen/7', exists: false }],
      success,
    });
    return isCareful ? result : client.transaction({ success: [seen] });
  };

  await world.spawn('shop', (client) => charge(client).catch(() => charge(client)));
  await world.heal();
  assert.ok((await count(world.client(), 'charges/')) <= 1, 'the order was charged twice');
};

const oneTimeCode: Test = async (world, isCareful) => {
  const issued = await world.spawn('issuer', async (client) =>
    client.put('codes/1234', 'ann', { lease: await client.grantLease(10 * MINUTE_MS) }),
  );
  await world.sleep(2 * MINUTE_MS);
  const user = await world.spawn('door', async (client) => {
    const reading = read(client, 'codes/1234');
    return (await (isCareful ? reading : reading.catch(() => null))) ?? 'refused';
  });
  await world.heal();
  if (issued !== undefined) assert.notEqual(user, 'refused');
};

export const SLOW_PROGRAMS: Readonly<Record<string, SlowProgram>> = {
  'a session': { test: session },
  'a job under a lock': { test: lockedJob },
  'a report of the leader': { test: leaderReport },
  'a service registry': { test: registry },
  'a claim with a lease': { test: leasedClaim },
  'a claim that expires by the clock': {
    test: timedClaim,
    advised: { timeoutMs: 3 * MINUTE_MS, outageMs: 3 * MINUTE_MS },
  },
  'a poller': { test: poller, options: { timeoutMs: 2 * MINUTE_MS } },
  'a rate limit': { test: rateLimit },
  'an idempotency key': { test: idempotencyKey },
  'a one-time code': { test: oneTimeCode, options: { timeoutMs: 3 * MINUTE_MS } },
};
