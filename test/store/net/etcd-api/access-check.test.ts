import { expect, it } from 'vitest';
import { RpcError } from '../../../../src/base/errors.ts';
import { grpcMethod, type MethodName } from '../../../../src/protocol/etcd/services.ts';
import { TokenLimits } from '../../../../src/store/net/access/token-limits.ts';
import { AccessCheck } from '../../../../src/store/net/etcd-api/access-check.ts';
import type { Call } from '../../../../src/store/net/etcd-api/call.ts';
import { FakeService } from '../../../support/fake-service.ts';

const LIMITS = new TokenLimits(
  { name: 'monitor', rules: [{ right: 'write', prefix: 'monitor/' }] },
  'secret',
);
const key = Buffer.from('health');

const mustNotRun = (): never => expect.fail('the call has run');

/** Resolves with the response or the error. */
function outcomeOf(
  method: MethodName,
  init: object,
  hasQuorum: boolean,
  respond: (request: object) => Promise<object> = mustNotRun,
): Promise<unknown> {
  const confirm = (): Promise<void> =>
    hasQuorum ? Promise.resolve() : Promise.reject(new RpcError('NO_QUORUM'));
  const { requestDeserialize, requestSerialize } = grpcMethod(method);
  const request = requestDeserialize(requestSerialize(init)) as never;
  return new AccessCheck(
    { service: new FakeService(), log: () => {}, randomHex: () => '00' },
    { confirm },
  )
    .run(LIMITS, { method, request, call: {} as Call }, respond)
    .catch((error: unknown) => error);
}

it.each([
  ['Range', { key }],
  ['Put', { key }],
  ['Txn', { success: [{ request_range: { key } }] }],
  ['LeaseGrant', { ID: 5 }],
  ['Compact', {}],
] as const)('denies %s only if there is a quorum', async (method, request) => {
  expect(await outcomeOf(method, request, true)).toMatchObject({ code: 7 });
  expect(await outcomeOf(method, request, false)).toMatchObject({ kind: 'NO_QUORUM' });
});

it.each([
  ['Range', { key, serializable: true }],
  ['Txn', { success: [{ request_range: { key, serializable: true } }] }],
] as const)('denies a serializable %s without a quorum', async (method, request) => {
  expect(await outcomeOf(method, request, false)).toMatchObject({ code: 7 });
});

it.each([
  ['Range', {}],
  ['DeleteRange', {}],
  ['Put', { key, value: key, ignore_value: true }],
  ['Txn', { success: [{ request_put: { key } }, { request_put: { key } }] }],
] as const)('reports an invalid %s before a missing right', async (method, request) => {
  expect(await outcomeOf(method, request, false)).toMatchObject({ code: 3 });
});

it('never passes on the id of a missing lease, which another client could be granted meanwhile', async () => {
  expect(await outcomeOf('LeaseRevoke', { ID: 5 }, true)).toMatchObject({ code: 5 });
  expect(await outcomeOf('LeaseKeepAlive', { ID: 5 }, true)).toEqual({ ID: 5, TTL: 0 });
  const put = (lease: number | bigint) => ({ key: Buffer.from('monitor/1'), lease });
  const txn = (lease: number | bigint) => ({
    success: [{ request_put: put(lease) }],
    failure: [
      {
        request_txn: { success: [{ request_put: put(0) }], failure: [{ request_put: put(lease) }] },
      },
    ],
  });

  const unused = BigInt(LIMITS.createLeaseId(() => '00'));
  expect(await outcomeOf('Put', put(5), true, async (passed) => passed)).toMatchObject(put(unused));
  expect(await outcomeOf('Txn', txn(5), true, async (passed) => passed)).toMatchObject(txn(unused));
});
