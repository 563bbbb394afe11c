/**
 * Plain programs that a released client completes, as bursts and as servers. Each resolves with
 * what it has achieved, or throws. run.ts starts each in a thread of its own, on the heap of a
 * container.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { RaftKvClient } from '../../src/cli/client-library.ts';

/** The client of this name is 400 ms from the nodes, so it completes about 640 writes a second. */
export const DISTANT_CLIENT = 'distant';

export interface Surroundings {
  readonly Client: typeof RaftKvClient;
  connect(options?: Parameters<typeof RaftKvClient.local>[0]): Promise<RaftKvClient>;
  /** Stops all nodes for a while, without closing their connections. */
  freezeNodes(ms: number): Promise<void>;
}

export interface Program {
  readonly containerMiB: 512 | 2_048;
  readonly variables?: Readonly<Record<string, string>>;
  run(surroundings: Surroundings): Promise<string>;
}

const DISTANT = { clientName: DISTANT_CLIENT };
/** A slow machine must not fail a program that is about something else. */
const PATIENT = { defaultDeadlineMs: 100_000 };

const times = <T>(length: number, make: (id: number) => T): T[] =>
  Array.from({ length }, (_, id) => make(id));
const increment = (count: string | null): string => String(Number(count) + 1);
const ignore = (): void => {};

async function completeAll(what: string, calls: readonly Promise<unknown>[]): Promise<string> {
  const failures = (await Promise.allSettled(calls)).filter((each) => each.status === 'rejected');
  const [first] = failures;
  assert(!first, `${failures.length} of ${calls.length} ${what} failed, with ${first?.reason}`);
  return `${calls.length} ${what} succeeded`;
}

/** Makes calls at a steady rate, as the requests of a server do. */
async function offer(perSecond: number, seconds: number, call: (id: number) => void) {
  const beganAt = performance.now();
  for (let made = 0; made < perSecond * seconds; await sleep(5)) {
    const due = Math.min(seconds, (performance.now() - beganAt) / 1_000) * perSecond;
    while (made < due) call(made++);
  }
}

