/**
 * The edits that were closed without saving, by key. They stay in memory, since values may be
 * secrets.
 */

import { formatCountWithNoun } from '../../base/text/wording.ts';
import type { Draft } from '../../commands/keys/value-edit.ts';
import { slot } from './slot.ts';
import type { State } from './state.ts';

export interface KeptDraft extends Draft {
  readonly cursor: number;
}

const drafts = slot<{ readonly byKey: ReadonlyMap<string, KeptDraft> }>({ byKey: new Map() });

export const findDraft = (state: State, key: string): KeptDraft | undefined =>
  drafts.get(state).byKey.get(key);

export function setDraft(state: State, key: string, draft: KeptDraft | null): State {
  const byKey = new Map(drafts.get(state).byKey);
  if (draft === null) byKey.delete(key);
  else byKey.set(key, draft);
  return drafts.set(state, { byKey });
}

export const countDrafts = (state: State): number => drafts.get(state).byKey.size;

/** What quitting would lose; null if nothing. */
export function describeDrafts(state: State): string | null {
  const size = countDrafts(state);
  return size === 0 ? null : `discards ${formatCountWithNoun(size, 'unsaved draft')}`;
}
