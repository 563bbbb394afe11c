/** Finds out what has happened to a range in the revisions that the history has dropped (docs/decisions/0021-quiet-watches.md). */
import { LIMITS } from '../../base/limits.ts';
import type { StoredKeyValue } from './commands.ts';
import type { ReadonlyRevisionHistory } from './history.ts';
import { smallestKeyAfter } from './key-order.ts';
import { readRangeAtRevision } from './past-range.ts';
import { type KeyRangeBounds, rangeQueryOf } from './range.ts';
import type { VersionedKeyStore } from './versions.ts';

/** The keys are read in one turn, so a larger range counts as changed. */
const READ_LIMITS = { rows: LIMITS.quietRangeKeys, bytes: Number.POSITIVE_INFINITY };

/**
 * Returns the keys of the range that were written in the revisions from `from` to `history.compactedBelow`, as they were at the end
 * of them and without their values. Returns null if a key may also have been deleted, or if a user has compacted `from`.
 */
export function findDroppedPuts(
  versions: VersionedKeyStore,
  history: ReadonlyRevisionHistory,
  range: KeyRangeBounds,
  from: number,
): readonly StoredKeyValue[] | null {
  const { compactedBelow: at, deletedRanges } = history;
  const { start, end } = range;
  if (from <= deletedRanges.knownAfter) return null;
  const only = end === smallestKeyAfter(start) ? history.at(start, versions.get(start, true), at, true) : null;
  // A key that has existed throughout was not deleted, whatever has happened to its neighbours.
  if (only !== null && only.createRevision <= from) return only.modRevision < from ? [] : [only];
  if (deletedRanges.mayHaveDeletion(range, from)) return null;
  const read = (countOnly: boolean) =>
    readRangeAtRevision(versions, history, rangeQueryOf({ start, end, keysOnly: true, countOnly }), READ_LIMITS, at);
  return read(true).count > READ_LIMITS.rows ? null : read(false).kvs.filter(({ modRevision }) => modRevision >= from);
}
