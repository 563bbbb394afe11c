/** Describes a log entry: content, position, whether it is committed, and what it waits for. Pure. */

import { majority } from '../../../base/majority.ts';
import { describeMembers } from '../../../base/text/member-text.ts';
import { joinWithConjunction } from '../../../base/text/wording.ts';
import type { ObservedNode } from '../../../ops/cluster/driver.ts';
import { listVoters } from '../../../ops/explain/connectivity.ts';
import { findLeaderNode, findLogRow, findNodesWithLogEntry, logMatrixCellAt } from '../../../ops/explain/log-cells.ts';
import { explainPendingCommit } from '../../../ops/explain/why-entry.ts';
import type { LogRow } from '../../../store/replica/status.ts';
import { logsOf } from '../../state/logs.ts';
import type { State } from '../../state/state.ts';

export function describeStatus(state: State, index: number): readonly string[] {
  const { status } = state;
  const leader = findLeaderNode(status);
  const at = (node: ObservedNode) => logMatrixCellAt(node, index, logsOf(state));
  const judge = leader ?? status.nodes.find((node) => node.id === state.nodeCursor) ?? null;
  if (judge === null) return [];
  const own = at(judge);
  const diverging = status.nodes.filter((node) => at(node).state === 'doomed').map((node) => `${node.id} (T${at(node).term})`);
  const doomed =
    diverging.length === 0
      ? []
      : [
          `${joinWithConjunction(diverging)} ${diverging.length === 1 ? 'has' : 'have'} another entry here, which will be deleted.`,
        ];
  if (own.state === 'absent') return [`Entry ${index} is not in the log of ${judge.id}.`, ...doomed];
  if (own.state === 'compacted') return [`Entry ${index} is in the snapshot of ${judge.id}.`, ...doomed];
  const { disks, writing } = findNodesWithLogEntry(status, index, (node) => at(node).term === own.term && own.term > 0);
  const needed = majority(listVoters(status).length);
  const where = disks.length === status.nodes.length ? 'on all nodes' : `on ${joinWithConjunction(disks)}`;
  const unwritten =
    writing.length === 0 ? '' : `; ${joinWithConjunction(writing)} ${writing.length === 1 ? 'is' : 'are'} writing it`;
  if (own.state === 'committed')
    return [disks.length === 0 ? `Committed${unwritten}.` : `Committed: ${where}${unwritten}.`, ...doomed];
  const voterCopies = listVoters(status).filter((id) => disks.includes(id)).length;
  const enough = voterCopies >= needed;
  const count = enough ? `${needed} are enough` : `${voterCopies} of ${needed} needed`;
  const copies = disks.length === 0 ? `not yet on any disk (${needed} needed)` : `${where}, ${count}`;
  const waits = explainPendingCommit(status, leader, index, own.term, enough);
  return [`Not committed yet: ${copies}${unwritten}. ${waits}`, ...doomed];
}

/** Describes the content of a log entry: a command, a new leader's no-op, or a member change. */
export function describeContent(row: LogRow | null): string {
  if (row === null) return '';
  if (row.kind === 'noop') return 'no-op: the first entry of a new leader';
  if (row.kind !== 'config') return row.text;
  return row.members === undefined ? 'a member change' : `members: ${describeMembers(row.members)}`;
}

/** Finds a log entry that the console has loaded by its index, preferably in the leader's log, else in that of any node. */
export function findEntry(state: State, index: number): LogRow | null {
  const { status, loaded } = logsOf(state);
  const leader = findLeaderNode(status);
  const first = leader === null ? null : findLogRow(loaded.get(leader.id), index);
  if (first !== null) return first;
  for (const rows of loaded.values()) {
    const found = findLogRow(rows, index);
    if (found !== null) return found;
  }
  return null;
}
