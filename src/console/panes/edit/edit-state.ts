/** The state of the value editor. */

import type { JsonLayout } from '../../../base/text/json-layout.ts';
import { type Draft, findEditProblem, valueOfDraft } from '../../../commands/keys/value-edit.ts';
import type { KeyValue } from '../../../protocol/keys/key-value.ts';
import type { LineEditorState } from '../../../shell/line-editor.ts';
import type { Pager } from '../../state/pager.ts';
import type { OverlayState } from '../../state/state.ts';

export interface KeyEdit {
  readonly type: 'edit';
  readonly key: string;
  readonly purpose: 'edit' | 'restore';
  /** The version that the edit replaces; null if the key must not exist. */
  readonly base: KeyValue | null;
  /**
   * The version from which the edit began. A draft returns to it, so that a conflict is shown
   * again.
   */
  readonly origin: KeyValue | null;
  readonly layout: JsonLayout | null;
  readonly line: LineEditorState;
  /** `busy`: the external editor runs, or the value is being saved. */
  readonly stage: 'typing' | 'busy' | 'confirm' | 'conflict' | 'failed';
  /** Whether the user has had the text in an editor. Letters then correct it in the preview. */
  readonly isOwnText: boolean;
  /** Ctrl-X has asked whether to save the changes. */
  readonly isLeaving?: boolean;
  /** Says what happened, or what Enter will do. */
  readonly notice: string;
  /** The text that the user was warned is not JSON. */
  readonly warnedText: string | null;
  /** When the stage began, in monotonic milliseconds. */
  readonly since: number;
  /** For the preview, which shows the stored value against the new one. */
  readonly pager: Pager;
  /** The open key from which the edit began. It returns unless the edit is saved. */
  readonly page: OverlayState | null;
}

export const draftOf = ({ origin, layout, line }: KeyEdit): Draft => ({
  base: origin,
  layout,
  text: line.text,
});
export const valueOfEdit = (edit: KeyEdit): string => valueOfDraft(draftOf(edit));
export const isChanged = (edit: KeyEdit): boolean =>
  valueOfEdit(edit) !== (edit.origin?.value ?? '');
export const hasDraft = (edit: KeyEdit): boolean =>
  isChanged(edit) && (edit.purpose === 'edit' || edit.stage === 'typing');
export const isPreviewed = ({ stage }: KeyEdit): boolean => stage !== 'typing' && stage !== 'busy';
export const isEditable = ({ line }: KeyEdit): boolean => findEditProblem(line.text) === null;

/**
 * While the user types in a value of several lines, Enter begins a new line. Otherwise it saves.
 */
export const entersNewLine = ({ stage, base, line }: KeyEdit): boolean =>
  stage === 'typing' && (line.text.includes('\n') || base?.value.includes('\n') === true);
