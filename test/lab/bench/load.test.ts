import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { RpcError } from '../../../src/base/errors.ts';
import {
  type BenchmarkOptions,
  type BenchmarkTarget,
  runBenchmarkLoad,
} from '../../../src/lab/bench/load.ts';
import { createOpenLoopPacer } from '../../../src/lab/bench/pace.ts';

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
});
afterEach(() => {
  vi.useRealTimers();
});

function options(changes: Partial<BenchmarkOptions> = {}): BenchmarkOptions {
  const signal = new AbortController().signal;
  return {
    clients: 1,
    seconds: 4,
    warmUpSeconds: 0,
    mix: 'put',
    rate: 100,
    valueBytes: 4,
    keys: 8,
    signal,
    ...changes,
  };
}

/** A store whose every call takes `serviceMs`, and which counts them. */
function store(serviceMs: (call: number) => number): BenchmarkTarget & { calls: number } {
  const target = {
    calls: 0,
    call: (): Promise<void> => {
      target.calls += 1;
      const ms = serviceMs(target.calls);
      return new Promise((resolve) => setTimeout(resolve, ms));
    },
    put: () => target.call(),
    get: () => target.call(),
    range: () => target.call(),
  };

  return target;
}

async function measured(target: BenchmarkTarget, given: BenchmarkOptions) {
  const running = runBenchmarkLoad([target], given);
  await vi.runAllTimersAsync();
  return running;
}

describe('failed operations', () => {
  const failing = (afterMs: number): BenchmarkTarget => ({
    ...store(() => 0),
    put: () => new Promise((_, reject) => setTimeout(reject, afterMs, new RpcError('NO_QUORUM'))),
  });

  it('count with their cause and duration, also if they began in the warm-up', async () => {
    const { errors, slowestFailure } = await measured(
      failing(10_000),
      options({ rate: null, warmUpSeconds: 1 }),
    );
    expect([...errors]).toEqual([['NO_QUORUM', 1]]);
    expect(slowestFailure).toEqual({ tookMs: 10_000, message: new RpcError('NO_QUORUM').message });
  });

  it('end the load at once if the rules of the token forbid them', async () => {
    const refusal = new RpcError('FORBIDDEN', { reason: 'limited-token' });
    const put = vi.fn(() => Promise.reject(refusal));
    const ended = runBenchmarkLoad([{ ...store(() => 0), put }], options({ clients: 4 })).catch(
      (error: unknown) => error,
    );
    await vi.advanceTimersByTimeAsync(100);
    expect([put.mock.calls.length, vi.getTimerCount()]).toEqual([1, 0]);
    expect(await ended).toBe(refusal);
  });

  it('do not count if an interrupt has ended them', async () => {
    const interrupt = new AbortController();
    setTimeout(() => interrupt.abort(), 50);
    expect(
      (await measured(failing(50), options({ rate: null, signal: interrupt.signal }))).errors.size,
    ).toBe(0);
  });
});

describe('an open loop', () => {
  it('counts a stall for every operation that was due during it', async () => {
    const stalling = store((call) => (call === 100 ? 1_000 : 1));
    const { latency, neverSent, operations, perSecond } = await measured(stalling, options());
    expect([operations, neverSent, stalling.calls]).toEqual([400, 0, 400]);
    expect(perSecond).toBeCloseTo(100, 0);
    // A hundred were due during the stall; one answer after the other, they waited from 1,000 ms
    // downwards.
    expect(latency.percentile(0.7)).toBeLessThan(50);
    expect(latency.percentile(0.9)).toBeGreaterThan(500);
    expect(latency.max).toBeGreaterThanOrEqual(1_000);
  });

  it('sends at the given rate, however slow the answers are, as long as a client is free', async () => {
    const slow = store(() => 500);
    const { latency, lateness, operations } = await measured(slow, options({ clients: 60 }));
    expect(operations).toBe(400);
    expect(latency.max).toBeLessThan(505);
    expect(lateness.max).toBeLessThanOrEqual(1);
  });

  // The bug: when the cluster was gone, an open loop worked off its backlog for hours after its
  // time.
  it('ends soon under a tenfold overload, and counts the operations that were never sent', async () => {
    const { latency, neverSent, operations, perSecond } = await measured(
      store(() => 100),
      options(),
    );
    expect(perSecond).toBeCloseTo(10, 0);
    expect(operations + neverSent).toBe(400);
    expect(neverSent).toBeGreaterThan(340);
    expect(latency.count).toBe(400);
    expect(latency.percentile(0.5)).toBeGreaterThan(1_500);
    expect(performance.now()).toBeLessThan(5_500);
  });

  it('groups any number of unsent operations', () => {
    const groups = [...createOpenLoopPacer(1_000_000, 0, 10_000).leftOver()];
    expect(groups.length).toBeLessThanOrEqual(1_000);
    expect(groups.reduce((sum, { times }) => sum + times, 0)).toBe(10_000_000);
    expect(groups[0]?.due).toBe(0);
  });
});

describe('a closed loop', () => {
  it('measures neither the warm-up nor more than its time', async () => {
    const looks: number[] = [];
    const given = options({ clients: 2, rate: null, seconds: 1, warmUpSeconds: 1 });
    const running = runBenchmarkLoad([store(() => 10)], given, {
      measured: async (_, completed) => void looks.push(completed),
    });

    await vi.runAllTimersAsync();
    const { errors, operations, perSecond, slices } = await running;
    expect(operations).toBeGreaterThanOrEqual(198);
    expect(operations).toBeLessThanOrEqual(202);
    expect(perSecond).toBeCloseTo(200, -1);
    expect(slices.reduce((sum, slice) => sum + slice.perSecond, 0) / slices.length).toBeCloseTo(
      perSecond,
      0,
    );

    expect(errors.size).toBe(0);
    const [begin = 0, end = 0] = looks;
    expect(end - begin).toBeGreaterThanOrEqual(198);
    expect(begin).toBeGreaterThan(190);
  });

  it('counts errors by kind and keeps them out of the latencies', async () => {
    let calls = 0;
    const put = async (): Promise<void> => {
      await new Promise((resolve) => setTimeout(resolve, 10));
      calls += 1;
      if (calls % 2 === 0) throw new RpcError('OVERLOADED');
      if (calls % 5 === 0) throw new Error('not ours');
    };

    const broken: BenchmarkTarget = { ...store(() => 1), put };
    const { errors, latency, operations } = await measured(
      broken,
      options({ rate: null, seconds: 1 }),
    );

    expect(errors.get('OVERLOADED')).toBe(50);
    expect(errors.get('OTHER')).toBe(10);
    expect(latency.count).toBe(operations);
    expect(operations).toBe(40);
  });
});
