import { activeListFilterText, moveCursorsToVisibleRows } from '../state/list-filter.ts';
import type { FilterableConsoleList } from '../state/screen.ts';
import type { ConsoleState } from '../state/state.ts';
import { setKeyListPrefix, setKeyListSearch } from './update-keys.ts';

/** Filters a list of the console by a text; an empty text shows the whole list again. */
export function setConsoleListFilter(state: ConsoleState, list: FilterableConsoleList, text: string): ConsoleState {
  if (activeListFilterText(state, list) === text) return state;
  if (list === 'keys') return setKeyListPrefix(state, text);
  if (list === 'names') return setKeyListSearch(state, text);
  if (list === 'events') return { ...state, events: { ...state.events, filter: text, cursor: null } };
  return moveCursorsToVisibleRows({ ...state, filters: { ...state.filters, [list]: text } });
}
