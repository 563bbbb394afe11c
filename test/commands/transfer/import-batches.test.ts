import { expect, it } from 'vitest';
import { RpcError } from '../../../src/base/errors.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import type { KvClient } from '../../../src/client/kv-client.ts';
import { createWriteProtection, withWriteGate } from '../../../src/cluster/write-gate.ts';
import {
  hasPutAll,
  Importer,
  type KeyValueImportOptions,
} from '../../../src/commands/transfer/importer.ts';
import type { SimCluster } from '../../../src/lab/sim/machine/cluster.ts';
import { inCluster } from '../../support/in-cluster.ts';
import { clientMachine } from '../../support/sim-cluster.ts';
import { fakeCluster } from '../fake-cluster.ts';

type Records = readonly { readonly key: string; readonly value: string }[];

const numbered = (length: number, value = 'v'): Records =>
  Array.from({ length }, (_, at) => ({ key: `k${1_000 + at}`, value }));
const RECORDS = numbered(60);

async function importAll(
  kv: KvClient,
  records: Records,
  options: Partial<KeyValueImportOptions> = {},
): Promise<Importer> {
  const { signal } = new AbortController();
  const importer = new Importer(kv, {
    inFlight: 40,
    hasPutAll: true,
    deadlineMs: 5_000,
    signal,
    ...options,
  });

  for (const [at, record] of records.entries()) {
    await importer.put({ type: 'record', ...record, line: at + 1 });
  }

  await importer.drain();
  return importer;
}

/**
 * A client that notes the size of each batch of the import. The third batch is sent through
 * `disturb`.
 */
async function connect(
  cluster: SimCluster,
  disturb = (send: () => Promise<unknown>): Promise<unknown> => send(),
) {
  const sizes: number[] = [];
  const kv = clientMachine(cluster).connect((_node, send) => (method, params, timeoutMs) => {
    const isThird =
      'keys' in params && Array.isArray(params.keys) && sizes.push(params.keys.length) === 3;
    return isThird
      ? disturb(() => send(method, params, timeoutMs))
      : send(method, params, timeoutMs);
  });
  await kv.openSession({});
  return { kv, sizes };
}

async function expectEachOnce(kv: KvClient, importer: Importer, records = RECORDS): Promise<void> {
  expect(importer).toMatchObject({
    failure: null,
    imported: records.length,
    line: records.length,
  });
  const { kvs, revision } = await kv.range({});
  expect({ kvs, revision }).toMatchObject({ kvs: records, revision: records.length });
}

it('gives each record its own revision, within the limits of a batch', () =>
  inCluster(async ({ cluster }) => {
    const { kv, sizes } = await connect(cluster);
    const records = numbered(900);
    await expectEachOnce(kv, await importAll(kv, records, { inFlight: 4_096 }), records);
    expect(sizes.splice(0)).toEqual([900]);

    await importAll(kv, numbered(2_500), { inFlight: 4_096 });
    expect(sizes.splice(0)).toEqual([LIMITS.bulkPuts, LIMITS.bulkPuts, 452]);
    await importAll(kv, numbered(3, 'x'.repeat(LIMITS.bulkUnits / 2)), { inFlight: 4_096 });
    expect(sizes.splice(0)).toEqual([1, 1, 1]);
    await importAll(kv, numbered(6), { inFlight: 8 });
    expect(sizes).toEqual([2, 2, 2]);
  }));

it('keeps the order of a key that repeats', () =>
  inCluster(async ({ kv }) => {
    const records = RECORDS.map(({ key }, at) => ({
      key: at % 7 === 0 ? 'again' : key,
      value: `${at}`,
    }));
    await importAll(kv, records);
    const expected = records.filter(({ key }) => key === 'again').map((record) => ({ kv: record }));
    expect((await kv.history('again')).versions.toReversed()).toMatchObject(expected);
  }));

/** Each key comes four times in a row. */
const REPEATED: Records = Array.from({ length: 120 }, (_, at) => ({
  key: `k${Math.floor(at / 4)}`,
  value: `${at}`,
}));

