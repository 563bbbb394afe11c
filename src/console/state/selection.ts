/** The cursor of a list whose items come, go and change places while the user looks at it. */

import { clampIndex } from '../drawing/layout.ts';
import type { List } from './pane.ts';
import { slot } from './slot.ts';
import type { State } from './state.ts';

export interface Selection<Item> {
  /** The row of the selected item. If that item is gone, it is the row that it had. */
  cursor(state: State): number;
  item(state: State): Item | undefined;
  list(state: State): List;
  /** Selects the item under the cursor, so that the cursor follows it before any key has moved. */
  hold(state: State): State;
}

export function createSelection<Item>(
  itemsOf: (state: State) => readonly Item[],
  idOf: (item: Item) => string | number,
): Selection<Item> {
  const selected = slot<{ readonly id: string | number | null; readonly row: number }>({
    id: null,
    row: 0,
  });

  const cursor = (state: State): number => {
    const { id, row } = selected.get(state);
    const ids: readonly unknown[] = itemsOf(state).map(idOf);
    const found = ids[row] === id ? row : ids.indexOf(id);
    return found >= 0 ? found : clampIndex(row, ids.length);
  };

  const select = (state: State, row: number): State => {
    const item = itemsOf(state)[row];
    if (item === undefined) return state;
    const old = selected.get(state);
    const id = idOf(item);
    return old.id === id && old.row === row ? state : selected.set(state, { id, row });
  };

  return {
    cursor,
    item: (state) => itemsOf(state)[cursor(state)],
    list: (state) => ({
      cursor: cursor(state),
      count: itemsOf(state).length,
      select: (row) => select(state, row),
    }),
    hold: (state) => select(state, cursor(state)),
  };
}
