import { once } from 'node:events';
import { describe, expect, it, vi } from 'vitest';
import { RpcError } from '../../../src/base/errors.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import type { ClusterClient } from '../../../src/client/cluster-client.ts';
import { dialNode } from '../../../src/client/connection/dial.ts';
import { LeaseLostError } from '../../../src/client/kept-leases.ts';
import { KvClient } from '../../../src/client/kv-client.ts';
import { REAL_RUNTIME } from '../../../src/client/runtime.ts';
import { ClientMachine } from '../../../src/lab/sim/clients/client-machine.ts';
import type { FakeService } from '../../support/fake-service.ts';
import { inCluster } from '../../support/in-cluster.ts';
import { spyOnInnerCalls } from '../../support/inner-calls.ts';
import { startStore } from '../../support/start-store.ts';
import { VirtualClients } from '../../support/virtual-clients.ts';

/** Resolves when the store has so many claims on `name`. */
async function untilClaims(service: FakeService, name: string, count: number): Promise<void> {
  const claims = () =>
    service.machine.range({
      start: `${name}/`,
      end: `${name}0`,
      prefix: null,
      limit: 0,
      reverse: false,
      keysOnly: true,
      countOnly: true,
    }).count;

  while (claims() !== count) {
    await new Promise<void>((resolve) => void service.changeListeners.add(resolve));
  }
}

describe('a lock', () => {
  it('names a busy program as the cause, although its watch reports the loss first', async () => {
    const { connect } = await startStore();
    let busyMs = 0;
    const { clock } = REAL_RUNTIME;
    const now = () => (clock.now() + busyMs) as ReturnType<typeof clock.now>;
    const holder = connect({ runtime: { ...REAL_RUNTIME, clock: { ...clock, now } } });
    const lock = await holder.lock('job', { ttlMs: 600_000 });
    const lost = once(lock.signal, 'abort');

    busyMs = 700_000;
    await connect().delete(lock.key);
    await lost;
    expect(lock.signal.reason.message).toContain('this program was busy or paused');
  });

  it('fails after one write if the store does not show the lease of its claim', async () => {
    const client = (await startStore()).connect();
    const transaction = KvClient.prototype.transaction.bind(client);
    const write = spyOnInnerCalls('transaction').mockImplementation(async (...args) => {
      const result = JSON.stringify(await transaction(...args));
      return JSON.parse(result, (name, value) => (name === 'lease' ? undefined : value));
    });
    await expect(client.lock('job', { deadlineMs: 10_000 })).rejects.toThrow(
      'does not show its lease',
    );
    expect(write).toHaveBeenCalledOnce();
  });

  it('is held by one after the other, in the order of arrival, with growing tokens', async () => {
    const { connect, service } = await startStore();
    const held: string[] = [];
    const first = await connect().lock('report');
    const tokens = [first.token];
    const waiting = [];
    for (const name of ['b', 'c', 'd']) {
      waiting.push(
        connect()
          .lock('report')
          .then(async (lock) => {
            held.push(name);
            tokens.push(lock.token);
            await lock.release();
          }),
      );
      await untilClaims(service, 'report', waiting.length + 1);
    }

    expect(held).toEqual([]);
    await first.release();
    await Promise.all(waiting);
    expect(held).toEqual(['b', 'c', 'd']);
    expect(tokens).toEqual(tokens.toSorted((a, b) => a - b));
    expect(new Set(tokens).size).toBe(4);
    expect(service.machine.size).toBe(0);
    expect(service.machine.leases.size).toBe(0);
  });

  it('passes to the next when the lease of its holder ends', async () => {
    const { connect, service } = await startStore();
    await connect().lock('report');
    const next = connect().lock('report');
    await untilClaims(service, 'report', 2);
    const [lease = 0] = service.machine.leases.keys();
    await service.propose({ type: 'revoke-lease', lease, request: null });
    await expect(next).resolves.toMatchObject({ token: expect.any(Number) });
  });

  it('is not granted to a waiter whose own lease has ended', async () => {
    const { connect, service } = await startStore();
    const first = await connect().lock('report');
    const next = connect().lock('report');
    const failure = next.catch((error: unknown) => error);
    await untilClaims(service, 'report', 2);
    const [, lease = 0] = service.machine.leases.keys();
    await service.propose({ type: 'revoke-lease', lease, request: null });
    await first.release();
    expect(await failure).toBeInstanceOf(LeaseLostError);
  });

  it('leaves no claim behind when the wait ends by its deadline or its signal', async () => {
    const { connect, service } = await startStore();
    const first = await connect().lock('report');
    await expect(connect().lock('report', { deadlineMs: 50 })).rejects.toThrow(
      /^'report' was not (free|granted) within 50 ms/,
    );

    const controller = new AbortController();
    const cancelled = connect().lock('report', { signal: controller.signal });
    const failure = cancelled.catch((error: unknown) => error);
    await untilClaims(service, 'report', 2);
    controller.abort(new Error('no longer wanted'));
    expect(await failure).toMatchObject({ message: 'no longer wanted' });
    await untilClaims(service, 'report', 1);
    expect(service.machine.get(first.key)).not.toBeNull();
  });

  it('does not wait for a lock or a key whose name only begins alike', async () => {
    const { connect } = await startStore();
    await connect().lock('report/5');
    await connect().put('report/6', 'a page');
    await expect(connect().lock('report', { deadlineMs: 2_000 })).resolves.toMatchObject({
      key: expect.any(String),
    });
  });
});