export const PROGRAMS: Readonly<Record<string, Program>> = {
  'many-gets': {
    containerMiB: 512,
    async run({ connect }) {
      const kv = await connect(PATIENT);
      return completeAll(
        'gets',
        times(20_000, (id) => kv.get(`item/${id}`)),
      );
    },
  },

  'many-puts': {
    containerMiB: 512,
    async run({ connect }) {
      const kv = await connect();
      return completeAll(
        'puts',
        times(10_000, (id) => kv.put(`item/${id}`, 'x')),
      );
    },
  },

  'many-updates': {
    containerMiB: 512,
    async run({ connect }) {
      const kv = await connect(PATIENT);
      const updates = times(15_000, (id) => kv.update(`count/${id % 500}`, increment));
      const result = await completeAll('updates of 500 keys', updates);
      for await (const { value } of kv.entries('count/')) assert.equal(value, '30');
      return result;
    },
  },

  'two-writes-to-each-key': {
    containerMiB: 512,
    async run({ connect }) {
      const kv = await connect(PATIENT);
      const value = 'v'.repeat(3_000);
      return completeAll(
        'puts of 3 kB',
        times(8_600, (id) => kv.put(`row/${id % 4_300}`, value)),
      );
    },
  },

  'beside-an-upload': {
    containerMiB: 512,
    async run({ connect }) {
      const [uploader, kv] = await Promise.all([connect(PATIENT), connect(PATIENT)]);
      const document = 'v'.repeat(800_000);
      return completeAll('uploads, gets and updates', [
        ...times(60, (id) => uploader.put(`document/${id % 4}`, document)),
        ...times(6_000, () => kv.get('visits')),
        ...times(20, () => kv.update('visits', increment)),
      ]);
    },
  },

  'beside-a-silent-cluster': {
    containerMiB: 512,
    async run({ Client, connect }) {
      const server = createServer().listen(0, '127.0.0.1');
      await once(server, 'listening');
      const endpoints = [`ws://127.0.0.1:${(server.address() as AddressInfo).port}`];
      const stuck = new Client({ endpoints, token: 'x'.repeat(43), ...PATIENT });
      const kv = await connect(PATIENT);

      const value = 'v'.repeat(50_000);
      times(2_000, (id) => stuck.put(`item/${id}`, value).catch(ignore));
      return completeAll(
        'gets',
        times(1_000, (id) => kv.get(`item/${id}`)),
      );
    },
  },

  'one-signal': {
    containerMiB: 2_048,
    async run({ connect }) {
      const kv = await connect();
      const signal = AbortSignal.timeout(100_000);
      const puts = times(45_000, (id) => kv.put(`item/${id}`, 'x', { signal }));
      return completeAll('puts with one signal', puts);
    },
  },

  'generous-signals': {
    containerMiB: 2_048,
    async run({ connect }) {
      const kv = await connect(DISTANT);
      const put = (key: string, ms: number) =>
        kv.put(key, 'x', { signal: AbortSignal.timeout(ms) });
      const puts = times(7_000, (id) => put(`item/${id}`, 100_000));
      setInterval(() => put('health', 2_000).catch(ignore), 20);
      return completeAll('puts beside impatient ones', puts);
    },
  },

  'generous-signals-while-the-nodes-hang': {
    containerMiB: 2_048,
    async run({ connect, freezeNodes }) {
      const kv = await connect(PATIENT);
      const puts: Promise<unknown>[] = [];

      // The outage is long enough for writes to time out in the backlog. The rate is below a third
      // of what a slow machine can do, since the outage would otherwise leave an overload behind,
      // in which generous writes do give way.
      const thawed = freezeNodes(16_000);
      await offer(800, 24, (id) => {
        const isGenerous = id % 25 === 0;
        const signal = AbortSignal.timeout(isGenerous ? 100_000 : 6_000);
        const put = kv.put(`request/${id}`, 'x', { signal });
        put.catch(ignore);
        if (isGenerous) puts.push(put);
      });
      await thawed;
      return completeAll('puts beside impatient ones', puts);
    },
  },

  'reads-while-the-nodes-hang': {
    containerMiB: 2_048,
    async run({ connect, freezeNodes }) {
      const kv = await connect({ defaultDeadlineMs: 8_000 });
      const gets: Promise<unknown>[] = [];
      const thawed = freezeNodes(4_200);
      await offer(500, 6, (id) => {
        gets[id] = kv.get(`item/${id}`);
        gets[id].catch(ignore);
      });
      await thawed;
      return completeAll('gets', gets);
    },
  },

  'timeouts-under-overload': {
    containerMiB: 2_048,
    async run({ connect }) {
      const kv = await connect({ ...DISTANT, ...PATIENT });
      let succeeded = 0;
      const put = (id: number): void => {
        const signal = AbortSignal.timeout(10_000);
        kv.put(`request/${id}`, 'x', { signal }).then(() => (succeeded += 1), ignore);
      };

      await offer(2_000, 18, put);
      succeeded = 0;
      await offer(2_000, 6, put);
      assert(succeeded >= 1_500, `only ${succeeded} puts succeeded in the last six seconds`);
      return `${succeeded} puts succeeded in the last six seconds`;
    },
  },

  'reads-under-overload': {
    containerMiB: 512,
    async run({ connect }) {
      const kv = await connect(DISTANT);
      let succeeded = 0;
      await offer(3_000, 20, (id) => {
        // Each request of this server holds 8 kB while it waits.
        const request = new Array(1_000).fill(id);
        kv.get(`item/${id}`).then(() => (succeeded += Math.sign(request.length)), ignore);
      });
      assert(succeeded >= 5_000, `only ${succeeded} gets succeeded`);
      return `${succeeded} gets succeeded, and the heap has held`;
    },
  },

  'large-requests-while-the-nodes-hang': {
    containerMiB: 512,
    async run({ connect, freezeNodes }) {
      const clients = await Promise.all([connect(PATIENT), connect(PATIENT)]);
      const gets: Promise<unknown>[] = [];
      const thawed = freezeNodes(5_000);
      await offer(8_000, 5, (id) => {
        // Each request of this server holds 8 kB while it waits.
        const request = new Array(1_000).fill(id);
        const get = clients[id % 2]?.get(`item/${id}`);
        gets.push(Promise.resolve(get).then(() => request.length, ignore));
      });
      await thawed;

      const succeeded = (await Promise.all(gets)).filter(Boolean).length;
      assert(succeeded >= 10_000, `only ${succeeded} gets succeeded`);
      return `${succeeded} gets succeeded, and the heap has held`;
    },
  },

  'documents-while-the-nodes-hang': {
    containerMiB: 512,
    variables: { RAFTKV_HEAP_GUARD: 'on' },
    async run({ connect, freezeNodes }) {
      const kv = await connect(PATIENT);
      const body = Buffer.alloc(32_000, 'v');
      const calls: Promise<unknown>[] = [];
      const thawed = freezeNodes(4_500);
      await offer(2_000, 4, (id) => {
        // Each request of this server holds a document, and every other one stores it at once.
        const key = `document/${id}`;
        const document = body.toString();
        const call = id % 2 === 0 ? kv.put(key, document) : kv.update(key, () => document);
        calls.push(call.catch(ignore));
      });
      await thawed;

      const succeeded = (await Promise.all(calls)).filter(Boolean).length;
      assert(succeeded >= 4_000, `only ${succeeded} calls succeeded`);
      return `${succeeded} calls succeeded, and the heap has held`;
    },
  },

  'reads-beside-a-large-cache': {
    containerMiB: 512,
    async run({ connect, freezeNodes }) {
      const kv = await connect(PATIENT);
      const cache = times(1_600, (id) => new Array(8_192).fill(id + 0.5));
      const body = Buffer.alloc(22_000, 'v');
      const calls: Promise<unknown>[] = [];
      const thawed = freezeNodes(2_500);
      await offer(4_000, 2, (id) => {
        const key = `cached/${id}`;
        calls.push(id % 2 === 0 ? kv.put(key, body.toString()) : kv.get(key));
        calls.at(-1)?.catch(ignore);
      });
      await thawed;

      return `${await completeAll('calls', calls)} beside a cache of ${cache.length} arrays`;
    },
  },

  'polling-for-locks': {
    containerMiB: 2_048,
    async run({ connect }) {
      const kv = await connect(DISTANT);
      const [held] = await Promise.all(times(100, (id) => kv.lock(`job/${id}`, { ttlMs: 60_000 })));
      const allHaveTried = Promise.withResolvers<void>();
      let attempts = 0;
      times(700, async (id) => {
        for (;;) {
          await sleep(id % 100);
          await kv.tryLock(`job/${id % 100}`).catch(ignore);
          attempts += 1;
          if (attempts === 700) allHaveTried.resolve();
        }
      });

      await allHaveTried.promise;
      const work = kv.put('result', 'done').then(() => held?.release());
      assert(await Promise.race([work.then(() => true), sleep(25_000)]), 'a put has starved');
      return `a put and a release succeeded beside ${attempts} attempts`;
    },
  },
};
