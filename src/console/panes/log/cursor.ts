/** The cursor on the log's entries, and the entries around it. */

import { clamp } from '../../../base/numbers.ts';
import {
  findLeaderNode,
  listLogBorders,
  logMatrixCellAt,
  newestVisibleLogIndex,
} from '../../../explain/log-cells.ts';
import { bodyRows } from '../../drawing/layout.ts';
import { type LogRange, logsOf, rangesOf } from '../../state/logs.ts';
import { slot } from '../../state/slot.ts';
import { notify, type State } from '../../state/state.ts';

/** Null follows the newest entry. */
export const logCursor = slot<{ readonly index: number | null }>({ index: null });

export const cursorIndex = (state: State): number =>
  logCursor.get(state).index ?? newestVisibleLogIndex(state.status);

export function moveToEntry(state: State, to: number): State {
  return logCursor.set(state, {
    index: to >= newestVisibleLogIndex(state.status) ? null : Math.max(1, to),
  });
}

export interface LogWindow {
  readonly first: number;
  readonly count: number;
}

export function windowOf(state: State): LogWindow {
  const count = Math.max(10, bodyRows(state.size));
  const newest = newestVisibleLogIndex(state.status);
  return { first: clamp(cursorIndex(state) - Math.floor(count / 2), 1, newest - count + 1), count };
}

/**
 * Finds the next log index, forwards or backwards, whose term differs from the entry before. The
 * keys `{` and `}` move there.
 */
function nextTermChange(state: State, from: number, step: 1 | -1): number | null {
  const { status } = state;
  const judge = findLeaderNode(status) ?? status.nodes[0] ?? null;
  if (judge?.status == null) return null;

  const termOf = (index: number): number => logMatrixCellAt(judge, index, logsOf(state)).term;
  const starts = listLogBorders(logsOf(state)).filter(
    (index) => termOf(index - 1) > 0 && termOf(index) > termOf(index - 1),
  );

  return (
    (step === 1
      ? starts.find((index) => index > from)
      : starts.findLast((index) => index < from)) ?? null
  );
}

export function moveToTerm(state: State, step: 1 | -1): State {
  const found = nextTermChange(state, cursorIndex(state), step);
  if (found !== null) return moveToEntry(state, found);
  if (step === 1 && logCursor.get(state).index !== null) {
    return moveToEntry(state, newestVisibleLogIndex(state.status));
  }
  return notify(
    state,
    `No ${step === 1 ? 'later' : 'earlier'} change of term in the loaded entries.`,
  );
}

export function windowRanges(state: State): readonly LogRange[] {
  const { first, count } = windowOf(state);
  return rangesOf(state, first, Math.min(first + count - 1, newestVisibleLogIndex(state.status)));
}
