/** What the nodes report of themselves and of each other. */
import type { NodeId } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import { majority } from '../../base/majority.ts';
import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import { describeNodeUnreadiness } from '../../protocol/status/readiness.ts';
import { hasHarmfulDamage, isPeerSilent, type MemberStatus } from '../../protocol/status/status.ts';
import {
  type ClusterConnectivity,
  canReplicate,
  faultsBlockingLink,
  listVoters,
} from '../connectivity.ts';

export type ReportingNode = ObservedNode & { readonly status: MemberStatus };

/** Whether the node's status describes the present. */
export const isReporting = (node: ObservedNode): node is ReportingNode =>
  node.state === 'up' &&
  node.status !== null &&
  node.silence === undefined &&
  node.unknown === undefined;

/** The time that a node and its peers get to connect after its start. */
const CONNECT_MS = 5_000;

/** The first part of a start: the process runs, but has not answered yet. */
export const isLoading = ({ silence, state, status, unknown }: ObservedNode): boolean =>
  state === 'up' && status === null && silence === undefined && unknown === undefined;

/**
 * Whether the node loads its data, or may still be connecting to its peers. An uptime of 0 is
 * unknown.
 */
export const isStarting = (node: ObservedNode): boolean =>
  isLoading(node) ||
  (isReporting(node) && node.status.uptimeMs > 0 && node.status.uptimeMs < CONNECT_MS);

/** This program keeps to the new cluster, so it knows such a node only from its handshake. */
export const isInOldCluster = ({ failureCause }: ObservedNode): boolean =>
  failureCause === 'replaced';

/** A node of the old cluster counts as down in the new one, but its process runs. */
export const needsStart = (node: ObservedNode): boolean =>
  node.state === 'down' && !isInOldCluster(node);

/** The leader. One that cannot be asked is known from its followers. */
export function findNamedLeader({ leader, nodes, term }: ClusterStatus): NodeId | null {
  const named = nodes
    .filter(isReporting)
    .flatMap(({ status }) => (status.term === term ? [status.leader] : []));
  return (
    leader ??
    nodes.find(({ id, unknown }) => unknown !== undefined && named.includes(id))?.id ??
    null
  );
}

/**
 * The node's election timeout. Its running timer may be much shorter, for example after the
 * leader's connection has closed.
 */
export function electionTimeoutMsOf({ election, settings }: MemberStatus): number {
  return Math.max(election?.timeoutMs ?? 0, settings?.electionMs ?? LIMITS.electionMs);
}

/**
 * A disk that has not answered for this long counts as stalled, and a leader that has not committed
 * as stuck.
 */
export const MAX_WAIT_MS = 2_000;

export const isDiskStalled = ({ status }: ReportingNode): boolean =>
  (status.diskWaitMs ?? 0) >= MAX_WAIT_MS;

/** `lost`: there is no connection. `cut`: there is one, but nothing arrives. */
export type ObservedLinkState = 'ok' | 'lost' | 'cut' | 'unknown';

/**
 * Whether a node is a running member of etcd on this machine. The injected faults tell the state of
 * the links between such members. Their own reports have no direction, and come from metrics that
 * are read only every 15 s.
 */
const isLocalEtcdMember = ({ database, pid, state }: ObservedNode): boolean =>
  database !== undefined && pid !== null && state === 'up';

const isBlocked = (cluster: ClusterStatus, from: NodeId, to: NodeId): boolean =>
  cluster.faults.length > 0 && faultsBlockingLink(cluster, from, to).length > 0;

/** Whether a node has a connection to its peer. True if it does not report on that peer. */
export function isConnected(cluster: ClusterStatus, id: NodeId, peer: NodeId): boolean {
  const [node, other] = [id, peer].map((wanted) =>
    cluster.nodes.find((each) => each.id === wanted),
  );
  if (
    node !== undefined &&
    other !== undefined &&
    isLocalEtcdMember(node) &&
    isLocalEtcdMember(other)
  ) {
    return !isBlocked(cluster, id, peer) || !isBlocked(cluster, peer, id);
  }

  return node?.status?.links.find((link) => link.peer === peer)?.connected ?? true;
}

/**
 * The state of the link from one running node to another. The sender knows its connection, the
 * receiver what arrives.
 */
