/** Says which readable records a recovery leaves behind, and why. */
import { formatCountWithNoun } from '../../../../base/text/wording.ts';
import type { JoinLimit } from './join-disks.ts';

export interface UnusedRecords {
  /** The number of intact entries that are newer than the recovered log. */
  readonly leftBehind: number;
  readonly limits: readonly JoinLimit[];
}

export function describeUnusedRecords({ leftBehind, limits }: UnusedRecords): readonly string[] {
  const reasons = [...new Set(limits.map(describeLimit))];
  if (leftBehind === 0) return reasons;
  const entries = formatCountWithNoun(leftBehind, 'readable entry stays', 'readable entries stay');
  return [
    `${entries} behind in the old data. An entry can be used only if all entries before it are intact, and their order is proved.`,
    ...reasons,
  ];
}

function describeLimit(limit: JoinLimit): string {
  switch (limit.kind) {
    case 'contradiction':
      return 'The damaged logs are not joined, because the disks contradict each other. One of them may be from a rehearsal.';
    case 'distrusted':
      return `The log of ${limit.id} is not used to fill holes, because that node has halted, is out of date or has diverged.`;
    case 'other-history':
      return `The log of ${limit.id} is not used to fill holes, because nothing proves that it belongs to the same store.`;
    case 'unproved-replacement':
      return `The newest entries of ${limit.id} are not used, because they would replace entries that may have been committed.`;
    case 'earlier-repair':
      return `${limit.path} has files of an earlier repair. They are not used, because they may belong to another store.`;
    case 'read-error':
      return `${limit.path} is not used, because it cannot be read (${limit.error}).`;
  }
}
