/** Typing a command, with completion and a preview: in the shell and at the prompt. */

import { splitCommands } from '../../shell/command-reader.ts';
import {
  type CompletionCandidate,
  completedWord,
  suggestFromHistory,
} from '../../shell/completion.ts';
import {
  applyCommandInput,
  EMPTY_LINE_EDITOR_STATE,
  type LineEditorInputEvent,
  type LineEditorResult,
  type LineEditorState,
  OPEN_VALUE_HINT,
  replaceEditorText,
} from '../../shell/line-editor.ts';
import { keyName } from '../input/key-input.ts';
import { emit, type Message } from '../state/messages.ts';
import type { Hint } from '../state/pane.ts';
import type { Severity, State } from '../state/state.ts';

export interface Prompt {
  readonly line: LineEditorState;
  readonly candidates: readonly CompletionCandidate[];
  /** The predicted effect of the typed command, or a hint for its next words. */
  readonly preview: { readonly text: string; readonly severity: Severity } | null;
  /** True while the line is still the one that a menu or a key wrote. */
  readonly isPrefilled?: boolean;
}

export const EMPTY_PROMPT: Prompt = {
  line: EMPTY_LINE_EDITOR_STATE,
  candidates: [],
  preview: null,
};

/** A prompt, and how its pane stores it, submits it and leaves it. */
export interface PromptField {
  readonly prompt: Prompt;
  set(prompt: Prompt): State;
  submit(text: string): State;
  leave(): State;
}

export const HISTORY_HINTS: readonly Hint[] = [
  ['Up', 'history'],
  ['Ctrl-R', 'search'],
];

/** A prefilled line gets no suggestion, which would look like a part of it. */
export const suggestionFor = (
  { line, isPrefilled }: Prompt,
  { history, typedHere }: State,
): string => (isPrefilled === true ? '' : suggestFromHistory(line.text, history, typedHere));

export const requestPreview = (state: State, line: string): State =>
  splitCommands(line).length > 1
    ? state
    : emit(state, { type: 'preview', line, marked: state.marked, cursor: state.nodeCursor });

export function typeKey(
  state: State,
  { prompt, set, submit, leave }: PromptField,
  key: LineEditorInputEvent,
): State {
  const { text, cursor } = prompt.line;
  const { state: line, effect } = applyKey(state, prompt, key);
  if (effect === 'submit') return submit(text);
  if (effect === 'end-of-input') return leave();
  if (effect === 'complete') return emit(state, { type: 'complete', line: text, cursor });
  if (effect === 'explain-open-value') {
    return set({ ...prompt, preview: { text: OPEN_VALUE_HINT, severity: 'warn' } });
  }
  if (effect === 'redraw') return emit(state, { type: 'redraw' });
  if (line.text === text) return set({ ...prompt, line, candidates: [] });
  return requestPreview(set({ ...EMPTY_PROMPT, line }), line.text);
}

/** At the end of the line, the right arrow accepts the suggestion from the history. */
function applyKey(state: State, prompt: Prompt, key: LineEditorInputEvent): LineEditorResult {
  const { line } = prompt;
  const name = keyName(key);
  const atEnd = line.search === null && line.cursor === line.text.length;
  if (atEnd && (name === 'right' || name === 'ctrl-e' || name === 'end')) {
    const ghost = suggestionFor(prompt, state);
    if (ghost !== '') return { state: replaceEditorText(line, line.text + ghost), effect: null };
  }
  return applyCommandInput(line, key, state.history);
}

/**
 * Applies a preview or a completion, unless the line has changed since. Several candidates insert
 * their common prefix.
 */
export function updatePrompt(state: State, { prompt, set }: PromptField, message: Message): State {
  if (
    (message.type !== 'previewed' && message.type !== 'completed') ||
    message.line !== prompt.line.text
  ) {
    return state;
  }
  if (message.type === 'previewed') {
    return set({ ...prompt, preview: message.text === '' ? null : message });
  }

  const {
    line,
    completion: { from, to, candidates },
  } = message;

  const [only, second] = candidates;
  if (only === undefined) return state;

  const put = completedWord(message.completion, line) ?? line.slice(from, to);
  const text = line.slice(0, from) + put + line.slice(to);
  const completed = replaceEditorText(prompt.line, text, from + put.length);
  return requestPreview(
    set({ line: completed, candidates: second === undefined ? [] : candidates, preview: null }),
    text,
  );
}
