/** Explains why an election started and how it ended. */

import type { NodeId } from '../base/brand.ts';
import { formatElectionReason } from '../base/text/election-reason.ts';
import { formatRoundedTime } from '../base/text/measured-time.ts';
import { citeManualPage } from '../base/text/package-paths.ts';
import { formatPastTime, joinWithConjunction } from '../base/text/wording.ts';
import type { ClusterEvent } from '../cluster/driver.ts';
import type { VoteRefusalReason } from '../protocol/raft/messages.ts';
import {
  type ClusterEventOfRaftType,
  type ExplanationContext,
  findNewestRaftEvent,
  formatEventTime,
  isRaftEventOfType,
} from './explanation-context.ts';
import { isClientFaultEvent } from './node-facts.ts';

/** Why a node refused its vote, as the rest of a sentence that begins with `it` or `each`. */
export const VOTE_REFUSAL_EXPLANATIONS: Readonly<Record<VoteRefusalReason, string>> = {
  'older-term': 'had seen a newer term, so the request was out of date (Raft §5.1)',
  'leader-is-alive':
    'still got heartbeats from the leader, and one bad link must not replace a working leader (Raft dissertation §9.6)',
  'lease-may-hold':
    'knew of a leader whose lease might still depend on its vote (Raft dissertation §6.4.1)',
  'already-voted': 'had already voted in this term (Raft §5.2)',
  repairing: `had lost log entries, and has no vote until they are restored (${citeManualPage('docs/decisions/0005-repair.md')})`,
  'log-behind':
    'had a newer log than the candidate, which as leader could lose committed entries (Raft §5.4.1)',
  'storage-stalled': 'had a stalled disk, and could not save a vote',
};

/** One line for each event, in order of time; empty if nothing about the election is recorded. */
export function explainElectionWin(
  context: ExplanationContext,
  leader: NodeId,
  term: number,
): readonly string[] {
  const won = findNewestRaftEvent(
    context,
    'role',
    (event) => event.node === leader && event.raft.role === 'leader' && event.raft.term === term,
  );
  if (won === null) return [];

  const candidacy = findNewestRaftEvent(
    context,
    'election',
    (event) =>
      event.node === leader &&
      !event.raft.preVote &&
      event.raft.term === term &&
      event.time <= won.time,
  );

  const votes = context.events.filter(
    (event): event is ClusterEventOfRaftType<'vote-received'> =>
      isRaftEventOfType(event, 'vote-received') &&
      event.node === leader &&
      !event.raft.preVote &&
      event.raft.term === term,
  );

  const voters = describeVoters(context, votes);
  const took =
    candidacy === null
      ? ''
      : `, ${formatRoundedTime(won.time - candidacy.time)} after it started the election`;

  const description =
    won.raft.reason === '' ? [] : [`The cause: ${formatElectionReason(won.raft, leader)}.`];
  const cause =
    candidacy === null
      ? description
      : [...endOfLeadership(context, term, candidacy), explainCandidacy(context, candidacy)];

  return [
    ...cause,
    `${leader} won term ${term} ${formatEventTime(context, won.time)}${took}: ${voters}.`,
    ...explainVoteRefusals(votes),
  ];
}

function describeVoters(
  context: ExplanationContext,
  replies: readonly ClusterEventOfRaftType<'vote-received'>[],
): string {
  const supporters = replies.filter(({ raft }) => raft.granted).map(({ raft }) => raft.from);
  if (supporters.length > 0) return `${joinWithConjunction(supporters)} voted for it`;
  return context.status.nodes.length === 1
    ? 'its own vote was enough'
    : 'which nodes voted for it is not recorded';
}

/**
 * The events of a node since it last had a leader. Its earlier attempts to be elected have ended.
 */
export function listEventsWithoutLeader(
  events: readonly ClusterEvent[],
  id: NodeId,
): readonly ClusterEvent[] {
  const own = events.filter(({ node }) => node === id);
  return own.slice(
    own.findLastIndex(({ raft }) => raft?.type === 'role' && raft.leader !== null) + 1,
  );
}

/**
 * Takes the reason from the first pre-vote for that term, which is more specific than that of the
 * vote.
 */
