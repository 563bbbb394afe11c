import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { textToBytes } from '../../../src/base/byte-text.ts';
import { RaftKvClient } from '../../../src/cli/client-library.ts';
import { CLIENT_SIGNATURES } from '../../../src/client/arguments/signatures.ts';
import { ClusterClient } from '../../../src/client/cluster-client.ts';
import { KvClient } from '../../../src/client/kv-client.ts';
import { silent } from '../../support/many-calls.ts';
import { connect, settle } from '../../support/one-node-client.ts';
import { startStore } from '../../support/start-store.ts';

const PUT = { put: 'k', value: 'new' };

it.each([
  ['put', ['k', 'new', { if: { exists: false } }], "'if'"],
  ['put', ['k', 'new', { ttlMs: 30 }], 'in milliseconds'],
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
  ['lock', ['k', { ttl: 5 }], "'ttl'"],
  ['transaction', [{ success: [PUT] }, { lease: 1 }], "'lease'"],
  ['transaction', [[PUT]], 'must be an object'],
  ['transaction', [{ compares: [], success: [PUT] }], "'compares'"],
  ['transaction', [{ success: [{ ...PUT, ttl: 1_000 }] }], "'ttl'"],
  ['transaction', [{ success: [{ ...PUT, delete: 'other' }] }], "'delete'"],
  ['transaction', [{ success: [{ range: { prefix: 'k', type: 'delete' } }] }], "'type'"],
  ['transaction', [{ compare: [{ key: 'k', exists: 'false' }], success: [PUT] }], 'true or false'],
  [
    'transaction',
    [{ compare: [{ key: 'k', version: { above: 0, under: 1 } }], success: [PUT] }],
    "'under'",
  ],
  ['put', ['k', 'new', 'EX', 60], 'ttlMs?'],
  ['put', ['k', 'new', 60], 'not a number'],
  ['put', ['k', 'new', () => {}], 'No callback'],
  ['put', ['k', 'new', {}, () => {}], 'No callback'],
  ['put', ['k', 'new', AbortSignal.abort()], '{ signal }'],
  ['put', ['k', 'new', { signal: new AbortController() }], 'controller.signal'],
  ['put', ['k', 'new', { ordered: 'false' }], 'true or false'],
  ['put', ['k', new ArrayBuffer(1)], 'not an ArrayBuffer'],
  ['put', ['k', Promise.resolve('new')], 'needs await'],
  ['put', [{ key: 'k', value: 'new' }], 'put(key, value'],
  ['get', ['k', 'other'], 'get(key'],
  ['get', ['k', { readFrom: 'follower' }], "'leader' or 'any'"],
  ['getBytes', ['k', 1], 'revision?'],
  ['delete', ['k', 'other'], 'deleteRange()'],
  ['delete', ['k', { if: true }], 'a condition'],
  ['deleteRange', ['k'], 'deleteRange({ prefix })'],
  ['range', ['a', 'z'], 'start?, end?'],
  ['range', [7], 'an object'],
  ['entries', [{ prefix: 'k' }], 'entries(prefix'],
  ['history', ['k', 5], 'limit?'],
  ['watch', ['k'], 'watch({ key }'],
  ['watch', [{ key: undefined }], 'undefined'],
  ['watch', [{ key: 'k' }, () => {}], 'for await'],
  ['transaction', [Promise.resolve({ success: [PUT] })], 'needs await'],
  ['transaction', [{ success: [{ get: undefined }] }], '{ get: key }'],
  ['transaction', [{ success: [{ range: 'k' }] }], 'prefix, start, end'],
  ['lease', [5_000], 'lease({ ttlMs })'],
  ['lease', [{ ttl: 5 }], "'ttl'"],
  ['grantLease', [{ ttlMs: 5_000 }], 'grantLease(ttlMs)'],
  ['revokeLease', [{ id: 1 }], 'lease.id'],
  ['keepLeasesAlive', [1], 'an array'],
  ['listLeases', [10], 'limit?'],
  ['lock', ['k', async () => {}], 'lock.release()'],
  ['lock', ['k', {}, async () => {}], 'lock.release()'],
  ['lock', ['k', 5_000], 'ttlMs?'],
  ['lock', [['a', 'b']], 'not an Array'],
  ['tryLock', [{ name: 'k' }], 'tryLock(name'],
  ['election', ['k', 'value'], 'campaign(value'],
  ['subscribe', ['n1', ['raft'], () => {}], 'onEvent'],
  ['replaceMembers', [['ws://127.0.0.1:1']], '{ id, url }'],
  [
    'transaction',
    [{ compare: [{ key: 'k', exists: true, modRevision: undefined }], success: [PUT] }],
    'modRevision is undefined',
  ],
  ['delete', ['k', { if: {} }], 'compares nothing'],
  ['deleteRange', [{ start: 'a', end: undefined }], 'end is undefined'],
  ['deleteRange', [{}], 'The range selects no keys: give prefix, start or end'],
  ['put', ['k', 'new', { lease: {} }], 'this object has no id'],
  ['range', [{ start: 'a', end: '\0' }], 'omit end'],
  ['watch', [{ key: 'k', prefix: true }], 'prefix must be a string'],
  ['grantLease', [10], 'in milliseconds'],
  ['put', ['k', 'new', { deadlineMs: 1_800_000_000_000 }], 'a duration'],
  ['put', ['k', 'new', { lease: null }], 'leave it out'],
  ['update', ['k', String, { lease: null }], 'leave it out'],
  ['put', ['k', { name: 'ann' }], 'JSON.stringify()'],
  [
    'put',
    ['k', 'new', { overwrite: false }],
    "'overwrite', only ordered, lease, ttlMs, deadlineMs, signal",
  ],
  ['put', ['k', 'new', { if: undefined }], "'if'"],
  ['get', ['k', { rev: 1 }], 'revision, deadlineMs'],
  ['range', [{ prefix: 'k', sortOrder: 'DESCEND' }], 'limit, reverse'],
  ['range', [{ prefix: 'k' }, { limit: 1 }], "'limit'"],
  ['history', ['k', { max: 1 }], 'only limit, before'],
  ['watch', [{ prefix: 'k', startRevision: 1 }], 'fromRevision'],
  ['watch', [{ prefix: 'k' }, { filters: [] }], "'filters'"],
  ['update', ['k', String, { ttl: 5_000 }], 'only lease, ttlMs'],
  ['mirror', ['k', { onError: String }], 'only onChange, onTrouble'],
  ['lock', ['k', { isBackground: true }], 'only ttlMs, owner'],
  ['delete', ['k', { ifModRevision: 7 }], 'only ordered, if'],
  ['delete', ['k', { if: undefined }], 'if is undefined'],
  ['transaction', [{ compare: undefined, success: [PUT] }], 'compare is undefined'],
  ['transaction', [{ success: [{ ...PUT, if: undefined }] }], "'if'"],
  ['transaction', [{ success: [{ delete: { start: 'a', end: undefined } }] }], 'end is undefined'],
  [
    'transaction',
    [{ failure: [{ delete: { start: undefined, end: 'z' } }] }],
    'start is undefined',
  ],
  ['transaction', [{ success: [{ delete: { start: 'a', to: undefined } }] }], "'to'"],
  ['deleteRange', [{ prefix: undefined, start: 'a', end: 'z' }], 'prefix is undefined'],
  ['close', [() => {}], 'No callback'],
] as const)('refuses %s %j', async (method, args, cause) => {
  const kv = (await startStore()).connect();
  await kv.put('k', 'old');
  await expect(async () => Reflect.apply(kv[method], kv, args)).rejects.toMatchObject({
    kind: 'INVALID_PARAMS',
    message: expect.stringContaining(cause),
  });
  expect((await kv.get('k')).revision).toBe(1);
});

