/**
 * Computes what each node has at an index of its log, from the node statuses and separately loaded
 * entries.
 */
import type { NodeId } from '../base/brand.ts';
import { bisect } from '../base/numbers.ts';
import type { ClusterStatus, ObservedNode } from '../cluster/driver.ts';
import type { LogRow } from '../protocol/status/status.ts';

/**
 * Returns the newest log index to display. Statuses have different ages, so under load a follower's
 * log may seem hundreds of entries longer than its leader's. The last index of the leader therefore
 * counts, and that of nodes that do not follow it.
 */
export function newestVisibleLogIndex(status: ClusterStatus): number {
  const leader = findLeaderNode(status);
  const reporting =
    leader?.status == null
      ? status.nodes
      : status.nodes.filter((node) => node === leader || !followsLeader(node, leader));
  return Math.max(0, ...reporting.map((node) => node.status?.lastIndex ?? 0));
}

/** Whether the cluster reports log entries. Some clusters report only the length of their logs. */
export function doesClusterReportLogEntries({ nodes }: ClusterStatus): boolean {
  return !nodes.some(
    ({ status }) => status !== null && status.lastIndex > 0 && status.tail.first === 0,
  );
}

/**
 * Whether a member of etcd serves no metrics, as on a gRPC-only port. Its keys, memory and sync
 * times are then unknown.
 */
export const lacksMetrics = ({ database }: ObservedNode): boolean => database?.quotaBytes === null;

export function followsLeader({ state, status }: ObservedNode, leader: ObservedNode): boolean {
  return (
    state === 'up' &&
    status !== null &&
    status.leader === leader.id &&
    status.term === leader.status?.term
  );
}

/**
 * State of one node's log at one index.
 * - `committed`: the node knows that the entry is committed.
 * - `logged`: the entry is only in its log.
 * - `doomed`: the entry conflicts with a committed one, so it can never be committed. A conflict
 *   with an uncommitted entry of the leader does not count: either of the two may still be
 *   committed (Raft §5.4.2, figure 8).
 * - `absent`: the log ends before the index.
 * - `compacted`: the log starts after the index.
 * - `unknown`: not loaded.
 */
export type LogMatrixCellState =
  'committed' | 'logged' | 'doomed' | 'absent' | 'compacted' | 'unknown';

export interface LogMatrixCell {
  readonly state: LogMatrixCellState;
  /** Term of the log entry in this cell; 0 if there is no entry or its term is unknown. */
  readonly term: number;
}

export function logMatrixCellAt(
  node: ObservedNode,
  index: number,
  logs: ClusterStatusWithLogEntries,
): LogMatrixCell {
  const { status } = node;
  if (status === null) return { state: 'unknown', term: 0 };
  if (index > status.lastIndex) {
    return acknowledgedCell(node, index, logs) ?? { state: 'absent', term: 0 };
  }
  if (index <= status.compactedIndex) return { state: 'compacted', term: 0 };

  const term = termAt(node, index, logs);
  if (index <= status.commitIndex) {
    return term === 0 ? { state: 'unknown', term } : { state: 'committed', term };
  }
  if (index >= knownTermsOf(logs).of(node).doomedFrom) return { state: 'doomed', term };

  return { state: term === 0 ? 'unknown' : 'logged', term };
}

export interface ClusterStatusWithLogEntries {
  readonly status: ClusterStatus;
  /**
   * Log entries that were requested from the nodes separately, because node statuses contain only
   * the newest ones.
   */
  readonly loaded: ReadonlyMap<NodeId, readonly LogRow[]>;
  /** Committed entries on both sides of earlier changes of term. */
  readonly history?: readonly EntryId[];
  /** Entries that were read earlier, and that the nodes may have deleted since. */
  readonly remembered?: readonly LogRow[];
}

export interface EntryId {
  readonly index: number;
  readonly term: number;
}

/**
 * The entries from `first` to `last` are known to have this term: terms never decrease along a log.
 */
interface TermSpan {
  readonly term: number;
  readonly first: number;
  readonly last: number;
}

interface NodeKnowledge {
  readonly spans: readonly TermSpan[];
  /**
   * The first entry that is known to conflict with a committed one. All later ones conflict too
   * (Log Matching, Raft §5.3).
   */
  readonly doomedFrom: number;
}

