/**
 * A whole election fits between two statuses. This file takes a status forward by the Raft events that came after it. What no event
 * reports, such as the end of a log or the commit index, stays as it was.
 */
import { asLogIndex, asRevision, asTerm, type NodeId, type Term } from '../../base/brand.ts';
import type { RaftEvent } from '../../store/raft/messages.ts';
import type { MemberStatus } from '../../store/replica/status.ts';
import type { ClusterEvent, ClusterStatus } from '../cluster/driver.ts';
import { leaderOf, termOf } from '../cluster/watch/status-store.ts';
import { isCandidacy, isVictory } from './explanation-context.ts';

/** `isNew` says whether a node's status is older than one of its own events. */
export function applyRaftEvents(
  cluster: ClusterStatus,
  events: readonly ClusterEvent[],
  isNew: (event: ClusterEvent, status: MemberStatus) => boolean,
): ClusterStatus {
  const advance = (start: MemberStatus): MemberStatus => {
    const end = events.reduce((own, event) => {
      const { node, raft } = event;
      if (raft === undefined || node === null) return own;
      if (node === own.id) return isNew(event, start) ? applyOwnEvent(own, raft) : own;
      return raft.type === 'vote-received' && raft.from === own.id && !raft.preVote ? applyReply(own, node, raft) : own;
    }, start);
    // A status that already shows the result has more details.
    const isKnown =
      end.votes === null && (['role', 'term', 'leader', 'votedFor'] as const).every((name) => end[name] === start[name]);
    return isKnown ? start : end;
  };
  const nodes = cluster.nodes.map((node) => {
    const status = node.status && advance(node.status);
    if (status === node.status) return node;
    // The victory of a member of etcd, which reports no log, is noticed long after its first commit.
    const hasJustWon =
      status?.role === 'leader' &&
      status.term !== (node.status?.role === 'leader' ? node.status.term : null) &&
      status.tail.first > 0;
    return { ...node, status, ...(hasJustWon && { hasJustWon }) };
  });
  const leader = leaderOf(nodes);
  return { ...cluster, nodes, leader, term: termOf(nodes, leader) };
}

/** No event reports the new election timer. */
function enter(own: MemberStatus, role: MemberStatus['role'], term: Term, leader: NodeId | null): MemberStatus {
  if (term < own.term) return own;
  const kept = term === own.term ? own.votedFor : null;
  const votedFor = role === 'candidate' || role === 'leader' ? own.id : kept;
  const votes = role.endsWith('candidate') ? { granted: [own.id], refused: [] } : null;
  return { ...own, role, term, leader, votedFor, votes, election: null, peers: [], transferTo: null };
}

function applyOwnEvent(own: MemberStatus, raft: RaftEvent): MemberStatus {
  if (raft.type === 'role') return enter(own, raft.role, raft.term, raft.leader);
  // The events of a pre-vote name the term that the node would enter.
  if (raft.type === 'election')
    return raft.preVote ? enter(own, 'pre-candidate', asTerm(raft.term - 1), null) : enter(own, 'candidate', raft.term, null);
  if (raft.type !== 'vote-received' || own.votes === null) return own;
  if (own.role !== (raft.preVote ? 'pre-candidate' : 'candidate') || own.term !== raft.term - Number(raft.preVote)) return own;
  const list = raft.granted ? 'granted' : 'refused';
  return { ...own, votes: { ...own.votes, [list]: [...new Set([...own.votes[list], raft.from])] } };
}

/** A follower's new term and its vote are not recorded, so they are known only when its reply reaches the candidate. */
function applyReply(own: MemberStatus, candidate: NodeId, raft: RaftEvent & { type: 'vote-received' }): MemberStatus {
  if (!raft.granted && raft.refusal !== 'already-voted' && raft.refusal !== 'log-behind') return own;
  const entered = raft.term > own.term ? enter(own, 'follower', raft.term, null) : own;
  return raft.granted && raft.term === entered.term ? { ...entered, votedFor: candidate } : entered;
}

/** Whether a status was taken after an event. It can be recorded before that event nevertheless. */
export function showsEvent({ nodes }: ClusterStatus, event: ClusterEvent): boolean {
  return nodes.some(({ id, status }) => {
    if (status === null || event.raft === undefined) return false;
    // Both times are from the node's own clock.
    if (id === event.node && status.wallTime !== undefined && status.wallTime > event.time) return true;
    if (isCandidacy(event)) return status.term === event.raft.term && status.votedFor === event.node;
    return isVictory(event) && status.term === event.raft.term && status.leader === event.node;
  });
}

/** A winner appends an empty entry at once. It is added if the `later` status of that node has it right after its known log. */
export function withFirstEntry(own: MemberStatus, later: MemberStatus): MemberStatus {
  const at = own.lastIndex + 1 - later.tail.first;
  if (later.tail.terms[at] !== own.term || (later.tail.terms[at - 1] ?? 0) !== own.lastTerm) return own;
  const tail = { first: later.tail.first, terms: later.tail.terms.slice(0, at + 1) };
  return { ...own, lastIndex: asLogIndex(own.lastIndex + 1), lastTerm: own.term, tail };
}

/** A node that starts again has the term, the vote and the log that it had, and follows no leader. */
export const afterRestart = (last: MemberStatus): MemberStatus => enter(last, 'follower', last.term, null);

/** Before the first election, every node is a follower in term 0 and has an empty log. */
export function beforeFirstElection(cluster: ClusterStatus, time: number): ClusterStatus {
  const [zero, term] = [asLogIndex(0), asTerm(0)];
  const log = {
    lastIndex: zero,
    lastTerm: term,
    tail: { first: asLogIndex(1), terms: [] },
    snapshotIndex: zero,
    compactedIndex: zero,
  };
  const progress = { commitIndex: zero, appliedIndex: zero, durableIndex: zero, revision: asRevision(0), keys: 0, sessions: 0 };
  const nodes = cluster.nodes.map((node) => ({
    ...node,
    seenAt: time,
    status: node.status && { ...enter({ ...node.status, term, votedFor: null }, 'follower', term, null), ...log, ...progress },
  }));
  return { ...cluster, nodes, leader: null, term, faults: [], endedFaults: [] };
}

/** The term of the newest entry that a node knows to be committed. Without its log, that is taken to be its own term. */
export function findCommittedTerm({ nodes }: ClusterStatus): number {
  const termOfCommit = ({ commitIndex, tail, term, lastTerm }: MemberStatus): number => {
    if (tail.first === 0) return term;
    return commitIndex === 0 ? 0 : (tail.terms[Math.max(0, commitIndex - tail.first)] ?? lastTerm);
  };
  return Math.max(0, ...nodes.map(({ status }) => (status === null ? 0 : termOfCommit(status))));
}
