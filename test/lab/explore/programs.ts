/**
 * Small programs with bugs that users of such stores report. Each has a naive and a careful form.
 */
import assert from 'node:assert/strict';
import { type RaftKvClient, RpcError } from '../../../src/cli/client-library.ts';
import type { ExploreFaultKind, World } from '../../../src/cli/testing/testing-library.ts';

type Test = (world: World, isCareful: boolean) => Promise<void>;

const read = async (client: RaftKvClient, key: string): Promise<string | undefined> =>
  (await client.get(key)).kv?.value;

async function persistently<T>(work: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
    }
  }
}

const repeatedWrite: Test = async (world, isCareful) => {
  await world.spawn('shop', (client) =>
    persistently(async () => {
      const { kv } = await client.get('sold');
      const unchanged = { key: 'sold', modRevision: kv?.modRevision ?? 0 };
      const count = { put: 'sold', value: String(Number(kv?.value ?? 0) + 1) };
      if (!isCareful) return client.transaction({ compare: [unchanged], success: [count] });
      const compare = [unchanged, { key: 'order/7', exists: false }];
      return client.transaction({
        compare,
        success: [count, { put: 'order/7', value: 'counted' }],
      });
    }),
  );

  await world.heal();
  assert.equal(await read(world.client(), 'sold'), '1');
};

const missingFence: Test = async (world, isCareful) => {
  const pay = (name: string): Promise<unknown> =>
    world.spawn(name, async (client) => {
      await using lock = await client.lock('order/7', { ttlMs: 2_000 });
      if ((await client.range({ prefix: 'paid/' })).count > 0) return;
      await client.transaction({
        compare: isCareful ? [lock.fence] : [],
        success: [{ put: `paid/${name}`, value: '10' }],
      });
    });

  await Promise.all([pay('worker-a'), pay('worker-b')]);
  await world.heal();
  assert.ok(
    (await world.client().range({ prefix: 'paid/' })).count <= 1,
    'the order was paid twice',
  );
};

const twoWrites: Test = async (world, isCareful) => {
  await world.client().put('todo/1', 'job');
  await world.spawn('mover', async (client) => {
    const value = await read(client, 'todo/1');
    if (value === undefined) return;
    if (isCareful) {
      await client.transaction({ success: [{ delete: 'todo/1' }, { put: 'doing/1', value }] });
    } else {
      await client.delete('todo/1').then(() => client.put('doing/1', value));
    }
  });

  await world.heal();
  assert.equal((await world.client().range({})).count, 1, 'the job is lost');
};

function cacheTest(
  follow: (client: RaftKvClient, cache: Map<string, string>) => Promise<void>,
): (world: World) => Promise<void> {
  return async (world) => {
    const cache = new Map<string, string>();
    await world.client().put('config/mode', 'old');
    void world.spawn('cache', (client) => follow(client, cache));
    await world.sleep(50);
    await world.client().put('config/mode', 'new');
    await world.heal();
    assert.equal(cache.get('config/mode'), 'new');
  };
}

async function listAndWatch(
  client: RaftKvClient,
  cache: Map<string, string>,
  continuesList: boolean,
): Promise<void> {
  const { kvs, revision } = await client.range({ prefix: 'config/' });
  for (const { key, value } of kvs) cache.set(key, value);
  const query = { prefix: 'config/', ...(continuesList && { fromRevision: revision + 1 }) };
  for await (const { key, kv } of client.watch(query)) cache.set(key, kv?.value ?? '');
}

const watchGap: Test = (world, isCareful) =>
  cacheTest((client, cache) => persistently(() => listAndWatch(client, cache, isCareful)))(world);

const compactedWatch: Test = (world, isCareful) =>
  cacheTest(async (client, cache) => {
    if (!isCareful) return listAndWatch(client, cache, true);
    const copy = (keys: Iterable<{ key: string; value: string }>): void => {
      for (const { key, value } of keys) cache.set(key, value);
    };
    copy(
      await persistently(() => client.mirror('config/', { onChange: (_, mirror) => copy(mirror) })),
    );
  })(world);

const twoLeaders: Test = async (world, isCareful) => {
  // The scheduler's database. The careful form sends a token with each write, and the database
  // refuses older ones.
  const writers: string[] = [];
  let newestToken = 0;
  const write = (writer: string, token: number): void => {
    if (isCareful && token < newestToken) return;
    newestToken = token;
    if (writers.at(-1) !== writer) writers.push(writer);
  };

  const schedule = (name: string): Promise<unknown> =>
    world.spawn(name, async (client) => {
      await using term = await client.election('scheduler').campaign(name, { ttlMs: 2_000 });
      for (let tick = 0; tick < 5 && !(isCareful && term.signal.aborted); tick += 1) {
        write(`${name} with token ${term.token}`, term.token);
        await world.sleep(700);
      }
    });

  await Promise.all([schedule('a'), schedule('b')]);
  assert.equal(
    new Set(writers).size,
    writers.length,
    `the leaders took turns: ${writers.join(', ')}`,
  );
};

