/**
 * The tab bar. It names all views if they fit; otherwise the main ones, the open one, and the key
 * that lists the rest.
 */

import { findOfferedKey } from '../actions/offers.ts';
import {
  clickable,
  dim,
  type Row,
  rowWidth,
  type Style,
  span,
  truncateRow,
} from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { keyFor } from '../input/keymap.ts';
import { tabOf, tabsOf, type View, viewOf } from '../state/pane.ts';
import type { State } from '../state/state.ts';

export function renderTabs(state: State, width: number, glyphs: Glyphs): Row {
  const views = tabsOf(state);
  const active = tabOf(state);

  // A view that takes keys as text must be left before the keys of other views work.
  const takesText = viewOf(state).onKey !== undefined;
  const styleOf = (action: string): Style =>
    findOfferedKey(state, action) === null ? 'dim' : 'key';
  const drawTab = (view: View): Row => {
    const key = keyFor(state.keymap, `view-${view.id}`);
    const closed = [span(` ${key}`, styleOf(`view-${view.id}`)), dim(` ${view.title} `)];
    return clickable(view === active ? [span(` ${key} ${view.title} `, 'active')] : closed, {
      type: 'view',
      view: view.id,
    });
  };

  const leave = [span(' Esc', 'key'), dim(' leaves')];
  const more = takesText
    ? leave
    : [span(` ${keyFor(state.keymap, 'views')}`, styleOf('views')), dim(' all views')];

  const withMore = (shown: readonly View[]): Row => [...shown.flatMap(drawTab), ...more];
  const main = views.filter((view) => view.isMain || view === active);

  // The last main views give way first.
  const fewer = main.map((_, dropped) =>
    main.filter((view, i) => view === active || i < main.length - dropped),
  );

  const rows = [[...views.flatMap(drawTab), ...(takesText ? leave : [])], ...fewer.map(withMore)];
  return truncateRow(
    rows.find((row) => rowWidth(row) <= width) ?? withMore([active]),
    width,
    glyphs.ellipsis,
  );
}
