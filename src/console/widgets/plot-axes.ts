/** Places a plot's values on its two axes, and marks the faults and elections on the time axis. */

import { chooseChartMaximum } from '../../base/text/braille.ts';
import type { ClusterEvent } from '../../cluster/driver.ts';
import { isRaftEventOfType } from '../../explain/explanation-context.ts';
import { dim, type Row, type Span, type Style, span } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { type MetricsSample, metricSeries } from '../state/metrics.ts';
import type { State } from '../state/state.ts';
import { drawBarCell, findUsualPeak } from './bars.ts';
import { isHigh, type Plot, pointOf } from './plot-list.ts';

/** A wide plot gives each second several cells, so that it fills within about this time. */
const MAX_SECONDS = 60;
/** A new console shows only this much time, so that its plots do not begin nearly empty. */
const YOUNG_SECONDS = 15;
/**
 * An idle cluster gets a sample only every few seconds. An older one would pass for the present.
 */
export const CURRENT_SECONDS = 5;
/**
 * Earlier trouble that was this many times worse goes off the scale, so that it does not hide the
 * present one.
 */
const OUTDATED_FACTOR = 4;

export interface PlotAxes {
  readonly plot: Plot;
  readonly cells: number;
  readonly cellsPerSecond: number;
  /** One for each second that fits, oldest first. */
  readonly samples: readonly (MetricsSample | null)[];
  /** The value at the upper edge. */
  readonly top: number;
}

export function planAxes({ metrics, wall }: State, plot: Plot, cells: number): PlotAxes {
  const age = wall / 1_000 - (metrics.samples[0]?.second ?? Number.POSITIVE_INFINITY);
  const cellsPerSecond = Math.ceil(cells / (age < YOUNG_SECONDS ? YOUNG_SECONDS : MAX_SECONDS));
  const samples = metricSeries(
    metrics,
    wall,
    Math.ceil(cells / cellsPerSecond),
    (sample) => sample,
  );

  const values = samples.map((sample) => (sample && pointOf(plot, sample)?.value) ?? null);
  const usual = findUsualPeak(values);
  const current = findUsualPeak(values.slice(-CURRENT_SECONDS));
  const peak = isHigh(plot, current) && usual > OUTDATED_FACTOR * current ? current : usual;
  return { plot, cells, cellsPerSecond, samples, top: chooseChartMaximum([peak], plot.least) };
}

/** Draws a bar for each second, from the top row down. A second without a value stays blank. */
export function drawBars(
  axes: PlotAxes,
  values: readonly (number | null)[],
  rows: number,
  glyphs: Glyphs,
): readonly Row[] {
  const { plot, cells, cellsPerSecond, top } = axes;
  const oldestCells = cells - (values.length - 1) * cellsPerSecond;
  return Array.from({ length: rows }, (_, y) => {
    const runs: { text: string; readonly style: Style }[] = [];
    for (const [i, value] of values.entries()) {
      const cell = value === null ? ' ' : drawBarCell(value / top, rows - 1 - y, rows, glyphs);
      const text = cell.repeat(i === 0 ? oldestCells : cellsPerSecond);
      const run = runs.at(-1);
      const style = isHigh(plot, value) ? 'warn' : (plot.style ?? 'plot');
      if (run?.style === style) run.text += text;
      else runs.push({ text, style });
    }
    return runs.map(({ text, style }) => span(text, style));
  });
}

/** Draws the time axis under a plot whose bars begin after `labelCells`. */
export function drawTimeAxis(
  state: State,
  { cells, cellsPerSecond, samples }: PlotAxes,
  labelCells: number,
  glyphs: Glyphs,
): Row {
  const last = Math.floor(state.wall / 1_000) - 1;
  const marks = new Map<number, Span>();
  for (const event of state.events.items) {
    const mark = markOf(event, glyphs);
    // An event of the present second has no column yet, and takes the last.
    const ago = Math.max(0, last - Math.floor(event.time / 1_000));
    const cell = cells - 1 - ago * cellsPerSecond;
    // If two events share a cell of the plot's time axis, an injected fault takes precedence.
    if (mark !== null && cell >= 0 && marks.get(cell) !== FAULT_MARK) marks.set(cell, mark);
  }

  const line = Array.from({ length: cells }, (_, x) => marks.get(x) ?? dim(glyphs.horizontal));
  return [dim(`-${samples.length}s `.padStart(labelCells)), ...line];
}

const FAULT_MARK = span('!', 'warn');
const HEAL_MARK = span('+', 'good');

export const drawMarksLegend = (glyphs: Glyphs): Row => [
  FAULT_MARK,
  dim(' fault  '),
  HEAL_MARK,
  dim(' healed  '),
  span(glyphs.leader, 'leader'),
  dim(' election'),
];

function markOf(event: ClusterEvent, glyphs: Glyphs): Span | null {
  if (event.kind === 'fault' || (event.kind === 'command' && event.fault !== null)) {
    return event.severity === 'warn' || event.kind === 'command' ? FAULT_MARK : HEAL_MARK;
  }
  return isRaftEventOfType(event, 'role') && event.raft.role === 'leader'
    ? span(glyphs.leader, 'leader')
    : null;
}
