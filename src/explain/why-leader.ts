/** Explains why a node is the leader, or why there is no leader. */

import { majority } from '../base/majority.ts';
import { joinWithConjunction } from '../base/text/wording.ts';
import type { ClusterStatus, ObservedNode } from '../cluster/driver.ts';
import { isClientFaultAction } from '../cluster/faults/client-faults.ts';
import {
  countReachableVotes,
  listVoters,
  maxVotersReachableByLeader,
  mutuallyReachableNodes,
} from './connectivity.ts';
import { findHungMajority } from './diagnosis/hung-disks.ts';
import { findNamedLeader, observeConnectivity } from './diagnosis/reports.ts';
import {
  activeFaultsOnNode,
  type ExplanationContext,
  findNewestRaftEvent,
  formatEventTime,
  formatFaultList,
} from './explanation-context.ts';
import { findLeaderNode } from './log-cells.ts';
import {
  explainElectionWin,
  explainVoteRefusals,
  findVoteRepliesToCandidate,
} from './why-election.ts';
import { explainStoppedNode } from './why-silent.ts';

/** Beside a problem, the last election would only distract, so `present` leaves it out. */
export type LeadershipExtent = 'with-election' | 'present';

export function explainLeadership(
  context: ExplanationContext,
  extent: LeadershipExtent = 'with-election',
): readonly string[] {
  const leader = findLeaderNode(context.status);
  const named = findNamedLeader(context.status);
  if (leader === null && named !== null) {
    return [
      `${named} leads term ${context.status.term}, as its followers report. It cannot be asked from here.`,
    ];
  }
  if (leader !== null) return explainLeader(context, leader, extent);
  return explainNoLeader(context, extent === 'present' ? [] : describeLastLeader(context));
}

function explainElection(context: ExplanationContext, { id }: ObservedNode): readonly string[] {
  const election = explainElectionWin(context, id, context.status.term);
  return election.length === 0 ? ['Its election is not among the recorded events.'] : election;
}

function explainLeader(
  context: ExplanationContext,
  leader: ObservedNode,
  extent: LeadershipExtent,
): readonly string[] {
  const { status: cluster } = context;
  const stale = cluster.nodes
    .filter(
      ({ id, state, status }) => id !== leader.id && state === 'up' && status?.role === 'leader',
    )
    .map(
      ({ id, status }) =>
        `${id} still acts as leader of term ${status?.term ?? 0}; without a majority it cannot commit anything.`,
    );

  return [
    `${leader.id} leads term ${cluster.term}.`,
    ...(extent === 'present' ? [] : explainElection(context, leader)),
    explainSupport(cluster, leader),
    ...stale,
  ];
}

function explainSupport(cluster: ClusterStatus, leader: ObservedNode): string {
  const others = cluster.nodes.filter(({ id }) => id !== leader.id);
  const voters = listVoters(cluster);
  if (others.length === 0) return 'It is the only node, so it needs no followers.';
  if (voters.length === 1) return 'It is the only voter, so it needs no followers.';

  // A node whose answers do not arrive is no support, even if it hears the leader.
  const { cuts } = observeConnectivity(cluster);
  const followers = others
    .filter(
      ({ id, state, status }) =>
        voters.includes(id) && state === 'up' && status?.leader === leader.id,
    )
    .filter(({ id }) => !cuts.has(`${id}>${leader.id}`))
    .map(({ id }) => id);

  const quorum = majority(voters.length);
  const share = `${followers.length + 1} of ${voters.length} nodes`;
  if (followers.length + 1 >= quorum) {
    const verb = followers.length === 1 ? 'follows' : 'follow';
    return `It keeps leading because ${joinWithConjunction(followers)} ${verb} it: ${share}, ${quorum} are needed.`;
  }
  if (
    others.some(
      (node) => node.unknown !== undefined || (node.state === 'up' && node.status === null),
    )
  ) {
    return 'Not all of its followers can be asked from here. It would step down without a majority.';
  }

  return `Only ${share} follow it and ${quorum} are needed: it will step down.`;
}

function describeLastLeader(context: ExplanationContext): readonly string[] {
  const last = findNewestRaftEvent(context, 'role', (event) => event.raft.role === 'leader');
  if (last === null) return [];
  const when = formatEventTime(context, last.time);
  return [`The last leader was ${last.node}, elected in term ${last.raft.term} ${when}.`];
}

function explainNoLeader(
  context: ExplanationContext,
  before: readonly string[],
): readonly string[] {
  const { status } = context;
  const quorum = majority(listVoters(status).length);
  const links = observeConnectivity(status);
  const reach = maxVotersReachableByLeader(links);
  if (reach < quorum && status.nodes.some(({ unknown }) => unknown !== undefined)) {
    return [
      `No leader is known: ${reach} of ${listVoters(status).length} nodes are known to be connected, and an election needs ${quorum}.`,
      ...before,
    ];
  }
  if (reach < quorum) {
    return [
      `There is no leader: ${reach} of ${listVoters(status).length} nodes are connected, and an election needs ${quorum}.`,
      ...explainAbsentVoters(context),
      ...before,
    ];
  }

  // The finding about such nodes says what they wait for.
  const waiting = status.nodes.filter(
    (node) => links.running.has(node.id) && node.status?.repairing === true,
  );
  if (reach - waiting.length < quorum) {
    return ['There is no leader: too few nodes may vote.', ...before];
  }

  const hung = findHungMajority(status);
  if (hung !== null) {
    return [
      `There is no leader: ${hung.clause}, and a vote counts only once it is on disk.`,
      ...before,
    ];
  }

  return [
    `There is no leader now, although ${reach} of ${listVoters(status).length} nodes could elect one.`,
    ...explainCandidates(context),
    ...before,
  ];
}

function explainAbsentVoters(context: ExplanationContext): readonly string[] {
  const { status } = context;
  const links = observeConnectivity(status);
  return status.nodes.flatMap((node) => {
    const stopped = explainStoppedNode(context, node);
    if (stopped !== null) return [`${node.id} cannot take part: ${stopped}.`];

    const partners = mutuallyReachableNodes(node.id, links).filter((id) => id !== node.id);
    if (
      !links.voters.includes(node.id) ||
      countReachableVotes(node.id, links) >= majority(links.voters.length)
    ) {
      return [];
    }

    const cutting = activeFaultsOnNode(status, node.id).filter(
      ({ action, kind }) => kind !== 'kill' && kind !== 'pause' && !isClientFaultAction(action),
    );

    const why = cutting.length === 0 ? '' : `: ${formatFaultList(cutting)}`;
    return [
      `${node.id} reaches ${partners.length === 0 ? 'no other node' : `only ${joinWithConjunction(partners)}`}${why}.`,
    ];
  });
}

function explainCandidates(context: ExplanationContext): readonly string[] {
  const candidates = context.status.nodes.filter(
    ({ state, status }) =>
      state === 'up' && (status?.role === 'candidate' || status?.role === 'pre-candidate'),
  );
  if (candidates.length === 0) {
    return ['The first node whose election timeout expires will start an election.'];
  }
  return candidates.flatMap(({ id, status }) => [
    `${id} ${status?.role === 'candidate' ? `is a candidate in term ${status.term}` : `asks for pre-votes for term ${(status?.term ?? 0) + 1}`}.`,
    ...explainVoteRefusals(findVoteRepliesToCandidate(context, id)),
  ]);
}
