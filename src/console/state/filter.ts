/** Filters of lists, and the selection of nodes. */

import type { NodeId } from '../../base/brand.ts';
import type { ObservedNode } from '../../cluster/driver.ts';
import type { Filter, List } from './pane.ts';
import type { State } from './state.ts';

/**
 * Whether `text` contains all words of the filter, and none of the words that the filter prefixes
 * with `!`.
 */
export function matchesWords(text: string, filter: string): boolean {
  const lower = text.toLowerCase();
  const words = filter.toLowerCase().split(/\s+/);
  return words.every((word) =>
    word.startsWith('!') && word.length > 1 ? !lower.includes(word.slice(1)) : lower.includes(word),
  );
}

export const filterOf = ({ filters }: Pick<State, 'filters'>, list: string): string =>
  filters[list] ?? '';

/** The filter of a list by words. `changed` moves the cursor afterwards. */
export const wordFilter = (list: string, changed = (state: State): State => state): Filter => ({
  label: `filter ${list}`,
  get: (state) => filterOf(state, list),
  set: (state, text) => changed({ ...state, filters: { ...state.filters, [list]: text } }),
});

export function filtered<T>(
  state: Pick<State, 'filters'>,
  list: string,
  items: readonly T[],
  words: (item: T) => string,
): readonly T[] {
  const filter = filterOf(state, list);
  return filter === '' ? items : items.filter((item) => matchesWords(words(item), filter));
}

export function visibleNodes(shown: Pick<State, 'status' | 'filters'>): readonly ObservedNode[] {
  return filtered(shown, 'nodes', shown.status.nodes, ({ id, state, status }) => {
    const faults = shown.status.faults
      .filter(({ nodes }) => nodes.includes(id))
      .map(({ kind }) => kind);
    return `${id} ${state} ${state === 'up' ? (status?.role ?? 'starting') : ''} ${faults.join(' ')}`;
  });
}

/**
 * Moves the cursor off a node that is hidden or gone, so that a key never acts on what is not on
 * the screen.
 */
export function onVisibleNode(state: State): State {
  const nodes = visibleNodes(state);
  return nodes.some(({ id }) => id === state.nodeCursor)
    ? state
    : { ...state, nodeCursor: nodes[0]?.id ?? null };
}

export const NODE_FILTER = wordFilter('nodes', onVisibleNode);

export const nodeList = (state: State, nodes = visibleNodes(state)): List => ({
  cursor: nodes.findIndex(({ id }) => id === state.nodeCursor),
  count: nodes.length,
  select: (index) => ({ ...state, nodeCursor: nodes[index]?.id ?? null }),
});

export function selectedNodes(state: State): readonly NodeId[] {
  if (state.marked.length > 0) return state.marked;
  return state.nodeCursor === null ? [] : [state.nodeCursor];
}
