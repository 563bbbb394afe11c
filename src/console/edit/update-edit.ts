import { isNonUtf8ByteText } from '../../base/byte-text.ts';
import { escapeForTerminal } from '../../base/safe.ts';
import { parseKubernetesObjectName } from '../../base/text/kubernetes-object.ts';
import { quoteWordIfNeeded } from '../../base/text/quote.ts';
import {
  applyLineEditorInput,
  EMPTY_LINE_EDITOR_STATE,
  type LineEditorInputEvent,
  replaceEditorText,
} from '../../ops/shell/line-editor.ts';
import type { KeyValue } from '../../store/kv/commands.ts';
import { keyPressName, QUESTION_DEAD_MS } from '../input/key-input.ts';
import type { ConsoleUpdateMessage, ConsoleUpdateResult } from '../state/messages.ts';
import type { ConsoleState } from '../state/state.ts';
import { showFlashMessage } from '../update/flash.ts';
import { recordConsoleChange } from '../update/update-commands.ts';
import { consoleReadOnlyReason } from '../update/update-moment.ts';
import type { EditorOutcome, KeyEdit } from './key-edit.ts';

type Result = ConsoleUpdateResult<ConsoleState>;

const MAX_INLINE_UNITS = 8_192;

/** Whether a value can be edited on one line, where it looks exactly as it is. A hidden Kubernetes Secret cannot. */
export const isInlineValue = (value: string): boolean =>
  value.length <= MAX_INLINE_UNITS && escapeForTerminal(value) === value && parseKubernetesObjectName(value) === null;

const still = (state: ConsoleState): Result => ({ state, effects: [] });

function show(state: ConsoleState, edit: KeyEdit, stage: KeyEdit['stage'], notice = ''): ConsoleState {
  return { ...state, flash: null, overlay: { ...edit, type: 'edit', stage, notice, since: state.now } };
}

function createEdit(purpose: KeyEdit['purpose'], { key, value }: KeyValue, base: KeyValue | null): KeyEdit {
  return { key, purpose, base, line: replaceEditorText(EMPTY_LINE_EDITOR_STATE, value), stage: 'typing', notice: '', since: 0 };
}

function refuseReadOnly(state: ConsoleState): Result | null {
  const reason = consoleReadOnlyReason(state);
  return reason === null ? null : still(showFlashMessage(state, reason, 'warn'));
}

export function beginEdit(state: ConsoleState, kv: KeyValue, inEditor: boolean): Result {
  const refusal = refuseReadOnly(state);
  if (refusal !== null) return refusal;
  if (parseKubernetesObjectName(kv.value) !== null)
    return still(showFlashMessage(state, 'This is an object of Kubernetes: change it with kubectl edit.', 'warn'));
  if (isNonUtf8ByteText(kv.value))
    return still(showFlashMessage(state, 'This value is not text. In a terminal: raftkv-tui put KEY - < FILE', 'warn'));
  const edit = createEdit('edit', kv, kv);
  return inEditor || !isInlineValue(kv.value) ? openEditor(state, edit) : still(show(state, edit, 'typing'));
}

export function beginRestore(state: ConsoleState, current: KeyValue | null, old: KeyValue): Result {
  const notice = `Enter writes the value of rev ${old.modRevision} as a new version.`;
  return refuseReadOnly(state) ?? still(show(state, createEdit('restore', old, current), 'confirm', notice));
}

function openEditor(state: ConsoleState, edit: KeyEdit): Result {
  return {
    state: show(state, edit, 'busy', 'Waiting for the editor.'),
    effects: [{ type: 'open-editor', text: edit.line.text }],
  };
}

export function handleEditKey(state: ConsoleState, edit: KeyEdit, key: LineEditorInputEvent): Result {
  const name = keyPressName(key);
  if (edit.stage === 'busy') return still(state);
  if (name === 'escape') return still(showFlashMessage({ ...state, overlay: null }, 'The edit was discarded.', 'info'));
  if (name === 'enter')
    return edit.stage !== 'typing' && state.now - edit.since < QUESTION_DEAD_MS ? still(state) : submit(state, edit);
  if (name === 'ctrl-o' && !isNonUtf8ByteText(edit.line.text)) return openEditor(state, edit);
  if (!isInlineValue(edit.line.text) || name === 'ctrl-r') return still(state);
  return still({ ...state, overlay: { ...edit, type: 'edit', line: applyLineEditorInput(edit.line, key, []).state } });
}

function submit(state: ConsoleState, edit: KeyEdit): Result {
  const { key, base, line, stage } = edit;
  // After a failure the outcome may be unknown, so only the store can tell that nothing changes.
  if (line.text === base?.value && stage !== 'failed')
    return still(showFlashMessage({ ...state, overlay: null }, 'The value is unchanged.', 'info'));
  if (stage === 'typing' && state.capabilities.has('confirmed-changes'))
    return still(show(state, edit, 'confirm', `Enter writes this value to ${state.status.name}.`));
  return { state: show(state, edit, 'busy', 'Saving.'), effects: [{ type: 'save-value', key, base, value: line.text }] };
}

export function applyEditorOutcome(state: ConsoleState, outcome: EditorOutcome): Result {
  const edit = state.overlay;
  if (edit?.type !== 'edit') return still(state);
  if ('text' in outcome) return submit(state, { ...edit, stage: 'typing', line: replaceEditorText(edit.line, outcome.text) });
  if (edit.line.text !== edit.base?.value) return still(show(state, edit, 'failed', outcome.problem));
  return still(showFlashMessage({ ...state, overlay: null }, `${outcome.problem} Nothing was saved.`, 'warn'));
}

export function applySaveOutcome(
  state: ConsoleState,
  { key, value, outcome }: ConsoleUpdateMessage & { type: 'value-saved' },
): Result {
  const name = quoteWordIfNeeded(key);
  const edit =
    state.overlay?.type === 'edit' && state.overlay.key === key && state.overlay.stage === 'busy' ? state.overlay : null;
  const closed = edit === null ? state : { ...state, overlay: null };
  // A second attempt after an unknown outcome finds its own value.
  const found = outcome.type === 'conflict' && outcome.current?.value === value ? outcome.current.modRevision : null;
  const revision = outcome.type === 'saved' ? outcome.revision : found;
  if (outcome.type === 'saved' || revision !== null)
    return recordConsoleChange(
      showFlashMessage(closed, `Saved ${name}   rev ${revision}`, 'info'),
      `${edit?.purpose ?? 'edit'} ${name}`,
    );
  const problem = outcome.type === 'failed' ? outcome.problem : describeConflict(outcome.current);
  if (edit === null) return still(showFlashMessage(state, `${name}: ${problem}`, 'error'));
  if (outcome.type === 'failed') return still(show(state, edit, 'failed', problem));
  return still(show(state, { ...edit, base: outcome.current }, 'conflict', problem));
}

function describeConflict(current: KeyValue | null): string {
  return current === null
    ? 'Not saved: the key was deleted while you edited it.'
    : `Not saved: the key was changed at rev ${current.modRevision} while you edited it.`;
}
