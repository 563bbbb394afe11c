import { parseTsvRow } from '../../../base/text/tsv.ts';
import {
  type Cells,
  countComments,
  type TableOptions,
  type TableSample,
  TOP_ROWS,
} from './header.ts';
import { findEscapeProblem, type Sample } from './items.ts';
import { firstLines, type LineParser } from './lines.ts';
import { remarkIf } from './remarks.ts';
import { isEmptyRow, MAX_CELLS, Table } from './table.ts';

const MAX_COMMENT_LINES = 200;

function split(line: string, raw: boolean): Cells {
  const cells = line.split('\t', MAX_CELLS + 1);
  return raw || cells.length > MAX_CELLS || !line.includes('\\') ? cells : parseTsvRow(line);
}

export function sampleTsv(sample: Sample, raw: boolean): TableSample {
  const rows = firstLines(sample, MAX_COMMENT_LINES + TOP_ROWS).map((text, i) => ({
    cells: split(text, raw || findEscapeProblem(text) !== null),
    line: i + 1,
  }));
  const filled = rows.filter(({ cells }) => !isEmptyRow(cells));
  const lastComment = filled[countComments(filled) - 1]?.line ?? 0;
  return { format: 'tsv', rows: filled.filter(({ line }) => line <= lastComment + TOP_ROWS) };
}

export function tsvParser(sample: TableSample, options: TableOptions, raw: boolean): LineParser {
  const table = new Table(sample, options);
  return {
    parse: (line) => {
      const refusal = findEscapeProblem(line);
      if (refusal !== null) return refusal;
      const row = split(line, raw);
      const hasQuotes = row.some((cell) => cell.startsWith('"') && cell.endsWith('"'));
      return table.read(row, [
        ...remarkIf(!raw && /\\[tnr\\]/.test(line), 'escape'),
        ...remarkIf(hasQuotes, 'quotes'),
      ]);
    },
  };
}
