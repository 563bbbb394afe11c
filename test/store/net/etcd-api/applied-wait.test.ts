/** A follower answers a forwarded write once it has applied it, unless that would take long. */
import { describe, expect, it } from 'vitest';
import { asLogIndex, asMillis, asNodeId } from '../../../../src/base/brand.ts';
import { realClock } from '../../../../src/base/clock.ts';
import { RpcError } from '../../../../src/base/errors.ts';
import type { SimNode } from '../../../../src/lab/sim/machine/node.ts';
import { grpcMethod } from '../../../../src/protocol/etcd/services.ts';
import type { Call } from '../../../../src/store/net/etcd-api/call.ts';
import { LeaderRoute, type Response } from '../../../../src/store/net/etcd-api/leader-route.ts';
import { FakeService } from '../../../support/fake-service.ts';
import { inCluster } from '../../../support/in-cluster.ts';

const { requestDeserialize, requestSerialize, responseSerialize } = grpcMethod('Put');
const TROUBLE = new RpcError('NO_QUORUM');

/** Forwards a put that the follower never applies. `onWait` runs when the follower starts to wait. */
function forwardPut(
  leaderAnswer: { readonly index?: number },
  onWait: (service: FakeService) => Promise<never> | undefined,
): Promise<Response> {
  const service = new FakeService(asNodeId('n2'));
  service.apply({ type: 'put', key: 'k', value: '', request: null });
  service.known = { id: asNodeId('n1'), url: 'ws://n1' };
  service.read = () => onWait(service) ?? new Promise(() => {});
  service.awaitApplied = () =>
    onWait(service) ?? new Promise((resolve) => setImmediate(resolve, false));

  const response = responseSerialize({ header: { revision: 2 } }).toString('base64');
  const route = new LeaderRoute({
    clock: realClock,
    self: service.id,
    service,
    forwarder: { call: async () => ({ code: 0, response, ...leaderAnswer }) },
  });
  const call = {
    clock: realClock,
    expiresAt: Number.POSITIVE_INFINITY,
    isCancelled: () => false,
  } as unknown as Call;
  const request = requestDeserialize(requestSerialize({ key: Buffer.from('k') }));
  return route.call('Put', request, 'write', call);
}

describe("a replica's wait for an index", () => {
  function awaitNextEntry({ clock, replica }: SimNode, timeoutMs: number): Promise<unknown> {
    const index = asLogIndex((replica?.appliedIndex ?? 0) + 1);
    const deadline = asMillis(clock.now() + timeoutMs);
    return new Promise((resolve) => replica?.awaitApplied(index, deadline, resolve));
  }

  it('ends when the entry is applied', () =>
    inCluster(async ({ follower, kv }) => {
      const outcome = awaitNextEntry(follower, 5_000);
      await kv.put('k', 'v');
      expect([await outcome, follower.replica?.machine.revision]).toEqual([{ ok: true }, 1]);
    }));

  it('ends at its deadline', () =>
    inCluster(async ({ follower }) => {
      expect(await awaitNextEntry(follower, 50)).toMatchObject({ ok: false });
    }));

  it('ends when the replica stops, and does not begin afterwards', () =>
    inCluster(async ({ follower }) => {
      const before = awaitNextEntry(follower, 5_000);
      follower.replica?.stop();
      const outcomes = await Promise.all([before, awaitNextEntry(follower, 5_000)]);
      expect(outcomes).toMatchObject([{ error: 'SHUTTING_DOWN' }, { error: 'SHUTTING_DOWN' }]);
    }));
});

describe.each([
  ['names an index', { index: 2 }],
  ['names no index', {}],
])('a write whose leader %s', (_, leaderAnswer) => {
  it.each([
    ['is stuck', 'stuckError'],
    ['lags', 'lagError'],
  ] as const)('succeeds at a follower that %s', async (_, report) => {
    let waits = 0;
    const response = await forwardPut(leaderAnswer, (service) => {
      waits += 1;
      service[report] = () => TROUBLE;
      return undefined;
    });
    expect([response.header?.revision, waits]).toEqual([2, 1]);
  });

  it('succeeds at a follower that stops', async () => {
    const stop = (): Promise<never> => Promise.reject(new RpcError('SHUTTING_DOWN'));
    expect(await forwardPut(leaderAnswer, stop)).toMatchObject({ header: { revision: 2 } });
  });
});
