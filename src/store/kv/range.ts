/** Reads ranges of keys, within limits, from the newest state and from states that differ from it in some keys. */
import type { Revision } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import type { KeyValue, RangeQuery, RangeResult } from './commands.ts';
import { compareKeys, prefixRangeEnd } from './key-order.ts';
import type { SkipListPosition } from './memory/skip-list-records.ts';
import type { ReadonlySkipList } from './skip-list.ts';

/**
 * Limits of one response to a range read. `rows` is the number of keys; `bytes` counts keys and values as JSON text, so that the
 * response fits one frame.
 */
export interface RangeLimits {
  readonly rows: number;
  readonly bytes: number;
}

export const DEFAULT_RANGE_LIMITS: RangeLimits = { rows: LIMITS.rangeRows, bytes: LIMITS.rangeBytes };

/** The range of keys [start, end). A null `end` means no upper bound. */
export interface KeyRangeBounds {
  readonly start: string;
  readonly end: string | null;
}

/** Returns the bounds of the keys that are in [start, end) and have the range read's prefix, if it has one. */
export function resolveKeyRange(query: Pick<RangeQuery, 'start' | 'end' | 'prefix'>): KeyRangeBounds {
  const { start, end, prefix } = query;
  if (prefix === null || prefix === '') return { start, end };
  const behind = prefixRangeEnd(prefix);
  return {
    start: compareKeys(start, prefix) > 0 ? start : prefix,
    end: end !== null && (behind === null || compareKeys(end, behind) < 0) ? end : behind,
  };
}

/**
 * Reads a range of keys in the newest state. Returns no more rows than the query's limit and `limits` allow, but at least one, if
 * there is any, however large it is. `count` is the number of keys in the whole range and takes O(log n) steps. With `countOnly`,
 * no rows are returned and `more` is false.
 */
export function readCurrentRange(
  list: ReadonlySkipList<KeyValue>,
  query: RangeQuery,
  limits: RangeLimits,
  at: Revision,
): RangeResult {
  const { start, end } = resolveKeyRange(query);
  const from = list.rank(start);
  const to = end === null ? list.size : list.rank(end);
  const count = Math.max(0, to - from);
  if (query.countOnly || count === 0) return { kvs: [], count, more: false, revision: at };
  const maxRows = maxRangeRows(count, query, limits);
  const rows: KeyValue[] = [];
  let units = 0;
  let place = list.placeOf(query.reverse ? to - 1 : from);
  for (; rows.length < maxRows; place = query.reverse ? list.previous(place) : list.next(place)) {
    const kv = list.payloadAt(place);
    rows.push(query.keysOnly ? { ...kv, value: '' } : kv);
    units += kv.key.length + (query.keysOnly ? 0 : kv.value.length);
  }
  // The exact size of a range read's response requires a scan of every character, so it is computed only if the response might be
  // too large.
  const kvs = units * MAX_BYTES_PER_UNIT <= limits.bytes ? rows : rows.slice(0, countRowsFittingJsonBytes(rows, limits.bytes));
  return { kvs, count, more: kvs.length < count, revision: at };
}

/**
 * A key whose version in the state to read differs from the newest one in the skip list. `kv` is null if the key does not exist
 * in that state.
 */
export interface SkipListOverlayEntry {
  readonly kv: KeyValue | null;
  /** Whether the skip list of the newest state has the key. */
  readonly isListed: boolean;
}

/** Reads a range like `readCurrentRange`, but of a state that differs from the newest one in the keys of `overlay`. */
export function readRangeWithOverlay(
  list: ReadonlySkipList<KeyValue>,
  overlay: ReadonlyMap<string, SkipListOverlayEntry>,
  query: RangeQuery,
  limits: RangeLimits,
  at: Revision,
): RangeResult {
  const { start, end } = resolveKeyRange(query);
  const from = list.rank(start);
  const to = end === null ? list.size : list.rank(end);
  let count = Math.max(0, to - from);
  for (const { kv, isListed } of overlay.values()) count += (kv === null ? 0 : 1) - (isListed ? 1 : 0);
  if (query.countOnly || count === 0) return { kvs: [], count, more: false, revision: at };
  const maxRows = maxRangeRows(count, query, limits);
  const first = to <= from ? 0 : list.placeOf(query.reverse ? to - 1 : from);
  const rows = mergedRows(list, first, to - from, overlay, maxRows, query);
  const kvs = rows.slice(0, countRowsFittingJsonBytes(rows, limits.bytes));
  return { kvs, count, more: kvs.length < count, revision: at };
}

