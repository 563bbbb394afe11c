/**
 * What ordinary programs achieve with the client, in virtual time. A released client has served
 * each of them, so every later one must. test/programs runs such programs on real nodes.
 */
import { describe, expect, it, vi } from 'vitest';
import { pause } from '../../../src/base/wait.ts';
import { REAL_RUNTIME } from '../../../src/client/runtime.ts';
import { Allowance } from '../../../src/client/waiting/allowance.ts';
import { CallMemory, type HeapPolicy } from '../../../src/client/waiting/call-memory.ts';
import { kindOf, memoryFor, silent, times } from '../../support/many-calls.ts';
import {
  connect,
  connectForOutage,
  type Network,
  outcomeOf,
  settle,
  slow,
} from '../../support/one-node-client.ts';

const ALL_OK = new Set(['ok']);
const increment = (count: string | null): string => String(Number(count) + 1);

const ignore = (): void => {};

class ObservedMemory extends CallMemory {
  calls = 0;
  bytes = 0;

  override take(bytes: number) {
    super.take(bytes);
    this.calls += 1;
    this.bytes += bytes;
  }

  override free(bytes: number) {
    super.free(bytes);
    this.calls -= 1;
    this.bytes -= bytes;
  }
}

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

  it('says so if a write gives way long before its signal fires', async () => {
    const { kv } = connect(slow(50), { maxRunningCalls: 8, sessionWindow: 4 });
    const put = (id: number, ms: number) => kv.put(`k${id}`, '', { signal: timeoutSignal(ms) });
    await offer(100, 50, 8, (id) => kindOf(put(id, 1_000)));
    const generous = await offer(20, 50, 8, (id) =>
      put(id, 30_000).then(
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

  it('sends no read too late if an overload begins abruptly', async () => {
    let sent = 0;
    const reads: Network = (serve, params) => {
      sent += 1;
      return slow(200)(serve, params);
    };
    const { kv } = connect(slow(200), { maxRunningCalls: 50 }, reads);
    const gets = await offer(60, 33, 20, (id) => kindOf(kv.get(`k${id}`, { deadlineMs: 320 })));

    const kinds = await settle(gets);
    expect(kinds).toContain('OVERLOADED');
    expect(kinds.filter((each) => each === 'ok')).toHaveLength(sent);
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

  it('has reads refused before they could fill the heap', async () => {
    let made = 0;
    const callMemory = new CallMemory(() => 0, {
      measureUsed: () => made / 8_000,
      measureLive: () => 0,
    });
    const { kv } = connect(slow(1), { runtime: { ...REAL_RUNTIME, callMemory } }, silent);
    const gets = times(8_000, (id) => {
      made += 1;
      return kindOf(kv.get(`k${id}`));
    });

    const kinds = await settle(gets);
    expect([kinds[4_700], kinds[4_900]]).toEqual(['NO_QUORUM', 'OVERLOADED']);
  });

  describe('whose heap is about to run out', () => {
    const GUARDED = { shouldRefuse: () => true, warn: () => expect.unreachable() };
    const UNGUARDED = { shouldRefuse: () => false, warn: ignore };

    /** The heap is half full with few calls, and has the given shares with 4,000 or more. */
    function exhaustedHeap(limitBytes = 0, policy: HeapPolicy = GUARDED) {
      const heap = { liveShare: 0.76, usedShare: 0.8 };
      const callMemory = new ObservedMemory(
        () => limitBytes,
        {
          measureUsed: () => (callMemory.calls < 4_000 ? 0.5 : heap.usedShare),
          measureLive: () => (callMemory.calls < 4_000 ? 0.5 : heap.liveShare),
        },
        policy,
      );
      return { heap, options: { runtime: { ...REAL_RUNTIME, callMemory } } };
    }

    /** A heap of 256 MiB that holds a cache, and `keptBytes` for each call besides its own. */
    function heapWithCache(cacheShare: number, keptBytes: number, policy: HeapPolicy = UNGUARDED) {
      const shareOf = (bytes: number) => bytes / 2 ** 28;
      const measure = () => cacheShare + shareOf(callMemory.bytes + callMemory.calls * keptBytes);
      const callMemory = new ObservedMemory(
        () => 2 ** 26,
        { measureUsed: measure, measureLive: measure },
        policy,
      );
      return { runtime: { ...REAL_RUNTIME, callMemory } };
    }
    type Client = ReturnType<typeof connect>['kv'];
    const gets = (kv: Client, count: number) => times(count, (id) => kindOf(kv.get(`k${id}`)));
    const puts = (kv: Client, count: number) =>
      times(count, (id) => kindOf(kv.put(`k${id}`, '#0')));
    const countOk = async (calls: Promise<string>[]) =>
      (await settle(calls)).filter((kind) => kind === 'ok').length;

    const VALUE = `#0${' '.repeat(12_000)}`;
    const putsAndGets = (kv: Client) =>
      times(8_000, (id) => (id % 2 === 0 ? kv.put(`k${id}`, VALUE) : kv.get(`k${id}`)));

    it('completes reads behind large writes if a cache fills most of the heap', async () => {
      const { kv } = connect(slow(1), heapWithCache(0.55, 0), slow(1));
      const writes = times(4_000, (id) => kindOf(kv.put(`k${id}`, VALUE)));

      expect(await countOk([...writes, ...gets(kv, 1_500)])).toBe(5_500);
    });

    it('completes reads among large writes if a cache fills most of the heap', async () => {
      const { kv } = connect(slow(1), heapWithCache(0.55, 0), slow(1));

      expect(await countOk(putsAndGets(kv).map(kindOf))).toBe(8_000);
    });

    it('completes a few updates among writes that each keep more than they count as', async () => {
      const { kv } = connect(slow(1), heapWithCache(0.45, 8_000), slow(1));
      const calls = times(5_400, (id) =>
        id % 5 === 0 ? kv.update('count', increment) : kv.put(`k${id}`, VALUE),
      );

      expect(await countOk(calls.map(kindOf))).toBe(5_400);
    });

    it('completes its bursts with one warning unless it has turned the guard on', async () => {
      const warn = vi.fn();
      const options = heapWithCache(0.3, 16_000, { shouldRefuse: () => false, warn });
      const { kv } = connect(slow(1), options, slow(1));

      expect(await countOk(putsAndGets(kv).map(kindOf))).toBe(8_000);
      expect(await countOk(putsAndGets(kv).map(kindOf))).toBe(8_000);
      expect(warn).toHaveBeenCalledOnce();
    });

    it('learns the cause of a refusal if it keeps a document for each call', async () => {
      const { kv } = connect(slow(1), heapWithCache(0.3, 16_000, GUARDED), slow(1));
      const errors = await settle(putsAndGets(kv).map((call) => call.then(ignore, String)));

      expect(errors[4_352]).toBeUndefined();
      expect(errors.at(-1)).toContain('The heap of this program is nearly full');
    });

    it('has one allowance for its writes, reads and updates together', async () => {
      const { kv } = connect(slow(1), exhaustedHeap().options, slow(1));
      const accepted = [...puts(kv, 2_000), ...gets(kv, 2_352)];
      const refused = [...gets(kv, 10), ...puts(kv, 10), kindOf(kv.update('count', increment))];

      expect(await countOk(accepted)).toBe(4_352);
      expect(new Set(await settle(refused))).toEqual(new Set(['OVERLOADED']));
      expect(await countOk(gets(kv, 1_000))).toBe(1_000);
    });

    it('keeps both allowances for writes without the guard', async () => {
      const { kv } = connect(slow(1), exhaustedHeap(0, UNGUARDED).options, slow(1));
      const updates = times(100, () => kindOf(kv.update('count', increment)));
      const writes = times(8_000, (id) => kindOf(kv.put(`k${id % 4_000}`, '#0')));

      expect(await countOk([...updates, ...writes])).toBe(8_100);
    });

    it('has one allowance for writes with the guard', async () => {
      const { kv } = connect(slow(1), exhaustedHeap().options, slow(1));
      const writes = times(8_000, (id) => kindOf(kv.put(`k${id % 4_000}`, '#0')));

      expect(await countOk(writes)).toBe(4_352);
    });

    it('keeps its allowances if only the step of a lock has found no room', () => {
      const { runtime } = exhaustedHeap().options;
      const reads = new Allowance(runtime, 'read');
      times(5_000, (id) => {
        if (id < 2_000) reads.admits(1);
        reads.take(1);
      });

      reads.admits(1, true);
      expect(runtime.callMemory.isShortOfHeap()).toBe(false);

      reads.admits(1, false);
      expect(runtime.callMemory.isShortOfHeap()).toBe(true);
    });

    it('is warned although its memory for calls has room, and has nothing refused', async () => {
      const warn = vi.fn();
      const { options } = exhaustedHeap(2 ** 30, { shouldRefuse: () => false, warn });
      const { kv } = connect(slow(1), options, slow(1));

      expect(await countOk(gets(kv, 4_400))).toBe(4_400);
      expect(warn).toHaveBeenCalledOnce();
    });

    it('has calls refused by the guard although its memory for calls has room', async () => {
      const { kv } = connect(slow(1), exhaustedHeap(2 ** 30).options, slow(1));

      expect(await countOk(gets(kv, 4_400))).toBe(4_352);
    });

    it('has no write refused that can begin at once, unless a call has been refused', async () => {
      const { kv } = connect(slow(1), exhaustedHeap().options, slow(1));

      expect(await countOk([...gets(kv, 4_000), ...puts(kv, 1_000)])).toBe(5_000);
    });

    it('is then held to 60 % of its heap, until few of its calls are left', async () => {
      const { heap, options } = exhaustedHeap();
      const { kv } = connect(slow(1), options, slow(1));
      const others = [...puts(kv, 2_000), ...gets(kv, 2_353)];
      heap.liveShare = 0.5;
      const probes = [0.61, 0.59, 0.61].map((share) => {
        heap.usedShare = share;
        return kindOf(kv.get('k'));
      });
      await settle(others);
      expect(await settle(probes)).toEqual(['OVERLOADED', 'ok', 'OVERLOADED']);

      heap.liveShare = 0.74;
      expect(await countOk([...puts(kv, 2_000), ...gets(kv, 2_400)])).toBe(4_400);
    });

    it('has calls accepted again as soon as others have ended', async () => {
      const { kv } = connect(slow(1), exhaustedHeap().options, slow(200));
      const writes = puts(kv, 2_000);
      const reads = gets(kv, 2_353);
      await settle(writes, 100);

      expect(await countOk([...reads, ...gets(kv, 100)])).toBe(2_352 + 100);
    });

    it('keeps its allowances if it was near the limit with only a few calls', async () => {
      const { heap, options } = exhaustedHeap();
      const { kv } = connect(slow(1), options, slow(1));
      const first = gets(kv, 2_400);
      heap.liveShare = 0.7;

      expect(await countOk([...first, ...puts(kv, 2_000), ...gets(kv, 100)])).toBe(4_500);
    });

    it('can still take a lock, and use another client', async () => {
      const { options } = exhaustedHeap();
      const { kv } = connect(slow(1), options, slow(1));
      const { kv: other } = connect(slow(1), options, slow(1));
      const calls = [...puts(kv, 300), ...gets(kv, 4_100)];
      const lock = kindOf(kv.tryLock('job').then((held) => held?.release()));

      expect(await countOk([lock, ...puts(other, 256)])).toBe(257);
      expect(await countOk(calls)).toBe(4_352);
    });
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
    vi.spyOn(kv, 'keepLeasesAlive').mockReturnValue(reply.promise);

    await vi.advanceTimersByTimeAsync(fromMs);
    busyMs = 4_000;
    reply.resolve([null]);
    await vi.advanceTimersByTimeAsync(1_000);
    expect(lease?.signal.reason.message).toContain('this program was busy or paused');
  });
});
