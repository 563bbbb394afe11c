/** Explains the state of a node: stopped, lagging, a candidate, or healthy. */
import type { NodeId } from '../base/brand.ts';
import { majority } from '../base/majority.ts';
import {
  findLeaderLoss,
  formatElectionReason,
  type StatedReason,
} from '../base/text/election-reason.ts';
import { formatRoundedTime } from '../base/text/measured-time.ts';
import {
  formatCountWithNoun,
  formatPastTime,
  formatWithCommas,
  joinWithConjunction,
} from '../base/text/wording.ts';
import type { ActiveFault, ObservedNode } from '../cluster/driver.ts';
import { hasWithdrawn, type MemberStatus } from '../protocol/status/status.ts';
import { listVoters } from './connectivity.ts';
import {
  activeFaultsOnNode,
  type ExplanationContext,
  findNewestRaftEvent,
  findObservedNode,
  formatEventTime,
  formatFaultList,
  isRaftEventOfType,
} from './explanation-context.ts';
import {
  countLaggingEntries,
  findLeaderNode,
  findLogDivergence,
  lacksSnapshot,
} from './log-cells.ts';
import {
  explainVoteRefusals,
  findVoteRepliesToCandidate,
  listEventsWithoutLeader,
} from './why-election.ts';
import { explainLeadership } from './why-leader.ts';
import {
  type Cause,
  explainBlockedLink,
  explainReplicationLag,
  explainStoppedNode,
  explainUnheardLeader,
} from './why-silent.ts';

const RECENT_ATTEMPT_MS = 60_000;

type Line = string | Cause;

export function explainNodeState(context: ExplanationContext, id: NodeId): readonly string[] {
  const node = findObservedNode(context.status, id);
  if (node === null) return [`There is no node ${id} in this cluster.`];

  const stopped = explainStoppedNode(context, node);
  if (stopped !== null) {
    return [...whyStopped(context, node, stopped), ...divergenceLines(context, node)];
  }
  if (node.silence !== undefined) {
    return [
      `${id} is running, since its peers hear it, but it cannot be asked from here: ${node.silence}.`,
    ];
  }
  if (node.status === null) return [`${id} runs but has not answered yet.`];

  // The finding about its data says more than its role.
  if (hasWithdrawn(node.status)) return [];
  if (context.status.leader === id) {
    return [...explainLeadership(context), ...faultLines(context, id, [])];
  }

  const isLearner = node.status.role === 'learner';
  const learner = isLearner
    ? [`${id} is a learner: it copies the log, but has no vote and does not count for the quorum.`]
    : [];

  const role = whyRole(context, node, node.status).map(
    (line): Cause => (typeof line === 'string' ? { text: line } : line),
  );

  const lines = [...learner, ...role.map(({ text }) => text)];
  const named = role.flatMap((line) => line.faults ?? []);
  return [
    ...repairLines(node, node.status),
    ...lines,
    ...divergenceLines(context, node),
    ...faultLines(context, id, named),
  ];
}

function faultLines(
  { status }: ExplanationContext,
  id: NodeId,
  named: readonly ActiveFault[],
): readonly string[] {
  const faults = activeFaultsOnNode(status, id);
  const rest = faults.filter((fault) => !named.includes(fault));
  return rest.length === 0
    ? []
    : [
        `${rest.length < faults.length ? 'Other faults' : 'Faults'} on it: ${formatFaultList(rest)}.`,
      ];
}

function repairLines(
  { id }: ObservedNode,
  { repairing, waitsFor }: MemberStatus,
): readonly string[] {
  if (!repairing) return [];
  if (waitsFor !== undefined) {
    return [`${waitsFor}.`, 'Until then it neither votes nor accepts entries.'];
  }
  return [
    `${id} is repairing its log, which lost entries: it has no vote and cannot become leader until a leader has restored them.`,
  ];
}

