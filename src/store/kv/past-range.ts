/** Reads ranges of keys at an older revision that the history still has. */
import type { Revision } from '../../base/brand.ts';
import { getChangedKey } from './change.ts';
import type { KeyValue, RangeQuery, RangeResult } from './commands.ts';
import type { ReadonlyRevisionHistory } from './history.ts';
import { compareKeys } from './key-order.ts';
import {
  type KeyRangeBounds,
  type RangeLimits,
  readRangeWithOverlay,
  resolveKeyRange,
  type SkipListOverlayEntry,
} from './range.ts';
import type { ReadonlySkipList } from './skip-list.ts';

/**
 * Reads a range of keys as they were at revision `at`, which must not be below `history.compactedBelow`. Visits each change since
 * then.
 */
export function readRangeAtRevision(
  list: ReadonlySkipList<KeyValue>,
  history: ReadonlyRevisionHistory,
  query: RangeQuery,
  limits: RangeLimits,
  at: Revision,
): RangeResult {
  return readRangeWithOverlay(list, undoneSince(history, at, resolveKeyRange(query)), query, limits, at);
}

/** Finds the keys of a range that changed after revision `at`, with their values at that revision. */
function undoneSince(
  history: ReadonlyRevisionHistory,
  at: Revision,
  { start, end }: KeyRangeBounds,
): ReadonlyMap<string, SkipListOverlayEntry> {
  const undone = new Map<string, { kv: KeyValue | null; readonly isListed: boolean }>();
  const isInside = (key: string): boolean => compareKeys(key, start) >= 0 && (end === null || compareKeys(key, end) < 0);
  for (const change of history.changesSince(at, isInside)) {
    const key = getChangedKey(change);
    const known = undone.get(key);
    if (known === undefined) undone.set(key, { kv: change.previous, isListed: change.type === 'put' });
    else known.kv = change.previous;
  }
  return undone;
}
