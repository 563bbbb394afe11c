/** The changes that this console has made to keys, for undo. It holds no values: those are in the store's history. */

import type { WrittenKeys } from '../../ops/commands/command.ts';
import type { UndoableChange, UndoableWrite, UndoPlan } from '../../ops/commands/keys/undo-plan.ts';
import { slot } from './slot.ts';
import type { State } from './state.ts';

export interface JournalEntry extends UndoableChange {
  readonly label: string;
}

const MAX_ENTRIES = 20;

/** The newest entry is the last. */
export const keyJournal = slot<{ readonly entries: readonly JournalEntry[] }>({ entries: [] });

const toWrites = (written: readonly WrittenKeys[]): readonly UndoableWrite[] =>
  written.flatMap(({ revision, keys }) =>
    keys.map(({ exists, ...names }) => ({ ...names, revision, expected: exists ? revision : 0 })),
  );

export function addToJournal(state: State, label: string, written: readonly WrittenKeys[]): State {
  if (written.length === 0) return state;
  const deletedRanges = written.flatMap(({ revision, deletedRanges: ranges = [] }) =>
    ranges.map((range) => ({ range, revision })),
  );
  const entries = [...keyJournal.get(state).entries, { label, writes: toWrites(written), deletedRanges }];
  return keyJournal.set(state, { entries: entries.slice(-MAX_ENTRIES) });
}

export const dropFromJournal = (state: State, entry: JournalEntry): State =>
  keyJournal.set(state, { entries: keyJournal.get(state).entries.filter((each) => each !== entry) });

/** Removes the writes that were undone. A restored version has a new revision, which the entry that wrote it must expect. */
export function markAsUndone(
  state: State,
  entry: JournalEntry,
  { restored, writes }: Omit<UndoPlan, 'plan'>,
  written: readonly WrittenKeys[],
): State {
  const undone = new Map(toWrites(written).map(({ key, expected }) => [key, expected]));
  const follow = (write: UndoableWrite): UndoableWrite =>
    write.expected === restored.get(write.key) ? { ...write, expected: undone.get(write.key) ?? write.expected } : write;
  const entries = keyJournal.get(state).entries.map((each) =>
    each === entry
      ? {
          ...each,
          writes: writes.filter(({ key }) => !undone.has(key)),
          deletedRanges: [],
          isPartlyUndone: entry.isPartlyUndone === true || written.length > 0,
        }
      : { ...each, writes: each.writes.map(follow) },
  );
  return keyJournal.set(state, { entries: entries.filter((each) => each.writes.length + each.deletedRanges.length > 0) });
}
