/** Handles text input in the console's shell and command line, with completion and previews. */
import type { CommandLineCompletion, CompletionCandidate } from '../../ops/shell/completion.ts';
import { suggestLineFromCommandHistory } from '../../ops/shell/completion.ts';
import {
  applyLineEditorInput,
  clearEditorLine,
  type LineEditorInputEvent,
  type LineEditorResult,
  type LineEditorState,
  replaceEditorText,
} from '../../ops/shell/line-editor.ts';
import { keyPressName } from '../input/key-input.ts';
import type { ConsoleEffect, ConsoleUpdateResult } from '../state/messages.ts';
import type { NoticeSeverity } from '../state/screen.ts';
import { type ConsoleCommandPromptState, type ConsoleState, EMPTY_COMMAND_PROMPT } from '../state/state.ts';
import { consoleShellTranscriptPageRows, scrollConsoleShellTranscript } from '../views/transcript.ts';
import { requestConsoleQuit, runConsoleCommandLine } from './update-commands.ts';

/** Opens the command line over any view of the console. It contains `text`, which the user can complete. */
export function openConsoleCommandLine(state: ConsoleState, text: string): ConsoleUpdateResult<ConsoleState> {
  const prompt = { ...EMPTY_COMMAND_PROMPT, line: replaceEditorText(EMPTY_COMMAND_PROMPT.line, text) };
  return { state: { ...state, overlay: { type: 'command', prompt } }, effects: previewOf(state, text) };
}

export function handleShellKey(state: ConsoleState, key: LineEditorInputEvent): ConsoleUpdateResult<ConsoleState> {
  const name = keyPressName(key);
  if (name === 'escape' && state.prompt.line.search === null) {
    if (state.prompt.candidates.length > 0) return still({ ...state, prompt: { ...state.prompt, candidates: [] } });
    return still({ ...state, view: state.previous === 'shell' ? 'overview' : state.previous, previous: 'shell' });
  }
  if (name === 'page-up') return still(scrollConsoleShellTranscript(state, consoleShellTranscriptPageRows(state)));
  if (name === 'page-down') return still(scrollConsoleShellTranscript(state, -consoleShellTranscriptPageRows(state)));
  return typed(state, state.prompt, key, 'shell');
}

export function handleConsoleCommandLineKey(
  state: ConsoleState,
  prompt: ConsoleCommandPromptState,
  key: LineEditorInputEvent,
): ConsoleUpdateResult<ConsoleState> {
  const name = keyPressName(key);
  if (name === 'escape' && prompt.line.search === null) return still({ ...state, overlay: null });
  if (name === 'backspace' && prompt.line.text === '') return still({ ...state, overlay: null });
  return typed(state, prompt, key, 'command');
}

const still = (state: ConsoleState): ConsoleUpdateResult<ConsoleState> => ({ state, effects: [] });

function typed(
  state: ConsoleState,
  prompt: ConsoleCommandPromptState,
  key: LineEditorInputEvent,
  where: 'shell' | 'command',
): ConsoleUpdateResult<ConsoleState> {
  const edit = edited(state, prompt, key);
  switch (edit.effect) {
    case 'submit':
      return submit(state, prompt.line, where);
    case 'end-of-input':
      return still(where === 'command' ? { ...state, overlay: null } : { ...state, view: state.previous, previous: 'shell' });
    case 'complete':
      return { state, effects: [{ type: 'complete', line: prompt.line.text, cursor: prompt.line.cursor }] };
    case 'redraw':
      return { state, effects: [{ type: 'redraw' }] };
    default: {
      const next = {
        ...prompt,
        line: edit.state,
        candidates: [],
        preview: edit.state.text === prompt.line.text ? prompt.preview : null,
      };
      return {
        state: withPrompt(state, where, next),
        effects: edit.state.text === prompt.line.text ? [] : previewOf(state, edit.state.text),
      };
    }
  }
}

/**
 * Applies a key press to the typed command. At the end of the line, the right arrow accepts the dimmed suggestion from the
 * history.
 */
