/** Moves the cursor through the console's log view, and requests log entries that the statuses do not contain. */

import type { NodeId } from '../../base/brand.ts';
import type { ClusterStatus, ObservedNode } from '../../ops/cluster/driver.ts';
import { findLeaderNode, followsLeader, logMatrixCellAt, newestVisibleLogIndex } from '../../ops/explain/log-cells.ts';
import type { MemberStatus } from '../../store/replica/status.ts';
import { visibleRaftLogWindow } from '../drawing/layout.ts';
import { findNextLogTermChange } from '../state/log-window.ts';
import type { ConsoleEffect, ConsoleUpdateResult } from '../state/messages.ts';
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

/** Entries that are read on both sides of a node's commit index, where a conflict begins. */
const PROBE = { before: 8, count: 128 };

type LogRange = Extract<ConsoleEffect, { type: 'load-log' }>['ranges'][number];

/** Requests the log entries that the view needs and that the statuses do not contain. */
export function requestVisibleLogEntries(state: ConsoleState): ConsoleUpdateResult<ConsoleState> {
  const { view, log } = state;
  if (state.moment !== null || (view !== 'log' && view !== 'overview') || log.loading !== null) return { state, effects: [] };
  const ranges = [...(view === 'log' ? windowRanges(state) : []), ...conflictRanges(state.status)];
  // Uncommitted entries are replaced when a node turns to a new leader.
  const name = ranges.map(({ node, first, count }) => `${node} ${first} ${count} ${lastTermOf(state.status, node)}`).join();
  if ((log.loadedFor ?? '') === name) return { state, effects: [] };
  return { state: { ...state, log: { ...log, loading: name } }, effects: [{ type: 'load-log', window: name, ranges }] };
}

const lastTermOf = ({ nodes }: ClusterStatus, id: NodeId): number => nodes.find((node) => node.id === id)?.status?.lastTerm ?? 0;

/** The entries around the cursor: their text from one node, and their terms from nodes whose status starts later. */
function windowRanges(state: ConsoleState): readonly LogRange[] {
  const { status, nodeCursor } = state;
  const { first, count: most } = visibleRaftLogWindow(state);
  const count = Math.min(most, newestVisibleLogIndex(status) - first + 1);
  const isUnknown = (node: ObservedNode): boolean =>
    logMatrixCellAt(node, first, { status, loaded: new Map() }).state === 'unknown';
  return status.nodes
    .filter(
      (node) => count > 0 && node.state === 'up' && (node.id === status.leader || node.id === nodeCursor || isUnknown(node)),
    )
    .map(({ id }) => ({ node: id, first, count }));
}

/** Under load, the entries at which the log of a node that was left behind conflicts soon drop out of the statuses. */
function conflictRanges(cluster: ClusterStatus): readonly LogRange[] {
  const leader = findLeaderNode(cluster);
  const led = leader?.status;
  if (leader === null || led == null) return [];
  return cluster.nodes.flatMap((node) => {
    const { status } = node;
    if (status === null || node === leader || followsLeader(node, leader) || status.lastTerm >= led.term) return [];
    const range = { first: Math.max(1, status.commitIndex - PROBE.before), count: PROBE.count };
    const lacks = ({ tail }: MemberStatus): boolean => tail.first > status.commitIndex + 1;
    return [
      ...(lacks(led) ? [{ node: leader.id, ...range }] : []),
      ...(lacks(status) && node.state === 'up' ? [{ node: node.id, ...range }] : []),
    ];
  });
}
