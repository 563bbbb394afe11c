/**
 * The stages of an action on several keys: ask for a name, read a plan, show it, and apply it one
 * transaction at a time.
 */

import type { Run } from '../../../commands/keys/change/executor.ts';
import type { Batch } from '../../../commands/keys/change/plan.ts';
import type { LastChange, RevertToRevision } from '../../../commands/keys/change/revert-plan.ts';
import type { KeySelection } from '../../../commands/keys/change/selection.ts';
import { hasExpiredLeases } from '../../../commands/keys/change/wording.ts';
import type { LineEditorState } from '../../../shell/line-editor.ts';
import type { Pager } from '../../state/pager.ts';

export interface KeyAction {
  readonly type: 'key-action';
  /** Tells the answers for this action from those for one that was cancelled. */
  readonly id: number;
  readonly verb: 'delete' | 'copy' | 'rename' | 'export' | 'undo';
  /** `report`: the action has ended, with more to say than fits on the status line. */
  readonly stage: 'naming' | 'reading' | 'review' | 'running' | 'stopping' | 'report';
  /** When the stage began, in monotonic milliseconds. */
  readonly since: number;
  readonly selections: readonly KeySelection[];
  /** The new name, the folder or the file. */
  readonly line: LineEditorState;
  readonly dropsLeases: boolean;
  /** The revision of the first plan, once a part of it was applied. */
  readonly resumes: number | null;
  readonly run: Run;
  /**
   * What the verb `undo` takes back: the last change of this console, or what the command `revert`
   * has named.
   */
  readonly undo: LastChange | null;
  readonly target: RevertToRevision | null;
  /** Why the plan could not be undone. */
  readonly revertProblem: string | null;
  /** The preview from which this export began, and to which it returns. */
  readonly previewed: KeyAction | null;
  /** What has just happened. */
  readonly notes: readonly string[];
  /** The reader's place in the plan. */
  readonly pager: Pager;
}

/** The folder or key that the user chose, if it is only one. */
export const soleSourceOf = ([only, second]: readonly KeySelection[]): string | null =>
  (second === undefined && only?.name) || null;

/**
 * One key or folder gets the typed name. Several move into the typed folder, as with `mv`, and so
 * does a key if it names one.
 */
export function newNameOf(
  { line: { text }, selections }: KeyAction,
  { name, isPrefix }: KeySelection,
): string {
  const isFolder = /[/:]$/.test(text);
  const asFolder = (separator: string): string =>
    isFolder || text === '' ? text : text + separator;
  if (soleSourceOf(selections) !== null) {
    if (isPrefix) return asFolder(/[/:]$/.exec(name)?.[0] ?? '');
    if (!isFolder) return text;
  }
  return asFolder('/') + name.replace(text.endsWith(':') ? /^.*[/:](?=.)/s : /^.*\/(?=.)/s, '');
}

export const countOverwrites = ({ run }: KeyAction): number =>
  run.plan.changes.filter(({ overwrites }) => overwrites).length;

export const unseenChangesOf = ({ run }: KeyAction): Batch =>
  run.plan.changes.filter(({ unseenRevision }) => unseenRevision !== undefined);

/**
 * Enter is pressed from habit, so it does not accept a plan that is final, or touches what the user
 * has not seen.
 */
export const needsOverride = (action: KeyAction): boolean =>
  action.revertProblem !== null ||
  countOverwrites(action) > 0 ||
  unseenChangesOf(action).length > 0;

export const canDropLeases = ({ verb, dropsLeases, run: { plan } }: KeyAction): boolean =>
  dropsLeases ||
  hasExpiredLeases(plan) ||
  (verb === 'copy' && plan.changes.some(({ leases }) => leases.length > 0));
