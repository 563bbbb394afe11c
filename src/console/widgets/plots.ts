/** Plots the cluster's metrics over time, with the faults and elections on the time axis. */

import { chooseChartMaximum, drawAsciiChart, drawBrailleChart } from '../../base/text/braille.ts';
import { formatByteSize } from '../../base/text/byte-size.ts';
import { formatDurationMs } from '../../base/text/duration.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import type { ClusterEvent } from '../../ops/cluster/driver.ts';
import { isRaftEventOfType } from '../../ops/explain/explanation-context.ts';
import type { Area } from '../drawing/layout.ts';
import { panelTitle } from '../drawing/panel.ts';
import { dim, fitRows, type Row, type Style, span } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { type MetricsSample, metricSeries } from '../state/metrics.ts';
import type { State } from '../state/state.ts';

interface Plot {
  readonly title: string;
  readonly pick: (sample: MetricsSample) => number | null;
  readonly text: (value: number) => string;
  /** Lower limit for the value at the plot's upper edge, so that small fluctuations do not look large. */
  readonly least: number;
}

const PLOTS: readonly Plot[] = [
  {
    title: 'COMMITS/S',
    pick: ({ commitsPerSecond }) => commitsPerSecond,
    text: (value) => formatWithCommas(value),
    least: 10,
  },
  { title: 'COMMIT LATENCY (EST)', pick: ({ commitMs }) => commitMs, text: formatDurationMs, least: 10 },
  { title: 'FSYNC P99', pick: ({ fsyncMs }) => fsyncMs, text: formatDurationMs, least: 10 },
  { title: 'LOOP DELAY P99', pick: ({ loopMs }) => loopMs, text: formatDurationMs, least: 10 },
  { title: 'NOT YET COMMITTED', pick: ({ waiting }) => waiting, text: formatWithCommas, least: 10 },
  { title: 'MEMORY', pick: ({ memoryBytes }) => memoryBytes, text: formatByteSize, least: 1_048_576 },
];

const ETCD_CALLS: Plot = {
  title: 'ETCD API CALLS/S',
  pick: ({ etcdCallsPerSecond = null }) => etcdCallsPerSecond,
  text: (value) => formatWithCommas(value),
  least: 10,
};

/** Only as many plots are drawn as fit, so the order counts. */
export function plotsOf({ metrics }: State): readonly Plot[] {
  return metrics.samples.some((sample) => ETCD_CALLS.pick(sample) !== null) ? PLOTS.toSpliced(1, 0, ETCD_CALLS) : PLOTS;
}

const MIN_ROWS = 7;
/** An idle cluster gets a sample only every few seconds. */
const CURRENT_SECONDS = 5;

const MAX_IN_COLUMN = 4;

/** Draws plots of the first metrics below each other in a column, as many as fit. */
export function renderPlotColumn(state: State, { width, height }: Area, glyphs: Glyphs): readonly Row[] {
  const count = Math.min(MAX_IN_COLUMN, Math.floor(height / MIN_ROWS));
  const tall = Math.floor(height / Math.max(1, count));
  // The timeline beside them has the rate.
  return plotsOf(state)
    .slice(1, count + 1)
    .flatMap((plot) => fitRows(renderPlot(state, plot, width, tall, glyphs), tall));
}

/** Draws the plot of one metric: its title, the area under the curve, and the time axis. */
export function renderPlot(state: State, plot: Plot, width: number, height: number, glyphs: Glyphs): readonly Row[] {
  const perCell = glyphs.braille ? 2 : 1;
  const label = 8;
  const cells = Math.max(1, width - label - 1);
  const series = metricSeries(state.metrics, state.wall, cells * perCell, plot.pick);
  const known = series.filter((value) => value !== null);
  const top = chooseChartMaximum(series, plot.least);
  const draw = glyphs.braille ? drawBrailleChart : drawAsciiChart;
  const room = Math.max(1, height - 2);
  // An older value would pass for the present one, as the latency does while nothing is committed.
  const last = series.slice(-CURRENT_SECONDS).findLast((value) => value !== null);
  const title = last === undefined ? plot.title : `${plot.title} ${plot.text(last)}`;
  const most = known.length === 0 ? [] : [dim(`max ${plot.text(Math.max(...known))}`)];
  const area = draw(series, room, top).map((line, y): Row => {
    const mark = y === 0 ? plot.text(top) : y === room - 1 ? '0' : '';
    return [dim(`${mark.padStart(label - 1)} `), span(line)];
  });
  return [panelTitle(title, width, glyphs, most), ...area, axisRow(state, cells, perCell, label, glyphs)];
}

/** Draws the time axis under a plot, with marks for injected faults (`!`), healed faults (`+`) and elections. */
function axisRow(state: State, cells: number, perCell: number, label: number, glyphs: Glyphs): Row {
  const last = Math.floor(state.wall / 1_000) - 1;
  const marks = new Map<number, readonly [string, Style]>();
  for (const event of state.events.items) {
    const mark = markOf(event, glyphs);
    // An event of the present second has no column yet, and takes the last.
    const ago = Math.max(0, last - Math.floor(event.time / 1_000));
    const cell = cells - 1 - Math.floor(ago / perCell);
    // If two events share a cell of the plot's time axis, an injected fault takes precedence.
    if (mark !== null && cell >= 0 && marks.get(cell)?.[0] !== '!') marks.set(cell, mark);
  }
  const line: Row = Array.from({ length: cells }, (_, x) => {
    const [glyph, style] = marks.get(x) ?? [glyphs.horizontal, 'dim'];
    return span(glyph, style);
  });
  return [dim(`${`-${cells * perCell}s`.padStart(label - 1)} `), ...line];
}

function markOf(event: ClusterEvent, glyphs: Glyphs): readonly [string, Style] | null {
  if (event.kind === 'fault' || (event.kind === 'command' && event.fault !== null))
    return event.severity === 'warn' || event.kind === 'command' ? ['!', 'warn'] : ['+', 'good'];
  return isRaftEventOfType(event, 'role') && event.raft.role === 'leader' ? [glyphs.leader, 'leader'] : null;
}