function whyStopped(
  { status }: ExplanationContext,
  node: ObservedNode,
  stopped: string,
): readonly string[] {
  const leader = findLeaderNode(status);
  const matchIndex = leader?.status?.peers.find(({ id }) => id === node.id)?.matchIndex ?? 0;
  const behind = countLaggingEntries(node, status);

  // Describes the log entries that a stopped node lacks. If it has not reported since this console
  // started, it may already have most of them on disk, so their number is left out.
  const missed =
    (node.status === null || lacksSnapshot(node, status)) && matchIndex === 0
      ? 'what it missed'
      : `the ${behind === 1 ? 'entry' : formatCountWithNoun(behind, 'entry', 'entries')} it missed`;
  if (node.unknown !== undefined) return [`${node.id}: ${stopped}.`];

  const lacks =
    behind > 0 && leader !== null
      ? `${leader.id} sends it ${missed}`
      : 'it continues where it left off';

  const successor =
    leader !== null && leader.id !== node.id && node.status?.role === 'leader'
      ? [`${leader.id} leads now. To see how it won, run: why leader`]
      : [];

  return [
    `${node.id}: ${stopped}.`,
    `When it ${node.silence === undefined ? 'runs' : 'answers'} again, ${lacks}.`,
    ...successor,
  ];
}

function whyRole(
  context: ExplanationContext,
  node: ObservedNode,
  status: MemberStatus,
): readonly Line[] {
  switch (status.role) {
    case 'leader':
      return [
        `${node.id} still acts as leader of term ${status.term}, but other nodes are in term ${context.status.term}.`,
        'Without a majority it cannot commit anything; it steps down when it learns of the newer term.',
      ];
    case 'candidate':
    case 'pre-candidate':
      return whyCampaigning(context, node, status);
    default:
      return [...whyFollowing(context, node, status), ...explainRefusedAttempt(context, status)];
  }
}

function whyCampaigning(
  context: ExplanationContext,
  node: ObservedNode,
  status: MemberStatus,
): readonly Line[] {
  const { status: cluster } = context;
  const events = listEventsWithoutLeader(context.events, node.id);

  // The rounds of a former process do not count.
  const own = events.slice(
    events.findLastIndex(({ action, kind }) => kind === 'process' && action === 'restart') + 1,
  );

  const elections = own.filter((event) => isRaftEventOfType(event, 'election'));
  // The first attempt has the cause, and a vote continues the attempt of its pre-vote.
  const [election] = elections;
  const failures = elections.filter(({ raft }) => raft.preVote).length - 1;
  const often = failures > 0 ? `, after ${formatCountWithNoun(failures, 'failed round')}` : '';
  const loss = election === undefined || failures < 1 ? null : findLeaderLoss(election);
  const reason =
    election !== undefined && loss !== null && loss.silenceMs > 0
      ? `no heartbeat from ${loss.leader} for ${formatRoundedTime(context.wall - election.time + loss.silenceMs)}`
      : reasonOf(election?.raft, node.id);

  const leader = findLeaderNode(cluster);
  const blocked = leader === null ? null : explainBlockedLink(context, leader.id, node.id);

  // A node that is cut off has not learned of a change of the members.
  const quorum = majority(status.configuration.voters.length || listVoters(cluster).length);
  const granted = new Set([...(status.votes?.granted ?? []), node.id]).size;
  const pre = status.role === 'pre-candidate';
  const down = cluster.nodes
    .filter(
      ({ id, state, unknown }) =>
        state === 'down' && unknown === undefined && status.configuration.voters.includes(id),
    )
    .map(({ id }) => id);

  return [
    pre
      ? `${node.id} asks for pre-votes for term ${status.term + 1}${often}: ${reason}.`
      : `${node.id} is a candidate in term ${status.term}${often}: ${reason}.`,
    ...(blocked === null
      ? []
      : [explainUnheardLeader(`${leader?.id}, the leader of term ${cluster.term},`, blocked)]),
    `It has ${granted} of the ${quorum} ${pre ? 'pre-votes' : 'votes'} that it needs.`,
    ...(down.length === 0
      ? []
      : [`${joinWithConjunction(down)} ${down.length === 1 ? 'is' : 'are'} down.`]),
    ...explainVoteRefusals(findVoteRepliesToCandidate(context, node.id)),
    ...(pre ? ['Pre-votes do not raise the term, so they do not disturb the other nodes.'] : []),
  ];
}

const because = (fact: string, cause: Cause): Cause => ({
  ...cause,
  text: `${fact}: ${cause.text}.`,
});

