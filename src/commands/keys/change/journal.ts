/**
 * The changes that one console or shell has made to keys, oldest first. The values are in the
 * store's history.
 */

import type { KeyRange } from '../../../client/transaction.ts';
import type { SentBatch, WrittenKeys } from './batch.ts';
import type { PastWrite } from './plan.ts';

export interface JournalEntry {
  readonly id: number;
  readonly label: string;
  readonly writes: readonly PastWrite[];
  /** The keys of these ranges are known only from the history. */
  readonly deletedRanges: readonly { readonly range: KeyRange; readonly revision: number }[];
  /** A transaction of unknown outcome. A revert looks for it in the history. */
  readonly unsettled?: SentBatch | undefined;
  /**
   * The user was told that none of it can be taken back. While that holds, a revert takes the
   * change before it.
   */
  readonly isRefused?: boolean;
}

export type Journal = readonly JournalEntry[];

/** What a command or an action adds to the journal. */
export interface JournalUpdate {
  readonly written?: readonly WrittenKeys[];
  readonly unsettled?: SentBatch;
  readonly reverted?: {
    readonly id: number;
    /**
     * The writes that were taken back. `expected` is the revision that their key has afterwards.
     */
    readonly done: readonly PastWrite[];
    /**
     * These keep their old values, since the writes of the revert may have pushed those out of the
     * history.
     */
    readonly left: readonly PastWrite[];
  };
  /** The id of an entry of which nothing could be taken back. */
  readonly refused?: number;
}

export const MAX_ENTRIES = 20;
const MAX_LABEL_UNITS = 80;

/**
 * Names a typed command in previews. A line that stays out of the shell's history is not repeated
 * either.
 */
export function labelOfLine(line: string): string {
  const label = /^\s|\s--secret\b/.test(line)
    ? line.trim().replace(/\s.*/s, '')
    : line.slice(0, MAX_LABEL_UNITS).toWellFormed();
  return label === line ? line : `${label} ...`;
}

export function listWrites(
  written: readonly WrittenKeys[],
): Pick<JournalEntry, 'writes' | 'deletedRanges'> {
  return {
    writes: written.flatMap(({ revision, keys }) =>
      keys.map(({ exists, ...names }) => ({ ...names, revision, expected: exists ? revision : 0 })),
    ),
    deletedRanges: written.flatMap(({ revision, deletedRanges = [] }) =>
      deletedRanges.map((range) => ({ range, revision })),
    ),
  };
}

/** Returns `journal` itself if the update changes nothing. */
export function updateJournal(journal: Journal, label: string, update: JournalUpdate): Journal {
  const { written = [], unsettled, reverted, refused } = update;
  if (refused !== undefined) {
    return journal.map((entry) => (entry.id === refused ? { ...entry, isRefused: true } : entry));
  }
  if (reverted !== undefined) return withoutReverted(journal, reverted);
  if (written.length === 0 && unsettled === undefined) return journal;
  return [
    ...journal,
    { id: (journal.at(-1)?.id ?? 0) + 1, label, ...listWrites(written), unsettled },
  ].slice(-MAX_ENTRIES);
}

/** A restored version has a new revision, which the entry that first wrote it must expect. */
function withoutReverted(
  journal: Journal,
  { id, done, left }: NonNullable<JournalUpdate['reverted']>,
): Journal {
  const restored = new Map(done.map((write) => [write.key, write]));
  const follow = (write: PastWrite): PastWrite => {
    const later = restored.get(write.key);
    return later?.before?.modRevision === write.expected
      ? { ...write, expected: later.expected }
      : write;
  };
  return journal.flatMap((entry): Journal => {
    if (entry.id !== id) return [{ ...entry, writes: entry.writes.map(follow) }];
    return left.length === 0 ? [] : [{ id, label: entry.label, writes: left, deletedRanges: [] }];
  });
}
