/** Says which intact records a recovery leaves behind, and why. */
import { formatCountWithNoun } from '../../../../base/text/wording.ts';
import type { SegmentProblem } from '../../salvage.ts';
import type { UnusedFile } from './log-files.ts';

export type SkipReason =
  | UnusedFile
  | SegmentProblem
  | { readonly kind: 'other-history' | 'unproved-replacement'; readonly id: string }
  | { readonly kind: 'distrusted'; readonly id: string; readonly problem: string }
  | { readonly kind: 'foreign-memory' | 'stale-memory'; readonly path: string }
  | { readonly kind: 'damaged-memory'; readonly path: string; readonly error: string }
  | { readonly kind: 'contradiction' };

export interface UnusedRecords {
  /** The number of intact entries that are newer than the recovered log. */
  readonly leftBehind: number;
  readonly reasons: readonly SkipReason[];
}

export function describeUnusedRecords({ leftBehind, reasons }: UnusedRecords): readonly string[] {
  const sentences = [...new Set(reasons.map(describeReason))];
  if (leftBehind === 0) return sentences;
  const entries = formatCountWithNoun(leftBehind, 'intact entry stays', 'intact entries stay');
  return [
    `${entries} behind in the old data. An entry is used only if it is certain which entries came before it, and all of those are intact.`,
    ...sentences,
  ];
}

function describeReason(reason: SkipReason): string {
  switch (reason.kind) {
    case 'contradiction':
      return 'The damaged logs are not joined, because the disks contradict each other. One of them may be from a rehearsal.';
    case 'damaged-memory':
      return `WARNING: ${reason.path} has writes that the disks lack, but it cannot be used: ${reason.error}.`;
    case 'foreign-memory':
      return `${reason.path} is not used, because the disks hold another store.`;
    case 'stale-memory':
      return `${reason.path} is not used, because the cluster has written entries since it was saved.`;
    case 'distrusted':
      return `The log of ${reason.id} is not used to fill holes: ${reason.problem}.`;
    case 'other-history':
      return `The log of ${reason.id} is not used to fill holes, because nothing proves that it belongs to the same store.`;
    case 'unproved-replacement':
      return `The newest entries of ${reason.id} are not used, because they would replace entries that may have been committed.`;
    case 'earlier-repair':
      return `${reason.path} has files of an earlier repair. They are not used, because they may belong to another store.`;
    case 'lost-header':
      return `The records of ${reason.path} are neither used nor counted, because they cannot be verified without its header.`;
    case 'other-log':
      return `The damaged logs are not joined, because ${reason.path} seems to be from another copy of that folder.`;
    case 'read-error':
      return `${reason.path} is not used, because it cannot be read (${reason.error}).`;
  }
}
