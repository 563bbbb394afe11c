import { parseTsvRow } from '../../../base/text/tsv.ts';
import type { Cells, RowStyle, TableOptions, TableSample } from './header.ts';
import { findEscapeProblem, type Sample } from './items.ts';
import { firstLines, type LineParser } from './lines.ts';
import { remarkIf } from './remarks.ts';
import { isEmptyRow, MAX_CELLS, Table } from './table.ts';

function split(line: string, raw: boolean): Cells {
  const cells = line.split('\t', MAX_CELLS + 1);
  return raw || cells.length > MAX_CELLS || !line.includes('\\') ? cells : parseTsvRow(line);
}

/** A spreadsheet doubles the quotes inside a cell. One with a line end closes on a later line. */
const isQuoted = (cell: string): boolean =>
  cell.startsWith('"') && !cell.slice(1).replaceAll('""', '').slice(0, -1).includes('"');

const styleOf = (row: Cells): RowStyle => (row.some(isQuoted) ? 'quoted' : 'plain');

export function sampleTsv(sample: Sample, raw: boolean): TableSample {
  const rows = firstLines(sample).map((text, i) => {
    const cells = split(text, raw || findEscapeProblem(text) !== null);
    return { cells, line: i + 1, style: styleOf(cells) };
  });
  return { format: 'tsv', rows: rows.filter(({ cells }) => !isEmptyRow(cells)) };
}

export function tsvParser(sample: TableSample, options: TableOptions, raw: boolean): LineParser {
  const table = new Table(sample, options);
  return {
    parse: (line) => {
      const refusal = findEscapeProblem(line);
      if (refusal !== null) return refusal;
      const row = split(line, raw);
      const style = styleOf(row);
      return table.read(row, style, [
        ...remarkIf(!raw && /\\[tnr\\]/.test(line), 'escape'),
        ...remarkIf(style === 'quoted', 'quotes'),
      ]);
    },
  };
}
