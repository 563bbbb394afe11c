/** The Metrics view: plots of the whole cluster, and below them plots with a row for each node. */

import { clamp } from '../../../base/numbers.ts';
import { HEAL_KEYS, LAST_VIEW, QUIET_FAULT_MENU, WHY_PROBLEM } from '../../actions/keys.ts';
import { TRAFFIC_KEYS } from '../../actions/traffic.ts';
import { TRAVEL_KEYS } from '../../actions/travel.ts';
import type { Area } from '../../drawing/layout.ts';
import { dim, fitRows, type Row, rowWidth, sideBySide, truncateRow } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import type { View } from '../../state/pane.ts';
import type { State } from '../../state/state.ts';
import { firstFitting } from '../../widgets/box.ts';
import { drawMarksLegend } from '../../widgets/plot-axes.ts';
import {
  listClusterPlots,
  NODE_PLOTS,
  type Plot,
  REACTION_TIME,
  UNCOMMITTED,
} from '../../widgets/plot-list.ts';
import { MIN_PLOT_CELLS, partOf, renderPlot } from '../../widgets/plots.ts';
import { NODE_PLOT_EXTRA_ROWS, renderNodePlot } from './node-plot.ts';

const DIVIDER_CELLS = 3;
/** A title, two rows of bars and the time axis. */
const MIN_PLOT_ROWS = 4;
/** Taller bars for each node would make the nodes harder to compare. */
const MAX_ROWS_PER_NODE = 4;

export const metricsView: View = {
  id: 'metrics',
  title: 'Metrics',
  key: '6',
  about: 'plots of rates and delays',
  keys: [...TRAFFIC_KEYS, QUIET_FAULT_MENU, WHY_PROBLEM, ...HEAL_KEYS, ...TRAVEL_KEYS, LAST_VIEW],
  isLive: true,
  render: renderMetricsView,
};

export function renderMetricsView(
  state: State,
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const fitting = Math.max(1, Math.floor(width / MIN_PLOT_CELLS));
  const columns = Math.min(2, fitting);
  const room = height - 1;
  const bands = clamp(Math.floor(room / MIN_PLOT_ROWS) - 1, 0, NODE_PLOTS.length / columns);

  // The plots of the nodes get one row for each node if they can, and more while the first band
  // keeps a fifth of the height.
  const rowsWithin = (total: number): number =>
    Math.floor(total / Math.max(1, bands)) - NODE_PLOT_EXTRA_ROWS;
  const nodes = Math.max(1, state.status.nodes.length);
  const perNode = clamp(Math.floor(rowsWithin(0.8 * room) / nodes), 1, MAX_ROWS_PER_NODE);
  const tall = Math.min(nodes * perNode, rowsWithin(room - MIN_PLOT_ROWS)) + NODE_PLOT_EXTRA_ROWS;
  const drawBand = (plots: readonly Plot[], high: number): readonly Row[] => {
    const panels = plots.map((plot, x) => {
      const wide = partOf(width - (plots.length - 1) * DIVIDER_CELLS, plots.length, x);
      const rows =
        'figure' in plot
          ? renderNodePlot(state, plot, { width: wide, height: high }, glyphs)
          : renderPlot(state, plot, wide, high, glyphs);
      return { rows: fitRows(rows, high), width: wide };
    });
    return sideBySide(panels, glyphs);
  };

  const main = listClusterPlots(state.metrics, state.wall);
  return [
    ...drawBand(
      main.length > fitting ? main.slice(-fitting) : [...main, UNCOMMITTED].slice(0, fitting),
      room - bands * tall,
    ),
    ...Array.from({ length: bands }, (_, y) =>
      drawBand(NODE_PLOTS.slice(y * columns, (y + 1) * columns), tall),
    ).flat(),
    truncateRow(drawLegend(width, glyphs), width, glyphs.ellipsis),
  ];
}

function drawLegend(width: number, glyphs: Glyphs): Row {
  const marks = [dim(' '), ...drawMarksLegend(glyphs), dim(`  ${glyphs.offScale} off scale`)];
  const explanations = [
    '    Reaction time is how long a node was too busy to handle a message.',
    `  reaction time: ${REACTION_TIME.about}`,
  ];
  return [...marks, dim(firstFitting(explanations, width - rowWidth(marks)))];
}
