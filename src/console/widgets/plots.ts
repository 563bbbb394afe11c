/** Plots the cluster's metrics over time, with the faults and elections on the time axis. */

import { clamp } from '../../base/numbers.ts';
import { chooseChartMaximum } from '../../base/text/braille.ts';
import { formatByteSize } from '../../base/text/byte-size.ts';
import { formatDurationMs } from '../../base/text/duration.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import type { ClusterEvent } from '../../ops/cluster/driver.ts';
import { isRaftEventOfType } from '../../ops/explain/explanation-context.ts';
import type { Area } from '../drawing/layout.ts';
import { panelTitle } from '../drawing/panel.ts';
import { dim, type Row, type Style, span } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { type MetricsSample, metricSeries } from '../state/metrics.ts';
import type { State } from '../state/state.ts';
import { beside, centre, firstFitting, framePanel } from './box.ts';

interface Plot {
  readonly title: string;
  readonly pick: (sample: MetricsSample) => number | null;
  readonly text: (value: number) => string;
  /** Lower limit for the value at the plot's upper edge, so that small fluctuations do not look large. */
  readonly least: number;
  /** A delay from this value on is remarkable. Outside the Metrics view the scale reaches it, so a healthy value looks low. */
  readonly high?: number;
  /** Rates of work have the colour of the timeline's writes. */
  readonly style?: Style;
  /** A percentile is no amount, and hardly ever falls to 0, so bars would fill the plot. */
  readonly isLine?: true;
  readonly isEstimate?: true;
  /** Why the plot may have no values. */
  readonly none?: string;
}

const LOOP_DELAY: Plot = {
  title: 'REACTION TIME',
  pick: ({ loopMs }) => loopMs,
  text: formatDurationMs,
  least: 5,
  high: 100,
  isLine: true,
};

const PLOTS: readonly Plot[] = [
  {
    title: 'COMMITS PER SECOND',
    pick: ({ commitsPerSecond }) => commitsPerSecond,
    text: (value) => formatWithCommas(value),
    least: 10,
    style: 'good',
  },
  {
    title: 'COMMIT TIME',
    isEstimate: true,
    pick: ({ commitMs }) => commitMs,
    text: formatDurationMs,
    least: 10,
    high: 100,
    none: 'no recent writes',
  },
  { title: 'DISK SYNC TIME', pick: ({ fsyncMs }) => fsyncMs, text: formatDurationMs, least: 2, high: 50, isLine: true },
  LOOP_DELAY,
  { title: 'NOT YET COMMITTED', pick: ({ waiting }) => waiting, text: formatWithCommas, least: 10 },
  { title: 'MEMORY', pick: ({ memoryBytes }) => memoryBytes, text: formatByteSize, least: 1_048_576 },
];

const ETCD_CALLS: Plot = {
  title: 'ETCD CALLS PER SECOND',
  pick: ({ etcdCallsPerSecond = null }) => etcdCallsPerSecond,
  text: (value) => formatWithCommas(value),
  least: 10,
  style: 'good',
};

/** Only as many plots are drawn as fit, so the order counts. One that the engine does not measure is left out. */
export function plotsOf({ metrics: { samples } }: State): readonly Plot[] {
  const all = samples.some((sample) => ETCD_CALLS.pick(sample) !== null) ? PLOTS.toSpliced(1, 0, ETCD_CALLS) : PLOTS;
  return samples.at(-1)?.loopMs === null ? all.filter((plot) => plot !== LOOP_DELAY) : all;
}