const reasonOf = (stated: StatedReason | undefined, node: string): string =>
  stated === undefined || stated.reason === ''
    ? 'its election timeout expired'
    : formatElectionReason(stated, node);

/** An attempt that the others refuse is over within milliseconds, so no status shows it. */
function explainRefusedAttempt(
  context: ExplanationContext,
  { id, term }: MemberStatus,
): readonly string[] {
  const attempt = findNewestRaftEvent(context, 'election', ({ node }) => node === id);
  if (
    attempt === null ||
    attempt.raft.term <= term ||
    context.wall - attempt.time > RECENT_ATTEMPT_MS
  ) {
    return [];
  }

  const refusals = explainVoteRefusals(findVoteRepliesToCandidate(context, id));
  return refusals.length === 0
    ? []
    : [`It asked for pre-votes ${formatEventTime(context, attempt.time)}.`, ...refusals];
}

function whyFollowing(
  context: ExplanationContext,
  node: ObservedNode,
  status: MemberStatus,
): readonly Line[] {
  const { status: cluster } = context;
  const leader = findLeaderNode(cluster);
  if (status.leader === null || leader === null) {
    const left =
      status.election === null || status.role === 'learner'
        ? null
        : Math.max(0, status.election.timeoutMs - status.election.elapsedMs);
    const soon =
      left === null ? '' : ` Without a heartbeat it asks for pre-votes in ${Math.round(left)} ms.`;
    return [`${node.id} is in term ${status.term} and has no leader.${soon}`];
  }
  if (status.leader !== leader.id) {
    return [
      `${node.id} follows ${status.leader} in term ${status.term}: it does not know yet that ${leader.id} leads term ${cluster.term}.`,
    ];
  }

  const since = findNewestRaftEvent(
    context,
    'role',
    (event) => event.node === node.id && event.raft.role === 'follower',
  );

  const from = since === null ? '' : `, since ${formatPastTime(since.time, context.wall)}`;
  const follows = `${node.id} follows ${leader.id} in term ${status.term}${from}.`;
  // The leader reports no progress if it cannot be asked, or is a member of etcd without pages.
  if (!leader.status?.peers.length) return [follows];

  const lag = countLaggingEntries(node, cluster);
  if (lag <= 0) {
    return [
      follows,
      isHeard(leader, node)
        ? `Its log is up to date; ${leader.id} receives its replies.`
        : `Its log has all that ${leader.id} knows to be committed; ${leader.id} has not received a reply yet.`,
    ];
  }

  const missing = lacksSnapshot(node, cluster)
    ? 'the snapshot'
    : formatCountWithNoun(lag, 'committed entry', 'committed entries');

  // The lag counts what is not on disk. A node knows an entry to be committed only if it has that
  // entry.
  const unsynced = lacksSnapshot(node, cluster)
    ? 0
    : lag - Math.max(0, leader.status.commitIndex - status.commitIndex);

  const partly =
    unsynced > 0 ? ` on disk, and has ${formatWithCommas(unsynced)} of them in memory` : '';
  const fact =
    unsynced === lag
      ? `It has ${missing} in memory, but not yet on disk`
      : `It lacks ${missing}${partly}`;

  return [follows, because(fact, explainReplicationLag(context, leader, node))];
}

/**
 * Whether the node has confirmed log entries to the leader. A new leader has not heard from all
 * nodes yet.
 */
function isHeard(leader: ObservedNode, node: ObservedNode): boolean {
  return (leader.status?.peers.find(({ id }) => id === node.id)?.matchIndex ?? 0) > 0;
}

function divergenceLines({ status }: ExplanationContext, node: ObservedNode): readonly string[] {
  const gone = findLogDivergence(node, status);
  if (gone === null) return [];

  const them =
    gone.count === 1
      ? `Entry ${gone.from}`
      : `Entries ${gone.from} to ${gone.from + gone.count - 1}`;

  return [
    `${them} of its log, of ${gone.terms.length === 1 ? 'term' : 'terms'} ${joinWithConjunction(gone.terms.map(String))}, ${gone.count === 1 ? 'conflicts' : 'conflict'} with committed entries and will be deleted (Raft §5.3).`,
    ...(gone.mayBeMore
      ? [`The conflict may begin as early as entry ${(node.status?.commitIndex ?? 0) + 1}.`]
      : []),
  ];
}