function edited(state: ConsoleState, { line }: ConsoleCommandPromptState, key: LineEditorInputEvent): LineEditorResult {
  const name = keyPressName(key);
  const atEnd = line.search === null && line.cursor === line.text.length;
  if (atEnd && (name === 'right' || name === 'ctrl-e' || name === 'end')) {
    const ghost = suggestLineFromCommandHistory(line.text, state.history);
    if (ghost !== '') return { state: replaceEditorText(line, line.text + ghost), effect: null };
  }
  return applyLineEditorInput(line, key, state.history);
}

function previewOf(state: ConsoleState, line: string): readonly ConsoleEffect[] {
  return [{ type: 'preview', line, marked: state.marked, cursor: state.nodeCursor }];
}

function withPrompt(state: ConsoleState, where: 'shell' | 'command', prompt: ConsoleCommandPromptState): ConsoleState {
  return where === 'shell' ? { ...state, prompt, transcriptTop: 0 } : { ...state, overlay: { type: 'command', prompt } };
}

/** Words that quit the console when they are typed as a command, as in vim, k9s and shells. */
const QUIT_WORDS: readonly string[] = ['q', 'quit', 'exit'];

function submit(state: ConsoleState, line: LineEditorState, where: 'shell' | 'command'): ConsoleUpdateResult<ConsoleState> {
  const text = line.text;
  if (QUIT_WORDS.includes(text.trim()))
    return requestConsoleQuit(where === 'command' ? { ...state, overlay: null } : { ...state, prompt: EMPTY_COMMAND_PROMPT });
  if (where === 'command') {
    const closed = { ...state, overlay: null };
    return text.trim() === '' ? still(closed) : runConsoleCommandLine(closed, text, 'command');
  }
  const cleared = { ...state, prompt: { ...EMPTY_COMMAND_PROMPT, line: clearEditorLine(line) } };
  if (text.trim() === '') return still(cleared);
  if (text.trim() === 'clear') return still({ ...cleared, transcript: [] });
  return runConsoleCommandLine(cleared, text, 'shell');
}

function promptInUse(
  state: ConsoleState,
): { readonly prompt: ConsoleCommandPromptState; readonly where: 'shell' | 'command' } | null {
  if (state.overlay?.type === 'command') return { prompt: state.overlay.prompt, where: 'command' };
  return state.overlay === null && state.view === 'shell' ? { prompt: state.prompt, where: 'shell' } : null;
}

/**
 * Completes the typed command: inserts a single candidate, or the common prefix of several, which are then listed. Results for an
 * outdated line are dropped.
 */
export function applyCommandCompletion(
  state: ConsoleState,
  line: string,
  completion: CommandLineCompletion,
): ConsoleUpdateResult<ConsoleState> {
  const use = promptInUse(state);
  if (use === null || use.prompt.line.text !== line) return still(state);
  const { from, to, candidates } = completion;
  const [only] = candidates;
  if (only === undefined) return still(state);
  const single = candidates.length === 1;
  const put = single ? `${only.text} ` : sharedBeginning(candidates, line.slice(from, to));
  const text = line.slice(0, from) + put + line.slice(to);
  const next = {
    line: replaceEditorText(use.prompt.line, text, from + put.length),
    candidates: single ? [] : candidates,
    preview: null,
  };
  return { state: withPrompt(state, use.where, next), effects: previewOf(state, text) };
}

function sharedBeginning(candidates: readonly CompletionCandidate[], typedPart: string): string {
  let shared = candidates[0]?.text ?? '';
  for (const { text } of candidates) {
    while (!text.startsWith(shared)) shared = shared.slice(0, -1);
  }
  return shared.length > typedPart.length ? shared : typedPart;
}

export function showConsoleCommandPreview(
  state: ConsoleState,
  line: string,
  text: string,
  severity: NoticeSeverity,
): ConsoleState {
  const use = promptInUse(state);
  if (use === null || use.prompt.line.text !== line) return state;
  return withPrompt(state, use.where, { ...use.prompt, preview: text === '' ? null : { text, severity } });
}
