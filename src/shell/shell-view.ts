/** Formats the prompt, the command line and the results of the interactive shell. Pure functions. */
import stringWidth from 'string-width';
import { escapeForTerminal } from '../base/safe.ts';
import {
  splitGraphemes,
  takePiecesOfWidth,
  wrapWithHangingIndent,
} from '../base/text/cell-width.ts';
import type { ClusterStatus } from '../cluster/driver.ts';
import type { CommandResult } from '../commands/command.ts';
import { stopsScript } from '../commands/failure.ts';
import { formatForTerminal } from '../commands/render-result.ts';
import { formatLines, styleDimText } from '../commands/terminal/print.ts';
import { hasNoMatch, type LineEditorState } from './line-editor.ts';

/**
 * The shell's prompt with the cluster and its leader: `demo n1*> `, `demo (no leader)> `,
 * `demo (no node runs)> `.
 */
export function formatClusterPrompt(status: ClusterStatus): string {
  const name = escapeForTerminal(status.name);
  if (status.nodes.every((node) => node.state === 'down' && node.unknown === undefined)) {
    return `${name} (no node runs)> `;
  }
  return status.leader === null ? `${name} (no leader)> ` : `${name} ${status.leader}*> `;
}

export function formatHistorySearchPrompt(search: NonNullable<LineEditorState['search']>): string {
  const failed = hasNoMatch(search) ? 'no match: ' : '';
  return `(${failed}search "${escapeForTerminal(search.query)}") `;
}

/**
 * Formats the dimmed text after the shell's cursor: the rest of a line from the history, which the
 * right arrow accepts, and the command's remaining parameters, in brackets if both appear, limited
 * to `cells`.
 */
export function formatInlineSuggestion(
  line: string,
  suggestion: string,
  hint: string,
  cells: number,
): string {
  if (suggestion === '') {
    return fitStart(hint === '' || /\s$/.test(line) ? hint : ` ${hint}`, cells);
  }

  const words = [hint, hint.replace(/ ?\[--.*$/, '')].map((text) => `${suggestion}  (${text})`);
  const fitting = words.find(
    (text) => !text.endsWith('()') && stringWidth(escapeForTerminal(text)) <= cells,
  );
  return fitStart(fitting ?? suggestion, cells);
}

/**
 * Each character is escaped by itself, so that the edge of the line never cuts an escape sequence
 * in two.
 */
function fitStart(text: string, cells: number): string {
  const graphemes = splitGraphemes(text.slice(0, Math.max(0, cells) * 4));
  return takePiecesOfWidth(graphemes.map(escapeForTerminal), cells).join('');
}

/** A failure is red, and an answer such as "no such key" is yellow, as in the console. */
function styleResultLine(line: string, result: CommandResult, color: boolean): string {
  if (!color || result.exit === 0) return line;
  return `\x1b[${stopsScript(result) ? '1;31' : '33'}m${line}\x1b[0m`;
}

/** With `isPart`, there are more words than these, and their number is unknown. */
export function arrangeWordsInColumns(
  words: readonly string[],
  cells: number,
  maxRows: number,
  isPart = false,
): readonly string[] {
  const shown = words.map(escapeForTerminal);
  const width = Math.max(1, ...shown.map((word) => stringWidth(word))) + 2;
  const perRow = Math.max(1, Math.floor(cells / width));
  const rows: string[] = [];
  for (let i = 0; i < shown.length && rows.length < maxRows; i += perRow) {
    const row = shown
      .slice(i, i + perRow)
      .map((word) => word + ' '.repeat(Math.max(0, width - stringWidth(word))));
    rows.push(row.join('').trimEnd());
  }

  if (isPart) return [...rows, 'and more'];
  const left = shown.length - maxRows * perRow;
  return left > 0 ? [...rows, `and ${left} more`] : rows;
}

/** The text of a command's result on a screen that is `cells` wide. */
export function formatShellResult(result: CommandResult, cells: number, color: boolean): string {
  const text = result.showsChanges
    ? formatLines(result, color)
    : formatAnswer(result, cells, color);
  if (result.trailer === undefined) return text;
  return text + styleDimText(`${escapeForTerminal(result.trailer)}\n`, color);
}

function formatAnswer(result: CommandResult, cells: number, color: boolean): string {
  // The terminal wraps a line with a word wider than the screen, so that it can be copied whole.
  const breaks = (line: string): boolean =>
    result.prose === true && line.split(' ').every((word) => stringWidth(word) <= cells);
  const lines = formatForTerminal(result).flatMap((line) =>
    breaks(line) ? wrapWithHangingIndent(line, cells, '') : [line],
  );

  return lines.map((line) => `${styleResultLine(line, result, color)}\n`).join('');
}
