/** Formats command results as tables, with one row per item and one column per field. */

import { escapeForTerminal } from '../base/safe.ts';
import { type FittedText, fitGraphemes } from '../base/text/graphemes.ts';
import type { CommandResultTable } from './command.ts';

/**
 * Maximum width of a table cell in terminal cells. Longer text is cut, with a mark that shows it.
 */
const MAX_CELLS = 60;

export function formatResultTable({ columns, rows }: CommandResultTable): readonly string[] {
  const all = [columns, ...rows].map((row) =>
    row.map((text) => fitGraphemes(escapeForTerminal(text), MAX_CELLS, '…')),
  );
  const widths = columns.map((_, column) =>
    all.reduce((widest, row) => Math.max(widest, row[column]?.cells ?? 0), 0),
  );
  const isRightAligned = columns.map((_, column) => isNumber(rows, column));
  const pad = ({ text, cells }: FittedText, column: number): string => {
    const padding = ' '.repeat((widths[column] ?? cells) - cells);
    return isRightAligned[column] ? padding + text : text + padding;
  };

  const rule = widths.map((width) => '-'.repeat(width)).join('  ');
  return all.map((row) => row.map(pad).join('  ').trimEnd()).toSpliced(1, 0, rule);
}

function isNumber(rows: CommandResultTable['rows'], column: number): boolean {
  return rows.length > 0 && rows.every((row) => /^-?\d*$/.test(row[column] ?? ''));
}
