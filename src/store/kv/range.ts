/** Reads ranges of keys, within limits, and measures responses. */
import type { Revision } from '../../base/brand.ts';
import { MAX_JSON_BYTES_PER_UNIT } from '../../base/json-size.ts';
import { LIMITS } from '../../base/limits.ts';
import { type KeyRangeBounds, resolveKeyRange } from '../../protocol/keys/key-range.ts';
import type { RangeQuery } from '../../protocol/keys/key-value.ts';
import type { StoredKeyValue, StoredRange } from './commands.ts';
import { bytesOf, isBinary, type StoredValue } from './memory/value-bytes.ts';
import type { ReadonlySkipList } from './skip-list.ts';
import type { VersionedKeyStore } from './versions.ts';

/**
 * `rows` counts keys. `bytes` counts keys and values as JSON text, so that the response fits one
 * frame.
 */
export interface RangeLimits {
  readonly rows: number;
  readonly bytes: number;
}

export const DEFAULT_RANGE_LIMITS: RangeLimits = {
  rows: LIMITS.rangeRows,
  bytes: LIMITS.rangeBytes,
};

/**
 * Reads a range of keys in the newest state. Returns no more rows than the query's limit and
 * `limits` allow, but at least one, if there is any, however large it is. `count` is the number of
 * keys in the whole range and takes O(log n) steps. With `countOnly`, no rows are returned and
 * `more` is false.
 */
export function readCurrentRange(
  versions: VersionedKeyStore,
  query: RangeQuery,
  limits: RangeLimits,
  at: Revision,
): StoredRange {
  const [from, to] = ranksOf(versions.newest, resolveKeyRange(query));
  return toRangeResult(
    versions.slice(from, to, maxRangeRows(to - from, query, limits), query),
    to - from,
    query,
    limits,
    at,
  );
}

/** The keys of the store with the ranks [from, to). */
export type RankSpan = readonly [from: number, to: number];

export function ranksOf(
  list: ReadonlySkipList<StoredKeyValue>,
  { start, end }: KeyRangeBounds,
): RankSpan {
  const from = list.rank(start);
  return [from, end === null ? list.size : Math.max(from, list.rank(end))];
}

/** The number of rows to read from a range of `count` keys. */
export function maxRangeRows(
  count: number,
  { limit, countOnly }: RangeQuery,
  { rows }: Pick<RangeLimits, 'rows'>,
): number {
  return countOnly ? 0 : Math.min(count, rows, limit === 0 ? count : limit);
}

/** Keeps the rows that fit into one response; at least one, if there is any. */
export function toRangeResult(
  rows: readonly StoredKeyValue[],
  count: number,
  { countOnly }: RangeQuery,
  limits: RangeLimits,
  revision: Revision,
): StoredRange {
  const units = rows.reduce((sum, kv) => sum + kv.key.length + kv.value.length, 0);
  // The exact size takes a scan of every character, so it is computed only if the response might be
  // too large.
  const kvs =
    units * MAX_JSON_BYTES_PER_UNIT <= limits.bytes
      ? rows
      : rows.slice(0, countFitting(rows, limits.bytes));
  return { kvs, count, more: !countOnly && kvs.length < count, revision };
}

function countFitting(rows: readonly StoredKeyValue[], maxBytes: number): number {
  let bytes = 0;
  const first = rows.findIndex((row) => {
    bytes += responseBytes(row);
    return bytes > maxBytes;
  });
  return first < 0 ? rows.length : Math.max(1, first);
}

/**
 * Upper bound of the bytes of a key and its value in a response, where a binary value is base64.
 */
export function responseBytes(kv: StoredKeyValue): number {
  const value = kv.value;
  return (
    maxJsonKeyBytes(kv.key) +
    (isBinary(value)
      ? 4 * Math.ceil(bytesOf(value).length / 3)
      : maxJsonStringBytes(value.toString()))
  );
}

/** JSON writes each byte of a key that is not UTF-8 as an escape. */
export function maxJsonKeyBytes(key: string): number {
  return key.isWellFormed() ? maxJsonStringBytes(key) : MAX_JSON_BYTES_PER_UNIT * key.length;
}

/**
 * An upper bound for well-formed text: six bytes for a control character, two for a quote or a
 * backslash.
 */
export function maxJsonStringBytes(text: string): number {
  if (text.length > 64 && !/[^ !#-[\]-~]/.test(text)) return text.length;
  let bytes = text.length;
  for (let i = 0; i < text.length; i += 1) {
    const unit = text.charCodeAt(i);
    if (unit < 0x20) bytes += 5;
    else if (unit < 0x80) bytes += unit === 0x22 || unit === 0x5c ? 1 : 0;
    // Each half of a surrogate pair counts for two of the pair's four UTF-8 bytes.
    else bytes += unit < 0x800 || (unit & 0xf800) === 0xd800 ? 1 : 2;
  }
  return bytes;
}

/** `maxJsonStringBytes` of a value's text. A binary value is not decoded. */
export function maxJsonValueBytes(value: StoredValue): number {
  return typeof value === 'string' || value.isText
    ? maxJsonStringBytes(value.toString())
    : value.size.maxJsonBytes;
}
