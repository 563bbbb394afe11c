/**
 * The bursts and servers that the client must serve on real nodes, with no setting. Each resolves
 * with what it has achieved, or throws. run.ts starts each in a thread of its own, on the heap of a
 * container.
 */
import assert from 'node:assert/strict';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import type { CallOptions, RaftKvClient } from '../../src/cli/client-library.ts';

/** How far the clients of these names are from the nodes. `far` completes 640 writes a second. */
export const DELAYS_MS = { near: 40, far: 400 };

export interface Surroundings {
  connect(clientName?: keyof typeof DELAYS_MS): Promise<RaftKvClient>;
  /** Stops all nodes for a while, without closing their connections. */
  freezeNodes(ms: number): Promise<void>;
}

export interface Program {
  /** Default: the 256 MiB that Node has in a container of 512 MiB. */
  readonly heapMiB?: number;
  run(surroundings: Surroundings): Promise<string>;
}

/** Its times count from the start of the server. */
interface Request {
  readonly hasSucceeded: boolean;
  readonly calledAt: number;
  readonly endedAt: number;
}

const times = <T>(length: number, make: (id: number) => T): T[] =>
  Array.from({ length }, (_, id) => make(id));
const increment = (count: string | null): string => String(Number(count) + 1);
const ignore = (): void => {};
/** Each is a string of its own, as the body of a request is. */
const createDocument = (): string => Buffer.alloc(500_000, 'v').toString();

async function completeAll(what: string, calls: readonly Promise<unknown>[]): Promise<string> {
  const failures: unknown[] = [];
  const noteFailure = (error: unknown): number => failures.push(error);
  await Promise.all(calls.map((call) => call.then(ignore, noteFailure)));

  const summary = `${failures.length} of ${calls.length} ${what} failed, with ${failures[0]}`;
  assert(failures.length === 0, summary);
  return `${calls.length} ${what} succeeded`;
}

/** Makes calls at a steady rate, with an `await` after each. It does not wait for their ends. */
async function offer(
  perSecond: number,
  seconds: number,
  call: (id: number) => void,
): Promise<void> {
  const beganAt = performance.now();
  for (let made = 0; made < perSecond * seconds; await sleep(5)) {
    const due = Math.min(seconds, (performance.now() - beganAt) / 1_000) * perSecond;
    while (made < due) {
      call(made++);
      await (made % 16 === 0 ? nextTurn() : null);
    }
  }
}

/** Like `offer`, but resolves when all calls have ended. */
async function serve(
  perSecond: number,
  seconds: number,
  call: (id: number) => Promise<unknown>,
): Promise<Request[]> {
  const beganAt = performance.now();
  const now = (): number => performance.now() - beganAt;
  const requests: Promise<Request>[] = [];
  await offer(perSecond, seconds, (id) => {
    const calledAt = now();
    const end = (hasSucceeded: boolean): Request => ({ hasSucceeded, calledAt, endedAt: now() });
    requests.push(
      call(id).then(
        () => end(true),
        () => end(false),
      ),
    );
  });
  return Promise.all(requests);
}

function countSuccesses(requests: readonly Request[], fromMs = 0, toMs = Infinity): number {
  return requests.filter(
    ({ hasSucceeded, endedAt }) => hasSucceeded && endedAt >= fromMs && endedAt < toMs,
  ).length;
}

/** The burst keeps the order of each key, a lease and a lock, and lets other calls through. */
async function burstWithNeighbours(kv: RaftKvClient, length: number): Promise<string> {
  const keys = 5_000;
  const ttlMs = Math.max(60_000, length);
  const lease = await kv.lease({ ttlMs });
  const lock = await kv.lock(`job/${length}`, { ttlMs });

  const revisions: number[] = [];
  const puts = times(length, (id) =>
    kv.put(`item/${id % keys}`, 'x').then(({ revision }) => {
      revisions[id] = revision;
    }),
  );
  const others = Promise.resolve(puts[1_000]).then(() =>
    Promise.all([kv.get('connected'), kv.put('single', 'x'), kv.tryLock(`other/${length}`)]),
  );

  const result = await completeAll('calls', [...puts, others]);
  const isInOrder = revisions.every((revision, id) => revision > (revisions[id - keys] ?? 0));
  assert(isInOrder, 'the writes of a key are out of order');
  assert(!lease.signal.aborted && !lock.signal.aborted, 'a lease or a lock is lost');
  return result;
}

