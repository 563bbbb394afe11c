/** Computes what each node has at an index of its log, from the node statuses and separately loaded entries. Pure. */
import type { NodeId } from '../../base/brand.ts';
import type { LogRow, MemberStatus } from '../../store/replica/status.ts';
import type { ClusterStatus, ObservedNode } from '../cluster/driver.ts';

/**
 * Returns the newest log index to display. Statuses have different ages, so under load a follower's log may seem hundreds of
 * entries longer than its leader's. The last index of the leader therefore counts, and that of nodes that do not follow it.
 */
export function newestVisibleLogIndex(status: ClusterStatus): number {
  const leader = findLeaderNode(status);
  const telling =
    leader?.status == null ? status.nodes : status.nodes.filter((node) => node === leader || !followsLeader(node, leader));
  return Math.max(0, ...telling.map((node) => node.status?.lastIndex ?? 0));
}

/** Whether the cluster reports log entries. Some clusters report only the length of their logs. */
export function doesClusterReportLogEntries({ nodes }: ClusterStatus): boolean {
  return !nodes.some(({ status }) => status !== null && status.lastIndex > 0 && status.tail.first === 0);
}

/** Whether a member of etcd serves no metrics, as on a gRPC-only port. Its keys, memory and sync times are then unknown. */
export const lacksMetrics = ({ database }: ObservedNode): boolean => database?.quotaBytes === null;

export interface NodeLogIndexesAndRevision {
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  readonly revision: number;
}

/**
 * Returns a node's log positions for display; null before its first status. Statuses have different ages, so a
 * follower's positions may exceed its leader's; they are then limited to those of the leader.
 */
export function clampLogPositionsToLeader(node: ObservedNode, cluster: ClusterStatus): NodeLogIndexesAndRevision | null {
  const { status } = node;
  const leader = findLeaderNode(cluster);
  if (status === null || leader?.status == null || leader.id === node.id) return status;
  const { commitIndex, lastIndex, revision } = leader.status;
  return {
    commitIndex: Math.min(status.commitIndex, commitIndex),
    appliedIndex: Math.min(status.appliedIndex, commitIndex),
    revision: Math.min(status.revision, revision),
    lastIndex: followsLeader(node, leader) ? Math.min(status.lastIndex, lastIndex) : status.lastIndex,
  };
}

export function followsLeader({ state, status }: ObservedNode, leader: ObservedNode): boolean {
  return state === 'up' && status !== null && status.leader === leader.id && status.term === leader.status?.term;
}

/**
 * State of one node's log at one index.
 * - `committed`: the node knows that the entry is committed.
 * - `logged`: the entry is only in its log.
 * - `doomed`: the entry conflicts with the leader's log and will be truncated (Raft §5.3).
 * - `absent`: the log ends before the index.
 * - `compacted`: the log starts after the index.
 * - `unknown`: not loaded.
 */
export type LogMatrixCellState = 'committed' | 'logged' | 'doomed' | 'absent' | 'compacted' | 'unknown';

export interface LogMatrixCell {
  readonly state: LogMatrixCellState;
  /** Term of the log entry in this cell; 0 if there is no entry or its term is unknown. */
  readonly term: number;
}

export function logMatrixCellAt(
  node: ObservedNode,
  index: number,
  { status: cluster, loaded }: ClusterStatusWithLogEntries,
): LogMatrixCell {
  const { status } = node;
  if (status === null) return { state: 'unknown', term: 0 };
  const leader = findLeaderNode(cluster);
  if (index > status.lastIndex) return acknowledged(node, index, leader, loaded) ?? { state: 'absent', term: 0 };
  if (index <= status.compactedIndex) return { state: 'compacted', term: 0 };
  const at = termAt(node, index, loaded) ?? agreedTerm(cluster, index, status, loaded);
  if (at === null) return { state: 'unknown', term: 0 };
  if (index <= status.commitIndex) return { state: 'committed', term: at };
  return { state: isDoomed(node, index, at, leader, loaded) ? 'doomed' : 'logged', term: at };
}

