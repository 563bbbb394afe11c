/**
 * The Shell view: earlier commands with their output, the prompt, and completion candidates below
 * it.
 */

import { clamp } from '../../../base/numbers.ts';
import { escapeForTerminal } from '../../../base/safe.ts';
import { truncateTextToWidth } from '../../../base/text/cell-width.ts';
import { suggestFromHistory } from '../../../shell/completion.ts';
import { clearEditorLine } from '../../../shell/line-editor.ts';
import { promptText } from '../../actions/commands.ts';
import { submitLine } from '../../actions/entered-lines.ts';
import { bindingOfKey, LAST_VIEW } from '../../actions/keys.ts';
import { moveByKey } from '../../actions/list.ts';
import {
  EMPTY_PROMPT,
  HISTORY_HINTS,
  type Prompt,
  type PromptField,
  typeKey,
  updatePrompt,
} from '../../actions/prompt.ts';
import type { Area } from '../../drawing/layout.ts';
import { panelTitle } from '../../drawing/panel.ts';
import { dim, type Row, type Style, span, withoutTextCursor } from '../../drawing/rows.ts';
import { type Glyphs, UTF8_GLYPHS } from '../../drawing/theme.ts';
import { keyName } from '../../input/key-input.ts';
import { homeOf, type List, type View, viewArea } from '../../state/pane.ts';
import { slot } from '../../state/slot.ts';
import { goTo, type State } from '../../state/state.ts';
import { blanks } from '../../widgets/box.ts';
import { renderCandidates, renderCommandRows } from '../../widgets/prompt.ts';
import { renderTranscript, transcriptHeight } from './transcript.ts';

/** `back` is the number of rows by which the user has scrolled back. */
export const shell = slot({ prompt: EMPTY_PROMPT, back: 0 });

const clearScreen = (state: State): State =>
  shell.reset(state, {
    prompt: { ...EMPTY_PROMPT, line: clearEditorLine(shell.get(state).prompt.line) },
  });

const fieldOf = (state: State): PromptField => ({
  prompt: shell.get(state).prompt,
  set: (prompt) => shell.reset(state, { prompt }),
  submit: (text) =>
    text.trim() === 'clear'
      ? { ...clearScreen(state), transcript: [] }
      : submitLine(clearScreen(state), text, 'shell'),
  leave: () => goTo(state, state.previous === state.view ? homeOf(state) : state.previous),
});

function list(state: State): List {
  const { width, height } = viewArea(state);
  const room = transcriptHeight(height, 0);
  const most = Math.max(0, renderTranscript(state, width - 1, UTF8_GLYPHS).length - room);
  const cursor = Math.max(0, most - shell.get(state).back);
  return {
    cursor,
    count: most + 1,
    page: room - 1,
    select: (top) => shell.set(state, { back: most - top }),
  };
}

export const shellView: View = {
  id: 'shell',
  title: 'Shell',
  key: '8',
  about: 'type commands; Esc leaves it',
  isMain: true,
  keys: [LAST_VIEW],
  isLong: true,
  list,
  shows: () => 'output',
  hints: (state) => [
    ['Enter', 'run'],
    ['Esc', 'leave'],
    ['Tab', shell.get(state).prompt.line.text === '' ? 'next view' : 'complete'],
    ...HISTORY_HINTS,
    ['PgUp', 'scroll'],
  ],
  onKey: (state, key) => {
    const name = keyName(key);
    const field = fieldOf(state);
    const { line, candidates } = field.prompt;
    // An empty line has nothing to complete, so Tab continues to the next view.
    if (
      line.text === '' &&
      line.search === null &&
      (name === 'tab' || name === 'shift-tab') &&
      bindingOfKey(state, name)
    ) {
      return null;
    }
    if (name === 'ctrl-c') {
      return line.text === '' && line.search === null ? null : clearScreen(state);
    }
    if (name === 'escape' && line.search === null) {
      return candidates.length > 0 ? field.set({ ...field.prompt, candidates: [] }) : field.leave();
    }

    return name === 'page-up' || name === 'page-down'
      ? moveByKey(state, list(state), name)
      : typeKey(state, field, key);
  },
  update: (state, message, before) => {
    const { back } = shell.get(state);
    // New output must not move the rows that the user has scrolled to.
    if (back > 0 && message.type === 'output') {
      return shell.set(state, { back: back + message.lines.length });
    }
    if (back > 0 && state.transcript.at(-1)?.id !== before.transcript.at(-1)?.id) {
      return shell.set(state, { back: 0 });
    }
    return state.view === shellView.id && state.overlay === null
      ? updatePrompt(state, fieldOf(state), message)
      : state;
  },
  render: renderShellView,
};

function renderShellView(state: State, { width, height }: Area, glyphs: Glyphs): readonly Row[] {
  const { prompt, back: scrolled } = shell.get(state);
  const menu = renderCandidates(prompt, width, clamp(height - 4, 0, 8), glyphs);
  const note = previewRow(prompt, width, glyphs);
  const free = transcriptHeight(height, menu.length + note.length);
  const typed = renderCommandRows(
    escapeForTerminal(promptText(state)),
    prompt.line,
    width - 1,
    free + 1,
    suggestFromHistory(prompt.line.text, state.history, state.typedHere),
  );

  const room = free + 1 - typed.length;
  const all =
    state.transcript.length === 0
      ? welcomeRows(glyphs)
      : renderTranscript(state, width - 1, glyphs);

  const back = Math.min(scrolled, Math.max(0, all.length - room));
  const shown = all.slice(Math.max(0, all.length - room - back), all.length - back);
  const remark: Row = back > 0 ? [span(`${back} lines below, PgDn`, 'key')] : [];
  const title = panelTitle('SHELL', width, glyphs, remark);

  // An open overlay gets the keys.
  const rows = state.overlay === null ? typed : typed.map(withoutTextCursor);
  return [title, ...[...shown, ...rows].map((each) => [blanks(1), ...each]), ...note, ...menu];
}

function welcomeRows(glyphs: Glyphs): readonly Row[] {
  return [
    [
      span('put greeting "hello"', 'key'),
      dim(`   get greeting   range --prefix user:   kill leader   status`),
    ],
    [
      dim('Tab completes, '),
      span('help', 'key'),
      dim(` lists every command ${glyphs.dot} `),
      span('Esc', 'key'),
      dim(' returns to the previous view'),
    ],
  ];
}

function previewRow(
  { preview, candidates }: Prompt,
  width: number,
  glyphs: Glyphs,
): readonly Row[] {
  if (preview === null || candidates.length > 0) return [];
  const problemStyle = preview.severity === 'warn' ? 'warn' : 'bad';
  const style: Style = preview.severity === 'info' ? 'dim' : problemStyle;
  return [
    [
      span(
        truncateTextToWidth(` ${escapeForTerminal(preview.text)}`, width, glyphs.ellipsis),
        style,
      ),
    ],
  ];
}
