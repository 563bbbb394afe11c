/** Formats command results as tables, with one row per item and one column per field. */

import stringWidth from 'string-width';
import { escapeForTerminal } from '../../base/safe.ts';
import { alignTextColumns, measureColumns } from '../../base/text/columns.ts';
import { truncateGraphemes } from '../../base/text/graphemes.ts';
import type { CommandResultTable } from './command.ts';

/**
 * Maximum width of a table cell in terminal cells. Longer text is cut, with a mark that shows it.
 */
const MAX_CELLS = 60;

export function formatResultTable({ columns, rows }: CommandResultTable): readonly string[] {
  const all = [columns, ...rows].map((row) =>
    row.map((text) => truncateGraphemes(escapeForTerminal(text), MAX_CELLS, '…')),
  );
  const numeric = [...columns.keys()].filter((column) => isNumber(rows, column));
  const rule = measureColumns(all, stringWidth).map((width) => '-'.repeat(width));
  return alignTextColumns(all, numeric, stringWidth).toSpliced(1, 0, rule.join('  '));
}

function isNumber(rows: CommandResultTable['rows'], column: number): boolean {
  return rows.length > 0 && rows.every((row) => /^-?\d*$/.test(row[column] ?? ''));
}