/**
 * Merges `listed` keys of the newest state, starting at position `first` of the skip list, with the keys that only the overlay
 * has. A key in both has the overlay's value.
 */
function mergedRows(
  list: ReadonlySkipList<KeyValue>,
  first: SkipListPosition,
  listed: number,
  overlay: ReadonlyMap<string, SkipListOverlayEntry>,
  maxRows: number,
  { reverse, keysOnly }: RangeQuery,
): readonly KeyValue[] {
  const before = (a: string, b: string): boolean => (reverse ? compareKeys(a, b) > 0 : compareKeys(a, b) < 0);
  const added = [...overlay.values()].flatMap(({ kv, isListed }) => (kv === null || isListed ? [] : kv));
  added.sort((a, b) => (reverse ? compareKeys(b.key, a.key) : compareKeys(a.key, b.key)));
  const rows: KeyValue[] = [];
  let place = first;
  let left = Math.max(0, listed);
  for (let next = 0; rows.length < maxRows; ) {
    const here = left > 0 ? list.payloadAt(place) : null;
    const other = added[next] ?? null;
    if (here === null && other === null) break;
    const takesOther = here === null || (other !== null && before(other.key, here.key));
    const kv = takesOther ? other : overlaid(here, overlay);
    if (kv !== null) rows.push(keysOnly ? { ...kv, value: '' } : kv);
    if (takesOther) {
      next += 1;
    } else {
      left -= 1;
      place = reverse ? list.previous(place) : list.next(place);
    }
  }
  return rows;
}

function overlaid(kv: KeyValue, overlay: ReadonlyMap<string, SkipListOverlayEntry>): KeyValue | null {
  const other = overlay.get(kv.key);
  return other === undefined ? kv : other.kv;
}

/**
 * Maximum number of rows that a range read returns from a range of `count` keys: the least of `count`, the query's limit and the
 * response's limit.
 */
export function maxRangeRows(count: number, { limit }: RangeQuery, { rows }: RangeLimits): number {
  return Math.min(count, rows, limit === 0 ? count : limit);
}

/** Returns how many rows of a range read fit into `most` bytes as JSON; at least one, if there is any. */
export function countRowsFittingJsonBytes(rows: readonly KeyValue[], most: number): number {
  let bytes = 0;
  const first = rows.findIndex((row) => {
    bytes += maxKeyValueJsonBytes(row);
    return bytes > most;
  });
  return first < 0 ? rows.length : Math.max(1, first);
}

/** Upper bound of the bytes that a key and its value take as JSON in a response. */
export const maxKeyValueJsonBytes = ({ key, value }: KeyValue): number => maxJsonStringBytes(key) + maxJsonStringBytes(value);

/** Maximum number of bytes that a UTF-16 unit takes in JSON: a control character is written as `\u0001`. */
const MAX_BYTES_PER_UNIT = 6;

/**
 * Upper bound of the bytes that a well-formed text takes as JSON in UTF-8: six for each control character, two for a quote or a
 * backslash.
 */
export function maxJsonStringBytes(text: string): number {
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

/** Fills in the defaults of a query. */
export function rangeQueryOf(params: { readonly [Name in keyof RangeQuery]?: RangeQuery[Name] | undefined }): RangeQuery {
  const { start = '', end = null, prefix = null, limit = 0, reverse = false, keysOnly = false, countOnly = false } = params;
  return { start, end, prefix, limit, reverse, keysOnly, countOnly };
}
