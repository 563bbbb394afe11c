/** The bars of the plots and of the timeline, and their scale. */

import { clamp } from '../../base/numbers.ts';
import type { Glyphs } from '../drawing/theme.ts';

/**
 * A burst lasts at most this many seconds, and is more than `BURST_FACTOR` times as high as all
 * other seconds.
 */
const BURST_SECONDS = 3;
const BURST_FACTOR = 2;

/**
 * The highest of some values, one for each second. A burst is left out, because it would flatten
 * all other bars.
 */
export function findUsualPeak(values: readonly (number | null)[]): number {
  const sorted = values.flatMap((value) => (value ? [value] : [])).sort((a, b) => b - a);
  const usual = sorted[Math.min(BURST_SECONDS, (sorted.length - 1) >> 1)] ?? 0;
  return sorted.find((value) => value <= BURST_FACTOR * usual) ?? 0;
}

/**
 * One cell of a bar that fills `share` of `rows` rows. `row` counts from the bottom, and 0 has the
 * lowest bar. A full bar leaves an eighth of a row free, so that it does not merge with a bar above
 * it.
 */
export function drawBarCell(
  share: number,
  row: number,
  rows: number,
  { bars, offScale }: Glyphs,
): string {
  if (share > 1 && row === rows - 1) return offScale;
  return bars[clamp(clamp(Math.ceil(8 * rows * share), 1, 8 * rows - 1) - 8 * row, 0, 8)] ?? ' ';
}
