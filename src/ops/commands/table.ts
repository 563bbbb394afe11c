/** Formats command results as tables, with one row per item and one column per field. */
import stringWidth from 'string-width';
import { escapeForTerminal } from '../../base/safe.ts';
import { truncateGraphemes } from '../../base/text/graphemes.ts';
import type { CommandResultTable } from './command.ts';

/** Maximum width of a table cell in terminal cells. Longer text is cut, with a mark that shows it. */
const MAX_CELLS = 60;

export function formatResultTable({ columns, rows }: CommandResultTable): readonly string[] {
  const all = [columns, ...rows].map((row) => row.map((text) => truncateGraphemes(escapeForTerminal(text), MAX_CELLS, '…')));
  const widths = columns.map((_, i) => all.reduce((max, row) => Math.max(max, stringWidth(row[i] ?? '')), 0));
  const drawn = all.map((row) =>
    row
      .map((text, i) => {
        const padding = ' '.repeat(Math.max(0, (widths[i] ?? 0) - stringWidth(text)));
        return isNumber(rows, i) ? padding + text : text + padding;
      })
      .join('  ')
      .trimEnd(),
  );
  const [head = '', ...others] = drawn;
  return [head, widths.map((width) => '-'.repeat(width)).join('  '), ...others];
}

function isNumber(rows: CommandResultTable['rows'], column: number): boolean {
  return rows.length > 0 && rows.every((row) => /^-?\d*$/.test(row[column] ?? ''));
}
