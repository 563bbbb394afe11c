/** The menu of all views, for screens on which the tab bar cannot name them. */

import { bind } from '../../actions/keys.ts';
import { clampIndex, scrollTop } from '../../drawing/layout.ts';
import { panelTitle } from '../../drawing/panel.ts';
import { clickable, dim, highlight, span } from '../../drawing/rows.ts';
import { keyName } from '../../input/key-input.ts';
import { keyFor } from '../../input/keymap.ts';
import { type Overlay, tabOf, tabsOf } from '../../state/pane.ts';
import { closed, goTo, withOverlay } from '../../state/state.ts';

interface ViewMenu {
  readonly type: 'views';
  readonly cursor: number;
}

const TITLE_CELLS = 10;

export const viewMenu: Overlay<ViewMenu> = {
  type: 'views',
  kind: 'page',
  globalKeys: [
    {
      ...bind('views', 'V', 'all views', 'List all views.', (state) =>
        withOverlay<ViewMenu>(state, {
          type: 'views',
          cursor: tabsOf(state).indexOf(tabOf(state)),
        }),
      ),
      group: 'views',
    },
  ],
  render: (state, { cursor }, { width, height }, glyphs) => {
    const rows = tabsOf(state).map(({ id, title, about }, index) => {
      const key = `${index === cursor ? glyphs.cursor : ' '} ${keyFor(state.keymap, `view-${id}`)}  `;
      const row = [span(key, 'key'), span(title.padEnd(TITLE_CELLS), 'bold'), dim(about ?? '')];
      return clickable(index === cursor ? highlight(row, width, glyphs.ellipsis) : row, {
        type: 'item',
        index,
      });
    });

    return [
      panelTitle('VIEWS', width, glyphs),
      ...rows.slice(scrollTop(rows.length, cursor, height - 1)),
    ];
  },
  list: (state, own) => {
    const count = tabsOf(state).length;
    return {
      cursor: own.cursor,
      count,
      select: (index) => withOverlay(state, { ...own, cursor: clampIndex(index, count) }),
    };
  },
  onKey: (state, { cursor }, key) => {
    const name = keyName(key);
    if (name === 'enter') return goTo(closed(state), tabsOf(state)[cursor]?.id ?? state.view);
    return name === 'escape' || name === 'q' || name === keyFor(state.keymap, 'views')
      ? closed(state)
      : state;
  },
  hints: () => [
    ['arrows', 'move'],
    ['Enter', 'open'],
    ['Esc', 'close'],
  ],
};
