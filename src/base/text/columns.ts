import { clamp } from '../numbers.ts';

export function alignTextColumns(rows: readonly (readonly string[])[], right: readonly number[] = []): readonly string[] {
  const widths = (rows[0] ?? []).map((_, i) => Math.max(...rows.map((row) => row[i]?.length ?? 0)));
  return rows.map((row) =>
    row
      .map((cell, i) => (right.includes(i) ? cell.padStart(widths[i] ?? 0) : cell.padEnd(widths[i] ?? 0)))
      .join('  ')
      .trimEnd(),
  );
}

const BAR_CELLS = 24;

export function renderProgressBar(part: number, cells: number = BAR_CELLS): string {
  const full = Math.round(clamp(part, 0, 1) * cells);
  return `[${'#'.repeat(full)}${'.'.repeat(cells - full)}]`;
}
