/**
 * The cursor in the plan of a copy, with which the user leaves rows out. It moves by rows of the
 * screen, so that a long document can be read, and stands for the key to which its row belongs.
 */

import {
  comparePlaces,
  END,
  moveByRows,
  type Place,
  START,
} from '../../../base/text/paged-text.ts';
import { scrollList } from '../../actions/pager.ts';
import { highlight, type Row, span } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { type Pager, pageOf, type Reading } from '../../state/pager.ts';
import type { List } from '../../state/pane.ts';
import type { State } from '../../state/state.ts';
import { type KeyAction, shownPlanOf, withWholePlan } from './action-state.ts';
import { layOutPlan } from './plan-text.ts';

/** The width of `[x] `. */
export const CHECKBOX_CELLS = 4;

/** The cursor never leaves the page, so Space cannot change a row that is out of sight. */
function findCursor({ cursor }: KeyAction, reading: Reading): Place {
  const { rows } = pageOf(reading);
  return rows.findLast((row) => comparePlaces(row, cursor) <= 0) ?? rows[0] ?? START;
}

export function cursorList(
  action: KeyAction,
  reading: Reading,
  set: (moved: KeyAction) => State,
): List {
  const { wrapped, rows } = pageOf(reading);
  const scrolling = (cursor: Place): List =>
    scrollList({ ...reading, set: (pager: Pager) => set({ ...action, pager, cursor }) });
  const list = scrolling(action.cursor);

  const select = (index: number): State => {
    const distance = index - list.cursor;
    if (index === 0 || index === list.count - 1) {
      return scrolling(index === 0 ? START : END).select(index, false);
    }

    const cursor = moveByRows(wrapped, findCursor(action, reading), distance);
    const isOnPage = rows.some((row) => comparePlaces(row, cursor) === 0);
    return scrolling(cursor).select(
      isOnPage && Math.abs(distance) === 1 ? list.cursor : index,
      false,
    );
  };
  return { ...list, select };
}

/** Lets a step to the next change begin at the cursor. */
export function withMatchAtCursor(action: KeyAction, reading: Reading): Reading {
  if (reading.pager.search !== '') return reading;
  const cursor = findCursor(action, reading);
  const change = reading.text.changes?.findLast((each) => comparePlaces(each, cursor) <= 0);
  return { ...reading, pager: { ...reading.pager, match: change ?? null } };
}

/** Leaves out the key under the cursor, or takes it back. */
export function toggleRow(action: KeyAction, reading: Reading): KeyAction {
  const plan = shownPlanOf(action);
  const key = layOutPlan(plan).keys[findCursor(action, reading).line];
  if (key === undefined) return action;

  const leftOut = new Set(action.leftOut);
  if (!leftOut.delete(key)) leftOut.add(key);
  return withWholePlan({ ...action, leftOut }, plan);
}

/** Puts the cursor and a checkbox in place of the margin of the page's `drawn` rows. */
export function addCheckboxes(
  action: KeyAction,
  reading: Reading,
  drawn: readonly Row[],
  glyphs: Glyphs,
): readonly Row[] {
  const { keys } = layOutPlan(shownPlanOf(action));
  const cursor = findCursor(action, reading);
  return pageOf(reading).rows.map((row, i) => {
    const key = keys[row.line] ?? '';
    const isLeftOut = action.leftOut.has(key);
    const isCursor = comparePlaces(row, cursor) === 0;
    const isFirst = i === 0 || (row.offset === 0 && keys[row.line - 1] !== key);
    const box = isLeftOut ? '[ ] ' : '[x] ';
    const text = (drawn[i] ?? []).slice(1);
    const cells: Row = [
      span(isCursor ? glyphs.cursor : ' ', 'key'),
      span(isFirst ? box : ' '.repeat(CHECKBOX_CELLS), isLeftOut ? 'dim' : 'plain'),
      ...(isLeftOut ? text.map((each) => ({ ...each, style: 'dim' as const })) : text),
    ];
    return isCursor
      ? highlight(cells, reading.area.width + CHECKBOX_CELLS, glyphs.ellipsis)
      : cells;
  });
}
