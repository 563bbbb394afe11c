/**
 * Plots with one series of bars, and their panels on the dashboard. A figure of each node is drawn
 * for the worst node.
 */

import { clamp } from '../../base/numbers.ts';
import { measureTextWidth } from '../../base/text/cell-width.ts';
import { shortenName } from '../../base/text/short-names.ts';
import type { Area } from '../drawing/layout.ts';
import { panelTitle } from '../drawing/panel.ts';
import { dim, type Row } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { isCurrent } from '../state/node-readings.ts';
import type { State } from '../state/state.ts';
import { beside, centre, drawBox, firstFitting, framePanel } from './box.ts';
import { CURRENT_SECONDS, drawBars, drawMarksLegend, drawTimeAxis, planAxes } from './plot-axes.ts';
import {
  formatPoint,
  isHigh,
  isUnreported,
  listClusterPlots,
  NODE_PLOTS,
  type Plot,
  type PlotPoint,
  pointOf,
  REACTION_TIME,
  UNCOMMITTED,
} from './plot-list.ts';

/** A frame, the time axis and three rows of bars. */
export const FULL_PLOT_ROWS = 6;
/** A frame around one row of bars. */
export const SMALL_PLOT_ROWS = 3;
/** With this many spare rows, the lists do not miss those that the axes take. */
const AMPLE_ROWS = 20;
/**
 * Plots grow once a delay was high in some of the last seconds. A single spike, which shows in up
 * to three, does not move them.
 */
const REMARKABLE = { seconds: 4, of: 20 };
/** From this height on, a grid of plots has a second row. */
const TWO_ROWS_FROM = 16;
export const MIN_PLOT_CELLS = 36;
const LABEL_CELLS = 8;
/** The rules and blanks around a title and its remark. */
export const TITLE_MARGIN_CELLS = 7;

/**
 * Only as many plots are drawn as fit, so the order counts. One that no node measures gives way to
 * the next.
 */
const listPlots = ({ metrics, wall }: State): readonly Plot[] => [
  ...listClusterPlots(metrics, wall),
  ...NODE_PLOTS.filter((plot) => !isUnreported(plot, metrics)),
  UNCOMMITTED,
];

/** How many of `spare` rows the plots take from the keys and events. */
export function measurePlots(state: State, spare: number): number {
  if (spare < SMALL_PLOT_ROWS) return 0;
  if (spare >= AMPLE_ROWS) return FULL_PLOT_ROWS;

  const plots = listPlots(state);
  const now = state.wall / 1_000;
  const recent = state.metrics.samples.filter(
    ({ second }) => second < now && second >= now - REMARKABLE.of,
  );

  const high = recent.filter((sample) =>
    plots.some((plot) => isHigh(plot, pointOf(plot, sample)?.value)),
  );

  return high.length >= REMARKABLE.seconds && spare >= FULL_PLOT_ROWS
    ? FULL_PLOT_ROWS
    : SMALL_PLOT_ROWS;
}

/** The size of the part `i` of `count` nearly equal parts. */
export const partOf = (total: number, count: number, i: number): number =>
  Math.floor((total * (i + 1)) / count) - Math.floor((total * i) / count);

/**
 * Fills an area with framed plots. If not all fit, the timeline above it stands for the first plot.
 */
export function drawPlotPanels(
  state: State,
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  if (height === 0) return [];
  const columns = clamp(Math.floor(width / MIN_PLOT_CELLS), 1, 3);
  const rows = height >= TWO_ROWS_FROM ? 2 : 1;
  const all = listPlots(state);
  const plots = all.slice(all.length > columns * rows ? 1 : 0);
  return Array.from({ length: rows }, (_, y) =>
    drawPlotRow(
      state,
      plots.slice(y * columns, (y + 1) * columns),
      { width, height: partOf(height, rows, y) },
      glyphs,
      y === 0,
    ),
  ).flat();
}

/** Draws framed plots side by side. The first one explains the marks of the time axis. */
export function drawPlotRow(
  state: State,
  plots: readonly Plot[],
  { width, height }: Area,
  glyphs: Glyphs,
  hasLegend = true,
): readonly Row[] {
  const drawPanel = (plot: Plot, x: number): readonly Row[] => {
    const wide = partOf(width, plots.length, x);
    const scaled = { ...plot, least: plot.high ?? plot.least };
    const inner = renderPlot(state, scaled, wide - 2, height - 1, glyphs);
    const marks = hasLegend && x === 0 && height > SMALL_PLOT_ROWS ? drawMarksLegend(glyphs) : [];
    const note = plot === REACTION_TIME ? [dim(REACTION_TIME.about)] : marks;
    const bottom = drawBox({ width: wide, height: 2, title: [], note }, [], glyphs).slice(1);
    return [...framePanel(inner, wide, height, glyphs).slice(0, -1), ...bottom];
  };
  return beside(plots.map(drawPanel));
}

/**
 * Draws the plot of one metric: its title, a bar for each second, and the time axis if there is
 * room.
 */
export function renderPlot(
  state: State,
  plot: Plot,
  width: number,
  height: number,
  glyphs: Glyphs,
): readonly Row[] {
  const hasAxes = height >= SMALL_PLOT_ROWS;
  const axes = planAxes(state, plot, Math.max(1, width - (hasAxes ? LABEL_CELLS : 1) - 1));
  const points = axes.samples.map((sample) => sample && pointOf(plot, sample));
  const values = points.map((point) => point?.value ?? null);
  const known = values.filter((value) => value !== null);
  const room = Math.max(1, height - 2);
  const last = points.slice(-CURRENT_SECONDS).findLast((point) => point !== null);
  const title = last === undefined ? plot.title : titleOf(state, plot, last, width, glyphs);
  const notes = [
    ...('isEstimate' in plot ? ['estimated'] : []),
    ...(known.length === 0 ? [] : [`max ${plot.text(Math.max(...known))}`]),
  ];

  const remark = firstFitting(
    [notes.join(', '), notes[0] ?? ''],
    width - measureTextWidth(title) - TITLE_MARGIN_CELLS,
  );

  const hasData = axes.samples.some((sample) => sample !== null && sample.nodes.size > 0);
  const none = dim(centre((hasData ? plot.none : undefined) ?? 'no data', axes.cells, glyphs));
  const area = drawBars(axes, values, room, glyphs).map((bars, y): Row => {
    const bottom = y === room - 1 ? '0' : '';
    const mark = y === 0 ? plot.text(axes.top) : bottom;
    return [
      dim(hasAxes ? `${mark} `.padStart(LABEL_CELLS) : ' '),
      ...(known.length === 0 && y === room >> 1 ? [none] : bars),
    ];
  });

  return [
    panelTitle(title, width, glyphs, [dim(remark)]),
    ...area,
    ...(hasAxes ? [drawTimeAxis(state, axes, LABEL_CELLS, glyphs)] : []),
  ];
}

/**
 * Adds the newest value to the title, and the node that it belongs to. No node is the worst while
 * all have 0.
 */
function titleOf(
  { now, status }: State,
  plot: Plot,
  point: PlotPoint,
  width: number,
  glyphs: Glyphs,
): string {
  const text = formatPoint(plot, point);
  if (point.node === undefined || point.value === 0) return `${plot.title} ${text}`;
  if (!status.nodes.some((node) => node.id === point.node && isCurrent(node, status, now))) {
    return plot.title;
  }
  const room = Math.max(3, width - `${plot.title}  ${text}`.length - 4);
  const names = status.nodes.map(({ id }) => id);
  return `${plot.title} ${shortenName(point.node, names, room, glyphs.ellipsis)} ${text}`;
}
