/**
 * Draws areas under a curve with Braille characters, each two values wide and four steps high
 * (Unicode 15, chapter 21.1).
 */

import { clamp } from '../numbers.ts';

/** Bits of the dots in the left and the right column of a Braille character, from the bottom up. */
const LEFT = [0x40, 0x04, 0x02, 0x01];
const RIGHT = [0x80, 0x20, 0x10, 0x08];
const BASE = 0x2800;

/** Each character shows two values; null leaves a gap. `top` is the value at the upper edge. */
export function drawBrailleChart(
  values: readonly (number | null)[],
  rows: number,
  top: number,
): readonly string[] {
  const heights = values.map((value) => heightOf(value, rows * 4, top));
  return Array.from({ length: rows }, (_, y) => {
    const below = (rows - 1 - y) * 4;
    let line = '';
    for (let x = 0; x < heights.length; x += 2) {
      const dots =
        column(LEFT, (heights[x] ?? 0) - below) | column(RIGHT, (heights[x + 1] ?? 0) - below);
      line += dots === 0 ? ' ' : String.fromCodePoint(BASE + dots);
    }
    return line;
  });
}

/**
 * For terminals without Braille: one value per cell, with `.` for half a cell at the top of a
 * column.
 */
export function drawAsciiChart(
  values: readonly (number | null)[],
  rows: number,
  top: number,
): readonly string[] {
  const heights = values.map((value) => heightOf(value, rows * 2, top));
  return Array.from({ length: rows }, (_, y) => {
    const below = (rows - 1 - y) * 2;
    return heights.map((height) => asciiCell(height - below)).join('');
  });
}

/**
 * Returns the height of a chart's value in steps; any value above zero has at least one, so that it
 * is visible.
 */
function heightOf(value: number | null, steps: number, top: number): number {
  if (value === null || value <= 0 || top <= 0) return 0;
  return clamp(Math.round((value / top) * steps), 1, steps);
}

function column(dots: readonly number[], height: number): number {
  return dots.slice(0, clamp(height, 0, 4)).reduce((sum, dot) => sum | dot, 0);
}

/**
 * Returns a round number for the upper edge of a chart, at or above the highest value: 1, 2 or 5
 * times a power of ten.
 */
export function chooseChartMaximum(values: readonly (number | null)[], min: number): number {
  const highest = Math.max(min, ...values.map((value) => value ?? 0));
  const power = 10 ** Math.floor(Math.log10(highest));
  return [1, 2, 5, 10].map((step) => step * power).find((step) => step >= highest) ?? highest;
}

function asciiCell(filledHalves: number): string {
  if (filledHalves >= 2) return '#';
  return filledHalves === 1 ? '.' : ' ';
}
