/** Edits a value in the console or in the user's editor, or restores an old version. */

import { isNonUtf8ByteText } from '../../../base/byte-text.ts';
import { parseKubernetesObjectName } from '../../../base/text/kubernetes-object.ts';
import { quoteWordIfNeeded } from '../../../base/text/quote.ts';
import { applyValueEditorInput, EMPTY_LINE_EDITOR_STATE, replaceEditorText } from '../../../ops/shell/line-editor.ts';
import type { KeyValue } from '../../../store/kv/commands.ts';
import { addEntry, changeEntry, recordChange } from '../../actions/commands.ts';
import { keyName, QUESTION_DEAD_MS } from '../../input/key-input.ts';
import { addToJournal } from '../../state/key-journal.ts';
import { type EditorOutcome, startTask } from '../../state/messages.ts';
import { type Overlay, ownState } from '../../state/pane.ts';
import { closed, notify, refuseChange, type State, withOverlay } from '../../state/state.ts';
import {
  entersNewLine,
  findJsonProblem,
  isEditableValue,
  isInlineValue,
  type KeyEdit,
  type SaveOutcome,
  saveValue,
} from './save.ts';
import { listEditHints, renderEditLine, renderEditPanel } from './view.ts';

export const valueEditor: Overlay<KeyEdit> = {
  type: 'edit',
  kind: 'prompt',
  isModal: true,
  opens: {
    edit: (state, { kv, inEditor }) => refuseChange(state) ?? beginEdit(state, kv, inEditor),
    restore: (state, { current, old }) =>
      refuseChange(state) ??
      atStage(
        state,
        createEdit('restore', old, current),
        'confirm',
        `Enter writes the value of rev ${old.modRevision} as a new version.`,
      ),
  },
  render: (_, edit, area, glyphs) => renderEditPanel(edit, area, glyphs),
  statusLine: (_, edit, width, glyphs) => renderEditLine(edit, width, glyphs),
  hints: (_, edit) => listEditHints(edit),
  onKey: (state, edit, key) => {
    const name = keyName(key);
    if (edit.stage === 'busy') return state;
    if (name === 'escape') return notify(closed(state), 'The edit was discarded.');
    if (name === 'ctrl-s' || (name === 'enter' && !entersNewLine(edit)))
      return edit.stage !== 'typing' && state.now - edit.since < QUESTION_DEAD_MS ? state : submit(state, edit);
    if (name === 'ctrl-o' && !isNonUtf8ByteText(edit.line.text)) return openEditor(state, edit);
    if (!isEditableValue(edit.line.text)) return state;
    const line = applyValueEditorInput(edit.line, key, edit.base?.value);
    // A question covers the lines of a value, and a confirmation holds only for the text that it showed.
    const resumes = !isInlineValue(line.text) || (edit.stage === 'confirm' && line.text !== edit.line.text);
    return withOverlay<KeyEdit>(state, { ...edit, line, stage: resumes ? 'typing' : edit.stage });
  },
};

function atStage(state: State, edit: KeyEdit, stage: KeyEdit['stage'], notice = ''): State {
  return withOverlay({ ...state, flash: null }, { ...edit, stage, notice, since: state.now });
}

function createEdit(purpose: KeyEdit['purpose'], { key, value }: KeyValue, base: KeyValue | null): KeyEdit {
  return {
    type: 'edit',
    key,
    purpose,
    base,
    line: replaceEditorText(EMPTY_LINE_EDITOR_STATE, value, value.includes('\n') ? 0 : value.length),
    warnedText: null,
    stage: 'typing',
    notice: '',
    since: 0,
  };
}

function beginEdit(state: State, kv: KeyValue, inEditor: boolean): State {
  if (parseKubernetesObjectName(kv.value) !== null)
    return notify(state, 'This is a Kubernetes object: change it with kubectl edit.', 'warn');
  if (isNonUtf8ByteText(kv.value))
    return notify(state, 'This value is not text. In a terminal: raftkv-tui put KEY - < FILE', 'warn');
  const edit = createEdit('edit', kv, kv);
  return inEditor ? openEditor(state, edit) : atStage(state, edit, 'typing');
}

