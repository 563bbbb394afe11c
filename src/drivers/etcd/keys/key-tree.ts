/**
 * Reads one level of the key hierarchy in etcd: the keys below each prefix, and on request their
 * bytes.
 */
import { storedByteLength } from '../../../base/text/stored-value.ts';
import type { KvClient } from '../../../client/kv-client.ts';
import { readRangePages } from '../../../client/reading/range-reader.ts';
import type { KeyStorageUsageByPrefix, UsageOptions } from '../../../cluster/driver.ts';
import { prefixRangeEnd, smallestKeyAfter } from '../../../protocol/keys/key-order.ts';
import { prefixFinder } from '../../../protocol/keys/usage.ts';

/** Not the dot, which is part of many names in Kubernetes. */
const SEPARATORS = '/:';
/** The keys of all further prefixes share a last row. */
const MAX_PREFIXES = 100;
/** Keys that one request reads while it searches the next prefix. */
const PAGE_KEYS = 50;
const PAGE_DEADLINE_MS = 30_000;

interface Row {
  readonly prefix: string;
  readonly keys: number;
  readonly bytes: number | null;
}

/**
 * Counts the keys only. It skips from prefix to prefix, so the cost depends on the prefixes, not on
 * the keys.
 */
export async function readEtcdKeyTreeLevel(
  kv: Pick<KvClient, 'range' | 'call'>,
  parent: string,
): Promise<KeyStorageUsageByPrefix> {
  const prefixOf = prefixFinder(parent, SEPARATORS);
  /** Each prefix with the number of keys from its first one to the end of the level. */
  const found: { readonly prefix: string; readonly keysFrom: number }[] = [];
  for (let start: string | null = parent; start !== null && found.length <= MAX_PREFIXES;) {
    const page = await kv.range(
      { prefix: parent, start, limit: PAGE_KEYS, keysOnly: true },
      { consistency: 'stale' },
    );
    for (const [index, { key }] of page.kvs.entries()) {
      if (prefixOf(key) !== found.at(-1)?.prefix) {
        found.push({ prefix: prefixOf(key), keysFrom: page.count - index });
      }
    }
    const last = found.at(-1)?.prefix ?? parent;
    const isBranch = last !== parent && SEPARATORS.includes(last.at(-1) ?? '');
    if (!page.more) start = null;
    else start = isBranch ? prefixRangeEnd(last) : smallestKeyAfter(last);
  }

  const rows = found
    .slice(0, MAX_PREFIXES + 1)
    .map(({ keysFrom, prefix }, at) =>
      at === MAX_PREFIXES
        ? { prefix: parent, keys: keysFrom, bytes: null }
        : { prefix, keys: keysFrom - (found[at + 1]?.keysFrom ?? 0), bytes: null },
    );

  return reportOf(rows);
}

/** Reads every value of the level, since etcd reports no sizes. The largest prefix comes first. */
export async function measureEtcdKeyTreeLevel(
  kv: Pick<KvClient, 'range' | 'call'>,
  parent: string,
  { isWhole = false, signal }: UsageOptions = {},
): Promise<KeyStorageUsageByPrefix> {
  const prefixOf = prefixFinder(parent, SEPARATORS);
  const rows: { readonly prefix: string; keys: number; bytes: number }[] = [];
  const options = {
    consistency: 'stale',
    deadlineMs: PAGE_DEADLINE_MS,
    ...(signal !== undefined && { signal }),
  } as const;

  for await (const { kvs } of readRangePages(kv, { prefix: parent }, options)) {
    for (const { key, value } of kvs) {
      const prefix = prefixOf(key);
      const last = rows.at(-1);
      const row = last?.prefix === prefix ? last : { prefix, keys: 0, bytes: 0 };
      if (row !== last) rows.push(row);
      row.keys += 1;
      row.bytes += storedByteLength(key) + storedByteLength(value);
    }
  }

  rows.sort((one, other) => other.bytes - one.bytes);
  const rest = isWhole ? [] : rows.splice(MAX_PREFIXES);
  const sum = (field: 'keys' | 'bytes'): number =>
    rest.reduce((total, row) => total + row[field], 0);
  return reportOf(
    rest.length === 0
      ? rows
      : [...rows, { prefix: parent, keys: sum('keys'), bytes: sum('bytes') }],
  );
}

function reportOf(rows: readonly Row[]): KeyStorageUsageByPrefix {
  const keys = rows.reduce((sum, row) => sum + row.keys, 0);
  return {
    keys,
    rows: rows.map((row) => ({ ...row, writes: 0, writers: [] })),
    recentWrites: 0,
    since: null,
  };
}
