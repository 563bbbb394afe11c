/**
 * Finds the revisions on both sides of a time. A leader never gives an entry an earlier time than
 * the entry before it, even if its clock goes back, so the history is sorted by time.
 */
import { asRevision, type Revision, type WallClockTime } from '../../base/brand.ts';
import { bisect } from '../../base/numbers.ts';
import type { KvReader } from './reader.ts';

interface DatedRevision {
  readonly revision: Revision;
  readonly time: WallClockTime;
}

export interface RevisionsAroundTime {
  readonly last: DatedRevision | null;
  readonly next: DatedRevision | null;
  readonly compactedBelow: Revision;
}

export function findRevisionsAround(
  { history, compactedBelow }: Pick<KvReader, 'history' | 'compactedBelow'>,
  time: number,
): RevisionsAroundTime {
  // The first revision of a store may have no changes, and then it has no time.
  const first = compactedBelow + (history.countOf(compactedBelow + 1) === 0 ? 2 : 1);
  const count = Math.max(0, history.newest - first + 1);
  const timeAt = (place: number): WallClockTime =>
    history.changeOf(first + place, 0, true).origin.time;
  const dated = (place: number): DatedRevision | null =>
    place < 0 || place >= count
      ? null
      : { revision: asRevision(first + place), time: timeAt(place) };

  const later = bisect(0, count, (place) => timeAt(place) <= time);
  return { last: dated(later - 1), next: dated(later), compactedBelow };
}