interface KnownTerms extends Pick<ClusterStatusWithLogEntries, 'loaded' | 'history'> {
  of(node: ObservedNode): NodeKnowledge;
}

const KNOWLEDGE = new WeakMap<ClusterStatus, KnownTerms>();

/**
 * What follows from all statuses and loaded entries together. Committed entries are equal on all
 * nodes (Raft §5.4.3).
 */
function knownTermsOf({
  status: cluster,
  loaded,
  history,
}: ClusterStatusWithLogEntries): KnownTerms {
  const cached = KNOWLEDGE.get(cluster);
  if (
    cached?.history === history &&
    cached !== undefined &&
    (cached.loaded === loaded || cached.loaded.size + loaded.size === 0)
  ) {
    return cached;
  }

  const reported = new Map(
    cluster.nodes.map((node) => [node.id, reportedSpans(node, loaded.get(node.id) ?? [])]),
  );

  const committed = joinSpans([
    ...(history ?? []).map(spanOf),
    ...cluster.nodes.flatMap(({ id, status }) =>
      upTo(reported.get(id) ?? [], status?.commitIndex ?? 0),
    ),
  ]);

  const nodes = new Map<NodeId, NodeKnowledge>();
  const of = ({ id, status }: ObservedNode): NodeKnowledge => {
    const commit = status?.commitIndex ?? 0;
    const known =
      nodes.get(id) ??
      knowledgeOfNode(
        joinSpans([...upTo(committed, commit), ...(reported.get(id) ?? [])]),
        committed,
      );
    nodes.set(id, known);
    return known;
  };

  const knowledge = { loaded, ...(history && { history }), of };
  KNOWLEDGE.set(cluster, knowledge);
  return knowledge;
}

function knowledgeOfNode(
  spans: readonly TermSpan[],
  committed: readonly TermSpan[],
): NodeKnowledge {
  const conflicts = spans.flatMap(({ term, first, last }) =>
    committed.flatMap((other) => {
      if (other.term > term) return other.first <= last ? Math.max(first, other.first) : [];
      return other.term < term && other.last >= first ? first : [];
    }),
  );
  return { spans, doomedFrom: Math.min(...conflicts) };
}

function reportedSpans({ status }: ObservedNode, rows: readonly LogRow[]): readonly TermSpan[] {
  if (status === null) return [];
  const { first, terms } = status.tail;
  const older = rows.filter(({ index, term }) => index < first && term <= (terms[0] ?? term));
  const ends = [...new Set(terms)].flatMap((term) =>
    [terms.indexOf(term), terms.lastIndexOf(term)].map((i) => ({ index: first + i, term })),
  );
  return joinSpans([...older, ...ends].map(spanOf));
}

const spanOf = ({ index, term }: EntryId): TermSpan => ({
  term,
  first: term === 1 ? 1 : index,
  last: index,
});

const upTo = (spans: readonly TermSpan[], end: number): readonly TermSpan[] =>
  spans
    .filter(({ first }) => first <= end)
    .map((span) => ({ ...span, last: Math.min(span.last, end) }));

/** One span for each term, in the order of the log. */
function joinSpans(spans: readonly TermSpan[]): readonly TermSpan[] {
  const byTerm = new Map<number, TermSpan>();
  for (const { term, first, last } of spans) {
    const other = byTerm.get(term) ?? { first, last };
    byTerm.set(term, {
      term,
      first: Math.min(first, other.first),
      last: Math.max(last, other.last),
    });
  }
  return [...byTerm.values()].sort((a, b) => a.term - b.term);
}

/** 0 if unknown. */
function termAt(node: ObservedNode, index: number, logs: ClusterStatusWithLogEntries): number {
  const { spans } = knownTermsOf(logs).of(node);
  return spans.findLast(({ first, last }) => first <= index && index <= last)?.term ?? 0;
}

/**
 * The indexes at which a cell of some node may differ from the one before it, in ascending order.
 */
export function listLogBorders(logs: ClusterStatusWithLogEntries): readonly number[] {
  const borders = logs.status.nodes.flatMap((node) => {
    if (node.status === null) return [];
    const { compactedIndex, commitIndex, lastIndex, peers } = node.status;
    const { spans, doomedFrom } = knownTermsOf(logs).of(node);
    const ends = [
      compactedIndex,
      commitIndex,
      lastIndex,
      doomedFrom - 1,
      ...peers.map(({ matchIndex }) => matchIndex),
    ];

    return [...ends, ...spans.flatMap(({ first, last }) => [first - 1, last])].map(
      (end) => end + 1,
    );
  });

  return [...new Set([1, ...borders])].filter(Number.isFinite).sort((a, b) => a - b);
}