describe('a lock among other keys and faults', () => {
  it('neither fails on data below its name nor changes them', async () => {
    const kv = (await startStore()).connect();
    await kv.transaction({
      success: Array.from({ length: 40 }, (_, i) => ({
        put: `orders/${i.toString(16)}`,
        value: 'data',
      })),
    });
    const { kvs } = await kv.range({});
    await (await kv.lock('orders')).release();
    expect((await kv.range({})).kvs).toEqual(kvs);
  });

  it.each([
    ['deleted', (kv: ClusterClient, key: string) => kv.delete(key)],
    ['overwritten', (kv: ClusterClient, key: string) => kv.put(key, 'data')],
  ])('tells and fences its holder, and passes on, when the claim is %s', async (_, damage) => {
    const { connect, service } = await startStore();
    const kv = connect();
    const first = await connect().lock('report');
    const next = kv.lock('report');
    await untilClaims(service, 'report', 2);
    await Promise.all([once(first.signal, 'abort'), damage(kv, first.key)]);
    expect(first.signal.reason).toBeInstanceOf(LeaseLostError);
    expect((await kv.transaction({ compare: [first.fence] })).succeeded).toBe(false);
    expect((await kv.transaction({ compare: [(await next).fence] })).succeeded).toBe(true);
  });

  it('is released by close(), which leaves plain leases to expire', async () => {
    const { connect, service } = await startStore();
    const kv = connect();
    const lease = await kv.lease({ ttlMs: 60_000 });
    const lock = await kv.lock('report');
    const waiting = kv.lock('report');
    await untilClaims(service, 'report', 2);
    kv.close();
    expect(lock.signal.aborted).toBe(true);
    await expect(waiting).rejects.toThrow('closed');
    await untilClaims(service, 'report', 0);
    expect([...service.machine.leases.keys()]).toEqual([lease.id]);
  });

  it('keeps its connection after close() until the node has answered the release', async () => {
    const { connect } = await startStore();
    const dial = vi.fn(dialNode);
    const kv = connect({ dial });
    await kv.lock('report');
    const connection = await dial.mock.results.at(-1)?.value;
    kv.close();
    expect(connection.open).toBe(true);
    await expect.poll(() => connection.open).toBe(false);
  });

  it('goes to exactly one of those that try it at once', async () => {
    const { connect, service } = await startStore();
    const tried = await Promise.all([1, 2, 3].map(() => connect().tryLock('report')));
    expect(tried.filter((lock) => lock !== null)).toHaveLength(1);
    expect(service.machine.leases.size).toBe(1);
  });

  it.each([2 ** 31, Number.POSITIVE_INFINITY])(
    'waits through a failed read, with a deadline of %d ms',
    async (deadlineMs) => {
      const kv = (await startStore()).connect();
      spyOnInnerCalls('range').mockRejectedValueOnce(new RpcError('NO_QUORUM'));
      expect(
        (await kv.lock('report', { deadlineMs, ttlMs: LIMITS.maxLeaseTtlMs })).signal.aborted,
      ).toBe(false);
    },
  );
});

describe('a deadline', () => {
  it.each(['release', 'revoke'])(
    'limits a %s, also beside an earlier one that has more time',
    (method) =>
      VirtualClients.run(async (kv, world) => {
        const lock = await kv.lock('job');
        const lease = await kv.lease({ ttlMs: 10_000 });
        const release = method === 'release' ? lock.release.bind(lock) : lease.revoke.bind(lease);
        world.cut();
        const failures = await Promise.all(
          [8_000, 1_000].map((deadlineMs) => world.failureOf(release({ deadlineMs }))),
        );
        expect(failures.map(({ afterMs }) => afterMs)).toEqual([8_000, 1_000]);
      }),
  );

  it.each([
    [{ deadlineMs: 3_000 }, { afterMs: 3_000, error: { name: 'TimeoutError' } }],
    [{}, { afterMs: 5_000, error: { kind: 'NO_QUORUM' } }],
  ])('limits the whole of tryLock(%o) on a slow link', (options, failure) =>
    VirtualClients.run(async (kv, world) => {
      world.delay(2_400);
      expect(await world.failureOf(kv.tryLock('job', options))).toMatchObject(failure);
    }),
  );
});

