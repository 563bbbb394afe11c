/** The changes that this console has made to keys, by its keys and by typed commands. */

import {
  type Journal,
  type JournalUpdate,
  updateJournal,
} from '../../commands/keys/change/journal.ts';
import { slot } from './slot.ts';
import type { State } from './state.ts';

export const keyJournal = slot<{ readonly entries: Journal }>({ entries: [] });

export function addToJournal(state: State, label: string, update: JournalUpdate): State {
  const before = keyJournal.get(state).entries;
  const entries = updateJournal(before, label, update);
  return entries === before ? state : keyJournal.set(state, { entries });
}
