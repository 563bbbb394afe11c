/** Which keys a range query covers. */
import { compareKeys, prefixRangeEnd } from './key-order.ts';
import type { RangeQuery } from './key-value.ts';

/** The range of keys [start, end). A null `end` means no upper bound. */
export interface KeyRangeBounds {
  readonly start: string;
  readonly end: string | null;
}

/**
 * Returns the bounds of the keys that are in [start, end) and have the range read's prefix, if it
 * has one.
 */
export function resolveKeyRange(
  query: Partial<Pick<RangeQuery, 'start' | 'end' | 'prefix'>>,
): KeyRangeBounds {
  const { start = '', end = null, prefix = null } = query;
  if (prefix === null || prefix === '') return { start, end };
  const behind = prefixRangeEnd(prefix);
  return {
    start: compareKeys(start, prefix) > 0 ? start : prefix,
    end: end !== null && (behind === null || compareKeys(end, behind) < 0) ? end : behind,
  };
}

export function isInRange(key: string, { start, end }: KeyRangeBounds): boolean {
  return compareKeys(key, start) >= 0 && (end === null || compareKeys(key, end) < 0);
}

/** Fills in the defaults of a query. */
export function rangeQueryOf(
  params: { readonly [Name in keyof RangeQuery]?: RangeQuery[Name] | undefined },
): RangeQuery {
  const {
    start = '',
    end = null,
    prefix = null,
    limit = 0,
    reverse = false,
    keysOnly = false,
    countOnly = false,
  } = params;
  return { start, end, prefix, limit, reverse, keysOnly, countOnly };
}
