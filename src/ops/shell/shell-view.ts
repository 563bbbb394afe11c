/** Formats the prompt and the command line of the interactive shell. Pure functions. */
import stringWidth from 'string-width';
import { escapeForTerminal } from '../../base/safe.ts';
import { splitGraphemes, takePiecesOfWidth } from '../../base/text/cell-width.ts';
import type { ClusterStatus } from '../cluster/driver.ts';
import type { LineEditorState } from './line-editor.ts';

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
  const failed = search.query !== '' && search.found === null ? 'no match: ' : '';
  return `(${failed}search "${escapeForTerminal(search.query)}") `;
}

/**
 * Cuts the line to `cells` columns around the cursor. `cursorCell` is the cursor's column in that
 * part.
 */
export function fitLineAroundCursor(
  text: string,
  cursor: number,
  cells: number,
): { readonly shown: string; readonly cursorCell: number } {
  const before = fitEnd(text.slice(Math.max(0, cursor - cells * 4), cursor), cells - 1);
  const cursorCell = stringWidth(before);
  const after = fitStart(text.slice(cursor, cursor + cells * 4), cells - cursorCell);
  return { shown: before + after, cursorCell };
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
  if (suggestion === '') return hint === '' || /\s$/.test(line) ? hint : ` ${hint}`;
  const words = [hint, hint.replace(/ ?\[--.*$/, '')].map((text) => `${suggestion}  (${text})`);
  return (
    words.find((text) => !text.endsWith('()') && stringWidth(escapeForTerminal(text)) <= cells) ??
    suggestion
  );
}

/**
 * Each character is escaped by itself, so that the edge of the line never cuts an escape sequence
 * in two.
 */
const escapeEach = (text: string): readonly string[] => splitGraphemes(text).map(escapeForTerminal);

const fitStart = (text: string, cells: number): string =>
  takePiecesOfWidth(escapeEach(text), cells).join('');

const fitEnd = (text: string, cells: number): string =>
  takePiecesOfWidth(escapeEach(text).toReversed(), cells).toReversed().join('');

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
