/** The tab bar. It names the main views and the open one; the others have only their keys. */

import { clickable, dim, type Row, rowWidth, span, truncateRow } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { keyLabel } from '../input/keymap.ts';
import { tabOf, tabsOf } from '../state/pane.ts';
import type { State } from '../state/state.ts';

export function renderTabs(state: State, width: number, glyphs: Glyphs): Row {
  const views = tabsOf(state).toSorted((a, b) => Number(b.isMain ?? 0) - Number(a.isMain ?? 0));
  const active = tabOf(state);
  const draw = (hasTitles: boolean): Row =>
    views.flatMap((view, i) => {
      const key = keyLabel(state.keymap.find(({ action }) => action === `view-${view.id}`)?.keys[0] ?? view.key);
      const closed = [
        span(` ${key}`, 'key'),
        dim(hasTitles && view.isMain ? ` ${view.title} ` : views[i + 1] === active ? ' ' : ''),
      ];
      return clickable(view === active ? [span(` ${key} ${view.title} `, 'active')] : closed, {
        type: 'view',
        view: view.id,
      });
    });
  const full = [...draw(true), dim(' more')];
  return truncateRow(rowWidth(full) <= width ? full : draw(false), width, glyphs.ellipsis);
}
