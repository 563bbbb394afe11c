import { expect, it } from 'vitest';
import { RpcError } from '../../../src/base/errors.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import { ClientMachine, type RequestTap } from '../../../src/lab/sim/clients/client-machine.ts';
import { findStuckClients } from '../../../src/lab/torture/stuck-clients.ts';
import { inCluster } from '../../support/in-cluster.ts';

/** Loses the response to each put, and refuses its cancellation. */
const refuseCancellations: RequestTap = (_, send) => (method, params, timeoutMs) => {
  if (method === 'kv.put') return new Promise(() => {});
  const isCancellation = 'key' in params && String(params.key).startsWith('cancelled-write/');
  return isCancellation
    ? Promise.reject(new RpcError('FORBIDDEN'))
    : send(method, params, timeoutMs);
};

it('finds the client that will run out of sequence numbers, although its next write succeeds', () =>
  inCluster(async ({ kv, cluster }) => {
    const doomed = new ClientMachine(cluster, 'doomed', createSeededRandom(1)).connect(
      refuseCancellations,
    );
    await expect(doomed.put('a', '', { deadlineMs: 300 })).rejects.toMatchObject({
      outcome: 'unknown',
    });
    await doomed.delete('b');
    expect(await findStuckClients([kv, doomed], { deadlineMs: 1_000 })).toEqual([
      expect.stringMatching(/^client c1 cannot write/),
    ]);
  }));
