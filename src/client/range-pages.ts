/** Reads key ranges of any size in pages, since nodes limit the size of a response. */
import { RpcError } from '../base/errors.ts';
import { LIMITS } from '../base/limits.ts';
import {
  compareKeys,
  minBound,
  prefixRangeEnd,
  smallestKeyAfter,
} from '../protocol/keys/key-order.ts';
import type { KeyValue, RangeQuery, RangeResult } from '../protocol/keys/key-value.ts';
import type { KvClient, ReadOptions } from './kv-client.ts';

/**
 * Combines the prefix and the bounds of a range query into one key range [start, end). `end` null:
 * no upper bound.
 */
export function toKeyBounds(query: Partial<RangeQuery>): {
  readonly start: string;
  readonly end: string | null;
} {
  const start = query.start ?? '';
  const end = query.end ?? null;
  const prefix = query.prefix ?? null;
  if (prefix === null || prefix === '') return { start, end };
  const last = prefixRangeEnd(prefix);
  return { start: compareKeys(start, prefix) > 0 ? start : prefix, end: minBound(end, last) };
}

/**
 * Reads a key range page by page. All pages show the revision of the first one, so concurrent
 * writes neither hide nor duplicate a key. Throws RpcError COMPACTED if that revision is compacted
 * meanwhile; see `retryReadWhenCompacted`. With `isPinned` false, and for stale reads, each page
 * has its own revision. `query.limit` 0 or absent means no limit.
 */
export async function* readRangePages(
  kv: Pick<KvClient, 'range'>,
  query: Partial<RangeQuery>,
  options: ReadOptions = {},
  pageRows: number = LIMITS.rangeRows,
  isPinned = options.consistency !== 'stale',
): AsyncGenerator<RangeResult> {
  let { start = '', end = null } = query;
  let left =
    query.limit === undefined || query.limit === 0 ? Number.POSITIVE_INFINITY : query.limit;
  let reading = options;
  while (left > 0) {
    const page = await kv.range({ ...query, start, end, limit: Math.min(left, pageRows) }, reading);
    yield page;
    const last: KeyValue | undefined = page.kvs.at(-1);
    left -= page.kvs.length;
    if (last === undefined || !page.more) return;
    if (query.reverse === true) end = last.key;
    else start = smallestKeyAfter(last.key);
    if (isPinned) reading = { ...options, revision: page.revision };
  }
}

/**
 * Maximum attempts to read all pages of a key range at one revision. An attempt fails if the
 * revision is compacted meanwhile.
 */
const MAX_ATTEMPTS = 4;

/**
 * Calls `read` again if its revision was compacted before it finished. The new attempt starts at a
 * newer one.
 */
export async function retryReadWhenCompacted<T>(read: (attempt: number) => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await read(attempt);
    } catch (error) {
      if (attempt === MAX_ATTEMPTS || !(error instanceof RpcError) || error.kind !== 'COMPACTED') {
        throw error;
      }
    }
  }
}
