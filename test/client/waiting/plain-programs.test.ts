/**
 * What ordinary programs achieve with a client whose limits are lowered, in virtual time.
 * acceptance.test.ts has the real limits, and test/programs has real nodes.
 */
import { describe, expect, it, vi } from 'vitest';
import { pause } from '../../../src/base/wait.ts';
import { REAL_RUNTIME } from '../../../src/client/runtime.ts';
import { spyOnInnerCalls } from '../../support/inner-calls.ts';
import { increment, kindOf, memoryFor, silent, times } from '../../support/many-calls.ts';
import {
  connect,
  connectForOutage,
  type Network,
  outcomeOf,
  settle,
  slow,
} from '../../support/one-node-client.ts';

const ALL_OK = new Set(['ok']);

/** Makes `count` calls every `stepMs`, as the requests of a server do. */
async function offer<T>(steps: number, stepMs: number, count: number, call: (id: number) => T) {
  const calls: T[] = [];
  for (let step = 0; step < steps; step += 1) {
    calls.push(...times(count, (id) => call(step * count + id)));
    await vi.advanceTimersByTimeAsync(stepMs);
  }
  return calls;
}

/** Like `AbortSignal.timeout`, which fake timers do not control. */
function timeoutSignal(ms: number): AbortSignal {
  const stop = new AbortController();
  setTimeout(() => stop.abort(new DOMException('', 'TimeoutError')), ms);
  return stop.signal;
}

