/**
 * A whole election fits between two statuses. This file takes a status forward by the Raft events
 * that came after it. What no event proves, such as the commit index, stays as it was.
 */
import { asLogIndex, asRevision, asTerm, type NodeId, type Term } from '../base/brand.ts';
import { clamp } from '../base/numbers.ts';
import type { ClusterEvent, ClusterStatus, EndedFault, ObservedNode } from '../cluster/driver.ts';
import { leaderOf, termOf } from '../cluster/status/status-store.ts';
import type { RaftEvent } from '../protocol/raft/status.ts';
import { isPeerSilent, type MemberStatus } from '../protocol/status/status.ts';
import { applyLogComparison, type IsNew } from './compared-logs.ts';
import { faultsBlockingLink } from './connectivity.ts';
import { isCandidacy, isVictory } from './explanation-context.ts';

type VoteReceived = RaftEvent & { readonly type: 'vote-received' };

const STOPPING_FAULTS: readonly EndedFault['kind'][] = ['kill', 'power-loss', 'pause'];

export function applyRaftEvents(
  cluster: ClusterStatus,
  events: readonly ClusterEvent[],
  isNew: IsNew,
): ClusterStatus {
  const compared = events.reduce(
    (each, event) => applyLogComparison(each, event, isNew),
    cluster.nodes,
  );
  const nodes = compared.map((node) =>
    advanceNode(forgetHealedSilence(cluster, node), events, isNew),
  );
  const leader = leaderOf(nodes);
  return { ...cluster, nodes, leader, term: termOf(nodes, leader) };
}

/** The silence that a fault has caused says nothing about a link once that fault has ended. */
function forgetHealedSilence(cluster: ClusterStatus, node: ObservedNode): ObservedNode {
  const { status } = node;
  if (status?.wallTime === undefined || !status.links.some(isPeerSilent)) return node;

  const { wallTime } = status;
  const links = status.links.map((link) => {
    const healedAt = findLastHeal(cluster, link.peer, node.id);
    if (healedAt === null || !isPeerSilent(link)) return link;
    return { ...link, silentMs: clamp(wallTime - healedAt, 0, link.silentMs ?? 0) };
  });
  return { ...node, status: { ...status, links } };
}

/** When the last fault ended that had cut a link or stopped its sender; null if there was none. */
function findLastHeal(cluster: ClusterStatus, from: NodeId, to: NodeId): number | null {
  const { endedFaults = [] } = cluster;
  const cuts = faultsBlockingLink({ ...cluster, faults: endedFaults }, from, to);
  const stopsSender = ({ kind, nodes }: EndedFault): boolean =>
    STOPPING_FAULTS.includes(kind) && nodes.includes(from);
  return endedFaults.findLast((fault) => cuts.includes(fault) || stopsSender(fault))?.until ?? null;
}

function advanceNode(
  node: ObservedNode,
  events: readonly ClusterEvent[],
  isNew: IsNew,
): ObservedNode {
  const recorded = node.status;
  if (recorded === null) return node;
  let status = advanceRole(recorded, events, isNew);
  for (const event of events.filter((each) => isNew(each, recorded))) {
    status = applyTruncation(status, event);
    status = applyContact(status, event);
  }
  if (status === recorded) return node;
  return hasJustWon(recorded, status) ? { ...node, status, hasJustWon: true } : { ...node, status };
}

function advanceRole(
  recorded: MemberStatus,
  events: readonly ClusterEvent[],
  isNew: IsNew,
): MemberStatus {
  let status = recorded;
  for (const event of events) {
    const { node, raft } = event;
    if (raft === undefined || node === null) continue;
    if (node === status.id && isNew(event, recorded)) {
      status = applyOwnEvent(status, raft);
    } else if (raft.type === 'vote-received' && raft.from === status.id) {
      status = applyOwnReply(status, node, raft);
    }
  }

  // A status that already shows the result has more details.
  return status.votes === null && hasSameRole(status, recorded) ? recorded : status;
}

