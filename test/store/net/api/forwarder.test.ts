import { expect, it } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import { realClock } from '../../../../src/base/clock.ts';
import { RpcError } from '../../../../src/base/errors.ts';
import { LIMITS } from '../../../../src/base/limits.ts';
import { Forwarder } from '../../../../src/store/net/api/forwarder.ts';

it('limits the wait for a connection, which later calls share, however long the deadline of the first call is', async () => {
  const timeouts: (number | undefined)[] = [];
  const forwarder = new Forwarder(
    { self: asNodeId('n1'), token: 'client', peerToken: 'peer', tls: null, fate: () => ({ delaysMs: [0] }), log: () => {} },
    {
      clock: realClock,
      dial: ({ timeoutMs }) => {
        timeouts.push(timeoutMs);
        return Promise.reject(new RpcError('NO_QUORUM'));
      },
    },
  );
  const call = forwarder.call({ id: asNodeId('n2'), url: 'ws://n2' }, 'kv.put', {}, 60_000);
  await expect(call).rejects.toMatchObject({ outcome: 'definite' });
  expect(timeouts).toEqual([LIMITS.handshakeMs]);
});
