/**
 * Predicts the effect of a fault: possible election winners, whether writes continue, and a time
 * limit. The forecast is later compared with the observed effect.
 */

import type { NodeId } from '../base/brand.ts';
import { LIMITS } from '../base/limits.ts';
import { majority } from '../base/majority.ts';
import { joinWithConjunction } from '../base/text/wording.ts';
import type { ClusterAction } from '../cluster/actions.ts';
import type { ActiveFault, ClusterStatus } from '../cluster/driver.ts';
import { isClientFaultAction } from '../cluster/faults/client-faults.ts';
import { isNodeFaultAction } from '../cluster/faults/cluster-faults.ts';
import { operationsBlockedBy } from '../cluster/faults/node-fault-effect.ts';
import { whyNotServing } from '../protocol/status/status.ts';
import {
  type ClusterConnectivity,
  computeConnectivity,
  connectivityAfterAction,
  countReachableVotes,
  listVoters,
  maxVotersReachableByLeader,
} from './connectivity.ts';
import { doesClusterReportLogEntries, findLeaderNode } from './log-cells.ts';

/**
 * How followers detect that the leader is lost: its connections close, its heartbeats stop, or its
 * disk hangs.
 */
export type LeaderLossDetectionCause = 'closed' | 'silence' | 'disk';

export interface FaultForecast {
  readonly leader: NodeId | null;
  /** Nodes that lose contact with a majority because of the fault. */
  readonly lost: readonly NodeId[];
  /** Whether the fault causes the election of another leader; null if that cannot be predicted. */
  readonly election: boolean | null;
  readonly winners: readonly NodeId[];
  /**
   * Predicted upper bound for the time until a new leader is elected after the fault, in
   * milliseconds.
   */
  readonly withinMs: number;
  readonly writes: 'go on' | 'pause' | 'may stop' | 'stop' | 'stay stopped';
  /** The fault lies between clients and nodes, so writes may never reach the cluster. */
  readonly isOnClients?: true;
}

/**
 * Upper bound for an election in election timeouts, by how the loss of the leader is detected. A
 * closed connection is detected immediately, missing heartbeats after at most two election
 * timeouts. A leader with a hung disk steps down after two, and only then do the followers wait for
 * theirs. Each bound includes time for the votes.
 */
const WITHIN_TIMEOUTS: Readonly<Record<LeaderLossDetectionCause, number>> = {
  closed: 1,
  silence: 3,
  disk: 7,
};

/**
 * etcd waits up to two timeouts, however the leader is lost, and as long again after a split vote.
 */
const ETCD_WITHIN_TIMEOUTS = 4;
const ETCD_ELECTION_MS = 1_000;
const ETCD_POLL_MS = 1_000;

/** The longest election timeout that is set for a voter, without its random part. */
export function electionMsOf(cluster: ClusterStatus): number {
  if (!doesClusterReportLogEntries(cluster)) return cluster.electionMs ?? ETCD_ELECTION_MS;
  const voters = listVoters(cluster);
  const statuses = cluster.nodes.flatMap(({ id, status }) =>
    voters.includes(id) ? (status ?? []) : [],
  );
  return (
    Math.max(0, ...statuses.map(({ settings }) => settings?.electionMs ?? LIMITS.electionMs)) ||
    LIMITS.electionMs
  );
}

/**
 * The votes take no less time with a timeout below the default, so the bound does not shrink with
 * it.
 */
function electionBoundMs(cluster: ClusterStatus, notice: LeaderLossDetectionCause): number {
  return doesClusterReportLogEntries(cluster)
    ? WITHIN_TIMEOUTS[notice] * Math.max(electionMsOf(cluster), LIMITS.electionMs)
    : ETCD_WITHIN_TIMEOUTS * Math.max(electionMsOf(cluster), ETCD_ELECTION_MS) + ETCD_POLL_MS;
}

/**
 * A follower this close counts as having all committed entries: statuses of different times show a
 * small lag.
 */
const CLOSE_ENTRIES = 1_000;

/**
 * Forecasts know links as working or cut, and a fault for one kind of message makes a link neither.
 */
export const canForecastWith = (faults: readonly ActiveFault[]): boolean =>
  faults.every(({ action }) => action.type !== 'link' || action.only === undefined);

/** A link that loses this share, or delays by an election timeout, may be as bad as a cut one. */
const SEVERE_LOSS = 0.5;

/** The links after the action, if those that it disturbs severely count as cut. */
export function worstConnectivityAfter(
  status: ClusterStatus,
  action: ClusterAction,
): ClusterConnectivity {
  const isSevere =
    action.type === 'link' &&
    (action.drop >= SEVERE_LOSS || action.delayMs[1] >= electionMsOf(status));
  const worst = isSevere ? { ...action, drop: 1 } : action;
  return connectivityAfterAction(computeConnectivity(status), status, worst);
}

