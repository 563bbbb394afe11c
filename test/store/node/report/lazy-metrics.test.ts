import { expect, it, vi } from 'vitest';
import { realClock } from '../../../../src/base/clock.ts';
import { RpcError } from '../../../../src/base/errors.ts';
import type { RpcCallContext } from '../../../../src/protocol/connection/rpc/rpc-handler.ts';
import { buildRpcErrorResponse } from '../../../../src/protocol/connection/rpc/wire-errors.ts';
import { LazyMetrics } from '../../../../src/store/node/report/lazy-metrics.ts';

it('counts each write of a batch under its own method', async () => {
  const lazy = new LazyMetrics(() => expect.fail('the status is not needed'), realClock);
  const metrics = await lazy.load();
  const observed = vi.spyOn(metrics, 'observeRequest');
  const failed = vi.spyOn(metrics, 'countRequestError');
  const responses = [{ result: {} }, { error: buildRpcErrorResponse(null, 'OVERLOADED').error }];
  const handler = lazy
    .measure(new Map([['kv.batch', async () => ({ responses })]]), () => false)
    .get('kv.batch');

  await handler?.(
    { writes: [{ method: 'kv.put' }, { method: 'kv.delete' }] },
    {} as RpcCallContext,
  );

  expect(observed.mock.calls.map(([method]) => method)).toEqual(['kv.put', 'kv.delete']);
  expect(failed.mock.calls).toEqual([['kv.delete', new RpcError('OVERLOADED')]]);
});
