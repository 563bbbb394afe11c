import { expect, it } from 'vitest';
import { LIMITS } from '../../../../src/base/limits.ts';
import { CallDispatcher } from '../../../../src/protocol/connection/rpc/call-dispatcher.ts';
import type { RpcCallContext } from '../../../../src/protocol/connection/rpc/rpc-handler.ts';

it('the response to a batch fits into one frame, with an error for each large result that is left out', async () => {
  const { promise, resolve } = Promise.withResolvers<string>();
  const handlers = new Map([
    ['large', () => '\0'.repeat(LIMITS.valueBytes)],
    ['small', () => 'ok'],
  ]);

  const dispatcher = new CallDispatcher({
    handlers,
    context: {} as RpcCallContext,
    answersSingly: false,
    reply: resolve,
    log: () => {},
    onUnwritable: () => {},
  });

  const calls = ['large', 'large', 'small'].map((method, id) => ({
    jsonrpc: '2.0' as const,
    id,
    method,
  }));

  dispatcher.dispatch({ type: 'calls', batch: true, calls }, () => {});
  const text = await promise;
  expect(text.length).toBeLessThan(LIMITS.replyFrameBytes);
  expect(JSON.parse(text)).toMatchObject([
    { result: expect.any(String) },
    { id: 1, error: { code: -32003 } },
    { result: 'ok' },
  ]);
});