describe('a server', () => {
  it('loses no read while its leader hangs for less than the deadline', async () => {
    const hang = Promise.withResolvers<void>();
    const reads: Network = (serve, params) => hang.promise.then(() => slow(2)(serve, params));
    const { kv } = connect(slow(2), { defaultDeadlineMs: 2_000 }, reads);
    setTimeout(hang.resolve, 1_200);

    const gets = await offer(200, 10, 10, (id) => kindOf(kv.get(`k${id}`)));
    expect(new Set(await settle(gets))).toEqual(ALL_OK);
  });

  it.each([
    ['a timeout signal', {}],
    ['a timeout signal and a generous deadline', { deadlineMs: 60_000 }],
  ])('keeps most of its throughput under overload if each put has %s', async (_, options) => {
    const { kv } = connect(slow(50), { maxRunningCalls: 8, sessionWindow: 4 });
    const shutdown = new AbortController().signal;
    const patient: Promise<string>[] = [];
    const puts = await offer(200, 50, 8, (id) => {
      if (id % 80 === 0) patient.push(outcomeOf(kv.put(`p${id}`, '', { signal: shutdown })));
      return outcomeOf(kv.put(`k${id}`, '', { ...options, signal: timeoutSignal(1_000) }));
    });

    // The cluster completes four of the eight puts of each step.
    const secondHalf = (await settle(puts)).slice(100 * 8);
    expect(secondHalf.filter((each) => each === 'applied').length).toBeGreaterThan(100 * 3);
    expect(new Set(await settle(patient))).toEqual(new Set(['applied']));
  });

  it('keeps writing other keys while one key is overloaded, and that key too', async () => {
    const { kv } = connect(slow(50), { maxRunningCalls: 80, sessionWindow: 4 });
    const put = (key: string) => outcomeOf(kv.put(key, '', { signal: timeoutSignal(1_000) }));
    const others: Promise<string>[] = [];
    const hot = await offer(200, 50, 5, (id) => {
      if (id % 7 === 0) others.push(put(`k${id}`));
      return put('hot');
    });

    // The cluster completes one of the five puts to that key in each step.
    const secondHalf = (await settle(hot)).slice(100 * 5);
    expect(new Set(await settle(others))).toEqual(new Set(['applied']));
    expect(secondHalf.filter((each) => each === 'applied').length).toBeGreaterThan(75);
  });

  it.each(['update', 'put'])('does not report an outage as overload to %s', async (method) => {
    const hang = Promise.withResolvers<void>();
    const hung: Network = (serve, params) => hang.promise.then(() => slow(2)(serve, params));
    const { kv } = connect(hung, { maxRunningCalls: 8, sessionWindow: 4 }, hung);
    const options = { deadlineMs: 800 };
    const calls = await offer(80, 50, 1, () =>
      kindOf(method === 'put' ? kv.put('n', '', options) : kv.update('n', increment, options)),
    );

    const kinds = await settle(calls);
    hang.resolve();
    expect(kinds).toContain('NO_QUORUM');
    expect(kinds).not.toContain('OVERLOADED');
  });

  it('reports overload to updates that wait behind others which succeed', async () => {
    const { kv } = connect(slow(50), {}, slow(50));
    const calls = times(40, () => kindOf(kv.update('n', increment, { deadlineMs: 1_000 })));

    expect((await settle(calls)).at(-1)).toBe('OVERLOADED');
  });

  it('says so if a write to a busy key gives way long before its signal fires', async () => {
    const { kv } = connect(slow(50), { maxRunningCalls: 8, sessionWindow: 4 });
    const put = (ms: number) => kv.put('hot', '', { signal: timeoutSignal(ms) });
    await offer(100, 50, 8, () => kindOf(put(1_000)));
    const generous = await offer(20, 50, 8, () =>
      put(30_000).then(
        () => null,
        (error) => error,
      ),
    );

    expect((await settle(generous)).find(Boolean)).toMatchObject({
      kind: 'OVERLOADED',
      outcome: 'definite',
      message: expect.stringContaining('gave way to later ones'),
    });
  });

  it.each([
    [
      'have their own deadline',
      () => ({ deadlineMs: 60_000, signal: new AbortController().signal }),
    ],
    ['share a signal that is older than the outage', (signal: AbortSignal) => ({ signal })],
    ['each have a new signal', () => ({ signal: new AbortController().signal })],
  ])('completes writes that %s, while an outage makes others time out', async (_, optionsWith) => {
    const { kv, hang } = await connectForOutage(10, { maxRunningCalls: 8, sessionWindow: 4 });
    const shutdown = new AbortController().signal;
    await settle([kv.put('first', '', { signal: shutdown })]);
    await vi.advanceTimersByTimeAsync(5_000);

    hang(2_000);
    const patient: Promise<string>[] = [];
    const impatient = await offer(60, 50, 8, (id) => {
      if (id > 80 && id % 8 === 0) {
        patient.push(kindOf(kv.put(`p${id}`, '', optionsWith(shutdown))));
      }
      return kindOf(kv.put(`k${id}`, '', { signal: timeoutSignal(1_500) }));
    });

    expect(await settle(impatient)).toContain('NO_QUORUM');
    expect(new Set(await settle(patient))).toEqual(ALL_OK);
  });

  it.each([
    ['in one loop', 1],
    ['in a few steps', 10],
  ])('completes generous writes after a long job that made its writes %s', async (_, steps) => {
    const { kv } = connect(slow(10), { maxRunningCalls: 8, sessionWindow: 4 });
    const put = (key: string, ms: number) => kindOf(kv.put(key, '', { signal: timeoutSignal(ms) }));

    // The job takes three seconds, and the other writes need half of what the cluster can do.
    const job = await offer(steps, 10, 1_200 / steps, (id) => kindOf(kv.put(`job/${id}`, '')));
    const generous: Promise<string>[] = [];
    const impatient = await offer(80, 50, 10, (id) => {
      if (id >= 460 && id % 10 === 0) generous.push(put(`g${id}`, 30_000));
      return put(`k${id}`, 1_000);
    });

    expect(await settle(impatient)).toContain('NO_QUORUM');
    expect(new Set(await settle([...job, ...generous]))).toEqual(ALL_OK);
  });

  it('completes writes with a long deadline, while an outage makes others time out', async () => {
    const { kv, hang } = await connectForOutage(20, { maxRunningCalls: 100, sessionWindow: 16 });
    const put = (key: string, deadlineMs: number) => kindOf(kv.put(key, '', { deadlineMs }));

    hang(3_500);
    const patient: Promise<string>[] = [];
    const impatient = await offer(500, 10, 2, (id) => {
      if (id % 20 === 0) patient.push(put(`p${id}`, 4_500));
      return put(`k${id}`, 1_000);
    });

    expect(await settle(impatient)).toContain('NO_QUORUM');
    expect(new Set(await settle(patient))).toEqual(ALL_OK);
  });

  it.each([
    ['writes with a timeout signal', 'put', () => ({ signal: timeoutSignal(1_000) })],
    ['writes with a deadline', 'put', () => ({ deadlineMs: 1_000 })],
    ['reads with a deadline', 'get', () => ({ deadlineMs: 1_000 })],
    ['reads without a deadline', 'get', () => ({})],
  ])('completes %s again if an overload has begun in an outage', async (_, method, options) => {
    const { kv, hang } = await connectForOutage(50, { maxRunningCalls: 8, sessionWindow: 8 });

    hang(6_000);
    const calls = await offer(5_000, 2, 1, (id) =>
      kindOf(method === 'put' ? kv.put(`k${id}`, '', options()) : kv.get(`k${id}`, options())),
    );

    // The cluster completes 320 of the 1,000 calls of the last two seconds.
    const last = (await settle(calls)).slice(4_000);
    expect(last.filter((each) => each === 'ok').length).toBeGreaterThan(250);
  });

  it('completes a patient read beside reads whose deadline is shorter than a round trip', async () => {
    const { kv } = await connectForOutage(600, { maxRunningCalls: 8 });
    const patient: Promise<string>[] = [];
    await offer(1_000, 10, 1, (id) => {
      if (id % 250 === 100) patient.push(kindOf(kv.get(`p${id}`, { deadlineMs: 2_000 })));
      return kindOf(kv.get(`k${id}`, { deadlineMs: 500 }));
    });

    expect(new Set(await settle(patient))).toEqual(ALL_OK);
  });

  it('lets no read pass that has less time than the first in the backlog', async () => {
    const { kv } = await connectForOutage(200, { maxRunningCalls: 1 });
    const ahead = [kv.get('a'), kv.get('b', { deadlineMs: 500 })].map(kindOf);
    await vi.advanceTimersByTimeAsync(190);
    const hopeless = kindOf(kv.get('c', { deadlineMs: 150 }));

    expect(await settle([...ahead, hopeless])).toEqual([
      'ok',
      'ok',
      expect.not.stringMatching('ok'),
    ]);
  });

  it('keeps its throughput if giving way empties the backlog again and again', async () => {
    const { kv } = await connectForOutage(400, { maxRunningCalls: 50 });
    const gets = await offer(200, 100, 20, (id) => kindOf(kv.get(`k${id}`, { deadlineMs: 520 })));

    // The cluster completes 2,500 reads in that time.
    expect((await settle(gets)).filter((each) => each === 'ok').length).toBeGreaterThan(2_000);
  });

  it('keeps its throughput under overload after generous writes have waited behind a burst', async () => {
    const { kv } = connect(slow(50), { maxRunningCalls: 8, sessionWindow: 4 });
    const put = (key: string, ms: number) => kindOf(kv.put(key, '', { signal: timeoutSignal(ms) }));

    await offer(1, 0, 260, (id) => kindOf(kv.put(`job/${id}`, '')));
    const generous = put('generous', 30_000);
    const puts = await offer(200, 50, 8, (id) => put(`k${id}`, 1_000));

    // The cluster completes four of the eight puts of each step.
    const lastQuarter = (await settle(puts)).slice(150 * 8);
    expect(lastQuarter.filter((each) => each === 'ok').length).toBeGreaterThan(50 * 3);
    expect(await generous).toBe('ok');
  });

  it('gets no error without a deadline or a signal, whatever its other calls have', async () => {
    const { kv } = connect(slow(50), { maxRunningCalls: 8, sessionWindow: 4 });
    const plain: Promise<string>[] = [];
    const impatient = await offer(200, 50, 5, (id) => {
      plain.push(kindOf(kv.put(`p${id}`, '')));
      const options = id % 2 === 0 ? { signal: timeoutSignal(1_000) } : { deadlineMs: 1_000 };
      return kindOf(kv.put(`k${id}`, '', options));
    });

    expect(await settle(impatient)).toContain('OVERLOADED');
    expect(new Set(await settle(plain))).toEqual(ALL_OK);
  });

  it('completes writes with generous signals again once an overload has ended', async () => {
    const { kv } = connect(slow(50), { maxRunningCalls: 8, sessionWindow: 4 });
    const put = (id: number, ms: number) =>
      kindOf(kv.put(`k${id}`, '', { signal: timeoutSignal(ms) }));
    await settle(await offer(100, 50, 8, (id) => put(id, 1_000)));

    expect(new Set(await settle(await offer(40, 50, 8, (id) => put(id, 30_000))))).toEqual(ALL_OK);
  });
});