async function expectEveryVersion(kv: KvClient, importer: Importer): Promise<void> {
  expect(importer).toMatchObject({ failure: null, line: REPEATED.length });
  for (const [key, records] of Map.groupBy(REPEATED, (record) => record.key)) {
    const { versions } = await kv.history(key);
    expect(versions.toReversed()).toMatchObject(records.map((record) => ({ kv: record })));
  }
}

it.each([
  { transactions: false, hasPutAll: true, revisions: 120 },
  { transactions: true, hasPutAll: true, revisions: 91 },
  { transactions: false, hasPutAll: false, revisions: 120 },
  { transactions: true, hasPutAll: false, revisions: 4 },
])('writes every version of a repeated key: %j', ({ revisions, ...variant }) =>
  inCluster(async ({ kv }) => {
    await expectEveryVersion(kv, await importAll(kv, REPEATED, { inFlight: 4_096, ...variant }));
    expect((await kv.get('k0')).revision).toBe(revisions);
  }),
);

it('uses a put-all only if the status reports level 7', async () => {
  const { signal } = new AbortController();
  await inCluster(async ({ kv }) => expect(await hasPutAll(kv, signal)).toBe(true));
  await inCluster(async ({ kv }) => expect(await hasPutAll(kv, signal)).toBe(false), {
    beginsOld: true,
  });
});

it('keeps a key in order when its first call must be repeated with a new lease', () =>
  inCluster(async ({ kv }) => {
    let isRevoked = false;
    const revoking = kv.wrap((call) => async (method, params, options) => {
      const result = await call(method, params, options);
      if (method === 'lease.grant' && !isRevoked) {
        isRevoked = true;
        await kv.revokeLease((result as { lease: number }).lease);
      }
      return result;
    });

    const leased = { key: 'a', value: 'first', lease: { id: 7, ttlMs: 60_000 } };
    const importer = await importAll(revoking, [leased, { key: 'a', value: 'last' }]);
    expect(importer).toMatchObject({ failure: null, imported: 2 });
    expect((await kv.get('a')).kv).toMatchObject({ value: 'last', version: 2 });
  }));

it.each([false, true])(
  'gives exactly the records through a kill of the leader, with bytes and leases (transactions: %s)',
  (transactions) =>
    inCluster(async ({ cluster, leader }) => {
      const { kv } = await connect(cluster, (send) => {
        const response = send();
        leader.crash();
        return response;
      });
      const records = Array.from({ length: 200 }, (_, at) => ({
        key: at % 9 === 0 ? `k\udcff${at % 4}` : `k${at % 70}`,
        value: at % 5 === 0 ? `\udc80${at}` : `é漢${at}`,
        ...(at % 30 > 20 && { lease: { id: at % 2, ttlMs: 600_000 } }),
      }));

      const importer = await importAll(kv, records, { transactions });
      expect(importer).toMatchObject({ failure: null, imported: records.length });
      for (const [key, versions] of Map.groupBy(records, (record) => record.key)) {
        const found = (await kv.history(key)).versions.flatMap((each) =>
          'kv' in each ? each.kv : [],
        );
        expect(found.toReversed().map(({ value, lease }) => [value, lease !== undefined])).toEqual(
          versions.map((record) => [record.value, 'lease' in record]),
        );
      }
      if (!transactions) expect((await kv.get('k1')).revision).toBe(records.length);
    }),
);

it.each([false, true])(
  'keeps every version of a repeated key if the leader is killed (transactions: %s)',
  (transactions) =>
    inCluster(async ({ cluster, leader }) => {
      let writes = 0;
      const kv = clientMachine(cluster).connect((_node, send) => (method, params, timeoutMs) => {
        const response = send(method, params, timeoutMs);
        if (method.startsWith('kv.')) writes += 1;
        if (writes === 3 && method.startsWith('kv.')) leader.crash();
        return response;
      });
      await kv.openSession({});
      await expectEveryVersion(kv, await importAll(kv, REPEATED, { transactions }));
      expect(cluster.leader()).not.toBe(leader);
    }),
);

