/**
 * The stages of an action on several keys: ask for a name, read a plan, show it, and apply it one
 * transaction at a time.
 */

import type { Place } from '../../../base/text/paged-text.ts';
import { UsageError } from '../../../base/usage-error.ts';
import type { CommandResult } from '../../../commands/command.ts';
import { leaveOut } from '../../../commands/keys/change/copy-plan.ts';
import { type Run, startRun } from '../../../commands/keys/change/executor.ts';
import type { Batch, Plan } from '../../../commands/keys/change/plan.ts';
import type { LastChange, RevertToRevision } from '../../../commands/keys/change/revert-plan.ts';
import type { KeySelection } from '../../../commands/keys/change/selection.ts';
import { hasExpiredLeases } from '../../../commands/keys/change/wording.ts';
import type { LineEditorState } from '../../../shell/line-editor.ts';
import { describeReadError } from '../../state/load.ts';
import { NEW_PAGER, type Pager } from '../../state/pager.ts';
import { type State, withOverlay } from '../../state/state.ts';

export type TypedCopy = NonNullable<CommandResult['toCopy']>;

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
  /** Whether a command has opened it, and so has an entry in the Shell view. */
  readonly isTyped: boolean;
  /** The command `copy` that has opened it. Its entry has no result until the action ends. */
  readonly typedCopy: (Pick<TypedCopy, 'request' | 'flags'> & { readonly entryId: number }) | null;
  /** The plan with all of its rows. That of `run` lacks those whose new name is in `leftOut`. */
  readonly wholePlan: Plan | null;
  readonly leftOut: ReadonlySet<string>;
  /** The row of a copy's plan that Space leaves out. */
  readonly cursor: Place;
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

export const atStage = (
  state: State,
  action: KeyAction,
  stage: KeyAction['stage'],
  ...notes: readonly string[]
): State =>
  withOverlay<KeyAction>(
    { ...state, flash: null },
    { ...action, stage, notes, since: state.now, pager: NEW_PAGER },
  );

export const explain = (error: unknown): string =>
  error instanceof UsageError
    ? [error.message, error.next].filter(Boolean).join('; ')
    : describeReadError(error);

/** The plan whose rows the user sees. */
export const shownPlanOf = ({ wholePlan, run }: KeyAction): Plan => wholePlan ?? run.plan;

/** Applies the action's exclusions to a plan that has just been read, or whose exclusions have changed. */
export const withWholePlan = (action: KeyAction, wholePlan: Plan): KeyAction => ({
  ...action,
  wholePlan,
  run: startRun(leaveOut(wholePlan, action.leftOut)),
});

/** The folder or key that the user chose, if it is only one. */
export const soleSourceOf = ([only, second]: readonly KeySelection[]): string | null =>
  (second === undefined && only?.name) || null;

/**
 * One key or folder gets the typed name. Several move into the typed folder, as with `mv`, and so
 * does a key if it names one.
 */
export function newNameOf(
  { line: { text }, selections, typedCopy }: KeyAction,
  selection: KeySelection,
): string {
  if (typedCopy !== null) return typedCopy.request.newName(selection);

  const { name, isPrefix } = selection;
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

/** A lease cannot be copied from another cluster, so the flags of a typed copy have decided that. */
export const canDropLeases = ({
  verb,
  dropsLeases,
  typedCopy,
  run: { plan },
}: KeyAction): boolean =>
  typedCopy === null &&
  (dropsLeases ||
    hasExpiredLeases(plan) ||
    (verb === 'copy' && plan.changes.some(({ leases }) => leases.length > 0)));