export interface ClusterStatusWithLogEntries {
  readonly status: ClusterStatus;
  /** Log entries that were requested from the nodes separately, because node statuses contain only the newest ones. */
  readonly loaded: ReadonlyMap<NodeId, readonly LogRow[]>;
}

/**
 * Returns the log cell of an entry that the leader knows to be on a follower's disk, even if the follower's own status is older.
 */
function acknowledged(
  node: ObservedNode,
  index: number,
  leader: ObservedNode | null,
  loaded: ClusterStatusWithLogEntries['loaded'],
): LogMatrixCell | null {
  if (leader === null || !followsLeader(node, leader)) return null;
  const match = leader.status?.peers.find(({ id }) => id === node.id)?.matchIndex ?? 0;
  if (index > match) return null;
  const term = termAt(leader, index, loaded);
  return term === null ? { state: 'unknown', term: 0 } : { state: 'logged', term };
}

/** Highest log index known to be on a node's disk, by its own status or its leader's; 0 if unknown. */
export function knownDurableIndex(node: ObservedNode, cluster: ClusterStatus): number {
  const { status } = node;
  if (status === null) return 0;
  const leader = findLeaderNode(cluster);
  const match =
    leader !== null && followsLeader(node, leader)
      ? leader.status?.peers.find(({ id }) => id === node.id)?.matchIndex
      : undefined;
  return Math.max(Math.min(status.lastIndex, status.durableIndex), match ?? 0);
}

/** Number of committed entries that a node does not have on disk; 0 without a leader. */
export function countLaggingEntries(node: ObservedNode, cluster: ClusterStatus): number {
  const leader = findLeaderNode(cluster)?.status;
  if (leader == null) return 0;
  // A node that does not report may have acknowledged entries after its last status.
  const isReporting = node.state === 'up' && node.status !== null && node.unknown === undefined && node.silence === undefined;
  const match = isReporting ? 0 : (leader.peers.find(({ id }) => id === node.id)?.matchIndex ?? 0);
  return Math.max(0, leader.commitIndex - Math.max(match, knownDurableIndex(node, cluster)));
}

/** Whether an empty node waits for its first snapshot. Its lag is not a count of entries: a restored log does not begin at 1. */
export function lacksSnapshot(node: ObservedNode, cluster: ClusterStatus): boolean {
  return knownDurableIndex(node, cluster) === 0 && (findLeaderNode(cluster)?.status?.compactedIndex ?? 0) > 0;
}

/** Finds the nodes that have a log entry: `disks` on disk, `writing` only in memory so far. */
export function findNodesWithLogEntry(
  status: ClusterStatus,
  index: number,
  has: (node: ObservedNode) => boolean,
): { readonly disks: readonly NodeId[]; readonly writing: readonly NodeId[] } {
  const holders = status.nodes.filter(has);
  const isOnDisk = (node: ObservedNode): boolean => knownDurableIndex(node, status) >= index;
  return {
    disks: holders.filter(isOnDisk).map(({ id }) => id),
    writing: holders.filter((node) => !isOnDisk(node)).map(({ id }) => id),
  };
}

function termAt({ id, status }: ObservedNode, index: number, loaded: ClusterStatusWithLogEntries['loaded']): number | null {
  if (status === null) return null;
  const inTail = status.tail.terms[index - status.tail.first];
  if (inTail !== undefined && index >= status.tail.first) return inTail;
  const rows = loaded.get(id) ?? [];
  const before = rows[placeAtOrBefore(rows, index)];
  // Terms never decrease along a log, so the entries between two of one term have that term.
  const after = rows[placeAtOrBefore(rows, index) + 1]?.term ?? (index < status.tail.first ? status.tail.terms[0] : undefined);
  return before !== undefined && (before.index === index || before.term === after) ? before.term : null;
}

