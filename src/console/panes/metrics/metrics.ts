/** The Metrics view: as many plots as fit. */

import { clamp } from '../../../base/numbers.ts';
import { HEAL_KEYS, LAST_VIEW, QUIET_FAULT_MENU, WHY_PROBLEM } from '../../actions/keys.ts';
import { TRAFFIC_KEYS } from '../../actions/traffic.ts';
import { TRAVEL_KEYS } from '../../actions/travel.ts';
import { type Area, sizeClass } from '../../drawing/layout.ts';
import { fitRows, type Row, sideBySide } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import type { View } from '../../state/pane.ts';
import type { State } from '../../state/state.ts';
import { plotsOf, renderPlot } from '../../widgets/plots.ts';

export const metricsView: View = {
  id: 'metrics',
  title: 'Metrics',
  key: '6',
  about: 'plots of rates and delays',
  keys: [...TRAFFIC_KEYS, QUIET_FAULT_MENU, WHY_PROBLEM, ...HEAL_KEYS, ...TRAVEL_KEYS, LAST_VIEW],
  isLive: true,
  render: renderMetricsView,
};

export function renderMetricsView(state: State, { width, height }: Area, glyphs: Glyphs): readonly Row[] {
  const large = sizeClass(state.size) === 'L';
  const smallColumns = width >= 76 ? 2 : 1;
  const columns = large ? 3 : smallColumns;
  const rows = columns === 1 ? clamp(Math.floor(height / 5), 1, 4) : 2;
  const each = Math.floor((width - (columns - 1) * 3) / columns);
  const tall = Math.floor(height / rows);
  return Array.from({ length: rows }, (_, y) => {
    const plots = plotsOf(state).slice(y * columns, (y + 1) * columns);
    // The last column and the last row take what the division leaves.
    const high = y === rows - 1 ? height - y * tall : tall;
    const panels = plots.map((plot, x) => {
      const wide = x === columns - 1 ? width - x * (each + 3) : each;
      return { rows: fitRows(renderPlot(state, plot, wide, high, glyphs), high), width: wide };
    });
    return sideBySide(panels, glyphs);
  }).flat();
}
