/** Moves the cursor through the console's log view, and requests log entries that the statuses do not contain. */

import { findLeaderNode, logMatrixCellAt, newestVisibleLogIndex } from '../../ops/explain/log-cells.ts';
import { visibleRaftLogWindow } from '../drawing/layout.ts';
import { findNextLogTermChange } from '../state/log-window.ts';
import type { ConsoleUpdateResult } from '../state/messages.ts';
import type { ConsoleState } from '../state/state.ts';
import { showFlashMessage } from './flash.ts';

export function moveConsoleLogCursor(state: ConsoleState, to: number): ConsoleState {
  const newest = newestVisibleLogIndex(state.status);
  const index = Math.max(1, Math.min(newest, to));
  return { ...state, log: { ...state.log, index: to >= newest ? null : index } };
}

/** Returns the index of the log entry under the cursor; the newest entry's if none is selected. */
export function logCursorIndex(state: ConsoleState): number {
  return state.log.index ?? newestVisibleLogIndex(state.status);
}

export function moveCursorToTermChange(state: ConsoleState, step: 1 | -1): ConsoleState {
  const found = findNextLogTermChange(state, logCursorIndex(state), step);
  if (found !== null) return moveConsoleLogCursor(state, found);
  if (step === 1 && state.log.index !== null) return moveConsoleLogCursor(state, newestVisibleLogIndex(state.status));
  return showFlashMessage(state, `No ${step === 1 ? 'later' : 'earlier'} change of term in the loaded entries.`, 'info');
}

export function toggleLogFollowing(state: ConsoleState): ConsoleState {
  return { ...state, log: { ...state.log, index: state.log.index === null ? newestVisibleLogIndex(state.status) : null } };
}

/**
 * Requests the visible log entries that cluster statuses do not contain: their text from one node, and their terms from nodes
 * whose status starts later.
 */
export function requestVisibleLogEntries(state: ConsoleState): ConsoleUpdateResult<ConsoleState> {
  if (state.moment !== null || state.view !== 'log' || state.log.loading !== null) return { state, effects: [] };
  const window = visibleRaftLogWindow(state);
  const last = Math.min(newestVisibleLogIndex(state.status), window.first + window.count - 1);
  const teller = findLeaderNode(state.status)?.id ?? state.nodeCursor;
  const name = `${window.first} ${last} ${teller ?? ''} ${state.nodeCursor ?? ''}`;
  if (last === 0 || state.log.loadedFor === name) return { state, effects: [] };
  const none = new Map();
  const nodes = state.status.nodes
    .filter((node) => node.state === 'up')
    .filter(
      (node) =>
        node.id === teller ||
        node.id === state.nodeCursor ||
        logMatrixCellAt(node, window.first, { status: state.status, loaded: none }).state === 'unknown',
    )
    .map((node) => node.id);
  if (nodes.length === 0) return { state, effects: [] };
  return {
    state: { ...state, log: { ...state.log, loading: name } },
    effects: [{ type: 'load-log', window: name, nodes, first: window.first, count: window.count }],
  };
}
