import { parseTsvRow } from '../../../base/text/tsv.ts';
import { type Cells, type TableOptions, type TableSample, TOP_ROWS } from './header.ts';
import { findEscapeProblem, type Sample } from './items.ts';
import { firstLines, type LineParser } from './lines.ts';
import { remarkIf } from './remarks.ts';
import { isEmptyRow, MAX_CELLS, Table } from './table.ts';

function split(line: string, raw: boolean): Cells {
  const cells = line.split('\t', MAX_CELLS + 1);
  return raw || cells.length > MAX_CELLS || !line.includes('\\') ? cells : parseTsvRow(line);
}

export function sampleTsv(sample: Sample, raw: boolean): TableSample {
  const rows = firstLines(sample, TOP_ROWS).map((text, i) => ({
    cells: split(text, raw || findEscapeProblem(text) !== null),
    line: i + 1,
  }));
  return { format: 'tsv', rows: rows.filter(({ cells }) => !isEmptyRow(cells)) };
}

export function tsvParser(sample: TableSample, options: TableOptions, raw: boolean): LineParser {
  const table = new Table(sample, options);
  return {
    parse: (line) => {
      const refusal = findEscapeProblem(line);
      if (refusal !== null) return refusal;
      const row = split(line, raw);
      const hasQuotes = row.some((cell) => cell.startsWith('"') && cell.endsWith('"'));
      return table.read(row, [...remarkIf(!raw && /\\[tnr\\]/.test(line), 'escape'), ...remarkIf(hasQuotes, 'quotes')]);
    },
  };
}
