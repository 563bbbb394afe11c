import { expect, it } from 'vitest';
import { asRevision } from '../../../../src/base/brand.ts';
import { RpcError } from '../../../../src/base/errors.ts';
import type { ReadOptions } from '../../../../src/client/kv-client.ts';
import type { Replay } from '../../../../src/cluster/driver.ts';
import { EtcdKeyHistory } from '../../../../src/drivers/etcd/keys/key-history.ts';
import type { KeyValue } from '../../../../src/protocol/keys/key-value.ts';

/** The changes of one key; null deletes it. Everything before `compacted` cannot be read. */
function keyWith(changes: ReadonlyMap<number, string | null>, newest: number, compacted = 0) {
  let reads = 0;
  const at = (revision: number): KeyValue | null => {
    const past = [...changes].filter(([when]) => when <= revision);
    const since = past.slice(past.findLastIndex(([, value]) => value === null) + 1);
    const [created] = since[0] ?? [0];
    const [changed, value] = since.at(-1) ?? [0, null];
    if (value === null) return null;

    return {
      key: 'k',
      value,
      createRevision: asRevision(created),
      modRevision: asRevision(changed),
      version: since.length,
    };
  };

  const get = async (_: string, { revision = newest }: ReadOptions = {}) => {
    reads += 1;
    if (revision < compacted) throw new RpcError('COMPACTED');
    return { kv: at(revision), revision };
  };

  const replay: Replay = async ({ from, last }, _, onChange) => {
    if (from < compacted) throw new RpcError('COMPACTED', { compactedBelow: compacted });
    for (const [revision] of changes) {
      const kv = at(revision);
      if (revision >= from && revision <= last) {
        onChange({
          key: 'k',
          revision,
          ...(kv === null ? { type: 'delete', kv } : { type: 'put', kv }),
        });
      }
    }

    return true;
  };

  return { reader: new EtcdKeyHistory({ get, replay }), reads: () => reads };
}

it('finds all versions, also those before a deletion, and reads each only once', async () => {
  const changes = new Map([
    [3, 'a'],
    [5, 'b'],
    [8, null],
    [11, 'c'],
    [12, 'd'],
  ] as const);

  const { reader, reads } = keyWith(changes, 20);
  const { compactedBelow, more, versions } = await reader.read('k', {}, {});
  expect(versions.map(({ revision, type }) => `${type} ${revision}`)).toEqual([
    'put 12',
    'put 11',
    'delete 8',
    'put 5',
    'put 3',
  ]);

  expect([more, compactedBelow]).toEqual([false, 0]);
  const before = reads();
  await reader.read('k', {}, {});
  expect(reads() - before).toBe(1);
});

it('goes on page by page, and ends where etcd has compacted', async () => {
  const changes = new Map(Array.from({ length: 50 }, (_, i) => [i + 1, String(i)] as const));
  const { reader } = keyWith(changes, 50, 10);
  const first = await reader.read('k', { limit: 5 }, {});
  expect([first.versions.length, first.more]).toEqual([5, true]);
  const next = await reader.read('k', { before: first.versions.at(-1)?.revision ?? 0 }, {});
  expect(next.versions[0]?.revision).toBe(45);
  const last = await reader.read('k', { before: 15 }, {});
  expect([last.versions.at(-1)?.revision, last.more, last.compactedBelow]).toEqual([10, false, 10]);
});

it('finds a deletion shortly after a compaction', async () => {
  const { reader } = keyWith(
    new Map([
      [12, 'a'],
      [15, null],
    ] as const),
    20,
    10,
  );
  const { versions, compactedBelow } = await reader.read('k', {}, {});
  expect([versions.map(({ revision }) => revision), compactedBelow]).toEqual([[15, 12], 10]);
});
