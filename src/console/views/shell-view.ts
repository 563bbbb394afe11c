/** Draws the console's shell: earlier commands with their output, the prompt, and completion candidates below it. */

import { escapeForTerminal } from '../../base/safe.ts';
import {
  measureTextWidth,
  padEndToWidth,
  sanitizeUntrustedText,
  textPrefixOfWidth,
  truncateTextToWidth,
} from '../../base/text/cell-width.ts';
import { suggestLineFromCommandHistory } from '../../ops/shell/completion.ts';
import type { LineEditorState } from '../../ops/shell/line-editor.ts';
import type { ConsoleViewArea } from '../drawing/layout.ts';
import { createTextSpan, type TerminalRow, type TerminalTextStyle } from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import type { ConsoleCommandPromptState, ConsoleState } from '../state/state.ts';
import { formatConsoleShellPrompt } from '../update/update-commands.ts';
import { renderPanelTitle } from './parts.ts';
import { consoleShellTranscriptHeight, renderConsoleShellTranscript } from './transcript.ts';

export interface RenderedConsoleView {
  readonly rows: readonly TerminalRow[];
  /** Position of the text cursor on the screen; null hides it. */
  readonly cursor: { readonly x: number; readonly y: number } | null;
}

export function renderShellView(
  state: ConsoleState,
  { width, height }: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): RenderedConsoleView {
  const menu = renderCompletionCandidates(state.prompt, width, Math.max(0, Math.min(8, height - 4)), glyphs);
  const note = previewRow(state.prompt, width, glyphs);
  const room = consoleShellTranscriptHeight(height, menu.length + note.length);
  const all = state.transcript.length === 0 ? welcome(glyphs) : renderConsoleShellTranscript(state, width, glyphs);
  const back = Math.min(state.transcriptTop, Math.max(0, all.length - room));
  const shown = all.slice(Math.max(0, all.length - room - back), all.length - back);
  const remark: TerminalRow = back > 0 ? [createTextSpan(`${back} lines below, PgDn`, 'key')] : [];
  const title = renderPanelTitle('SHELL', width, glyphs, remark);
  const { row, x } = renderPromptLine(
    escapeForTerminal(formatConsoleShellPrompt(state)),
    state.prompt.line,
    width,
    glyphs,
    suggestLineFromCommandHistory(state.prompt.line.text, state.history),
  );
  const rows = [title, ...shown, row, ...note, ...menu];
  return { rows, cursor: { x, y: 1 + shown.length } };
}

function welcome(glyphs: TerminalGlyphs): readonly TerminalRow[] {
  return [
    [
      createTextSpan(' put greeting "hello"', 'string'),
      createTextSpan(`   get greeting   range --prefix user:   kill leader   status`, 'dim'),
    ],
    [
      createTextSpan(' Tab completes, ', 'dim'),
      createTextSpan('help', 'key'),
      createTextSpan(` lists every command ${glyphs.dot} `, 'dim'),
      createTextSpan('Esc', 'key'),
      createTextSpan(' returns to the previous view', 'dim'),
    ],
  ];
}

/** Draws the shell's prompt and the part of the typed command around the cursor that fits. */
export function renderPromptLine(
  prompt: string,
  line: LineEditorState,
  width: number,
  glyphs: TerminalGlyphs,
  ghost = '',
): { readonly row: TerminalRow; readonly x: number } {
  const lead = truncateTextToWidth(line.search === null ? prompt : searchPrompt(line), Math.floor(width / 2), glyphs.ellipsis);
  const room = Math.max(2, width - measureTextWidth(lead) - 1);
  const beforeCursor = escapeForTerminal(line.text.slice(Math.max(0, line.cursor - room * 16), line.cursor));
  const afterCursor = sanitizeUntrustedText(line.text.slice(line.cursor), room);
  const left = tailOf(beforeCursor, room - 1, line.cursor > room * 16, glyphs);
  const used = measureTextWidth(left);
  const right = textPrefixOfWidth(afterCursor, room - used);
  const grey =
    right === '' && line.search === null ? textPrefixOfWidth(sanitizeUntrustedText(ghost, room), Math.max(0, room - used)) : '';
  return {
    row: [createTextSpan(lead, 'title'), createTextSpan(left), createTextSpan(right), createTextSpan(grey, 'ghost')],
    x: measureTextWidth(lead) + used,
  };
}

function searchPrompt(line: LineEditorState): string {
  return `(search) ${escapeForTerminal(line.search?.query ?? '')}: `;
}

/** Returns the end of a text that fits into `width` cells, after an ellipsis if the text is truncated. */
function tailOf(text: string, width: number, already: boolean, glyphs: TerminalGlyphs): string {
  if (!already && measureTextWidth(text) <= width) return text;
  let from = Math.max(0, text.length - width);
  while (from < text.length && measureTextWidth(text.slice(from)) > width - 1) from += 1;
  if (/^[\udc00-\udfff]/.test(text.slice(from))) from += 1;
  return glyphs.ellipsis + text.slice(from);
}

/** Draws the candidates for completing the typed command in columns, as in a shell. */
export function renderCompletionCandidates(
  { candidates }: ConsoleCommandPromptState,
  width: number,
  maxRows: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  if (candidates.length === 0 || maxRows === 0) return [];
  const described = candidates.some(({ summary }) => summary !== '');
  if (described) {
    const longest = Math.min(24, Math.max(...candidates.map(({ text }) => measureTextWidth(sanitizeUntrustedText(text, 24)))));
    const rows = candidates.map(
      ({ text, summary }): TerminalRow => [
        createTextSpan(
          `  ${padEndToWidth(truncateTextToWidth(sanitizeUntrustedText(text, 24), longest, glyphs.ellipsis), longest)}  `,
          'key',
        ),
        createTextSpan(summary, 'dim'),
      ],
    );
    return rows.length <= maxRows
      ? rows
      : [...rows.slice(0, maxRows - 1), [createTextSpan(`  ${rows.length - maxRows + 1} more`, 'dim')]];
  }
  const cellWidth = Math.min(
    width - 2,
    3 + Math.max(...candidates.map(({ text }) => measureTextWidth(sanitizeUntrustedText(text, 40)))),
  );
  const perRow = Math.max(1, Math.floor((width - 2) / cellWidth));
  const rows: TerminalRow[] = [];
  for (let i = 0; i < candidates.length && rows.length < maxRows; i += perRow) {
    const line = candidates
      .slice(i, i + perRow)
      .map(({ text }) =>
        createTextSpan(
          padEndToWidth(truncateTextToWidth(sanitizeUntrustedText(text, 40), cellWidth - 1, glyphs.ellipsis), cellWidth),
          'key',
        ),
      );
    rows.push([createTextSpan('  '), ...line]);
  }
  return rows;
}

function previewRow(
  { preview, candidates }: ConsoleCommandPromptState,
  width: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  if (preview === null || candidates.length > 0) return [];
  const style: TerminalTextStyle = preview.severity === 'info' ? 'dim' : preview.severity === 'warn' ? 'warn' : 'bad';
  return [[createTextSpan(truncateTextToWidth(` ${escapeForTerminal(preview.text)}`, width, glyphs.ellipsis), style)]];
}
