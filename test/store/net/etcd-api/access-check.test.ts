import { expect, it } from 'vitest';
import { RpcError } from '../../../../src/base/errors.ts';
import { grpcMethod, type MethodName } from '../../../../src/store/etcd-proto/services.ts';
import { TokenLimits } from '../../../../src/store/net/access/token-limits.ts';
import { AccessCheck } from '../../../../src/store/net/etcd-api/access-check.ts';
import type { Call } from '../../../../src/store/net/etcd-api/call.ts';
import { FakeService } from '../../../support/fake-service.ts';

const LIMITS = new TokenLimits({ name: 'monitor', rules: [{ right: 'write', prefix: 'monitor/' }] }, 'secret');
const key = Buffer.from('health');

function refusalOf(method: MethodName, init: object, hasQuorum: boolean): Promise<unknown> {
  const confirm = (): Promise<void> => (hasQuorum ? Promise.resolve() : Promise.reject(new RpcError('NO_QUORUM')));
  const { requestDeserialize, requestSerialize } = grpcMethod(method);
  const request = requestDeserialize(requestSerialize(init)) as never;
  return new AccessCheck({ service: new FakeService(), log: () => {}, randomHex: () => '00' }, { confirm })
    .run(LIMITS, { method, request, call: {} as Call }, () => expect.fail('the call has run'))
    .catch((error: unknown) => error);
}

it.each([
  ['Range', { key }],
  ['Put', { key }],
  ['Txn', { success: [{ request_range: { key } }] }],
  ['LeaseGrant', { ID: 5 }],
  ['Compact', {}],
] as const)('denies %s only if there is a quorum', async (method, request) => {
  expect(await refusalOf(method, request, true)).toMatchObject({ code: 7 });
  expect(await refusalOf(method, request, false)).toMatchObject({ kind: 'NO_QUORUM' });
});

it.each([
  ['Range', { key, serializable: true }],
  ['Txn', { success: [{ request_range: { key, serializable: true } }] }],
] as const)('denies a serializable %s without a quorum', async (method, request) => {
  expect(await refusalOf(method, request, false)).toMatchObject({ code: 7 });
});
