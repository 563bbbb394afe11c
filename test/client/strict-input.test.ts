import { expect, it } from 'vitest';
import { textToBytes } from '../../src/base/byte-text.ts';
import { startStore } from '../support/start-store.ts';

const PUT = { put: 'k', value: 'new' };

it.each([
  ['put', ['k', 'new', { if: { exists: false } }], "'if'"],
  ['put', ['k', 'new', { ttlMs: 1_000 }], "'ttlMs'"],
  ['put', ['k', 'new', { NX: true }], "'NX'"],
  ['put', ['k', 'new', { lease: Promise.resolve(1) }], 'await'],
  ['put', ['k', 'new', { deadlineMs: '5s' }], 'milliseconds'],
  ['cas', ['k', 'old', 'new', { ttl: 5 }], "'ttl'"],
  ['delete', ['k', { modRevision: 7 }], "'modRevision'"],
  ['delete', ['k', { if: { exists: true, verison: 7 } }], "'verison'"],
  ['deleteRange', [{ prefix: 'k' }, { if: { version: 7 } }], "'if'"],
  ['deleteRange', [{ prefix: 'k', limit: 1 }], 'limit'],
  ['lock', [undefined], 'name'],
  ['put', ['k', 7], 'a string or a Uint8Array'],
  ['cas', ['k', undefined, 'new'], 'a string or a Uint8Array'],
  ['put', ['k', 'new', { fence: { key: 'lock/1', createRevision: 1 } }], "'fence'"],
  ['deleteRange', [{ prefix: 'k' }, { limit: 1 }], "'limit'"],
  ['lock', ['k', { ttl: 5 }], 'use ttlMs'],
  ['transaction', [{ success: [PUT] }, { lease: 1 }], "'lease'"],
  ['transaction', [[PUT]], 'must be an object'],
  ['transaction', [{ compares: [], success: [PUT] }], "'compares'"],
  ['transaction', [{ success: [{ ...PUT, ttlMs: 1_000 }] }], "'ttlMs'"],
  ['transaction', [{ success: [{ ...PUT, delete: 'other' }] }], "'delete'"],
  ['transaction', [{ success: [{ range: { prefix: 'k', type: 'delete' } }] }], "'type'"],
  ['transaction', [{ compare: [{ key: 'k', exists: 'false' }], success: [PUT] }], 'true or false'],
  ['transaction', [{ compare: [{ key: 'k', version: { above: 0, under: 1 } }], success: [PUT] }], "'under'"],
] as const)('refuses %s %j', async (method, args, cause) => {
  const kv = (await startStore()).connect();
  await kv.put('k', 'old');
  await expect(Reflect.apply(kv[method], kv, args)).rejects.toMatchObject({
    kind: 'INVALID_PARAMS',
    message: expect.stringContaining(cause),
  });
  expect((await kv.get('k')).revision).toBe(1);
});

it('refuses the first revision of a watch among its options', async () => {
  const kv = (await startStore()).connect();
  expect(() => Reflect.apply(kv.watch, kv, [{ key: 'k' }, { fromRevision: 1 }])).toThrow('put it into the query');
});

it('obeys all relations of a condition, the key that it names, and the lease of a swap', async () => {
  const kv = (await startStore()).connect();
  const holds = [];
  const tolerated = { deadlineMs: Number.POSITIVE_INFINITY, traceId: 'abc', ttlMs: undefined };
  for (let version = 1; version <= 3; version += 1) {
    await kv.put('k', '', tolerated);
    holds.push((await kv.transaction({ compare: [{ key: 'k', version: { above: 1, below: 3 } }] })).succeeded);
  }
  expect(holds).toEqual([false, true, false]);
  const other = { key: 'other', exists: true };
  expect((await kv.delete('k', { if: other })).deleted).toBe(false);
  const lease = await kv.grantLease(60_000);
  await kv.cas('k', '', 'new', { lease });
  expect((await kv.get('k')).kv).toMatchObject({ value: 'new', lease: lease.id });
});

it('returns bytes whole from every call', async () => {
  const kv = (await startStore()).connect();
  const bytes = Buffer.from([0xff, 0, 0xc3]);
  await kv.put('k', bytes);
  const watch = kv.watch({ key: 'k', previous: true });
  await kv.election('e').campaign(bytes);
  const values = [
    (await kv.cas('k', 'text', 'new')).current,
    (await kv.cas('k', null, bytes)).current,
    (await kv.cas('k', bytes, bytes)).current,
    (await kv.range({ prefix: 'k' })).kvs[0]?.value,
    (await kv.transaction({ compare: [{ key: 'k', value: bytes }], success: [{ get: 'k' }] })).results[0]?.kv?.value,
    (await watch[Symbol.asyncIterator]().next()).value.previous.value,
    (await kv.election('e').leader())?.value,
  ];
  expect(values.map(textToBytes)).toEqual(values.map(() => bytes));
});

it('ends a first write without a deadline when the client closes', async () => {
  const kv = (await startStore()).connect();
  const write = kv.put('k', '', { deadlineMs: Number.POSITIVE_INFINITY });
  kv.close();
  await expect(write).rejects.toThrow('closed');
});