export function observeLink(
  cluster: ClusterStatus,
  from: ObservedNode,
  to: ObservedNode,
): ObservedLinkState {
  if (isLocalEtcdMember(from) && isLocalEtcdMember(to)) {
    return isBlocked(cluster, from.id, to.id) ? 'cut' : 'ok';
  }

  const sent = reportOn(from, to.id);
  const received = reportOn(to, from.id);
  if (sent?.connected === false) return 'lost';
  if (received?.silentMs !== undefined) {
    return isPeerSilent(received) || isNewlyCut(cluster, from.id, to, received.silentMs)
      ? 'cut'
      : 'ok';
  }

  // Simulated nodes, older releases and their recordings do not report what arrives.
  if (isBlocked(cluster, from.id, to.id)) return 'cut';
  return sent === undefined ? 'unknown' : 'ok';
}

/** A fault may take this long to reach the nodes. */
const FAULT_STARTS_MS = 1_000;

/**
 * Silence counts only after some seconds. Until then an injected cut is believed, unless the
 * receiver has heard something since.
 */
function isNewlyCut(
  cluster: ClusterStatus,
  from: NodeId,
  to: ObservedNode,
  silentMs: number,
): boolean {
  const wallTime = to.status?.wallTime;
  if (wallTime === undefined || cluster.faults.length === 0) return false;
  return faultsBlockingLink(cluster, from, to.id).some(
    ({ since }) => wallTime - silentMs <= since + FAULT_STARTS_MS,
  );
}

export function reportOn(
  node: ObservedNode,
  peer: NodeId,
): MemberStatus['links'][number] | undefined {
  return isReporting(node) ? node.status.links.find((link) => link.peer === peer) : undefined;
}

const OBSERVED = new WeakMap<ClusterStatus, ClusterConnectivity>();

/**
 * Which nodes run and reach each other now. `computeConnectivity` predicts what the injected faults
 * will lead to.
 */
export function observeConnectivity(cluster: ClusterStatus): ClusterConnectivity {
  const known = OBSERVED.get(cluster);
  if (known !== undefined) return known;

  const running = cluster.nodes.filter(canReplicate);
  const cuts = new Set<string>();
  for (const from of running) {
    for (const to of running) {
      const state = from === to ? 'ok' : observeLink(cluster, from, to);
      if (state === 'lost' || state === 'cut') cuts.add(`${from.id}>${to.id}`);
    }
  }

  const all = cluster.nodes.map(({ id }) => id);
  const connectivity = {
    all,
    voters: listVoters(cluster),
    running: new Set(running.map(({ id }) => id)),
    cuts,
  };

  OBSERVED.set(cluster, connectivity);
  return connectivity;
}

/** The time on which most clocks agree. This machine's clock, `wall`, decides a tie. */
export function agreedTime({ nodes }: ClusterStatus, wall: number): number {
  const times = [wall, ...nodes.filter(isReporting).flatMap(({ status }) => status.wallTime ?? [])];
  const supportOf = (time: number): number =>
    times.filter((other) => isSameTime(other, time)).length;
  return times.toSorted((a, b) => supportOf(b) - supportOf(a))[0] ?? wall;
}

/** Whether two clocks agree as far as certificates are concerned. */
export const isSameTime = (one: number, other: number): boolean => Math.abs(one - other) < 60_000;

/**
 * While no node leads: a peer with a sound disk that refuses the disk of this member as out of
 * date.
 */
export function findRefuser(
  { leader, nodes }: ClusterStatus,
  id: NodeId,
): ObservedNode | undefined {
  if (leader !== null) return undefined;
  return nodes.find((peer) => {
    const { copy, kind, member } = reportOn(peer, id)?.refusedCopy ?? {};
    return (
      kind === 'older' &&
      copy?.url === member?.url &&
      copy?.ip === member?.ip &&
      peer.status?.halted === undefined
    );
  });
}

/** Whether the voters that have not lost data can form a majority, once they all run. */
export function hasWholeMajority(cluster: ClusterStatus): boolean {
  const voters = listVoters(cluster);
  const lost = cluster.nodes.filter(
    ({ id, status }) =>
      voters.includes(id) &&
      (status?.halted !== undefined ||
        status?.repairing ||
        hasHarmfulDamage(status) ||
        findRefuser(cluster, id) !== undefined),
  );
  return voters.length - lost.length >= majority(voters.length);
}

/** Whether the node passes `/readyz`. After a restart, it must first apply its log again. */
export const isReady = (node: ObservedNode): boolean =>
  isReporting(node) && describeNodeUnreadiness(node.status) === null;

/** The node to name in a `transfer`, which obeys even if writes then wait for a replay. */
export const chooseSuccessor = (candidates: readonly ObservedNode[]): ObservedNode | undefined =>
  candidates.find(isReady) ?? candidates[0];
