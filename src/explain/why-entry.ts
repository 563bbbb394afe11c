/** Explains why a log entry is committed, or what it still waits for. */

import { majority } from '../base/majority.ts';
import { joinWithConjunction } from '../base/text/wording.ts';
import type { ClusterStatus, ObservedNode } from '../cluster/driver.ts';
import { listVoters } from './connectivity.ts';
import type { ExplanationContext } from './explanation-context.ts';
import {
  type EntryId,
  findLeaderNode,
  findNodesWithLogEntry,
  type LogMatrixCell,
  logMatrixCellAt,
  newestVisibleLogIndex,
} from './log-cells.ts';
import { explainReplicationLag } from './why-silent.ts';

export const WILL_BE_DELETED = 'It conflicts with committed entries and will be deleted.';

export function explainLogEntry(context: ExplanationContext, index: number): readonly string[] {
  const { status: cluster } = context;
  const newest = Math.max(
    newestVisibleLogIndex(cluster),
    ...cluster.nodes.map(({ status }) => status?.lastIndex ?? 0),
  );
  if (index > newest) {
    return [`There is no entry ${index} yet: the newest in any log is ${newest}.`];
  }

  const leader = findLeaderNode(cluster);
  const judge = leader ?? findBestInformedNode(cluster, index);
  const at = (node: ObservedNode): LogMatrixCell =>
    logMatrixCellAt(node, index, { status: cluster, loaded: new Map() });
  const own = judge === null ? null : at(judge);
  if (judge === null || own === null || own.state === 'absent') {
    return [
      `Entry ${index} is not in the log of ${judge?.id ?? 'any node that is known'}.`,
      ...describeOtherEntries(cluster, at, 0),
    ];
  }
  if (own.state === 'compacted') {
    return [`Entry ${index} is committed, and part of the snapshot of ${judge.id}.`];
  }
  if (own.term === 0) return explainOldEntry(cluster, index);

  const { disks, writing } = findNodesWithLogEntry(
    cluster,
    index,
    (node) => at(node).term === own.term,
  );

  const needed = majority(listVoters(cluster).length);
  const where = `on ${joinWithConjunction(disks)}`;
  const voterCopies = listVoters(cluster).filter((id) => disks.includes(id)).length;
  const enough = voterCopies >= needed;
  const committed = cluster.nodes.some(
    (node) => at(node).state === 'committed' && at(node).term === own.term,
  );

  const copies = enough ? 'which is a majority' : `${voterCopies} of the ${needed} that are needed`;
  const name = `Entry ${index} of term ${own.term}`;
  const verdict = committed
    ? `${name} is committed: ${disks.length === 0 ? 'no node reports it on its disk now' : `it is ${where}`}, and ${needed} of ${listVoters(cluster).length} are enough.`
    : `${name} is not committed${enough ? ' yet, although' : ':'} ${disks.length === 0 ? `it is not yet on any disk, and ${needed} are needed` : `it is ${where}, ${copies}`}.`;

  const fate =
    own.state === 'doomed'
      ? WILL_BE_DELETED
      : explainPendingCommit(cluster, { index, term: own.term }, at, enough);

  const waits = committed ? [] : [fate];
  const unwritten =
    writing.length === 0
      ? []
      : [
          `${joinWithConjunction(writing)} ${writing.length === 1 ? 'is' : 'are'} still writing it to disk.`,
        ];

  return [
    verdict,
    ...unwritten,
    ...waits,
    ...explainMissingCopies(context, leader, index, at),
    ...describeOtherEntries(cluster, at, own.term),
  ];
}

/**
 * For an entry that is too old for the statuses. A committed entry never changes, so its state is
 * still known.
 */
function explainOldEntry({ nodes }: ClusterStatus, index: number): readonly string[] {
  const holders = nodes
    .filter(({ state, status }) => state === 'up' && (status?.commitIndex ?? 0) >= index)
    .map(({ id }) => id);
  return holders.length === 0
    ? [`Entry ${index} exists, but no node reports it now.`]
    : [
        `Entry ${index} is committed, as ${joinWithConjunction(holders)} ${holders.length === 1 ? 'reports' : 'report'}.`,
      ];
}

function findBestInformedNode({ nodes }: ClusterStatus, index: number): ObservedNode | null {
  return (
    nodes.find(({ status }) => (status?.commitIndex ?? 0) >= index) ??
    nodes.find(({ status }) => (status?.lastIndex ?? 0) >= index) ??
    null
  );
}

/**
 * A leader commits entries of earlier terms only through an entry of its own term (Raft §5.4.2).
 */
export function explainPendingCommit(
  status: ClusterStatus,
  { index, term }: EntryId,
  at: (node: ObservedNode) => LogMatrixCell,
  enough: boolean,
): string {
  const leader = findLeaderNode(status);
  if (leader?.status == null) return 'There is no leader, so nothing can be committed now.';
  if (term < leader.status.term && at(leader).term !== term) {
    return `The leader ${leader.id} does not have it. It may still be committed, or be replaced.`;
  }
  if (term < leader.status.term) {
    return `It is from an older term, T${term}: it commits together with the first entry of T${leader.status.term}.`;
  }
  if (enough) return `It is committed as soon as ${leader.id} has the replies.`;

  // A node can have the entry on its disk before the leader has its reply.
  const { disks } = findNodesWithLogEntry(status, index, (node) => at(node).term === term);
  const lacking = listVoters(status).filter((id) => !disks.includes(id));
  const missing = leader.status.peers
    .filter(({ id, matchIndex }) => matchIndex < index && lacking.includes(id))
    .map(({ id }) => id);
  if (missing.length === 0) return `Waiting for ${leader.id}.`;

  const stopped = status.nodes.filter(({ id, state }) => missing.includes(id) && state !== 'up');
  const awaited = missing.filter((id) => !stopped.some((node) => node.id === id));
  const down = stopped.map(({ id, state }) => `${id} (${state})`);
  return `Waiting for ${joinWithConjunction([...awaited, ...down], 'or')}.`;
}

function explainMissingCopies(
  context: ExplanationContext,
  leader: ObservedNode | null,
  index: number,
  at: (node: ObservedNode) => LogMatrixCell,
): readonly string[] {
  if (leader === null) return [];
  return context.status.nodes
    .filter(
      (node) =>
        node.id !== leader.id &&
        at(node).state === 'absent' &&
        (node.status?.lastIndex ?? 0) < index,
    )
    .map(
      (node) =>
        `${node.id} does not have it: ${explainReplicationLag(context, leader, node).text}.`,
    );
}

/**
 * Describes the entries at an index whose term is not `term`. Only a conflict with a committed
 * entry decides their fate.
 */
export function describeOtherEntries(
  { nodes }: ClusterStatus,
  at: (node: ObservedNode) => LogMatrixCell,
  term: number,
): readonly string[] {
  const others = nodes.filter((node) => at(node).term !== 0 && at(node).term !== term);
  return [...Map.groupBy(others, (node) => at(node).term)].map(([other, holders]) => {
    const states = holders.map((node) => at(node).state);
    const uncommittedFate = states.includes('doomed')
      ? WILL_BE_DELETED
      : 'It may still be committed, or be replaced.';
    const fate = states.includes('committed') ? 'It is committed.' : uncommittedFate;
    const names = joinWithConjunction(holders.map(({ id }) => id));
    return `${names} ${holders.length === 1 ? 'has' : 'have'} another entry here, of term ${other}. ${fate}`;
  });
}
