/** Draws progress as text: a bar of characters, and counts with separators. */
const BAR_CELLS = 24;

export function renderProgressBar(part: number, cells: number = BAR_CELLS): string {
  const full = Math.round(Math.min(1, Math.max(0, part)) * cells);
  return `[${'#'.repeat(full)}${'.'.repeat(cells - full)}]`;
}

/** Formats a whole number with separators: `12,345`. */
export function formatCount(value: number): string {
  return Math.round(value).toLocaleString('en-US');
}
