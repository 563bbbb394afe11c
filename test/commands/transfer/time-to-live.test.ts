/** Keys with a deadline in exports, backups and imports. */
import { describe, expect, it } from 'vitest';
import { LIMITS } from '../../../src/base/limits.ts';
import type { KvClient } from '../../../src/client/kv-client.ts';
import { copyIntoBackup } from '../../../src/cluster/keys/backup-copy.ts';
import { selectExportLayout } from '../../../src/commands/transfer/export-formats.ts';
import { readBackup } from '../../../src/commands/transfer/formats/backup.ts';
import { parseRecord } from '../../../src/commands/transfer/formats/json.ts';
import { Importer } from '../../../src/commands/transfer/importer.ts';
import { LeaseLookup } from '../../../src/commands/transfer/lease-lookup.ts';
import { SharedLeases } from '../../../src/commands/transfer/senders/shared-leases.ts';
import { cli } from '../../cli/fake-io.ts';
import { inCluster } from '../../support/in-cluster.ts';
import { fakeCluster } from '../fake-cluster.ts';

const { signal } = new AbortController();
const about = (ms: number): unknown => expect.closeTo(ms, -3);

async function fill(kv: KvClient, pause: (ms: number) => Promise<void>): Promise<void> {
  await kv.put('a', '', { ttlMs: 10_400 });
  await kv.put('b', '', { ttlMs: 60_000 });
  await kv.put('c', '');
  await pause(10_000);
}

it('exports the time left, at least a second, by one reading of the clock', () =>
  inCluster(async ({ kv, pause }) => {
    await fill(kv, pause);
    const calls: string[] = [];
    const counted = kv.wrap((call) => (method, params, options) => {
      calls.push(method);
      return call(method, params, options);
    });

    const lookup = new LeaseLookup(counted, {});
    const { row } = selectExportLayout('ndjson', false);
    const records: unknown[] = [];
    for (const each of (await kv.range({})).kvs) {
      records.push(JSON.parse((await lookup.addTimesToLive([each])).map(row).join('')));
    }
    expect(records).toEqual([
      { key: 'a', value: '', ttlMs: 1_000 },
      { key: 'b', value: '', ttlMs: about(50_000) },
      { key: 'c', value: '' },
    ]);
    expect(calls).toEqual(['lease.list']);
  }));

it('reads the time left from a backup', () =>
  inCluster(async ({ kv, pause }) => {
    await fill(kv, pause);
    const parts: Uint8Array[] = [];
    const target = { write: async (bytes: Uint8Array) => parts.push(bytes), restart: null };
    await copyIntoBackup({ kv, target, revision: null, from: null, signal });

    async function* read(): AsyncGenerator<Uint8Array> {
      yield* parts;
    }
    const items = (await Array.fromAsync(readBackup(read()))).flat();
    expect(items).toMatchObject([{ ttlMs: 1_000 }, { ttlMs: about(50_000) }, { key: 'c' }]);
    expect(items.some((item) => 'lease' in item)).toBe(false);
  }));

it.each([false, true])('imports times to live without leases (transactions: %s)', (transactions) =>
  inCluster(async ({ kv, pause }) => {
    const options = { inFlight: 40, hasPutAll: true, deadlineMs: 5_000, signal, transactions };
    const importer = new Importer(kv, options);
    const record = { type: 'record', value: '', line: 1 } as const;
    await importer.put({ ...record, key: 'a' });
    await importer.put({ ...record, key: 'b', ttlMs: 2_000 });
    await importer.put({ ...record, key: 'c', ttlMs: 9_000 });
    await importer.drain();
    expect((await kv.listLeases()).count).toBe(0);

    await pause(3_000);
    expect((await kv.range({})).kvs).toMatchObject([{ key: 'a' }, { key: 'c' }]);
  }),
);

it.each([
  ['"ttlMs":5000', 5_000],
  ['"lease":9000000000001234,"ttlMs":5000', 5_000],
  ['"ttlMs":-1', undefined],
])('reads %s as the time to live %s', (members, ttlMs) => {
  const { lease, ...rest } = {
    lease: null,
    ttlMs: undefined,
    ...parseRecord(`{"key":"k","value":"",${members}}`),
  };
  expect([lease, rest.ttlMs]).toEqual([null, ttlMs]);
});

it('refuses a time to live under --prune', async () => {
  const input = '{"key":"a","value":"","ttlMs":5000}\n';
  const { err } = await cli(['import', '-', '--prefix', 'p/', '--prune'], { input });
  expect(err).toContain('has a time to live, and --prune writes no such keys');
});

describe('a store without times to live', () => {
  it('gets one lease for keys whose times nearly match', async () => {
    const cluster = fakeCluster();
    const input = [4_001, 9_000, 5_000]
      .map((ttlMs) => `${JSON.stringify({ key: `k${ttlMs}`, value: '', ttlMs })}\n`)
      .join('');
    await cli(['import', '-'], { cluster, input });
    expect((await cluster.kv.listLeases()).leases).toMatchObject([
      { ttlMs: 5_000, keyCount: 2 },
      { ttlMs: 9_000, keyCount: 1 },
    ]);
  });

  it('gets no lease that is too short or too full, and not too many of them', () => {
    const leases = new SharedLeases();
    const attach = (ttlMs: number) =>
      leases.attach({ type: 'record', key: 'k', value: '', line: 1, ttlMs }).lease;

    const times = Array.from({ length: 100_000 }, (_, at) => 1_000 + 315_007 * at);
    expect(times.filter((ttlMs) => (attach(ttlMs)?.ttlMs ?? 0) < ttlMs)).toEqual([]);
    expect(new Set(times.map((ttlMs) => attach(ttlMs)?.id)).size).toBeLessThan(40_000);

    const same = Array.from({ length: LIMITS.changesPerRevision + 1 }, () => attach(7_000)?.id);
    expect(new Set(same).size).toBe(2);
  });
});
