import { clamp } from '../numbers.ts';

type Rows = readonly (readonly string[])[];
type Measure = (text: string) => number;

const lengthOf: Measure = (text) => text.length;

export function measureColumns(rows: Rows, measure = lengthOf): readonly number[] {
  return (rows[0] ?? []).map((_, i) =>
    rows.reduce((max, row) => Math.max(max, measure(row[i] ?? '')), 0),
  );
}

/** `right` lists the columns that are aligned to the right. */
export function alignTextColumns(
  rows: Rows,
  right: readonly number[] = [],
  measure = lengthOf,
): readonly string[] {
  const widths = measureColumns(rows, measure);
  const pad = (cell: string, i: number): string => {
    const padding = ' '.repeat(Math.max(0, (widths[i] ?? 0) - measure(cell)));
    return right.includes(i) ? padding + cell : cell + padding;
  };
  return rows.map((row) => row.map(pad).join('  ').trimEnd());
}

const BAR_CELLS = 24;

export function renderProgressBar(part: number, cells: number = BAR_CELLS): string {
  const full = Math.round(clamp(part, 0, 1) * cells);
  return `[${'#'.repeat(full)}${'.'.repeat(cells - full)}]`;
}
