import { afterEach, expect, it, vi } from 'vitest';
import { RpcError } from '../../src/base/errors.ts';
import { Caller } from '../../src/client/caller.ts';
import { ClientDeadline } from '../../src/client/deadline.ts';
import { REAL_RUNTIME } from '../../src/client/runtime.ts';

afterEach(() => void vi.useRealTimers());

it.each(['STORAGE_FULL', 'OVERLOADED'] as const)('reports %s, although its retries last until the deadline', async (kind) => {
  vi.useFakeTimers();
  const request = vi.fn(() => new Promise((_, reject) => setTimeout(reject, 40, new RpcError(kind))));
  const pool = { runtime: REAL_RUNTIME, closed: false, current: () => ({ request }), stretch: (ms: number) => ms };
  const finder = { target: { id: 'n1', url: '' }, failures: [], isRelay: () => false, suspect: () => {} };
  const executor = new Caller(pool as never, finder as never);
  const kinds = Array.from({ length: 200 }, (_, at) =>
    executor
      .run({ method: 'kv.put', params: {}, changes: true, to: 'leader', deadline: new ClientDeadline(800 + at) })
      .catch((error: RpcError) => error.kind),
  );
  await vi.runAllTimersAsync();
  expect(new Set(await Promise.all(kinds))).toEqual(new Set([kind]));
  expect(request.mock.calls.length).toBeGreaterThan(5 * kinds.length);
});
