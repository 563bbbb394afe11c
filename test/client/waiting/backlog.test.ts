import { AsyncLocalStorage } from 'node:async_hooks';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { REAL_RUNTIME } from '../../../src/client/runtime.ts';
import { WriteOrder } from '../../../src/client/write/write-order.ts';
import { spyOnInnerCalls } from '../../support/inner-calls.ts';
import { kindOf, silent, times } from '../../support/many-calls.ts';
import { connect, type Network, outcomeOf, settle, slow } from '../../support/one-node-client.ts';

/** Four calls run at once, and two writes are in flight, so small bursts reach every queue. */
const SMALL = { maxRunningCalls: 4, sessionWindow: 2 };

describe('the deadline of a call in a burst', () => {
  it('restarts while earlier calls succeed, unless the call has its own', async () => {
    const { kv } = connect(slow(1_000), SMALL, slow(1_000));
    const calls = [
      ...times(40, (id) => kv.put(`k${id}`, '#0')),
      ...times(40, (id) => kv.get(`k${id}`)),
      ...times(2, () => kv.update('u', () => '#0')),
      kv.lease({ ttlMs: 1_000_000 }),
    ].map(kindOf);
    const hurried = { deadlineMs: 3_500 };
    const late = [kv.put('late', '#0', hurried), kv.get('late', hurried)].map(kindOf);

    expect(await settle(late, 3_500)).toEqual(['OVERLOADED', 'OVERLOADED']);
    expect(new Set(await settle(calls))).toEqual(new Set(['ok']));
  });

  it('includes the wait if the program has set a default, even the usual one', async () => {
    const { kv } = connect(slow(1_000), { ...SMALL, defaultDeadlineMs: 5_000 }, slow(1_000));
    const puts = times(40, (id) => kindOf(kv.put(`k${id}`, '#0')));
    const gets = times(40, (id) => kindOf(kv.get(`k${id}`)));

    for (const kinds of [await settle(puts, 5_001), await Promise.all(gets)]) {
      expect([kinds[0], kinds.at(-1)]).toEqual(['ok', 'OVERLOADED']);
    }
  });

  it.each([
    ['before', 899],
    ['after', 901],
  ])(
    'does not blame the cluster if the program is busy from just %s a response',
    async (_, fromMs) => {
      let busyMs = 0;
      const { clock } = REAL_RUNTIME;
      const now = () => (clock.now() + busyMs) as ReturnType<typeof clock.now>;
      const runtime = { ...REAL_RUNTIME, clock: { ...clock, now } };
      const { kv } = connect(slow(300), { ...SMALL, runtime, defaultDeadlineMs: 1_000 });
      const puts = times(40, (id) => kindOf(kv.put(`k${id}`, '#0')));

      await vi.advanceTimersByTimeAsync(fromMs);
      busyMs = 3_000;
      expect(await settle(puts)).not.toContain('NO_QUORUM');
    },
  );

  it("restarts the program's default for writes and updates that wait for one key", async () => {
    const { kv } = connect(slow(1_000), { sessionWindow: 2, defaultDeadlineMs: 3_000 });
    const puts = await settle(times(10, () => kindOf(kv.put('k', '#0'))));
    const updates = await settle(times(10, () => kindOf(kv.update('u', () => '#0'))));

    expect(new Set([...puts, ...updates])).toEqual(new Set(['ok']));
  });

  it('does not count the loop that makes the burst', async () => {
    let loopMs = 0;
    const { clock } = REAL_RUNTIME;
    const now = () => (clock.now() + loopMs) as ReturnType<typeof clock.now>;
    const { kv } = connect(slow(1), { runtime: { ...REAL_RUNTIME, clock: { ...clock, now } } });

    const calls = times(300, (id) => {
      loopMs += 20;
      return kindOf(kv.put(`k${id}`, '#0'));
    });

    expect(new Set(await settle(calls))).toEqual(new Set(['ok']));
  });

  it('is used to its end if no later call could use the turn', async () => {
    let sent = 0;
    const slowAtFirst: Network = (serve, params) => slow(++sent <= 4 ? 2_000 : 10)(serve, params);
    const { kv } = connect(slowAtFirst, { maxRunningCalls: 4, defaultDeadlineMs: 5_000 });

    const kinds = await settle(times(40, (id) => kindOf(kv.put(`k${id}`, '#0'))));
    expect(new Set(kinds)).toEqual(new Set(['ok']));
  });

  it('keeps the throughput if twice as much is offered', async () => {
    const { kv } = connect(slow(50), { maxRunningCalls: 8, sessionWindow: 4 });
    const calls: Promise<string>[] = [];
    for (let step = 0; step < 120; step += 1) {
      calls.push(
        ...times(8, (id) => outcomeOf(kv.put(`${step}/${id}`, '', { deadlineMs: 1_000 }))),
      );
      await vi.advanceTimersByTimeAsync(50);
    }

    const outcomes = await settle(calls);
    expect(outcomes.filter((each) => each === 'applied').length).toBeGreaterThan(120 * 4);
    expect(outcomes).not.toContain('unknown');
  });
});

