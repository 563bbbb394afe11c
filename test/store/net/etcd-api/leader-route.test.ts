import { expect, it } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import { grpcMethod } from '../../../../src/store/etcd-proto/services.ts';
import type { Call } from '../../../../src/store/net/etcd-api/call.ts';
import { LeaderRoute } from '../../../../src/store/net/etcd-api/leader-route.ts';
import { FakeService } from '../../../support/fake-service.ts';

it('answers a forwarded write once the follower has applied it, although a read still waits for a full link', async () => {
  const service = new FakeService(asNodeId('n2'));
  const put = () => service.apply({ type: 'put', key: 'k', value: '', request: null });
  put();
  service.known = { id: asNodeId('n1'), url: 'ws://n1' };
  service.read = () => new Promise(() => setImmediate(put));
  const { requestDeserialize, requestSerialize, responseSerialize } = grpcMethod('Put');
  const response = responseSerialize({ header: { revision: 2 } }).toString('base64');
  const route = new LeaderRoute({ self: service.id, service, forwarder: { call: async () => ({ code: 0, response }) } });
  const call = { expiresAt: Number.POSITIVE_INFINITY, isCancelled: () => false } as Call;
  await route.call('Put', requestDeserialize(requestSerialize({ key: Buffer.from('k') })), 'write', call);
  expect(service.peek().revision).toBe(2);
});