function hasSameRole(one: MemberStatus, other: MemberStatus): boolean {
  return (
    one.role === other.role &&
    one.term === other.term &&
    one.leader === other.leader &&
    one.votedFor === other.votedFor
  );
}

function hasJustWon(recorded: MemberStatus, advanced: MemberStatus): boolean {
  const wasLeading = recorded.role === 'leader' && recorded.term === advanced.term;
  // The victory of a member of etcd, which reports no log, is noticed long after its first commit.
  const reportsLog = advanced.tail.first > 0;
  return advanced.role === 'leader' && !wasLeading && reportsLog;
}

/** No event reports the new election timer. */
function enter(
  own: MemberStatus,
  role: MemberStatus['role'],
  term: Term,
  leader: NodeId | null,
): MemberStatus {
  if (term < own.term) return own;
  const earlierVote = term === own.term ? own.votedFor : null;
  const votedFor = role === 'candidate' || role === 'leader' ? own.id : earlierVote;
  const votes =
    role === 'candidate' || role === 'pre-candidate' ? { granted: [own.id], refused: [] } : null;
  return {
    ...own,
    role,
    term,
    leader,
    votedFor,
    votes,
    election: null,
    peers: [],
    transferTo: null,
  };
}

function applyOwnEvent(own: MemberStatus, raft: RaftEvent): MemberStatus {
  if (raft.type === 'role') return enter(own, raft.role, raft.term, raft.leader);
  // The events of a pre-vote name the term that the node would enter.
  if (raft.type === 'election') {
    return raft.preVote
      ? enter(own, 'pre-candidate', asTerm(raft.term - 1), null)
      : enter(own, 'candidate', raft.term, null);
  }
  return raft.type === 'vote-received' ? countReply(own, raft) : own;
}

function countReply(own: MemberStatus, raft: VoteReceived): MemberStatus {
  const askingRole = raft.preVote ? 'pre-candidate' : 'candidate';
  const askingTerm = raft.preVote ? raft.term - 1 : raft.term;
  if (own.votes === null || own.role !== askingRole || own.term !== askingTerm) return own;
  const list = raft.granted ? 'granted' : 'refused';
  return { ...own, votes: { ...own.votes, [list]: [...new Set([...own.votes[list], raft.from])] } };
}

/**
 * A follower's new term and its vote are not recorded, so they are known only when its reply
 * reaches the candidate.
 */
function applyOwnReply(own: MemberStatus, candidate: NodeId, raft: VoteReceived): MemberStatus {
  const hasAdoptedTerm =
    raft.granted || raft.refusal === 'already-voted' || raft.refusal === 'log-behind';
  if (raft.preVote || !hasAdoptedTerm) return own;
  const entered = raft.term > own.term ? enter(own, 'follower', raft.term, null) : own;
  return raft.granted && raft.term === entered.term ? { ...entered, votedFor: candidate } : entered;
}

/**
 * Removes the entries that the node has deleted. Their replacements are known only from its next
 * status.
 */
function applyTruncation(own: MemberStatus, { node, raft, time }: ClusterEvent): MemberStatus {
  if (node !== own.id || raft?.type !== 'truncated' || own.lastIndex < raft.from) return own;
  const isTakenLater = own.wallTime !== undefined && own.wallTime > time;
  const hasReplacements = own.commitIndex >= raft.from || own.lastTerm === own.term;
  if (isTakenLater || hasReplacements) return own;
  const lastIndex = asLogIndex(raft.from - 1);
  const first = asLogIndex(Math.min(own.tail.first, raft.from));
  const terms = own.tail.terms.slice(0, raft.from - first);
  // If the whole tail is deleted, its oldest term is the closest one that is known.
  const lastTerm = lastIndex === 0 ? 0 : (terms.at(-1) ?? own.tail.terms[0] ?? own.lastTerm);
  const durableIndex = asLogIndex(Math.min(own.durableIndex, lastIndex));
  return { ...own, lastIndex, lastTerm: asTerm(lastTerm), durableIndex, tail: { first, terms } };
}

