/** The stages of an action on several keys: ask for a name, read a plan, show it, and apply it one transaction at a time. */

import type { WrittenKeys } from '../../../ops/commands/command.ts';
import type { ChangePlan } from '../../../ops/commands/keys/change-plan.ts';
import type { UndoPlan } from '../../../ops/commands/keys/undo-plan.ts';
import type { LineEditorState } from '../../../ops/shell/line-editor.ts';
import type { JournalEntry } from '../../state/key-journal.ts';
import type { ListSelection } from './tree.ts';

export const PAST_VERBS = {
  delete: 'Deleted',
  copy: 'Copied',
  rename: 'Renamed',
  export: 'Exported',
  undo: 'Restored',
} as const;

export interface KeyAction {
  readonly type: 'key-action';
  /** Tells the answers for this action from those for one that was cancelled. */
  readonly id: number;
  readonly verb: keyof typeof PAST_VERBS;
  readonly stage: 'naming' | 'reading' | 'review' | 'running' | 'stopping' | 'failed';
  /** When the stage began, in monotonic milliseconds. */
  readonly since: number;
  readonly selections: readonly ListSelection[];
  /** The new name, the folder or the file. */
  readonly line: LineEditorState;
  readonly undo: ({ readonly entry: JournalEntry } & Omit<UndoPlan, 'plan'>) | null;
  /** Warns that a folder of a search has matches which are not among the selections. */
  readonly isPartial: boolean;
  readonly plan: ChangePlan;
  readonly batches: readonly ChangePlan[];
  /** One for each batch that was applied. */
  readonly written: readonly WrittenKeys[];
  readonly problem: string;
  /** The first row of the plan that is shown. */
  readonly top: number;
}

/** The folder or key that the user chose, if all selections come from one. */
export function soleSourceOf(selections: readonly ListSelection[]): string | null {
  const [only = null, second] = new Set(selections.map(({ name, folder }) => folder ?? name));
  return second === undefined ? only : null;
}

export const countDone = ({ batches, written }: KeyAction): number =>
  batches.slice(0, written.length).reduce((sum, { length }) => sum + length, 0);

export const countOverwrites = ({ plan }: KeyAction): number => plan.filter(({ overwrites }) => overwrites).length;

export const unseenChangesOf = ({ plan }: KeyAction): ChangePlan =>
  plan.filter(({ unseenRevision }) => unseenRevision !== undefined);

/** Enter is pressed from habit, so it does not accept a plan that touches what the user has not seen. */
export const needsOverride = (action: KeyAction): boolean => countOverwrites(action) > 0 || unseenChangesOf(action).length > 0;
