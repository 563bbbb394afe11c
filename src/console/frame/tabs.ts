/** The tab bar. Where it does not fit, titles are shortened, the longest first, and then left out. */

import { type Row, rowWidth, span, truncateRow } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { keyLabel } from '../input/keymap.ts';
import { tabOf, tabsOf, type View } from '../state/pane.ts';
import type { State } from '../state/state.ts';

export function renderTabs(state: State, width: number, glyphs: Glyphs): Row {
  const [views, active] = [tabsOf(state), tabOf(state)];
  const draw = (titleOf: (view: View) => string, end: string): Row =>
    views.map((view) => {
      const key = keyLabel(state.keymap.find(({ action }) => action === `view-${view.id}`)?.keys[0] ?? view.key);
      const text = `${key} ${view === active ? view.title : titleOf(view)}`.trimEnd();
      const style = view === active ? 'active' : view.hasAlert?.(state) ? 'warn' : 'dim';
      return { ...span(` ${text}${end}`, style), target: { type: 'view', view: view.id } };
    });
  const full = draw(({ title }) => title, ' ');
  if (rowWidth(full) <= width) return full;
  const longest = views
    .filter(({ shortTitle }) => shortTitle)
    .sort((a, b) => a.title.length - b.title.length)
    .reverse();
  for (let count = 0; count <= longest.length; count += 1) {
    const tight = draw((view) => (longest.slice(0, count).includes(view) && view.shortTitle) || view.title, '');
    if (rowWidth(tight) <= width) return tight;
  }
  return truncateRow(
    draw(() => '', ' '),
    width,
    glyphs.ellipsis,
  );
}
