/** The prompt: every command of the shell, from every view. */

import { escapeForTerminal } from '../../../base/safe.ts';
import { splitCommands } from '../../../shell/command-reader.ts';
import { replaceEditorText } from '../../../shell/line-editor.ts';
import { addEntry, ask, openCommandLine, promptText } from '../../actions/commands.ts';
import { continueEnteredLines, submitLine } from '../../actions/entered-lines.ts';
import { bind } from '../../actions/keys.ts';
import {
  EMPTY_PROMPT,
  HISTORY_HINTS,
  type Prompt,
  type PromptField,
  requestPreview,
  suggestionFor,
  typeKey,
  updatePrompt,
} from '../../actions/prompt.ts';
import type { Row } from '../../drawing/rows.ts';
import { keyName } from '../../input/key-input.ts';
import { lastAnswer } from '../../state/answer.ts';
import { emit } from '../../state/messages.ts';
import { type Overlay, ownState } from '../../state/pane.ts';
import { closed, type State, withOverlay } from '../../state/state.ts';
import { continuesWord, openField } from '../../state/word.ts';
import { renderCandidates, renderCommandRows } from '../../widgets/prompt.ts';

interface CommandLine {
  readonly type: 'command';
  readonly prompt: Prompt;
}

const withPrompt = (state: State, prompt: Prompt): State =>
  withOverlay<CommandLine>(state, { type: 'command', prompt });

const isNewKey = (line: string): boolean => line.startsWith('put ');

/** In Keys, the `n` of `npm test` begins the line `put pm test`. */
function submit(state: State, line: string): State {
  if (!openField.get(state).mayBeWord || !isNewKey(line)) return submitLine(state, line, 'command');
  const consequence = {
    level: 1,
    text: 'your first letter was the shortcut for a new key',
  } as const;
  const listed = lastAnswer.reset(addEntry(emit(state, { type: 'remember', line }), line), {
    id: state.nextId,
  });
  return ask(listed, { id: state.nextId, line, action: null, consequence, where: 'command' });
}

const fieldOf = (state: State, { prompt }: CommandLine): PromptField => ({
  prompt,
  set: (next) => withPrompt(state, next),
  submit: (text) => submit(closed(state), text),
  leave: () => closed(state),
});

/** The prompt grows upwards, and leaves at least two thirds of the screen to the view. */
function renderRows(state: State, { prompt }: CommandLine): readonly Row[] {
  const { columns, rows } = state.size;
  return renderCommandRows(
    `:${escapeForTerminal(promptText(state))}`,
    prompt.line,
    columns,
    Math.floor(rows / 3),
    suggestionFor(prompt, state),
  );
}

export const commandLine: Overlay<CommandLine> = {
  type: 'command',
  kind: 'prompt',
  isField: () => true,
  globalKeys: [
    {
      ...bind(
        'command',
        ':',
        'type a command',
        'Open the prompt: every command of the shell, from every view.',
        (state) => openCommandLine(state, ''),
      ),
      group: 'basics',
      hint: 'command',
      chineseHint: '命令',
      isPinned: true,
      leavesPage: true,
    },
  ],
  opens: {
    command: (state, { text }) =>
      requestPreview(
        withPrompt(state, {
          ...EMPTY_PROMPT,
          line: replaceEditorText(EMPTY_PROMPT.line, text),
          isPrefilled: true,
        }),
        text,
      ),
  },
  render: (_, { prompt }, { width, height }, glyphs) =>
    renderCandidates(prompt, width, Math.min(8, height), glyphs),
  aboveStatusLine: (state, own) => renderRows(state, own).slice(0, -1),
  statusLine: (state, own) => renderRows(state, own).at(-1) ?? null,
  footer: ({ prompt }) => prompt.preview,
  hints: () => [['Enter', 'run'], ['Tab', 'complete'], ...HISTORY_HINTS, ['Esc', 'close']],
  onKey: (state, own, key) => {
    const name = keyName(key);
    const { line } = own.prompt;
    if ((name === 'escape' || name === 'backspace') && line.text === '' && line.search === null) {
      return closed(state);
    }

    // Up brings the line back.
    if (name === 'escape' && line.search === null) {
      return splitCommands(line.text).reduce(
        (next, each) => emit(next, { type: 'remember', line: each }),
        closed(state),
      );
    }

    // No letter belongs at the end of a whole line that a key has written, such as `cut n1 n2`.
    if (
      own.prompt.isPrefilled &&
      continuesWord(state, key) &&
      !isNewKey(line.text) &&
      !line.text.endsWith(' ')
    ) {
      return state;
    }

    return typeKey(state, fieldOf(state, own), key);
  },
  update: (before, message) => {
    const state = continueEnteredLines(before, message);
    const own = ownState(state, commandLine);
    return own === null ? state : updatePrompt(state, fieldOf(state, own), message);
  },
};
