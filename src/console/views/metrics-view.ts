/** Plots the cluster's metrics over time, with the faults and elections on the time axis. */

import { chooseChartMaximum, drawAsciiChart, drawBrailleChart } from '../../base/text/braille.ts';
import { formatByteSize } from '../../base/text/byte-size.ts';
import { formatDurationMs } from '../../base/text/duration.ts';
import { formatClockTime, formatWithCommas } from '../../base/text/wording.ts';
import type { ClusterEvent } from '../../ops/cluster/driver.ts';
import { isRaftEventOfType } from '../../ops/explain/explanation-context.ts';
import { type ConsoleViewArea, classifyTerminalSize } from '../drawing/layout.ts';
import {
  createTextSpan,
  fitRowsToHeight,
  fitRowToWidth,
  joinPanelsSideBySide,
  type TerminalRow,
  type TerminalTextStyle,
} from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import { type ClusterMetricsSample, extractMetricSeriesFromHistory } from '../state/metrics.ts';
import type { ConsoleState } from '../state/state.ts';
import { renderPanelTitle } from './parts.ts';

interface Plot {
  readonly title: string;
  readonly pick: (sample: ClusterMetricsSample) => number | null;
  readonly text: (value: number) => string;
  /** Lower limit for the value at the plot's upper edge, so that small fluctuations do not look large. */
  readonly least: number;
  readonly style: TerminalTextStyle;
}

const PLOTS: readonly Plot[] = [
  {
    title: 'COMMITS/S',
    pick: ({ commitsPerSecond }) => commitsPerSecond,
    text: (value) => formatWithCommas(value),
    least: 10,
    style: 'good',
  },
  { title: 'COMMIT LATENCY (EST)', pick: ({ commitMs }) => commitMs, text: formatDurationMs, least: 10, style: 'term4' },
  { title: 'FSYNC P99', pick: ({ fsyncMs }) => fsyncMs, text: formatDurationMs, least: 10, style: 'term1' },
  { title: 'LOOP DELAY P99', pick: ({ loopMs }) => loopMs, text: formatDurationMs, least: 10, style: 'term2' },
  { title: 'NOT YET COMMITTED', pick: ({ waiting }) => waiting, text: formatWithCommas, least: 10, style: 'warn' },
  { title: 'MEMORY', pick: ({ memoryBytes }) => memoryBytes, text: formatByteSize, least: 1_048_576, style: 'plain' },
];

const ETCD_CALLS: Plot = {
  title: 'ETCD API CALLS/S',
  pick: ({ etcdCallsPerSecond = null }) => etcdCallsPerSecond,
  text: (value) => formatWithCommas(value),
  least: 10,
  style: 'term3',
};

/** Only as many plots are drawn as fit, so the order counts. */
function plotsOf({ metrics }: ConsoleState): readonly Plot[] {
  return metrics.samples.some((sample) => ETCD_CALLS.pick(sample) !== null) ? PLOTS.toSpliced(1, 0, ETCD_CALLS) : PLOTS;
}

const MIN_ROWS = 7;
const MAX_IN_COLUMN = 2;

export function renderMetricsView(
  state: ConsoleState,
  { width, height }: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const large = classifyTerminalSize(state.size) === 'L';
  const columns = large ? 3 : width >= 76 ? 2 : 1;
  const rows = columns === 1 ? Math.max(1, Math.min(4, Math.floor(height / 5))) : 2;
  const each = Math.floor((width - (columns - 1) * 3) / columns);
  const tall = Math.floor(height / rows);
  return Array.from({ length: rows }, (_, y) => {
    const plots = plotsOf(state).slice(y * columns, (y + 1) * columns);
    const panels = plots.map((plot) => ({ rows: fitRowsToHeight(panel(state, plot, each, tall, glyphs), tall), width: each }));
    return joinPanelsSideBySide(panels, glyphs);
  }).flat();
}

/** Draws plots of the first metrics below each other in a column, as many as fit. */
export function renderMetricsPlotColumn(
  state: ConsoleState,
  { width, height }: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const count = Math.min(MAX_IN_COLUMN, Math.floor(height / MIN_ROWS));
  const tall = Math.floor(height / Math.max(1, count));
  return plotsOf(state)
    .slice(0, count)
    .flatMap((plot) => fitRowsToHeight(panel(state, plot, width, tall, glyphs), tall));
}

/** Draws the plot of one metric: its title, the area under the curve, and the time axis. */
function panel(state: ConsoleState, plot: Plot, width: number, height: number, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  const perCell = glyphs.braille ? 2 : 1;
  const label = 8;
  const cells = Math.max(1, width - label);
  const series = extractMetricSeriesFromHistory(state.metrics, state.wall, cells * perCell, plot.pick);
  const known = series.filter((value) => value !== null);
  const top = chooseChartMaximum(series, plot.least);
  const draw = glyphs.braille ? drawBrailleChart : drawAsciiChart;
  const room = Math.max(1, height - 2);
  const last = known.at(-1);
  const title = last === undefined ? plot.title : `${plot.title} ${plot.text(last)}`;
  const most = known.length === 0 ? [] : [createTextSpan(`max ${plot.text(Math.max(...known))}`, 'dim')];
  const area = draw(series, room, top).map((line, y): TerminalRow => {
    const mark = y === 0 ? plot.text(top) : y === room - 1 ? '0' : '';
    return [createTextSpan(`${mark.padStart(label - 1)} `, 'dim'), createTextSpan(line, plot.style)];
  });
  return [renderPanelTitle(title, width, glyphs, most), ...area, axisRow(state, cells, perCell, label, width, glyphs)];
}

/**
 * Draws the time axis under a plot. It marks where faults were injected (`!`) and healed (`+`), and where a leader was elected.
 */
function axisRow(
  state: ConsoleState,
  cells: number,
  perCell: number,
  label: number,
  width: number,
  glyphs: TerminalGlyphs,
): TerminalRow {
  const last = Math.floor(state.wall / 1_000) - 1;
  const marks = new Map<number, readonly [string, TerminalTextStyle]>();
  for (const event of state.events.items) {
    const mark = markOf(event, glyphs);
    const ago = last - Math.floor(event.time / 1_000);
    const cell = cells - 1 - Math.floor(ago / perCell);
    // If two events share a cell of the plot's time axis, an injected fault takes precedence.
    if (mark !== null && ago >= 0 && cell >= 0 && marks.get(cell)?.[0] !== '!') marks.set(cell, mark);
  }
  const line: TerminalRow = Array.from({ length: cells }, (_, x) => {
    const [glyph, style] = marks.get(x) ?? [glyphs.horizontal, 'dim'];
    return createTextSpan(glyph, style);
  });
  const clock = formatClockTime(state.wall, false);
  const old = `-${cells * perCell}s`;
  return fitRowToWidth(
    [
      createTextSpan(`${(width >= 60 ? old : '').padStart(label - 1)} `, 'dim'),
      ...line.slice(0, cells - clock.length - 1),
      createTextSpan(` ${clock}`, 'dim'),
    ],
    width,
    glyphs.ellipsis,
  );
}

function markOf(event: ClusterEvent, glyphs: TerminalGlyphs): readonly [string, TerminalTextStyle] | null {
  if (event.kind === 'fault' || (event.kind === 'command' && event.fault !== null))
    return event.severity === 'warn' || event.kind === 'command' ? ['!', 'bad'] : ['+', 'good'];
  return isRaftEventOfType(event, 'role') && event.raft.role === 'leader' ? [glyphs.leader, 'leader'] : null;
}