/** The node whose message has caused an event, if the event names it. */
function findSender(raft: RaftEvent | undefined): NodeId | null {
  if (raft?.type === 'vote-received') return raft.from;
  if (raft?.type === 'truncated') return raft.leader;
  if (raft?.type !== 'role' || raft.cause === undefined) return null;
  const reason = raft.cause;
  if (reason.kind === 'newer-term' || reason.kind === 'newer-candidate') return reason.peer;
  return reason.kind === 'leader-heard' || reason.kind === 'rival-won' ? reason.leader : null;
}

/**
 * A message shows that two nodes are connected, even if one of them was down or cut off at the last
 * status.
 */
function applyContact(own: MemberStatus, { node, raft }: ClusterEvent): MemberStatus {
  const sender = findSender(raft);
  if (sender === null || (node !== own.id && sender !== own.id)) return own;

  const peer = node === own.id ? sender : node;
  const broken = own.links.find(
    (link) => link.peer === peer && (!link.connected || isPeerSilent(link)),
  );
  if (broken === undefined) return own;

  const working = {
    ...broken,
    connected: true,
    silentMs: 0,
    failure: undefined,
    failureKind: undefined,
  };

  return { ...own, links: own.links.map((link) => (link === broken ? working : link)) };
}

/** Whether a status was taken after an event. It can be recorded before that event nevertheless. */
export function showsEvent({ nodes }: ClusterStatus, event: ClusterEvent): boolean {
  return nodes.some(({ id, status }) => {
    if (status === null || event.raft === undefined) return false;
    // Both times are from the node's own clock.
    if (id === event.node && status.wallTime !== undefined && status.wallTime > event.time) {
      return true;
    }
    if (isCandidacy(event)) {
      return status.term === event.raft.term && status.votedFor === event.node;
    }
    return isVictory(event) && status.term === event.raft.term && status.leader === event.node;
  });
}

/**
 * A winner appends an empty entry at once. It is added if the `later` status of that node has it
 * right after its known log.
 */
export function withFirstEntry(own: MemberStatus, later: MemberStatus): MemberStatus {
  const { first, terms } = later.tail;
  const position = own.lastIndex + 1 - first;
  const continuesOwnLog = (terms[position - 1] ?? 0) === own.lastTerm;
  if (terms[position] !== own.term || !continuesOwnLog) return own;
  const tail = { first, terms: terms.slice(0, position + 1) };
  return { ...own, lastIndex: asLogIndex(own.lastIndex + 1), lastTerm: own.term, tail };
}

/**
 * A node that starts again has the term, the vote and the log that it had, and follows no leader.
 */
export const afterRestart = (last: MemberStatus): MemberStatus =>
  enter(last, 'follower', last.term, null);

/** Before the first election, every node is a follower in term 0 and has an empty log. */
export function beforeFirstElection(cluster: ClusterStatus, time: number): ClusterStatus {
  const zero = asLogIndex(0);
  const term = asTerm(0);
  const log = {
    lastIndex: zero,
    lastTerm: term,
    tail: { first: asLogIndex(1), terms: [] },
    snapshotIndex: zero,
    compactedIndex: zero,
  };

  const progress = {
    commitIndex: zero,
    appliedIndex: zero,
    durableIndex: zero,
    revision: asRevision(0),
    keys: 0,
    sessions: 0,
  };

  const nodes = cluster.nodes.map((node) => ({
    ...node,
    seenAt: time,
    status: node.status && {
      ...enter({ ...node.status, term, votedFor: null }, 'follower', term, null),
      ...log,
      ...progress,
    },
  }));

  return { ...cluster, nodes, leader: null, term, faults: [], endedFaults: [] };
}

/**
 * The term of the newest entry that a node knows to be committed. Without its log, that is taken to
 * be its own term.
 */
export function findCommittedTerm({ nodes }: ClusterStatus): number {
  return Math.max(0, ...nodes.map(({ status }) => (status === null ? 0 : termOfCommit(status))));
}

function termOfCommit({ commitIndex, tail, term, lastTerm }: MemberStatus): number {
  if (tail.first === 0) return term;
  if (commitIndex === 0) return 0;
  return tail.terms[Math.max(0, commitIndex - tail.first)] ?? lastTerm;
}