/**
 * For an entry that the leader knows to be on a follower's disk, even if the follower's own status
 * is older.
 */
function acknowledgedCell(
  node: ObservedNode,
  index: number,
  logs: ClusterStatusWithLogEntries,
): LogMatrixCell | null {
  const leader = findLeaderNode(logs.status);
  if (leader === null || !followsLeader(node, leader)) return null;
  const match = leader.status?.peers.find(({ id }) => id === node.id)?.matchIndex ?? 0;
  // A status with a conflict is older than the acknowledgement, and the two would not make one log.
  if (index > match || knownTermsOf(logs).of(node).doomedFrom < index) return null;
  const term = termAt(leader, index, logs);
  return { state: term === 0 ? 'unknown' : 'logged', term };
}

/**
 * Highest log index known to be on a node's disk, by its own status or its leader's; 0 if unknown.
 */
function knownDurableIndex(node: ObservedNode, cluster: ClusterStatus): number {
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
  const isReporting =
    node.state === 'up' &&
    node.status !== null &&
    node.unknown === undefined &&
    node.silence === undefined;

  const match = isReporting ? 0 : (leader.peers.find(({ id }) => id === node.id)?.matchIndex ?? 0);
  // A new leader of etcd has a match index of 0 for a member that it has not reached, whatever that
  // member has.
  if (cluster.polling !== undefined && node.status === null && match === 0) return 0;

  return Math.max(0, leader.commitIndex - Math.max(match, knownDurableIndex(node, cluster)));
}

/**
 * Whether an empty node waits for its first snapshot. Its lag is not a count of entries: a restored
 * log does not begin at 1.
 */
export function lacksSnapshot(node: ObservedNode, cluster: ClusterStatus): boolean {
  return (
    knownDurableIndex(node, cluster) === 0 &&
    (findLeaderNode(cluster)?.status?.compactedIndex ?? 0) > 0
  );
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
    writing: holders.filter((node) => node.state === 'up' && !isOnDisk(node)).map(({ id }) => id),
  };
}

/** `rows` are sorted by index, and may have gaps. */
function findLogRow(rows: readonly LogRow[] | undefined, index: number): LogRow | null {
  const found = rows?.[rowAtOrBefore(rows, index)];
  return found?.index === index ? found : null;
}

function rowAtOrBefore(rows: readonly LogRow[], index: number): number {
  return bisect(0, rows.length, (at) => (rows[at]?.index ?? 0) <= index) - 1;
}

/**
 * The command of an entry, from any node: entries with the same index and term are equal (Log
 * Matching, Raft §5.3).
 */
export function findLoadedEntry(
  { loaded, remembered = [] }: Pick<ClusterStatusWithLogEntries, 'loaded' | 'remembered'>,
  { index, term }: EntryId,
): LogRow | null {
  const found = [...loaded.values()]
    .map((rows) => findLogRow(rows, index))
    .find((row) => row?.term === term);
  return found ?? remembered.find((row) => row.index === index && row.term === term) ?? null;
}

export function findLeaderNode(status: ClusterStatus): ObservedNode | null {
  return status.nodes.find((node) => node.id === status.leader) ?? null;
}

/** Finds the entries of a node that conflict with committed ones; null if none is known to. */
export function findLogDivergence(
  node: ObservedNode,
  status: ClusterStatus,
  loaded: ClusterStatusWithLogEntries['loaded'] = new Map(),
): {
  readonly from: number;
  readonly count: number;
  readonly terms: readonly number[];
  readonly mayBeMore?: true;
} | null {
  const { spans, doomedFrom: from } = knownTermsOf({ status, loaded }).of(node);
  if (node.status === null || from > node.status.lastIndex || from <= node.status.commitIndex) {
    return null;
  }

  return {
    from,
    count: node.status.lastIndex - from + 1,
    // The conflict may begin before the entries whose terms are known.
    ...(from > node.status.commitIndex + 1 &&
      (from <= node.status.tail.first || findLeaderNode(status)?.status?.tail.first === from) && {
        mayBeMore: true,
      }),
    terms: spans.filter(({ last }) => last >= from).map(({ term }) => term),
  };
}