/** A frame, the time axis and three rows of bars. */
const FULL_PLOT_ROWS = 6;
/** A frame around one row of bars. */
export const SMALL_PLOT_ROWS = 3;
/** With this many spare rows, the lists do not miss those that the axes take. */
const AMPLE_ROWS = 20;
/** Plots grow once a delay was high in some of the last seconds. A single spike does not move the panels. */
const REMARKABLE = { seconds: 3, of: 20 };
/** From this height on, a grid of plots has a second row. */
const TWO_ROWS_FROM = 16;
const MIN_PLOT_CELLS = 36;
const LABEL_CELLS = 8;
/** The rules and blanks around a title and its remark. */
const TITLE_MARGIN_CELLS = 7;
/** A wide plot gives each second several cells, so that it fills within about this time. */
const MAX_SECONDS = 60;
/** A new console shows only this much time, so that its plots do not begin nearly empty. */
const YOUNG_SECONDS = 15;
/** An idle cluster gets a sample only every few seconds. */
const CURRENT_SECONDS = 5;

/** How many of `spare` rows the plots take from the keys and events. */
export function measurePlots({ metrics, wall }: State, spare: number): number {
  if (spare < SMALL_PLOT_ROWS) return 0;
  if (spare >= AMPLE_ROWS) return FULL_PLOT_ROWS;
  const recent = metrics.samples.filter(({ second }) => second < wall / 1_000 && second >= wall / 1_000 - REMARKABLE.of);
  const high = recent.filter((sample) => PLOTS.some((plot) => isHigh(plot, plot.pick(sample))));
  return high.length >= REMARKABLE.seconds && spare >= FULL_PLOT_ROWS ? FULL_PLOT_ROWS : SMALL_PLOT_ROWS;
}

const isHigh = ({ high = Number.POSITIVE_INFINITY }: Plot, value: number | null = null): boolean =>
  value !== null && value >= high;

/** Fills an area with framed plots. With a single row, the timeline above it stands for the first plot. */
export function drawPlotPanels(state: State, { width, height }: Area, glyphs: Glyphs): readonly Row[] {
  if (height === 0) return [];
  const [columns, rows] = [clamp(Math.floor(width / MIN_PLOT_CELLS), 1, 3), height >= TWO_ROWS_FROM ? 2 : 1];
  const all = plotsOf(state);
  const plots = all.slice(all.length > columns * rows ? 1 : 0);
  const part = (total: number, count: number, i: number): number =>
    Math.floor((total * (i + 1)) / count) - Math.floor((total * i) / count);
  return Array.from({ length: rows }, (_, y) =>
    beside(
      plots.slice(y * columns, (y + 1) * columns).map((plot, x, { length }) => {
        const [wide, high] = [part(width, length, x), part(height, rows, y)];
        return framePanel(
          renderPlot(state, { ...plot, least: plot.high ?? plot.least }, wide - 2, high - 1, glyphs),
          wide,
          high,
          glyphs,
        );
      }),
    ),
  ).flat();
}

/** Draws the plot of one metric: its title, a bar for each second, and the time axis if there is room. */
export function renderPlot(state: State, plot: Plot, width: number, height: number, glyphs: Glyphs): readonly Row[] {
  const hasAxes = height >= SMALL_PLOT_ROWS;
  const cells = Math.max(1, width - (hasAxes ? LABEL_CELLS : 1) - 1);
  const age = state.wall / 1_000 - (state.metrics.samples[0]?.second ?? Number.POSITIVE_INFINITY);
  const perSecond = Math.ceil(cells / (age < YOUNG_SECONDS ? YOUNG_SECONDS : MAX_SECONDS));
  const series = metricSeries(state.metrics, state.wall, Math.ceil(cells / perSecond), plot.pick);
  const known = series.filter((value) => value !== null);
  const top = chooseChartMaximum(series, plot.least);
  const room = Math.max(1, height - 2);
  // An older value would pass for the present one, as the latency does while nothing is committed.
  const last = series.slice(-CURRENT_SECONDS).findLast((value) => value !== null);
  const title = last === undefined ? plot.title : `${plot.title} ${plot.text(last)}`;
  const most = known.length === 0 ? [] : [`max ${plot.text(Math.max(...known))}`];
  const notes = plot.isEstimate ? ['estimated', ...most] : [...most, ...(plot.isLine ? ['99th percentile'] : [])];
  const remark = firstFitting([notes.join(', '), notes[0] ?? ''], width - title.length - TITLE_MARGIN_CELLS);
  const heights = series.map((value) => (value === null ? null : (room * value) / top));
  const area = Array.from({ length: room }, (_, y): Row => {
    const bars = (plot.isLine ? drawLine : drawBars)(heights, room - 1 - y, perSecond, glyphs);
    const bottom = y === room - 1 ? '0' : '';
    const mark = y === 0 ? plot.text(top) : bottom;
    const body = known.length === 0 && y === room >> 1 ? dim(centre(plot.none ?? 'no data yet', cells, glyphs)) : null;
    return [
      dim(hasAxes ? `${mark.padStart(LABEL_CELLS - 1)} ` : ' '),
      body ?? span(bars.join('').slice(-cells), isHigh(plot, last) ? 'warn' : (plot.style ?? 'plot')),
    ];
  });
  return [
    panelTitle(title, width, glyphs, [dim(remark)]),
    ...area,
    ...(hasAxes ? [axisRow(state, cells, perSecond, glyphs)] : []),
  ];
}

