const BAR_CELLS = 24;

export function renderProgressBar(part: number, cells: number = BAR_CELLS): string {
  const full = Math.round(Math.min(1, Math.max(0, part)) * cells);
  return `[${'#'.repeat(full)}${'.'.repeat(cells - full)}]`;
}