export const PROGRAMS: Readonly<Record<string, Program>> = {
  'small-burst': {
    async run({ connect }) {
      const kv = await connect();
      return completeAll(
        'puts',
        times(100_000, (id) => kv.put(`item/${id}`, 'x')),
      );
    },
  },

  'burst-with-neighbours': {
    run: async ({ connect }) => burstWithNeighbours(await connect(), 50_000),
  },

  'long-burst-with-neighbours': {
    heapMiB: 4_096,
    run: async ({ connect }) => burstWithNeighbours(await connect(), 200_000),
  },

  stream: {
    async run({ connect }) {
      const kv = await connect('far');
      const puts: Promise<unknown>[] = [];
      for await (const id of times(10_000, Number)) puts.push(kv.put(`row/${id}`, 'x'));
      return completeAll('puts', puts);
    },
  },

  'large-burst': {
    async run({ connect }) {
      const kv = await connect();
      return completeAll(
        'puts of 500 kB',
        times(240, (id) => kv.put(`file/${id % 8}`, createDocument())),
      );
    },
  },

  'calls-beside-an-upload': {
    async run({ connect }) {
      const kv = await connect();
      const upload = times(120, (id) => kv.put(`file/${id % 8}`, createDocument()));
      await sleep(1);

      const others = [kv.put('single', 'x'), kv.update('visits', increment), kv.get('connected')];
      return completeAll('calls', [...upload, ...others]);
    },
  },

  counters: {
    async run({ connect }) {
      const kv = await connect();
      const updates = times(13_200, (id) => kv.update(`count/${id % 400}`, increment));
      const result = await completeAll('updates of 400 keys', updates);

      for await (const { value } of kv.entries('count/')) assert.equal(value, '33');
      return result;
    },
  },

  'documents-in-an-outage': {
    async run({ connect, freezeNodes }) {
      const kv = await connect();
      const thawed = freezeNodes(4_000);
      const requests = await serve(200, 4, (id) => kv.put(`document/${id % 8}`, createDocument()));
      await thawed;

      const successes = countSuccesses(requests);
      assert(successes > 0, 'no put succeeded');
      return `${successes} of ${requests.length} puts succeeded, and the heap has held`;
    },
  },

  'requests-under-overload': {
    async run({ connect }) {
      const kv = await connect('far');
      let successes = 0;
      await offer(4_000, 15, (id) => {
        // Each request of this server holds 10 kB while it waits.
        const request = new Array(1_250).fill(id);
        kv.get(`item/${id}`).then(() => (successes += Math.sign(request.length)), ignore);
      });

      assert(successes > 0, 'no get succeeded');
      return `${successes} gets succeeded, and the heap has held`;
    },
  },

  'recovery-from-an-outage': {
    async run({ connect, freezeNodes }) {
      const kv = await connect('far');
      const thawed = sleep(4_000).then(() => freezeNodes(5_000));
      const requests = await serve(300, 23, (id) =>
        kv.put(`item/${id}`, 'x', { deadlineMs: 4_000 }),
      );
      await thawed;

      const later = requests.filter(({ calledAt }) => calledAt > 17_000);
      const result = `${countSuccesses(later)} of ${later.length} later puts succeeded`;
      assert(countSuccesses(later) >= later.length / 2, `only ${result}`);
      return result;
    },
  },

  'busy-counter': {
    async run({ connect }) {
      const kv = await connect('near');
      let possible = 0;
      for (const end = performance.now() + 10_000; performance.now() < end; possible += 1) {
        await kv.update('hits', increment, { deadlineMs: 30_000 });
      }

      const visit = (): Promise<unknown> => kv.update('hits', increment, { deadlineMs: 2_000 });
      const requests = await serve(Math.ceil(possible / 5), 20, visit);
      const successes = countSuccesses(requests, 10_000, 20_000);
      const result = `${successes} updates succeeded in ten seconds, where ${possible} are possible`;
      assert(successes >= possible / 3, `only ${result}`);
      return result;
    },
  },

  'reads-with-timeout-signals': {
    heapMiB: 1_024,
    async run({ connect }) {
      const kv = await connect('far');
      const overload = async (limit: () => CallOptions): Promise<number> => {
        const requests = await serve(2_500, 16, (id) => kv.get(`item/${id}`, limit()));
        return countSuccesses(requests, 10_000, 16_000);
      };

      const withDeadline = await overload(() => ({ deadlineMs: 3_000 }));
      const withSignal = await overload(() => ({ signal: AbortSignal.timeout(3_000) }));
      const result = `${withSignal} gets succeeded with a signal, and ${withDeadline} with a deadline`;
      assert(withDeadline > 0 && withSignal >= withDeadline / 3, `only ${result}`);
      return result;
    },
  },
};