it('has a signature for every public method', () => {
  const internal = ['constructor', 'call', 'wrap', 'hasTransactions', 'runtime', 'openSession'];

  const methods = [RaftKvClient, ClusterClient, KvClient].flatMap(({ prototype }) =>
    Object.getOwnPropertyNames(prototype),
  );

  expect(new Set(methods)).toEqual(new Set([...Object.keys(CLIENT_SIGNATURES), ...internal]));
});

it('refuses what locks, leases and elections would drop', async () => {
  const kv = (await startStore()).connect();
  const lock = await kv.lock('l');
  const lease = await kv.lease({ ttlMs: 60_000 });
  const election = kv.election('e');
  await expect(Reflect.apply(kv.put, kv, ['k', 'v', lock])).rejects.toThrow('lock.fence');
  await expect(Reflect.apply(kv.put, kv, ['k', 'v', lease])).rejects.toThrow('{ lease }');
  await expect(Reflect.apply(lock.release, lock, [() => {}])).rejects.toThrow(
    'await lock.release(',
  );

  await expect(Reflect.apply(lease.revoke, lease, [() => {}])).rejects.toThrow(
    'await lease.revoke(',
  );

  await expect(Reflect.apply(election.campaign, election, ['me', () => {}])).rejects.toThrow(
    'campaign(value',
  );

  expect(() => Reflect.apply(election.observe, election, [() => {}])).toThrow('for await');
});

