/**
 * Finds out what has happened to a range in the revisions that the history has dropped
 * (docs/decisions/0021-quiet-watches.md).
 */
import { LIMITS } from '../../base/limits.ts';
import { rankIn, smallestKeyAfter } from '../../protocol/keys/key-order.ts';
import type { KeyRangeBounds } from '../../protocol/keys/key-range.ts';
import type { StoredKeyValue } from './commands.ts';
import type { ReadonlyRevisionHistory } from './history.ts';
import { ranksOf } from './range.ts';
import type { VersionedKeyStore } from './versions.ts';

/**
 * Returns up to two keys of the range that were written in the revisions from `from` to
 * `history.compactedBelow`, as they were at the end of them and without their values. Returns null
 * if a key may also have been deleted, if a user has compacted `from`, or if the range is too large
 * to examine in one turn.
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

  const only =
    end === smallestKeyAfter(start)
      ? history.versions.at(start, versions.get(start, true), at, true)
      : null;
  // A key that has existed throughout was not deleted, whatever has happened to its neighbours.
  if (only !== null && only.createRevision <= from) return only.modRevision < from ? [] : [only];
  if (deletedRanges.mayHaveDeletion(range, from)) return null;

  const [first, last] = ranksOf(versions.newest, range);
  const deletedLater = history.lifetimes
    .deletedSince(at)
    .flatMap((keys) => keys.slice(rankIn(keys, start), rankIn(keys, end)));
  if (last - first + deletedLater.length > LIMITS.quietRangeKeys) return null;

  const readPast = history.versions.readerAt(at, true);
  const puts: StoredKeyValue[] = [];
  for (const key of versions.writtenSince(from, first, last).concat(deletedLater)) {
    const kv = readPast(key, versions.get(key, true));
    if (kv !== null && kv.modRevision >= from && key !== puts[0]?.key) puts.push(kv);
    if (puts.length > 1) break;
  }

  return puts;
}