describe('an election', () => {
  it('is observed through a compaction, until the client closes', async () => {
    const kv = (await startStore()).connect();
    const observer = kv.election('scheduler').observe();
    await observer.next();
    await kv.election('scheduler').campaign('a');
    await kv.compact((await kv.put('other', '')).revision);
    expect((await observer.next()).value?.value).toBe('a');
    kv.close();
    await expect(observer.next()).rejects.toThrow('closed');
  });

  it('reports an outage to its observer, and ends after the time that it allows', async () => {
    const kv = (await startStore()).connect();
    const onTrouble = vi.fn();
    const observer = kv
      .election('scheduler')
      .observe({ maxOutageMs: 400, onTrouble, signal: AbortSignal.timeout(10_000) });
    await observer.next();
    await kv.election('scheduler').campaign('a');
    spyOnInnerCalls('range').mockRejectedValue(new RpcError('NO_QUORUM'));
    await expect(observer.next()).rejects.toMatchObject({ kind: 'NO_QUORUM' });
    expect(onTrouble).toHaveBeenCalled();
  });

  it('tells who leads now, and each change', async () => {
    const { connect } = await startStore();
    const election = connect().election('scheduler');
    expect(await election.leader()).toBeNull();
    const seen: (string | null)[] = [];
    const observer = election.observe();
    seen.push((await observer.next()).value?.value ?? null);
    const first = await election.campaign('a');
    seen.push((await observer.next()).value?.value ?? null);
    const second = connect().election('scheduler').campaign('b');
    await first.release();
    await second;
    expect(await election.leader()).toEqual({ value: 'b', token: (await second).token });

    // Between the two there may have been a moment without a leader.
    let next = await observer.next();
    if (next.value === null) next = await observer.next();
    seen.push(next.value?.value ?? null);
    expect(seen).toEqual([null, 'a', 'b']);
    await observer.return(undefined);
  });
});

describe('work under leadership', () => {
  it('stops when the leadership is lost, and runs again with a larger token', async () => {
    const { connect } = await startStore();
    const kv = connect();
    const operator = connect();
    const tokens: number[] = [];
    const result = await kv.election('scheduler').lead('a', async ({ key, signal, token }) => {
      if (tokens.push(token) === 2) return 'done';
      await Promise.all([once(signal, 'abort'), operator.delete(key)]);
      throw signal.reason;
    });
    expect([result, await kv.election('scheduler').leader()]).toEqual(['done', null]);
    expect(tokens[1]).toBeGreaterThan(tokens[0] ?? 0);
  });

  it('keeps the leadership until work that was told to stop has returned', async () => {
    const election = (await startStore()).connect().election('scheduler');
    const stop = new AbortController();
    const seen: unknown[] = [];
    const work = async ({ signal }: { readonly signal: AbortSignal }): Promise<void> => {
      stop.abort();
      seen.push(signal.aborted, (await election.leader())?.value);
    };
    await election.lead('a', work, { signal: stop.signal });
    expect([...seen, await election.leader()]).toEqual([true, 'a', null]);
  });

  it('resigns and rejects when the work throws', async () => {
    const election = (await startStore()).connect().election('scheduler');
    await expect(election.lead('a', () => Promise.reject(new Error('a bug')))).rejects.toThrow(
      'a bug',
    );
    expect(await election.leader()).toBeNull();
  });
});

it('grants no lock on a response that has waited in a paused process for longer than the lease', () =>
  inCluster(async ({ kv, cluster, pause }) => {
    const machine = new ClientMachine(cluster, 'paused', createSeededRandom(2));
    const paused = Promise.withResolvers<void>();
    const arrival = Promise.withResolvers<void>();
    let hasPaused = false;
    const slow = machine.connect((_node, send) => async (method, params, timeoutMs) => {
      const response = await send(method, params, timeoutMs);
      if (method !== 'kv.range' || hasPaused) return response;
      hasPaused = true;
      machine.simProcess.pause();
      paused.resolve();
      await arrival.promise;
      return response;
    });

    const tried = slow.tryLock('report', { ttlMs: 2_000 });
    await paused.promise;
    await kv.lock('report');

    // The process handles the response before its overdue timers.
    arrival.resolve();
    await pause(1);
    machine.simProcess.resume();
    expect(await tried).toBeNull();
  }));

it('tells a holder that its claim was deleted while its watch was broken', () =>
  VirtualClients.run(async (kv, world) => {
    const broken = Promise.withResolvers<never>();
    spyOnInnerCalls('watch').mockReturnValueOnce({
      [Symbol.asyncIterator]: () => ({ next: () => broken.promise }),
    } as never);
    const lock = await kv.lock('report');
    await kv.delete(lock.key);
    await world.sleep(1_000);
    expect(lock.signal.aborted).toBe(false);
    broken.reject(new RpcError('COMPACTED'));
    await once(lock.signal, 'abort');
    expect(lock.signal.reason).toBeInstanceOf(LeaseLostError);
  }));
