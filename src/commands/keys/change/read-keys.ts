/**
 * Reads a list of keys. Neighbours share a request for their range. Keys that lie far apart are
 * read one by one, so the cost follows the length of the list and not the size of the store.
 */

import { RpcError } from '../../../base/errors.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { KvClient, ReadOptions } from '../../../client/kv-client.ts';
import { compareKeys, singleKeyRange, smallestKeyAfter } from '../../../protocol/keys/key-order.ts';
import type { KeyValue, RangeResult } from '../../../protocol/keys/key-value.ts';

/** A request for one key costs about as much as this many rows of a range. */
const ROWS_PER_REQUEST = 4;
const PARALLEL_REQUESTS = 256;

export interface KeyReading {
  readonly kv: KvClient;
  readonly options: ReadOptions;
  readonly keysOnly: boolean;
  /** Gets each of the keys that exists, once. */
  readonly visit: (kv: KeyValue) => void;
}

/** Reads those of `keys` that exist. */
export async function readKeys(
  kv: KvClient,
  keys: readonly string[],
  options: ReadOptions,
  keep: 'keys' | ((kv: KeyValue) => void),
): Promise<ReadonlyMap<string, KeyValue>> {
  const found = new Map<string, KeyValue>();
  const visit = (each: KeyValue): void => {
    if (keep !== 'keys') keep(each);
    found.set(each.key, each);
  };

  await visitKeys(new Set(keys), { kv, options, keysOnly: keep === 'keys', visit });
  return found;
}

export async function visitKeys(keys: ReadonlySet<string>, reading: KeyReading): Promise<void> {
  // A store is empty at revision 0, but etcd would answer with its newest keys.
  if (reading.options.revision === 0) return;

  const sorted = [...keys].sort(compareKeys);
  for (let at = 0; at < sorted.length; at += LIMITS.rangeRows) {
    const scattered = await visitNeighbours(sorted.slice(at, at + LIMITS.rangeRows), reading);
    await visitOneByOne(scattered, reading);
  }
}

/** Reads ranges for as long as that pays, and returns the names that are left. */
async function visitNeighbours(
  sorted: readonly string[],
  reading: KeyReading,
): Promise<readonly string[]> {
  const wanted = new Set(sorted);
  let left = sorted;
  while (left.length > 0) {
    const page = await readRangeOver(left, reading);
    if (page === null) break;

    for (const each of page.kvs) {
      if (wanted.has(each.key)) reading.visit(each);
    }

    const reached = page.kvs.at(-1)?.key;
    if (reached === undefined || !page.more) return [];

    const asked = left.length;
    left = left.filter((name) => compareKeys(name, reached) > 0);
    if (page.kvs.length > ROWS_PER_REQUEST * (asked - left.length)) break;
  }

  return left;
}

/** Null if the range is forbidden. A user may be allowed to read two keys, but not those between. */
async function readRangeOver(
  sorted: readonly string[],
  { keysOnly, kv, options }: KeyReading,
): Promise<RangeResult | null> {
  const bounds = { start: sorted[0] ?? '', end: smallestKeyAfter(sorted.at(-1) ?? '') };
  try {
    return await kv.range({ ...bounds, limit: sorted.length, keysOnly }, options);
  } catch (error) {
    if (error instanceof RpcError && error.kind === 'FORBIDDEN') return null;
    throw error;
  }
}

async function visitOneByOne(
  names: readonly string[],
  { keysOnly, kv, options, visit }: KeyReading,
): Promise<void> {
  for (let at = 0; at < names.length; at += PARALLEL_REQUESTS) {
    const pages = await Promise.all(
      names
        .slice(at, at + PARALLEL_REQUESTS)
        .map((name) => kv.range({ ...singleKeyRange(name), keysOnly }, options)),
    );
    for (const each of pages.flatMap(({ kvs }) => kvs)) visit(each);
  }
}
