import { unescapeTsvCell } from '../../../base/text/tsv.ts';
import type { Cells, RowStyle, TableOptions, TableSample } from './header.ts';
import { findEscapeProblem, type Sample } from './items.ts';
import { firstLines, type LineParser } from './lines.ts';
import { remarkIf } from './remarks.ts';
import { isEmptyRow, MAX_CELLS, Table } from './table.ts';

const split = (line: string): Cells => line.split('\t', MAX_CELLS + 1);

/** A spreadsheet doubles the quotes inside a cell. One with a line end closes on a later line. */
const isQuoted = (cell: string): boolean =>
  cell.startsWith('"') && !cell.slice(1).replaceAll('""', '').slice(0, -1).includes('"');

const styleOf = (row: Cells): RowStyle => (row.some(isQuoted) ? 'quoted' : 'plain');

export function sampleTsv(sample: Sample, raw: boolean): TableSample {
  const rows = firstLines(sample).map((text, i) => {
    const cells = findEscapeProblem(text) === null ? split(text) : [];
    return { cells, line: i + 1, style: styleOf(cells) };
  });
  return {
    format: 'tsv',
    rows: rows.filter(({ cells }) => !isEmptyRow(cells)),
    ...(!raw && { decode: unescapeTsvCell }),
  };
}

export function tsvParser(sample: TableSample, options: TableOptions): LineParser {
  const table = new Table(sample, options);
  return {
    parse: (line) => {
      const refusal = findEscapeProblem(line);
      if (refusal !== null) return refusal;
      const row = split(line);
      const style = styleOf(row);
      return table.read(row, style, [
        ...remarkIf(sample.decode !== undefined && /\\[tnr\\]/.test(line), 'escape'),
        ...remarkIf(style === 'quoted', 'quotes'),
      ]);
    },
  };
}