/** Predicts the outcome of an active fault from the cluster status just before it was injected. */
export function forecastFault(before: ClusterStatus, fault: ActiveFault): FaultForecast {
  const after = connectivityAfterAction(computeConnectivity(before), before, fault.action);
  const forecast = forecastImpact(before, after, noticeOf(fault.action), isUnsure(before, fault));
  if (isClientFaultAction(fault.action)) return { ...forecast, isOnClients: true };

  const worst = forecastImpact(before, worstConnectivityAfter(before, fault.action), 'silence');
  const mayStop = worst.writes === 'stop' && forecast.writes !== 'stop';
  return mayStop ? { ...forecast, election: null, writes: 'may stop' } : forecast;
}

export function forecastImpact(
  status: ClusterStatus,
  after: ClusterConnectivity,
  notice: LeaderLossDetectionCause,
  unsure = false,
): FaultForecast {
  const { leader } = status;
  const before = computeConnectivity(status);
  const quorum = majority(listVoters(status).length);
  const works = (id: NodeId, links: ClusterConnectivity): boolean =>
    countReachableVotes(id, links) >= quorum;
  const lost = after.all.filter((id) => works(id, before) && !works(id, after));
  const forecast = {
    leader,
    lost,
    winners: [],
    withinMs: electionBoundMs(status, notice),
  };
  if (maxVotersReachableByLeader(after) < quorum) {
    return {
      ...forecast,
      election: false,
      writes: maxVotersReachableByLeader(before) < quorum ? 'stay stopped' : 'stop',
    };
  }

  const leads = leader !== null && works(leader, before);
  if (leads && works(leader, after)) {
    return { ...forecast, election: unsure ? null : false, writes: 'go on' };
  }

  const winners = after.all.filter((id) => works(id, after) && isCurrent(status, id));
  return { ...forecast, winners, election: leads ? true : null, writes: 'pause' };
}

/**
 * Whether the node has every committed entry, as far as is known. Only such a node can win an
 * election (Raft §5.4.1).
 */
function isCurrent(status: ClusterStatus, id: NodeId): boolean {
  const leader = findLeaderNode(status)?.status ?? null;
  const own = status.nodes.find((node) => node.id === id)?.status ?? null;
  if (own === null) return true;
  if (whyNotServing(own) !== null) return false;
  if (leader === null || leader.id === id) return true;
  const match = leader.peers.find((peer) => peer.id === id)?.matchIndex ?? own.lastIndex;
  return Math.max(match, own.lastIndex) >= leader.commitIndex - CLOSE_ENTRIES;
}

export function noticeOf(action: ClusterAction): LeaderLossDetectionCause {
  if (isNodeFaultAction(action)) {
    return operationsBlockedBy(action.type, action.effect) === 'process' ? 'closed' : 'disk';
  }
  return action.type === 'kill' || action.type === 'power-loss' ? 'closed' : 'silence';
}

/**
 * A leader with a wrong clock, a slow disk or a bad link may or may not send its heartbeats in
 * time.
 */
function isUnsure({ leader }: ClusterStatus, { kind, nodes, action }: ActiveFault): boolean {
  const hits = leader !== null && nodes.includes(leader);
  const isBadLink =
    action.type === 'link' && (action.delayMs[1] > 0 || (action.drop > 0 && action.drop < 1));
  return hits && (kind === 'clock' || kind === 'disk' || isBadLink);
}

const secondsText = (ms: number): string => `${ms / 1_000} s`;

export function formatElectionForecast({ winners, withinMs }: FaultForecast): string {
  if (winners.length === 0) return 'an election that no known node can win';
  return `a new leader${winners.length > 2 ? '' : ` (${joinWithConjunction(winners, 'or')})`} within ${secondsText(withinMs)}`;
}

export function formatFaultForecast(forecast: FaultForecast): string {
  const lost =
    forecast.lost.length === 0
      ? ''
      : `${joinWithConjunction(forecast.lost)} ${forecast.lost.length === 1 ? 'drops' : 'drop'} out, `;
  if (forecast.writes === 'stop' || forecast.writes === 'stay stopped') {
    return `no quorum: writes ${forecast.writes}`;
  }
  if (forecast.writes === 'may stop') return 'writes may stop; an election is possible';
  if (forecast.election === true) {
    return `${lost}${formatElectionForecast(forecast)}, writes pause meanwhile`;
  }
  if (forecast.writes === 'pause') return `${lost}writes continue once there is a leader`;
  if (forecast.isOnClients) return 'no election, the writes that reach a node commit';

  return forecast.election === null
    ? `${lost}writes continue; an election is possible`
    : `${lost}no election, writes continue`;
}