function explainCandidacy(
  context: ExplanationContext,
  candidacy: ClusterEventOfRaftType<'election'>,
): string {
  const election = listEventsWithoutLeader(
    context.events.slice(0, context.events.indexOf(candidacy)),
    candidacy.node,
  ).find(
    (event) =>
      isRaftEventOfType(event, 'election') &&
      event.raft.preVote &&
      event.raft.term === candidacy.raft.term,
  );

  const reason =
    election !== undefined && isRaftEventOfType(election, 'election')
      ? election.raft
      : candidacy.raft;

  const started = `${candidacy.node} started an election at ${formatPastTime(candidacy.time, context.wall)}`;
  const kind = reason.cause?.kind;
  // Both `start` and `elect` ask a node to campaign, and the node reports the same reason.
  if (kind === 'requested' && candidacy.raft.term === 1) {
    return `${started}: the cluster was new, and had no leader yet.`;
  }

  const cause =
    kind === 'vote-timeout'
      ? `it knew of no winner in term ${candidacy.raft.term - 1}`
      : formatElectionReason(reason, candidacy.node);

  return `${started}${cause === '' ? '' : `: ${cause}`}.`;
}

/** Uses the newest event about the previous leader from before the next candidate's election. */
function endOfLeadership(
  context: ExplanationContext,
  term: number,
  candidacy: ClusterEventOfRaftType<'election'>,
): readonly string[] {
  // A leader's own events are lost when it restarts, but those of its followers also name it.
  const [before] = context.events
    .filter((event) => isRaftEventOfType(event, 'role'))
    .filter(({ raft, time }) => raft.leader !== null && raft.term < term && time <= candidacy.time)
    .toSorted((a, b) => b.raft.term - a.raft.term || a.time - b.time);

  const leader = before?.raft.leader ?? null;
  if (before === undefined || leader === null) return [];

  const previous = describeFormerLeader(leader, before.raft.term, term);
  const end = context.events.findLast(
    (event) =>
      event.time >= before.time && event.time <= candidacy.time && endsLeadership(event, leader),
  );
  if (end === undefined) return [previous];

  const description = end.node === null ? end.text : `${end.node} ${end.text}`;
  return [
    `${previous} This happened ${formatRoundedTime(candidacy.time - end.time)} before the election: ${description}.`,
  ];
}

function describeFormerLeader(leader: NodeId, ledTerm: number, newTerm: number): string {
  const nextTerm = ledTerm + 1;
  if (nextTerm === newTerm) return `${leader} led term ${ledTerm} before.`;
  const gap = nextTerm === newTerm - 1 ? `term ${nextTerm}` : `terms ${nextTerm} to ${newTerm - 1}`;
  return `${leader} led term ${ledTerm}. No leader of ${gap} is recorded.`;
}

export function endsLeadership(event: ClusterEvent, leader: NodeId): boolean {
  if (event.kind === 'fault') {
    return (
      event.severity === 'warn' &&
      !isClientFaultEvent(event) &&
      event.nodes?.includes(leader) === true
    );
  }
  if (event.node !== leader) return false;
  if (event.kind === 'process') return event.severity !== 'info';
  if (isRaftEventOfType(event, 'transfer')) return event.raft.state === 'sent';
  return isRaftEventOfType(event, 'role') && event.raft.role !== 'leader';
}

export function explainVoteRefusals(
  votes: readonly ClusterEventOfRaftType<'vote-received'>[],
): readonly string[] {
  const byReason = new Map<VoteRefusalReason, Set<NodeId>>();
  for (const { raft } of votes) {
    if (raft.granted || raft.refusal === null) continue;
    byReason.set(raft.refusal, (byReason.get(raft.refusal) ?? new Set()).add(raft.from));
  }
  return [...byReason].map(
    ([reason, nodes]) =>
      `${joinWithConjunction([...nodes])} refused: ${nodes.size === 1 ? 'it' : 'each'} ${VOTE_REFUSAL_EXPLANATIONS[reason]}.`,
  );
}

export function findVoteRepliesToCandidate(
  { events }: ExplanationContext,
  candidate: NodeId,
): readonly ClusterEventOfRaftType<'vote-received'>[] {
  const start = events.findLastIndex(
    (event) => isRaftEventOfType(event, 'election') && event.node === candidate,
  );
  return events
    .slice(Math.max(0, start))
    .filter(
      (event): event is ClusterEventOfRaftType<'vote-received'> =>
        isRaftEventOfType(event, 'vote-received') && event.node === candidate,
    );
}