it('sends no later version of a key after a failure, and resumes to the last one', () =>
  inCluster(async ({ kv }) => {
    const refusing = kv.wrap(
      (call) => (method, params, options) =>
        'value' in params && params.value === '1'
          ? Promise.reject(new RpcError('STORAGE_FULL'))
          : call(method, params, options),
    );
    const { failedRecord, line } = await importAll(refusing, REPEATED, { hasPutAll: false });
    expect([failedRecord?.line, line]).toEqual([2, 1]);
    expect((await kv.get('k0')).kv?.value).toBe('0');

    await importAll(kv, REPEATED);
    expect((await kv.get('k0')).kv).toMatchObject({ value: '3', version: 5 });
  }));

it.each(['before', 'after'])(
  'applies each record once if the leader is killed %s it has committed a batch',
  (when) =>
    inCluster(async ({ cluster, leader }) => {
      const { kv } = await connect(cluster, async (send) => {
        if (when === 'after') await send();
        const response = send();
        leader.crash();
        return response;
      });
      await expectEachOnce(kv, await importAll(kv, RECORDS));
      expect(cluster.leader()).not.toBe(leader);
    }),
);

it('continues in a new session when its own has expired', () =>
  inCluster(
    async ({ cluster }) => {
      const { kv, sizes } = await connect(cluster, (send) => connect(cluster).then(send));
      await expectEachOnce(kv, await importAll(kv, numbered(100)), numbered(100));
      expect(sizes.length).toBeGreaterThan(10);
    },
    { replicaSettings: { sessionLimits: { ...LIMITS, sessions: 1 } } },
  ));

it('names the record that a node has refused, by the first record of its call', () =>
  inCluster(async ({ kv }) => {
    const records = numbered(10).with(4, { key: 'x'.repeat(LIMITS.keyBytes + 1), value: 'v' });
    expect(await importAll(kv, records)).toMatchObject({
      failure: { kind: 'TOO_LARGE' },
      failedRecord: { line: 1 },
      imported: 0,
      line: 0,
    });
  }));

it('stops at a full quota with a true count, and can be repeated once there is room', () =>
  inCluster(
    async ({ kv, leader }) => {
      const records = numbered(60, 'x'.repeat(500)).with(59, { key: 'k2000', value: '' });
      await kv.put('ballast', 'x'.repeat(50_000));
      const { failedRecord, failure, imported, line } = await importAll(kv, records, {
        deadlineMs: 500,
      });

      expect(failure).toMatchObject({ kind: 'STORAGE_FULL' });
      expect((await kv.range({ prefix: 'k' })).kvs).toMatchObject(records.slice(0, imported));
      expect(leader.replica?.machine.dataBytes).toBeLessThanOrEqual(60_000);
      expect([imported > 0, line, failedRecord?.line]).toEqual([true, imported, imported + 1]);

      await kv.compact((await kv.delete('ballast')).revision);
      expect((await importAll(kv, records)).imported).toBe(records.length);
      expect((await kv.range({})).kvs).toMatchObject(records);
    },
    { quotaBytes: 60_000 },
  ));

it('counts only acknowledged records when it is interrupted, and can be repeated', () =>
  inCluster(async ({ cluster }) => {
    const interrupt = new AbortController();
    const { kv } = await connect(cluster, async (send) => {
      await send();
      interrupt.abort();
      return new Promise(() => {});
    });

    const importer = await importAll(kv, RECORDS, { signal: interrupt.signal });
    expect(importer).toMatchObject({
      isCancelled: true,
      failure: { outcome: 'unknown' },
      imported: 20,
      line: 20,
    });

    expect(await importAll(kv, RECORDS)).toMatchObject({
      failure: null,
      imported: 60,
    });

    expect((await kv.range({})).kvs).toMatchObject(RECORDS);
  }));

it('sends batches through a write protection only while that is open', () =>
  inCluster(async ({ cluster }) => {
    const { kv, sizes } = await connect(cluster);
    const gate = createWriteProtection({ isOpen: false, pinned: null });
    const driver = withWriteGate({ ...fakeCluster(), kv }, gate);
    expect(await importAll(driver.kv, RECORDS)).toMatchObject({
      failure: { data: { reason: 'read-only' } },
      imported: 0,
    });
    gate.setOpen(true);
    await expectEachOnce(kv, await importAll(driver.kv, RECORDS));
    expect(sizes).toHaveLength(6);
  }));
