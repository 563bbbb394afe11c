import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { RpcError } from '../../../src/base/errors.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import type { KvClient } from '../../../src/client/kv-client.ts';
import type { ImportRecord } from '../../../src/commands/transfer/formats/items.ts';
import { Importer } from '../../../src/commands/transfer/importer.ts';
import { VirtualClients } from '../../support/virtual-clients.ts';

async function importAll(
  kv: KvClient,
  records: readonly Omit<ImportRecord, 'type'>[],
  inFlight = 256,
  hasPutAll = true,
): Promise<Importer> {
  const { signal } = new AbortController();
  const importer = new Importer(kv, {
    inFlight,
    deadlineMs: 5_000,
    signal,
    transactions: true,
    hasPutAll,
  });

  for (const [at, record] of records.entries()) {
    await importer.put({ type: 'record', ...record, line: at + 1 });
  }

  await importer.drain();
  return importer;
}

const numbered = (count: number, value = 'v') =>
  Array.from({ length: count }, (_, at) => ({ key: `k${at}`, value }));

it('keeps the last value and every version of keys that repeat within and across transactions', () =>
  fc.assert(
    fc.property(
      fc.array(fc.nat(20), { minLength: 30 }),
      fc.integer({ min: 1, max: 12 }),
      (keys, inFlight) =>
        VirtualClients.run(async (kv) => {
          const records = keys.map((key, at) => ({ key: `${key}`, value: `${at}` }));
          expect(await importAll(kv, records, inFlight)).toMatchObject({
            failure: null,
            imported: keys.length,
          });
          for (const [key, all] of Map.groupBy(records, (record) => record.key)) {
            expect((await kv.get(key)).kv).toMatchObject({
              value: all.at(-1)?.value,
              version: all.length,
            });
          }
        }),
    ),
    { numRuns: 10 },
  ));

it('fits the largest values into its transactions, and attaches each key to its own lease', () =>
  VirtualClients.run(async (kv) => {
    const leased = [1, 1, 2].map((id, at) => ({
      key: `a${at}`,
      value: 'v',
      lease: { id, ttlMs: 60_000 },
    }));

    const records = [
      ...leased,
      { key: 'b', value: 'v' },
      ...numbered(2, 'x'.repeat(LIMITS.valueBytes)),
    ];

    expect(await importAll(kv, records)).toMatchObject({ failure: null, imported: 6 });
    const { kvs } = await kv.range({ end: 'c' });
    const leases = kvs.map(({ lease }) => lease);
    expect(leases.map((lease) => lease && leases.indexOf(lease))).toEqual([0, 0, 2, undefined]);
    expect(kvs[0]?.modRevision).toBe(kvs[1]?.modRevision);
  }));

it('does not count the records of a failed transaction, or any after it, as finished', () =>
  VirtualClients.run(async (kv) => {
    const transaction = kv.transaction.bind(kv);
    vi.spyOn(kv, 'transaction')
      .mockImplementationOnce(transaction)
      .mockRejectedValueOnce(new RpcError('STORAGE_FULL'));
    const { line, failedRecord } = await importAll(kv, numbered(500), 256, false);
    expect([line, failedRecord?.line]).toEqual([128, 129]);
  }));