it.each([
  ['ws://127.0.0.1:1', 'endpoints: ['],
  [{ endpoints: 'ws://127.0.0.1:1', token: 't' }, 'an array'],
  [{ endpoints: ['ws://127.0.0.1:1'] }, 'token must be a string'],
  [{ endpoints: ['ws://127.0.0.1:1'], token: Buffer.from('t') }, "'utf8'"],
  [{ endpoints: ['ws://127.0.0.1:1'], token: 't', keyPrefix: 'app:' }, "'keyPrefix'"],
])('refuses a client of %j', (options, cause) => {
  expect(() => Reflect.construct(RaftKvClient, [options])).toThrow(cause);
});

it.each([['prod'], [{ clustr: 'test' }], [{ url: 'ws://127.0.0.1:1' }]])(
  'does not take the default cluster for %j',
  async (options) => {
    await expect(Reflect.apply(RaftKvClient.local, RaftKvClient, [options])).rejects.toThrow(
      'local({ cluster?',
    );
  },
);

it('tolerates the arguments of callbacks, listeners and test hooks', async (context) => {
  const kv = (await startStore()).connect();
  await kv.put('k', 'v');
  expect(
    await Promise.all(Reflect.apply(Array.prototype.map, ['k', 'none'], [kv.get, kv])),
  ).toMatchObject([{ kv: { value: 'v' } }, { kv: null }]);
  const lock = await Reflect.apply(kv.lock, kv, [42, {}, undefined]);
  expect(lock.key).toMatch(/^42\//);
  await lock.release('SIGTERM', 15);

  const hookArgument = { name: 'a test', timeout: 5 };
  const lease = await kv.lease({ ttlMs: 60_000 });
  await Reflect.apply(lease.revoke, lease, [hookArgument]);
  await kv.lock('held');
  await Reflect.apply(kv.end, kv, [{ ...context, ...hookArgument }]);
});

it('takes undefined for a lease and the bounds of a read, and null for an open end', async () => {
  const kv = (await startStore()).connect();
  for (const key of ['a', 'b', 'c']) {
    await Reflect.apply(kv.put, kv, [key, '', { lease: undefined }]);
  }
  const query = { start: undefined, end: undefined };

  expect(await Reflect.apply(kv.range, kv, [query])).toMatchObject({ count: 3 });
  expect(await Reflect.apply(kv.transaction, kv, [{ success: [{ range: query }] }])).toMatchObject({
    results: [{ count: 3 }],
  });
  expect(await kv.deleteRange({ start: 'b', end: null })).toMatchObject({ deleted: 2 });
});

it('lists no option that a call does not have', async () => {
  const election = (await startStore()).connect().election('e');
  const options = { endpoints: ['ws://127.0.0.1:1'], token: 't', timeout: 5 };

  await expect(
    Reflect.apply(election.lead, election, ['me', String, { deadlineMs: 5 }]),
  ).rejects.toThrow('only ttlMs, signal.');
  expect(() => Reflect.construct(RaftKvClient, [options])).toThrow(/only (?!.*runtime)/);
});

it('refuses an unknown option of retry(), and leaves the outcome unknown', async () => {
  const { kv } = connect(silent);
  const [error] = await settle([kv.put('k', '').catch((failure) => failure)]);

  expect(
    (await settle([error.retry({ timeout: 5 }).catch((failure: unknown) => failure)]))[0],
  ).toMatchObject({
    outcome: 'unknown',
    cause: { kind: 'INVALID_PARAMS', message: expect.stringContaining('deadlineMs, signal') },
  });
});

it.each([
  ['a Float32Array', new Float32Array([1.5, 2])],
  ['a part of an Int16Array', new Int16Array([1, -2, 300]).subarray(1)],
  ['a DataView', new DataView(Uint8Array.of(1, 0xff, 3).buffer, 1)],
  ['a Uint8Array of another context', runInNewContext('Uint8Array.of(0xff, 0)')],
])('stores the bytes of %s', async (_, view) => {
  const kv = (await startStore()).connect();
  await kv.put('k', view);
  expect(await kv.getBytes('k')).toEqual(
    Buffer.from(view.buffer, view.byteOffset, view.byteLength),
  );
  expect((await kv.cas('k', view, 'new')).swapped).toBe(true);
});

it('obeys all relations of a condition, the key that it names, and the lease of a swap', async () => {
  const kv = (await startStore()).connect();
  const holds = [];
  for (let version = 1; version <= 3; version += 1) {
    await kv.put('k', '');
    holds.push(
      (await kv.transaction({ compare: [{ key: 'k', version: { above: 1, below: 3 } }] }))
        .succeeded,
    );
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
    (await kv.transaction({ compare: [{ key: 'k', value: bytes }], success: [{ get: 'k' }] }))
      .results[0]?.kv?.value,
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