function openEditor(state: State, edit: KeyEdit): State {
  return startTask(atStage(state, edit, 'busy', 'Waiting for the editor.'), {
    name: 'editor',
    run: (context) => context.openEditor(edit.line.text),
    done: onEdited,
  });
}

function onEdited(state: State, outcome: EditorOutcome): State {
  const edit = ownState(state, valueEditor);
  if (edit === null) return state;
  if ('text' in outcome) return submit(state, { ...edit, stage: 'typing', line: replaceEditorText(edit.line, outcome.text) });
  if (edit.line.text !== edit.base?.value) return atStage(state, edit, 'failed', outcome.problem);
  return notify(closed(state), `${outcome.problem} Nothing was saved.`, 'warn');
}

function submit(state: State, edit: KeyEdit): State {
  const { key, base, line, stage } = edit;
  // After a failure the outcome may be unknown, so only the store can tell that nothing changes.
  if (line.text === base?.value && stage !== 'failed') return notify(closed(state), 'The value is unchanged.');
  const wasJson = edit.purpose === 'edit' && base !== null && findJsonProblem(base.value) === null;
  const problem = wasJson && edit.warnedText !== line.text ? findJsonProblem(line.text) : null;
  if (problem !== null) {
    const warning = `The stored value is valid JSON, and yours is not: ${problem}. Enter saves it anyway; type to correct it.`;
    return atStage(state, { ...edit, warnedText: line.text }, 'confirm', warning);
  }
  if (stage === 'typing' && state.capabilities.has('confirmed-changes'))
    return atStage(state, edit, 'confirm', `Enter writes this value to ${state.status.name}.`);
  return startTask(atStage(state, edit, 'busy', 'Saving.'), {
    name: 'save-value',
    run: ({ driver }) => saveValue(driver.kv, key, base, line.text),
    done: (later, outcome) => onSaved(later, edit, outcome),
  });
}

function onSaved(state: State, edit: KeyEdit, outcome: SaveOutcome): State {
  const name = quoteWordIfNeeded(edit.key);
  const open = ownState(state, valueEditor);
  const isOpen = open?.key === edit.key && open.stage === 'busy';
  const succeed = (revision: number): State => {
    const result = { lines: ['OK'], trailer: `rev ${revision}`, exit: 0 };
    const listed = changeEntry(addEntry(isOpen ? closed(state) : state, commandOf(edit)), state.nextId, { result });
    return recordChange(notify(listed, `Saved ${name}   rev ${revision}`), `${edit.purpose} ${name}`);
  };
  if (outcome.type === 'saved') {
    const written = [{ revision: outcome.revision, keys: [{ key: edit.key, exists: true }] }];
    return addToJournal(succeed(outcome.revision), `${edit.purpose} ${name}`, { written });
  }
  // A second attempt after an unknown outcome finds its own value.
  if (outcome.type === 'conflict' && outcome.current?.value === edit.line.text) return succeed(outcome.current.modRevision);
  const problem = outcome.type === 'failed' ? outcome.problem : describeConflict(outcome.current);
  if (!isOpen) return notify(state, `${name}: ${problem}`, 'error');
  return outcome.type === 'failed'
    ? atStage(state, edit, 'failed', problem)
    : atStage(state, { ...edit, base: outcome.current }, 'conflict', problem);
}

/** A value that cannot be typed on one line is read from standard input. */
function commandOf({ key, base, line: { text } }: KeyEdit): string {
  const lease = base?.lease === undefined ? '' : ` --lease ${base.lease}`;
  return `put ${quoteWordIfNeeded(key)} ${isInlineValue(text) ? quoteWordIfNeeded(text) : '-'}${lease}`;
}

function describeConflict(current: KeyValue | null): string {
  return current === null
    ? 'Not saved: the key was deleted while you edited it.'
    : `Not saved: the key was changed at rev ${current.modRevision} while you edited it.`;
}
