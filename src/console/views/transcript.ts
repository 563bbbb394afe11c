/** Draws the commands typed in the console's shell and their output as rows, with scrolling. */

import {
  measureTextWidth,
  sanitizeUntrustedText,
  wrapTextByGrapheme,
  wrapTextByWord,
  wrapWithHangingIndent,
} from '../../base/text/cell-width.ts';
import { computeViewArea } from '../drawing/area.ts';
import { createTextSpan, type TerminalRow, type TerminalTextStyle } from '../drawing/rows.ts';
import { type TerminalGlyphs, UTF8_GLYPHS } from '../drawing/theme.ts';
import type { ConsoleShellTranscriptEntry, ConsoleState } from '../state/state.ts';

/** Maximum number of rows for command output that is a single value. In longer output, each line takes one row. */
const VALUE_ROWS = 12;
/**
 * Number of rows for the shell's title and prompt. One more row below the prompt is always reserved, so that nothing moves while
 * the user types.
 */
const FRAME_ROWS = 2;

/**
 * Returns how many rows of earlier commands and output fit in a shell of this height. `below`: number of rows under the prompt.
 */
export function consoleShellTranscriptHeight(height: number, below: number): number {
  return Math.max(0, height - FRAME_ROWS - Math.max(1, below));
}

export function renderConsoleShellTranscript(
  { transcript }: Pick<ConsoleState, 'transcript'>,
  width: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  return transcript.flatMap((entry) => entryRows(entry, width, glyphs));
}

/** Scrolls the shell's output back by `rows`, or forward if negative, but not beyond its ends. */
export function scrollConsoleShellTranscript(state: ConsoleState, rows: number): ConsoleState {
  const area = computeViewArea(state);
  const room = consoleShellTranscriptHeight(area.height, 0);
  const most = Math.max(0, renderConsoleShellTranscript(state, area.width, UTF8_GLYPHS).length - room);
  const from = Math.min(most, state.transcriptTop);
  return { ...state, transcriptTop: Math.max(0, Math.min(most, from + rows)) };
}

/**
 * Returns the number of rows by which a page key scrolls the shell's output: one less than visible, so that consecutive pages
 * overlap.
 */
export function consoleShellTranscriptPageRows(state: ConsoleState): number {
  return Math.max(1, consoleShellTranscriptHeight(computeViewArea(state).height, 0) - 1);
}

function entryRows(entry: ConsoleShellTranscriptEntry, width: number, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  const said: TerminalRow = [
    createTextSpan(entry.prompt, 'dim'),
    createTextSpan(sanitizeUntrustedText(entry.line, width), 'bold'),
  ];
  const soFar = (entry.soFar ?? []).map((line): TerminalRow => [createTextSpan(sanitizeUntrustedText(line, width))]);
  if (entry.result === null) return [said, ...soFar, [createTextSpan(` ${glyphs.ellipsis} running, Ctrl-C stops it`, 'dim')]];
  const style: TerminalTextStyle = entry.result.exit === 0 ? 'plain' : entry.result.exit === 3 ? 'warn' : 'bad';
  const told = resultLines(entry.result, width, glyphs);
  const lines = told.map((line): TerminalRow => [createTextSpan(sanitizeUntrustedText(line, width), style)]);
  const all = [said, ...soFar, ...lines];
  return entry.result.trailer === ''
    ? all
    : [...all, [createTextSpan(sanitizeUntrustedText(entry.result.trailer, width), 'dim')]];
}

function resultLines(
  { lines, prose }: NonNullable<ConsoleShellTranscriptEntry['result']>,
  width: number,
  glyphs: TerminalGlyphs,
): readonly string[] {
  if (prose === true)
    return lines.flatMap((line) => wrapWithHangingIndent(sanitizeUntrustedText(line, width * 8), width, glyphs.ellipsis));
  const [only = '', ...others] = lines;
  if (others.length > 0 || only.length <= width) return lines;
  const said = sanitizeUntrustedText(only, width * 4);
  if (said.split(' ').every((word) => measureTextWidth(word) <= width) && measureTextWidth(said) <= width * 3)
    return wrapTextByWord(said, width, glyphs.ellipsis);
  const rows = wrapTextByGrapheme(sanitizeUntrustedText(only, width * (VALUE_ROWS + 1)), width, VALUE_ROWS + 1);
  return rows.length <= VALUE_ROWS ? rows : [...rows.slice(0, VALUE_ROWS), glyphs.ellipsis];
}