describe('the error of a call that has waited', () => {
  it.each(['get', 'put', 'update'] as const)(
    'has the caller of %s in its stack',
    async (method) => {
      const { kv } = connect(silent, SMALL, silent);
      const ahead = times(4, () => [kv.get('k'), kv.put('k', '#0'), kv.update('k', () => '')]);
      const calls = {
        get: () => kv.get('k'),
        put: () => kv.put('k', ''),
        update: () => kv.update('k', () => ''),
      };
      async function handleRequest() {
        await calls[method]();
      }

      const [error] = await settle([
        handleRequest().catch((error) => error),
        ...ahead.flat().map(kindOf),
      ]);
      expect(error.stack).toContain('handleRequest');
    },
  );
});

describe('the end of a burst', () => {
  const ONLY_TWO_WERE_SENT = times(30, (id) => (id < 2 ? 'unknown' : 'definite'));

  it('comes within one deadline in an outage', async () => {
    const { kv } = connect(silent, SMALL, silent);
    const puts = times(30, (id) => outcomeOf(kv.put(`k${id}`, '#0')));
    const gets = times(30, (id) => kindOf(kv.get(`k${id}`)));

    expect(await settle(puts, 5_010)).toEqual(ONLY_TWO_WERE_SENT);
    expect(new Set(await Promise.all(gets))).toEqual(new Set(['NO_QUORUM']));
  });

  it('comes at once after an abort', async () => {
    const { kv } = connect(silent, SMALL);
    const stop = new AbortController();
    const errors = times(30, (id) =>
      kv.put(`k${id}`, '#0', { signal: stop.signal }).catch((error) => error),
    );

    await vi.advanceTimersByTimeAsync(10);
    stop.abort();

    const ended = await Promise.all(errors);
    expect(ended.map(({ outcome }) => outcome)).toEqual(ONLY_TWO_WERE_SENT);
    expect(new Set(ended.map(({ name }) => name))).toEqual(new Set(['AbortError']));
  });

  it('comes at once after close(), although the calls that run do not end', async () => {
    const { kv } = connect(silent, { maxRunningCalls: 2 }, silent);
    const reasonOf = (call: Promise<unknown>) => call.catch((error) => error.data.reason);
    const puts = times(30, (id) => reasonOf(kv.put(`k${id}`, '#0')));
    const gets = times(30, (id) => reasonOf(kv.get(`k${id}`)));

    await vi.advanceTimersByTimeAsync(10);
    kv.close();

    const reasons = await Promise.all([...puts.slice(2), ...gets.slice(2)]);
    expect(new Set(reasons)).toEqual(new Set(['client-closed']));
  });
});