describe('a program on a small heap', () => {
  it('completes more updates at once than its memory for calls holds', async () => {
    const { kv } = connect(slow(1), memoryFor(1_000));
    const updates = times(5_000, (id) => kindOf(kv.update(`count/${id % 100}`, increment)));

    expect(new Set(await settle(updates))).toEqual(ALL_OK);
    expect((await settle([kv.get('count/0')]))[0]?.kv?.value).toBe('50');
  });

  it('is served by a healthy cluster while another one is silent', async () => {
    const memory = memoryFor(100);
    const { kv: stuck } = connect(silent, memory);
    const { kv: healthy } = connect(slow(1), memory, slow(1));
    const lost = times(200, (id) => kindOf(stuck.put(`k${id}`, '#0')));

    const gets = times(1_000, (id) => kindOf(healthy.get(`k${id}`)));
    const updates = times(5, () => kindOf(healthy.update('count', increment)));
    expect(new Set(await settle([...gets, ...updates]))).toEqual(ALL_OK);
    expect(await Promise.all(lost)).not.toContain('ok');
  });
});

describe('the holder of a lock', () => {
  it('writes and releases it while its other tasks keep trying to take it', async () => {
    const { kv } = connect(slow(100), { sessionWindow: 4 });
    const [lock] = await settle([kv.lock('job', { ttlMs: 600_000 })], 1_000);
    let isOver = false;
    const tasks = times(30, async () => {
      while (!isOver) {
        await kindOf(kv.tryLock('job', { ttlMs: 600_000 }));
        await pause(1);
      }
    });
    await vi.advanceTimersByTimeAsync(2_000);

    const steps: string[] = [];
    void kv
      .put('result', '#0')
      .then(() => steps.push('put'))
      .then(() => lock?.release())
      .then(() => steps.push('release'));
    await vi.advanceTimersByTimeAsync(2_000);
    expect(steps).toEqual(['put', 'release']);

    isOver = true;
    await settle(tasks);
  });

  /** The program is busy for 4 s from `fromMs`, and holds a lock of 3 s. */
  it.each([
    ['before its renewal is due', 100],
    ['while its renewal is in flight', 1_000],
  ])('learns that it was too busy to keep it, from %s', async (_, fromMs) => {
    let busyMs = 0;
    const { clock } = REAL_RUNTIME;
    const now = () => (clock.now() + busyMs) as ReturnType<typeof clock.now>;
    const { kv } = connect(slow(1), { runtime: { ...REAL_RUNTIME, clock: { ...clock, now } } });
    const [lease] = await settle([kv.lease({ ttlMs: 3_000 })], 10);
    const reply = Promise.withResolvers<null[]>();
    spyOnInnerCalls('keepLeasesAlive').mockReturnValue(reply.promise);

    await vi.advanceTimersByTimeAsync(fromMs);
    busyMs = 4_000;
    reply.resolve([null]);
    await vi.advanceTimersByTimeAsync(1_000);
    expect(lease?.signal.reason.message).toContain('this program was busy or paused');
  });
});