const lostUpdate: Test = async (world, isCareful) => {
  const join = (name: string): Promise<true | undefined> =>
    world.spawn(name, async (client) => {
      const add = (members?: string | null): string =>
        [...new Set([...(members?.split(' ') ?? []), name])].join(' ');
      if (isCareful) await client.update('members', add);
      else await client.put('members', add(await read(client, 'members')));
      return true as const;
    });

  const [ann, bob] = await Promise.all([join('ann'), world.sleep(50).then(() => join('bob'))]);
  await world.heal();
  const members = (await read(world.client(), 'members')) ?? '';
  assert.ok(
    (!ann || members.includes('ann')) && (!bob || members.includes('bob')),
    `only ${members} is a member`,
  );
};

const unreleasedLock: Test = async (world, isCareful) => {
  const report = (name: string): Promise<unknown> =>
    world.spawn(name, async (client) => {
      const lock = await client.lock('report');
      try {
        await client.put('report-by', name);
        if (!isCareful) await lock.release();
      } catch {
        // The next run of the job will try again.
      } finally {
        if (isCareful) await lock.release();
      }
    });

  await Promise.all([report('job-a'), report('job-b')]);
};

const repeatedMail: Test = async (world, isCareful) => {
  // The mail service drops a mail whose id it has seen.
  const mails = new Set<string>();
  await world.spawn('mailer', async (client) => {
    if ((await read(client, 'sent')) !== undefined) return;
    mails.add(isCareful ? 'order/7' : crypto.randomUUID());
    await client.put('sent', 'yes');
  });
  assert.ok(mails.size <= 1, 'the mail was sent twice');
};

const staleRead: Test = async (world, isCareful) => {
  for (const access of ['granted', 'revoked']) await world.client().put('access', access);
  await world.client().put('other', '');
  await world.sleep(1_000);
  const found = await world.spawn('door', (client) =>
    client.get('access', { consistency: isCareful ? 'linearizable' : 'stale' }),
  );
  assert.notEqual(found?.kv?.value, 'granted');
};

const laggingMirror: Test = async (world, isCareful) => {
  await world.spawn('admin', async (client) => {
    const mirror = await client.mirror('users/');
    const { revision } = await client.put('users/ann', '');
    do await world.sleep(1_000);
    while (isCareful && mirror.revision < revision);
    assert.equal([...mirror].length, 1);
  });
};

const swallowedError: Test = async (world, isCareful) => {
  const isSaved = await world.spawn('saver', async (client) => {
    for (let attempt = 0; attempt < 5; attempt += 1) {
      if (await client.put('k', 'v').catch(() => null)) return true;
    }
    return !isCareful;
  });
  if (isSaved === true) assert.equal(await read(world.client(), 'k'), 'v');
};

const emptyListing: Test = async (world, isCareful) => {
  await world.client().put('users/ann', '');
  const count = await world.spawn('census', async (client) => {
    let users = 0;
    try {
      for await (const _ of client.entries('users/')) users += 1;
    } catch (error) {
      if (isCareful) throw error;
    }
    return users;
  });
  assert.notEqual(count, 0);
};

/** The kind of fault with which a search without hints breaks each program. */
export const KINDS: Readonly<Record<string, ExploreFaultKind>> = {
  'a repeated write': 'lose-reply',
  'a missing fence': 'pause',
  'two writes that should be one': 'lose-reply',
  'a gap between list and watch': 'pause-after',
  'a watch that dies at a compaction': 'compact',
  'two leaders': 'cut-off',
  'a lost update': 'delay',
  'a mail that is sent twice': 'crash-before',
  'a stale read that decides': 'lag',
  'a mirror that is taken to be current': 'lag',
  'an error that is swallowed after the last attempt': 'outage',
  'a failed listing that is taken for an empty one': 'lose-request',
  'a lock that is never released': 'lose-reply',
};

export const PROGRAMS: Readonly<Record<string, Test>> = {
  'a repeated write': repeatedWrite,
  'a missing fence': missingFence,
  'two writes that should be one': twoWrites,
  'a gap between list and watch': watchGap,
  'a watch that dies at a compaction': compactedWatch,
  'two leaders': twoLeaders,
  'a lost update': lostUpdate,
  'a mail that is sent twice': repeatedMail,
  'a stale read that decides': staleRead,
  'a mirror that is taken to be current': laggingMirror,
  'an error that is swallowed after the last attempt': swallowedError,
  'a failed listing that is taken for an empty one': emptyListing,
  'a lock that is never released': unreleasedLock,
};
