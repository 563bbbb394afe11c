/** Compares the logs of two nodes by their statuses, which have the terms of only the newest entries. */
import type { LogIndex } from '../../../base/brand.ts';
import type { MemberStatus } from '../../../store/replica/status.ts';

type ReportedLog = Pick<MemberStatus, 'commitIndex' | 'lastIndex' | 'lastTerm' | 'tail'>;

export type LogMatch = 'contains' | 'lacks' | 'unknown';

/**
 * Whether `log` contains the entries of `other` up to `index`. One leader writes all entries of a term, so two logs with entries
 * of the same term are equal up to the earlier of the two (Raft §5.3).
 */
export function matchLog(log: ReportedLog, other: ReportedLog, index: LogIndex): LogMatch {
  if (log.lastIndex < index) return 'lacks';
  if (index <= Math.min(log.commitIndex, other.commitIndex)) return 'contains';
  const ownTerms = listTermsFrom(log, index);
  if (listTermsFrom(other, index).some((term) => ownTerms.includes(term))) return 'contains';
  const wanted = findTermAt(other, index);
  if (wanted === undefined) return 'unknown';
  // Terms never fall along a log.
  return findTermAt(log, index) !== undefined || ownTerms.some((term) => term < wanted) ? 'lacks' : 'unknown';
}

/** The tail is empty if a snapshot has replaced the whole log. */
const listTermsFrom = ({ lastTerm, tail }: ReportedLog, index: LogIndex): readonly number[] => [
  ...tail.terms.slice(Math.max(0, index - tail.first)),
  lastTerm,
];

const findTermAt = ({ lastIndex, lastTerm, tail }: ReportedLog, index: LogIndex): number | undefined =>
  index === lastIndex ? lastTerm : tail.terms[index - tail.first];