/** The values in rows, one for each second. Null for a second without a value. */
type Heights = readonly (number | null)[];

/** The cells of each second in one row, which counts from the bottom. The value 0 has the lowest bar. */
function drawBars(heights: Heights, row: number, perSecond: number, { bars }: Glyphs): readonly string[] {
  const eighths = heights.map((height) => (height === null ? 0 : Math.max(1, Math.ceil(8 * height))));
  return eighths.map((count) => (bars[clamp(count - 8 * row, 0, 8)] ?? ' ').repeat(perSecond));
}

/** Like `drawBars`, but only their upper edge. A jump over whole rows is joined by a vertical line. */
function drawLine(heights: Heights, row: number, perSecond: number, { levels, vertical }: Glyphs): readonly string[] {
  const steps = heights.map((height) => (height === null ? null : Math.max(1, Math.ceil(levels.length * height)) - 1));
  const rowOf = (step: number): number => Math.floor(step / levels.length);
  return steps.map((step, i) => {
    if (step === null) return ' '.repeat(perSecond);
    if (rowOf(step) === row) return (levels[step % levels.length] ?? ' ').repeat(perSecond);
    const isCrossed = (rowOf(step) - row) * (rowOf(steps[i - 1] ?? step) - row) < 0;
    return (isCrossed ? vertical : '').padEnd(perSecond);
  });
}

/** Draws the time axis under a plot, with marks for injected faults (`!`), healed faults (`+`) and elections. */
function axisRow(state: State, cells: number, perSecond: number, glyphs: Glyphs): Row {
  const last = Math.floor(state.wall / 1_000) - 1;
  const marks = new Map<number, readonly [string, Style]>();
  for (const event of state.events.items) {
    const mark = markOf(event, glyphs);
    // An event of the present second has no column yet, and takes the last.
    const ago = Math.max(0, last - Math.floor(event.time / 1_000));
    const cell = cells - 1 - ago * perSecond;
    // If two events share a cell of the plot's time axis, an injected fault takes precedence.
    if (mark !== null && cell >= 0 && marks.get(cell)?.[0] !== '!') marks.set(cell, mark);
  }
  const line: Row = Array.from({ length: cells }, (_, x) => {
    const [glyph, style] = marks.get(x) ?? [glyphs.horizontal, 'dim'];
    return span(glyph, style);
  });
  return [dim(`${`-${Math.ceil(cells / perSecond)}s`.padStart(LABEL_CELLS - 1)} `), ...line];
}

function markOf(event: ClusterEvent, glyphs: Glyphs): readonly [string, Style] | null {
  if (event.kind === 'fault' || (event.kind === 'command' && event.fault !== null))
    return event.severity === 'warn' || event.kind === 'command' ? ['!', 'warn'] : ['+', 'good'];
  return isRaftEventOfType(event, 'role') && event.raft.role === 'leader' ? [glyphs.leader, 'leader'] : null;
}
