import { afterEach, expect, it, vi } from 'vitest';
import { RpcError } from '../../../src/base/errors.ts';
import { Caller } from '../../../src/client/routing/caller.ts';
import { REAL_RUNTIME } from '../../../src/client/runtime.ts';
import { ClientDeadline } from '../../../src/client/waiting/deadline.ts';
import type { RequestTap } from '../../../src/lab/sim/clients/client-machine.ts';
import { clientMachine, runTest, simCluster } from '../../support/sim-cluster.ts';

afterEach(() => void vi.useRealTimers());

it.each(['STORAGE_FULL', 'OVERLOADED'] as const)(
  'reports %s, although its retries last until the deadline',
  async (kind) => {
    vi.useFakeTimers();
    const request = vi.fn(
      () => new Promise((_, reject) => setTimeout(reject, 40, new RpcError(kind))),
    );

    const pool = {
      runtime: REAL_RUNTIME,
      closed: false,
      current: () => ({ request }),
      stretch: (ms: number) => ms,
    };

    const finder = {
      target: { id: 'n1', url: '' },
      failures: [],
      isRelay: () => false,
      suspect: () => {},
    };

    const executor = new Caller(pool as never, finder as never);
    const kinds = Array.from({ length: 200 }, (_, at) =>
      executor
        .run({
          method: 'kv.put',
          params: {},
          changes: true,
          to: 'leader',
          deadline: new ClientDeadline(800 + at),
        })
        .catch((error: RpcError) => error.kind),
    );

    await vi.runAllTimersAsync();
    expect(new Set(await Promise.all(kinds))).toEqual(new Set([kind]));
    expect(request.mock.calls.length).toBeGreaterThan(5 * kinds.length);
  },
);

/**
 * Returns a caller whose node refuses every call, and the times at which the calls with each key
 * were sent.
 */
function overloadedCaller() {
  vi.useFakeTimers();
  const sentAt = new Map<string, number[]>();
  const request = (_: string, { key }: { key: string }) => {
    sentAt.set(key, [...(sentAt.get(key) ?? []), Date.now()]);
    return new Promise((_, reject) => setTimeout(reject, 4, new RpcError('OVERLOADED')));
  };

  const pool = {
    runtime: REAL_RUNTIME,
    closed: false,
    current: () => ({ request }),
    stretch: (ms: number) => ms,
  };

  const finder = { target: { id: 'n1', url: '' }, failures: [], isRelay: () => false };
  const caller = new Caller(pool as never, finder as never);
  const put = (key: string, deadlineMs: number) =>
    caller
      .run({
        method: 'kv.put',
        params: { key },
        changes: true,
        to: 'leader',
        deadline: new ClientDeadline(deadlineMs),
      })
      .catch(() => {});

  return { put, sentAt };
}

it('sends writes again together if they were refused together', async () => {
  const { put, sentAt } = overloadedCaller();
  for (const key of ['a', 'b', 'c']) void put(key, 1_000);
  await vi.runAllTimersAsync();
  expect(sentAt.get('a')?.length).toBeGreaterThan(5);
  expect([sentAt.get('b'), sentAt.get('c')]).toEqual([sentAt.get('a'), sentAt.get('a')]);
});

it('keeps the long pauses of a write that was often refused, although new writes have short ones', async () => {
  const { put, sentAt } = overloadedCaller();
  void put('old', 3_000);
  for (let count = 0; count < 1_000; count += 1) {
    void put(`new${count}`, 20);
    await vi.advanceTimersByTimeAsync(3);
  }
  const times = sentAt.get('old') ?? [];
  const pauses = times.slice(6).map((time, at) => time - (times[at + 5] ?? 0));
  expect(pauses.length).toBeGreaterThan(10);
  expect(Math.min(...pauses)).toBeGreaterThanOrEqual(37);
});

it('does not repeat a write without a session whose response was lost', () => {
  const cluster = simCluster({ nodes: 1, valuesRepeat: true });
  const losesResponse: RequestTap = (_node, send) => async (method, params, timeoutMs) => {
    const response = await send(method, params, timeoutMs);
    if (method === 'kv.put') throw new RpcError('UNKNOWN_OUTCOME');
    return response;
  };
  const kv = clientMachine(cluster).connect(losesResponse, { opensNoSession: true });
  return runTest(cluster, async () => {
    await expect(kv.put('key', 'value')).rejects.toMatchObject({ kind: 'UNKNOWN_OUTCOME' });
    expect((await kv.get('key')).kv?.version).toBe(1);
  });
});
