/** Describes a log entry: content, position, whether it is committed, and what it waits for. */

import { majority } from '../../../base/majority.ts';
import { describeMembers } from '../../../base/text/member-text.ts';
import { joinWithConjunction } from '../../../base/text/wording.ts';
import type { ObservedNode } from '../../../cluster/driver.ts';
import { listVoters } from '../../../explain/connectivity.ts';
import {
  type EntryId,
  findLeaderNode,
  findNodesWithLogEntry,
  type LogMatrixCell,
  logMatrixCellAt,
} from '../../../explain/log-cells.ts';
import {
  describeOtherEntries,
  explainPendingCommit,
  WILL_BE_DELETED,
} from '../../../explain/why-entry.ts';
import type { LogRow } from '../../../protocol/status/status.ts';
import { logsOf } from '../../state/logs.ts';
import type { State } from '../../state/state.ts';

/**
 * Selects the node whose entry is described. It prefers the node under the cursor, then the leader.
 */
function findHolder(state: State, index: number): ObservedNode | null {
  const { status, nodeCursor } = state;
  const nodes = [
    status.nodes.find(({ id }) => id === nodeCursor) ?? [],
    findLeaderNode(status) ?? [],
    status.nodes,
  ].flat();
  const holds = (node: ObservedNode): boolean =>
    logMatrixCellAt(node, index, logsOf(state)).term > 0;
  return nodes.find(holds) ?? findLeaderNode(status) ?? nodes[0] ?? null;
}

export function selectedEntry(state: State, index: number): EntryId {
  const holder = findHolder(state, index);
  return { index, term: holder === null ? 0 : logMatrixCellAt(holder, index, logsOf(state)).term };
}

export function describeStatus(state: State, index: number): readonly string[] {
  const { status } = state;
  const at = (node: ObservedNode): LogMatrixCell => logMatrixCellAt(node, index, logsOf(state));
  const judge = findHolder(state, index);
  if (judge === null) return [];

  const own = at(judge);
  const others = describeOtherEntries(status, at, own.term);
  if (own.state === 'absent') {
    return [`Entry ${index} is not in the log of ${judge.id}.`, ...others];
  }
  if (own.state === 'compacted') {
    return [`Entry ${index} is in the snapshot of ${judge.id}.`, ...others];
  }
  if (own.term === 0) {
    return [index <= (judge.status?.commitIndex ?? 0) ? 'Committed.' : 'This entry is not loaded.'];
  }

  const { disks, writing } = findNodesWithLogEntry(
    status,
    index,
    (node) => at(node).term === own.term,
  );

  const needed = majority(listVoters(status).length);
  const where =
    disks.length === status.nodes.length ? 'on all nodes' : `on ${joinWithConjunction(disks)}`;
  const unwritten =
    writing.length === 0
      ? ''
      : `; ${joinWithConjunction(writing)} ${writing.length === 1 ? 'is' : 'are'} writing it`;
  if (own.state === 'doomed') return [`Not committed: ${where}. ${WILL_BE_DELETED}`, ...others];
  if (status.nodes.some((node) => at(node).state === 'committed' && at(node).term === own.term)) {
    return [
      disks.length === 0 ? `Committed${unwritten}.` : `Committed: ${where}${unwritten}.`,
      ...others,
    ];
  }

  const voterCopies = listVoters(status).filter((id) => disks.includes(id)).length;
  const enough = voterCopies >= needed;
  const count = enough ? 'which is a majority' : `${needed - voterCopies} short of a majority`;
  const copies =
    disks.length === 0 ? `not yet on any disk (${needed} needed)` : `${where}, ${count}`;
  const waits = explainPendingCommit(status, { index, term: own.term }, at, enough);

  // The table lists these nodes too.
  const stopped = status.nodes.filter(
    (node) => node.state !== 'up' && at(node).term === own.term && !disks.includes(node.id),
  );

  const unsure =
    stopped.length === 0
      ? ''
      : `; ${joinWithConjunction(stopped.map(({ id }) => id))} stopped while writing it`;

  return [`Not committed yet: ${copies}${unwritten}${unsure}. ${waits}`, ...others];
}

/** Describes the content of a log entry: a command, a no-op, or a member change. */
export function describeContent(row: LogRow | null): string {
  if (row === null) return '';
  if (row.kind === 'noop') {
    return row.term === 1 && row.index > 1 ? 'no-op' : 'no-op of a new leader';
  }
  if (row.kind !== 'config') return row.text;
  return row.members === undefined ? 'a member change' : `members: ${describeMembers(row.members)}`;
}