/**
 * Returns the term of a committed log entry from any node that has it: committed entries are equal on all nodes (State Machine
 * Safety, Raft §5.4.3).
 */
function agreedTerm(
  { nodes }: ClusterStatus,
  index: number,
  status: MemberStatus,
  loaded: ClusterStatusWithLogEntries['loaded'],
): number | null {
  if (index > status.commitIndex) return null;
  for (const other of nodes) {
    const term = index <= (other.status?.commitIndex ?? 0) ? termAt(other, index, loaded) : null;
    if (term !== null) return term;
  }
  // An earlier committed entry of another node may have the term with which this node's newest entries begin.
  const [after] = index < status.tail.first ? status.tail.terms : [];
  const hasSameTerm = (other: ObservedNode): boolean =>
    other.status !== null && other.status.commitIndex < index && termAt(other, other.status.commitIndex, loaded) === after;
  return after !== undefined && nodes.some(hasSameTerm) ? after : null;
}

/** `rows` are sorted by index, and may have gaps. */
export function findLogRow(rows: readonly LogRow[] | undefined, index: number): LogRow | null {
  const found = rows?.[placeAtOrBefore(rows, index)];
  return found?.index === index ? found : null;
}

function placeAtOrBefore(rows: readonly LogRow[], index: number): number {
  let [low, high] = [0, rows.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((rows[middle]?.index ?? 0) <= index) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

/**
 * Whether a node's log entry conflicts with the leader's log and will be truncated. An entry of the leader's own term beyond the
 * leader's last reported index is only newer than that report.
 */
function isDoomed(
  node: ObservedNode,
  index: number,
  at: number,
  leader: ObservedNode | null,
  loaded: ClusterStatusWithLogEntries['loaded'],
): boolean {
  if (leader?.status == null || leader.id === node.id || leader.state !== 'up') return false;
  if (index > leader.status.lastIndex) return at < leader.status.term;
  const led = termAt(leader, index, loaded);
  if (led !== null) return led !== at;
  return (findFirstConflict(node, leader, loaded) ?? Number.POSITIVE_INFINITY) <= index;
}

/** The first entry of a node that is known to conflict with the leader's log. All later ones conflict too (Log Matching, Raft §5.3). */
function findFirstConflict(
  node: ObservedNode,
  leader: ObservedNode,
  loaded: ClusterStatusWithLogEntries['loaded'],
): number | null {
  const { status } = node;
  if (status === null || leader.status === null || leader.state !== 'up' || status.lastTerm >= leader.status.term) return null;
  const tail = status.tail.terms.map((term, i) => ({ index: status.tail.first + i, term }));
  const { lastIndex } = leader.status;
  const conflicts = ({ index, term }: { readonly index: number; readonly term: number }): boolean =>
    index > status.commitIndex && (index > lastIndex || (termAt(leader, index, loaded) ?? term) !== term);
  const older = loaded.get(node.id)?.find((row) => row.index < status.tail.first && conflicts(row));
  return (older ?? tail.find(conflicts))?.index ?? null;
}

export function findLeaderNode(status: ClusterStatus): ObservedNode | null {
  return status.nodes.find((node) => node.id === status.leader) ?? null;
}

/**
 * Finds the first index at which a node's log conflicts with the leader's, and the number of entries to be truncated;
 * null without a conflict.
 */
export function findLogDivergence(
  node: ObservedNode,
  cluster: ClusterStatus,
  loaded: ClusterStatusWithLogEntries['loaded'] = new Map(),
): { readonly from: number; readonly count: number; readonly terms: readonly number[] } | null {
  const { status } = node;
  const leader = findLeaderNode(cluster);
  const from = leader === null || leader === node ? null : findFirstConflict(node, leader, loaded);
  if (status === null || from === null) return null;
  const terms = [termAt(node, from, loaded) ?? [], status.tail.terms.slice(Math.max(0, from - status.tail.first))].flat();
  return { from, count: status.lastIndex - from + 1, terms: [...new Set(terms)] };
}