describe('the order of a burst', () => {
  it('holds against writes that are made while it drains', async () => {
    const { kv, store } = connect(slow(1), SMALL);
    let next = 0;
    const put = (): Promise<unknown> => kv.put('k', `#${next++}`);

    await settle(times(60, (id) => put().then(() => id % 3 === 0 && put())));
    expect(store.applied).toEqual(times(80, (id) => id));
  });

  it('begins only one write for each sequence number while it drains', async () => {
    const begin = vi.spyOn(WriteOrder.prototype, 'enter');
    onTestFinished(() => begin.mockRestore());
    const { kv, store } = connect(slow(10), { maxRunningCalls: 20, sessionWindow: 2 });
    const puts = times(60, (id) => kv.put(`k${id}`, `#${id}`));

    await vi.advanceTimersByTimeAsync(155);
    expect(store.applied).toHaveLength(30);
    expect(begin).toHaveBeenCalledTimes(32);
    await settle(puts);
  });

  it('lets a write pass those that have left the backlog for a key that is held up', async () => {
    const heldUp: Network = (serve, params) =>
      (params['key'] === 'held' ? silent : slow(10))(serve, params);
    const { kv } = connect(heldUp, { maxRunningCalls: 40, sessionWindow: 4 });
    const earlier = times(40, (id) => kindOf(kv.put(`k${id}`, '#0')));
    const held = times(30, () => kindOf(kv.put('held', '#0')));

    expect(await settle([kindOf(kv.put('other', '#0'))], 1_000)).toEqual(['ok']);
    await settle([...earlier, ...held]);
  });

  it('lets a single read pass a burst of reads', async () => {
    const { kv } = connect(slow(10), SMALL, slow(10));
    const burst = times(1_000, (id) => kindOf(kv.get(`k${id}`)));
    await vi.advanceTimersByTimeAsync(1_500);

    expect(await settle([kindOf(kv.get('health'))], 30)).toEqual(['ok']);
    expect(new Set(await settle(burst))).toEqual(new Set(['ok']));
  });

  it('gives a burst of reads its turns beside a flood of single ones', async () => {
    const { kv } = connect(slow(10), SMALL, slow(10));
    const burst = times(300, (id) => kindOf(kv.get(`k${id}`)));
    let isOver = false;
    const flood = times(20, async () => {
      while (!isOver) await kv.get('single');
    });

    expect(new Set(await settle(burst, 2_000))).toEqual(new Set(['ok']));
    isOver = true;
    await settle(flood);
  });

  it('lets a stale read pass the reads that wait for a quorum', async () => {
    const withoutQuorum: Network = (serve, params) =>
      params['consistency'] === 'stale' ? serve() : silent(serve, params);
    const { kv } = connect(silent, SMALL, withoutQuorum);
    const waiting = times(30, (id) => kindOf(kv.get(`k${id}`)));

    expect(await settle([kindOf(kv.get('k', { consistency: 'stale' }))], 10)).toEqual(['ok']);
    await settle(waiting);
  });

  it('sends each write in the context of its caller, by which explore numbers it', async () => {
    const context = new AsyncLocalStorage<string>();
    const senders: unknown[] = [];
    const { kv } = connect((serve, params) => {
      senders.push(context.getStore());
      return slow(1)(serve, params);
    }, SMALL);

    await settle(times(30, (id) => context.run(`k${id}`, () => kv.put(`k${id}`, '#0'))));
    expect(senders).toEqual(times(30, (id) => `k${id}`));
  });
});

describe('a lease beside a burst of its own client', () => {
  it('is renewed while its revocation waits behind the writes that need it', async () => {
    const { kv, store } = connect(slow(500), SMALL);
    const [lease] = await settle([kv.lease({ ttlMs: 3_000 })], 500);
    const renewals = spyOnInnerCalls('keepLeasesAlive');
    const puts = times(40, (id) => kv.put(`k${id}`, `#${id}`, { lease: lease?.id ?? 0 }));
    const revoked = lease?.revoke();

    expect(lease?.signal.aborted).toBe(true);
    await settle([Promise.all([...puts, revoked])]);

    // The writes take at least ten seconds, and a renewal is due in each.
    expect(store.applied.slice(0, 40)).toHaveLength(40);
    expect(renewals.mock.calls.length).toBeGreaterThanOrEqual(9);
    expect(renewals.mock.calls.length).toBeLessThan(25);
  });

  it('is granted to a lock before the writes that wait', async () => {
    const { kv } = connect(slow(500), { maxRunningCalls: 30, sessionWindow: 2 });
    const puts = times(60, (id) => kv.put(`k${id}`, '#0'));
    const lock = kv.tryLock('job').then((owned) => owned?.token);

    const [token] = await settle([lock], 3_000);
    expect(token).toBeLessThan(15);
    await settle(puts);
  });
});
