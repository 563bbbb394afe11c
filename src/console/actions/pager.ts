/** The keys that scroll and search a long text, in every pane that shows one. */

import {
  EMPTY_LINE_EDITOR_STATE,
  type LineEditorInputEvent as Key,
} from '../../ops/shell/line-editor.ts';
import { END, findPage, moveByRows, type Place, START } from '../drawing/paged-text.ts';
import { countMatchesBefore } from '../drawing/text-search.ts';
import { keyName } from '../input/key-input.ts';
import { keyFor } from '../input/keymap.ts';
import { findTopFor, NEW_PAGER, type Pager, pageOf, type Reading } from '../state/pager.ts';
import type { Hint, List } from '../state/pane.ts';
import { typeIntoSearch } from '../state/search-field.ts';
import type { State } from '../state/state.ts';
import { ownActionOf } from './keys.ts';

/** A reading, and the way to put its next pager into the state. */
export interface OpenPager extends Reading {
  set(pager: Pager): State;
}

/** More rows than any key moves, except for those that go to an end. */
const REACH_ROWS = 10_000;

/**
 * The text as a list that the cursor keys and the wheel move through. Its rows are not counted, so
 * the positions are relative to the top of the page.
 */
export function scrollList(open: OpenPager): List {
  const { wrapped, height, rows } = pageOf(open);
  const placeAt = (distance: number): Place => {
    if (Math.abs(distance) === REACH_ROWS) return distance < 0 ? START : END;
    return moveByRows(wrapped, rows[0] ?? START, distance);
  };

  return {
    cursor: REACH_ROWS,
    count: 2 * REACH_ROWS + 1,
    page: height,
    select: (index) => {
      const [top = START] = findPage(wrapped, placeAt(index - REACH_ROWS), height);
      return open.set({ ...open.pager, top });
    },
  };
}

/** Null if the key has nothing to do with the search. */
export function searchKey(state: State, open: OpenPager, key: Key): State | null {
  const { pager, set } = open;
  if (pager.field !== null) return set(typeSearch(open, pager.field, key));

  const name = keyName(key) ?? '';
  const ownAction = ownActionOf(state, name);
  if (ownAction === 'filter' || (ownAction === undefined && name === '/')) {
    return set({ ...pager, field: { line: EMPTY_LINE_EDITOR_STATE, before: pager } });
  }
  if (pager.search === '' || ownAction !== undefined) return null;
  if (name === 'escape') return set({ ...NEW_PAGER, top: pager.top });

  return name === 'n' || name === 'N' ? set(showNextMatch(open, name === 'n' ? 1 : -1)) : null;
}

/** Each letter searches again from the page on which the search began. */
function typeSearch(open: Reading, field: NonNullable<Pager['field']>, key: Key): Pager {
  const { before } = field;
  if (keyName(key) === 'escape') return before;

  const { line, isSubmitted } = typeIntoSearch(field.line, key);
  if (isSubmitted) {
    // As in less, an empty search repeats the last one.
    return field.line.text === ''
      ? showNextMatch({ ...open, pager: before }, 1)
      : { ...open.pager, field: null };
  }

  const pager = { ...NEW_PAGER, top: before.top, search: line.text, field: { line, before } };
  return showNextMatch({ ...open, pager }, 1);
}

/** Continues from the last match, or from the page if the user has scrolled away from it. */
function showNextMatch(reading: Reading, step: 1 | -1): Pager {
  const { pager } = reading;
  const page = pageOf(reading);
  const { matches, rows } = page;
  const [top = START] = rows;
  const shown = rows.some(
    ({ line, offset, end }) =>
      line === pager.match?.line && offset <= pager.match.offset && pager.match.offset < end,
  )
    ? pager.match
    : null;

  const before = countMatchesBefore(matches, shown ?? top);
  const index = step === 1 && shown === null ? before : before + step;
  const match = matches.at(index % matches.length);
  return match === undefined ? pager : { ...pager, match, top: findTopFor(page, match, top) };
}

/** The hints of a pane with a pager. `usual` must not have Esc, which is `closing`. */
export function withSearchHints(
  state: State,
  { search, field }: Pager,
  usual: readonly Hint[],
  closing: Hint,
): readonly Hint[] {
  if (field !== null) {
    return [
      ['Enter', 'find'],
      ['Esc', 'cancel'],
    ];
  }

  const key = ownActionOf(state, '/') === undefined ? '/' : keyFor(state.keymap, 'filter');
  if (search === '') return [...usual.slice(0, 1), closing, [key, 'search'], ...usual.slice(1)];

  const hasOwnKeys = ['n', 'N'].some((name) => ownActionOf(state, name) !== undefined);
  const next: Hint = hasOwnKeys ? [`${key} Enter`, 'next match'] : ['n N', 'next, previous'];
  return [next, ['Esc', 'end search'], ...usual];
}
