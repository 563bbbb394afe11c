/**
 * Finds that commits or reads are slow because every majority has a slow disk or a slow link. Calls
 * that are slow without such a cause wait for other calls, which is load and not a problem.
 */

import type { NodeId } from '../../base/brand.ts';
import { majority } from '../../base/majority.ts';
import { formatRoundedTime } from '../../base/text/measured-time.ts';
import { joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ActiveFault, ClusterStatus } from '../../cluster/driver.ts';
import { MAX_SILENT_MS, type MemberStatus } from '../../protocol/status/status.ts';
import { listVoters } from '../connectivity.ts';
import type { Finding } from '../finding.ts';
import { listLinkFaults, meanDelayMs } from '../link-rule.ts';
import { findLeaderNode } from '../log-cells.ts';
import { readTimeOf } from '../reads.ts';
import { onMachines } from './remedies.ts';
import { isReporting, MAX_WAIT_MS } from './reports.ts';

const SLOW_CALL_MS = 200;
const SLOW_SYNC_MS = 50;
/** Nodes in distant regions have shorter round trips. */
const SLOW_ROUND_TRIP_MS = 200;
/** An entry waits for up to two syncs, and a lesser part does not explain its time. */
const MIN_SHARE = 1 / 4;

/** The disk of a voter, or its link to the leader. */
interface SlowPart {
  readonly type: 'disk' | 'link';
  readonly node: NodeId;
  /** The time of a sync or of a round trip. */
  readonly ms: number;
  readonly evidence: string;
  readonly faults: readonly ActiveFault[];
}

/** Null without a leader, without recent writes, or if the leader does not measure it. */
export const commitTimeOf = (cluster: ClusterStatus): number | null =>
  findLeaderNode(cluster)?.status?.commitTimeMs ?? null;

export const areCommitsSlow = (cluster: ClusterStatus): boolean =>
  listCommitCauses(cluster).length > 0;

export const areReadsSlow = (cluster: ClusterStatus): boolean => listReadCauses(cluster).length > 0;

export function findSlowCommits(cluster: ClusterStatus): readonly Finding[] {
  const ofCommits = listCommitCauses(cluster);
  const ofReads = listReadCauses(cluster);
  const parts = [
    ...new Map([...ofCommits, ...ofReads].map((part) => [part.evidence, part])).values(),
  ];
  const { leader } = cluster;
  if (leader === null || parts.length === 0) return [];

  const times = describeTimes(
    ofCommits.length > 0 ? commitTimeOf(cluster) : null,
    ofReads.length > 0 ? readTimeOf(cluster) : null,
  );
  const faults = cluster.faults.filter((fault) =>
    parts.some((part) => part.faults.includes(fault)),
  );
  return [
    {
      kind: 'slow-commits',
      severity: 'warn',
      nodes: listNodes(parts),
      text: `${times}: ${describeCause(parts, leader)}.`,
      evidence: parts.map(({ evidence }) => evidence),
      remedy: adviseOn(cluster, parts, leader),
      ...(faults.length > 0 && { faults }),
    },
  ];
}

const listNodes = (parts: readonly SlowPart[]): readonly NodeId[] => [
  ...new Set(parts.map(({ node }) => node)),
];

/** Null stands for calls that are not slow. */
function describeTimes(commitMs: number | null, readMs: number | null): string {
  const read = formatRoundedTime(readMs ?? 0);
  if (commitMs === null) return `A read takes ${read}`;
  const commit = `A commit takes ${formatRoundedTime(commitMs)}`;
  return readMs === null ? commit : `${commit}, and a read ${read}`;
}

/** The voters from which a leader forms its majorities. */
interface Quorum {
  readonly leader: MemberStatus;
  readonly reachable: readonly NodeId[];
  /** A majority can do without this many of them. */
  readonly spareCount: number;
}

/** Null during an outage, which is another finding. */
function findQuorum(cluster: ClusterStatus): Quorum | null {
  const leader = findLeaderNode(cluster)?.status;
  if (leader == null || (leader.commitWaitMs ?? 0) >= MAX_WAIT_MS) return null;

  const voters = listVoters(cluster);
  const reachable = voters.filter((id) => isReachable(cluster, leader, id));
  const spareCount = reachable.length - majority(voters.length);
  return spareCount < 0 ? null : { leader, reachable, spareCount };
}

/** Empty unless commits are slow, and every majority has one of these parts. */
function listCommitCauses(cluster: ClusterStatus): readonly SlowPart[] {
  const commitMs = commitTimeOf(cluster) ?? 0;
  const quorum = commitMs < SLOW_CALL_MS ? null : findQuorum(cluster);
  if (quorum === null) return [];

  const { leader, reachable, spareCount } = quorum;
  const leastMs = MIN_SHARE * commitMs;
  const disks = reachable.flatMap((id) => findSlowDisk(cluster, id, leastMs));
  const links = reachable.flatMap((id) => findSlowLink(cluster, leader, id, leastMs));

  // If the disks or the links alone explain the time, the slower of them are the cause.
  const longestMs = (parts: readonly SlowPart[]): number =>
    Math.max(0, ...parts.map(({ ms }) => ms));
  const alone = [disks, links].sort((a, b) => longestMs(b) - longestMs(a));
  return (
    [...alone, [...disks, ...links]].find((parts) => listNodes(parts).length > spareCount) ?? []
  );
}

/**
 * Empty unless reads are slow. A read waits for no disk, but for the links of a majority, and at a
 * follower for that node's own link to the leader.
 */
function listReadCauses(cluster: ClusterStatus): readonly SlowPart[] {
  const readMs = readTimeOf(cluster) ?? 0;
  const quorum = readMs < SLOW_CALL_MS ? null : findQuorum(cluster);
  if (quorum === null) return [];

  const findLink = (id: NodeId): readonly SlowPart[] =>
    findSlowLink(cluster, quorum.leader, id, MIN_SHARE * readMs);
  const links = quorum.reachable.flatMap(findLink);
  if (links.length > quorum.spareCount) return links;

  return cluster.nodes
    .filter(isReporting)
    .filter(({ status }) => (status.reads?.timeMs ?? 0) >= SLOW_CALL_MS)
    .flatMap(({ id }) => findLink(id));
}

function isReachable({ nodes }: ClusterStatus, leader: MemberStatus, id: NodeId): boolean {
  if (id === leader.id) return true;
  const node = nodes.find((each) => each.id === id);
  if (node !== undefined && node.state !== 'up' && node.unknown === undefined) return false;
  const heardAgoMs = leader.peers.find((peer) => peer.id === id)?.heardAgoMs;
  return heardAgoMs != null && heardAgoMs <= MAX_SILENT_MS;
}

const statusOf = ({ nodes }: ClusterStatus, id: NodeId): MemberStatus | undefined =>
  nodes.filter(isReporting).find((node) => node.id === id)?.status;

/** Syncs and pings are timed on the event loop, so a busy process makes them look slow. */
function unlessBusy(ms: number, ...statuses: readonly (MemberStatus | undefined)[]): number {
  const stalledMs = Math.max(...statuses.map((status) => status?.loopDelay.recentMaxMs ?? 0));
  return ms > 2 * stalledMs ? ms : 0;
}

function findSlowDisk(cluster: ClusterStatus, id: NodeId, leastMs: number): readonly SlowPart[] {
  const status = statusOf(cluster, id);
  const measuredMs = Math.max(status?.sync.recentMaxMs ?? 0, status?.diskWaitMs ?? 0);

  // A simulated node does not time its syncs.
  const faults = cluster.faults.filter(
    (fault) => fault.nodes.includes(id) && diskDelayMs(fault) > 0,
  );
  const injectedMs = faults.reduce((sum, fault) => sum + diskDelayMs(fault), 0);

  const syncMs = Math.max(unlessBusy(measuredMs, status), injectedMs);
  if (syncMs < Math.max(SLOW_SYNC_MS, leastMs)) return [];
  const evidence = `A sync of the log takes ${formatRoundedTime(syncMs)} on ${id}.`;
  return [{ type: 'disk', node: id, ms: syncMs, evidence, faults }];
}

/** A sync of the log is two operations, and the fault delays each by the mean of its range. */
const diskDelayMs = ({ action }: ActiveFault): number =>
  action.type === 'disk' ? action.effect.slowMs[0] + action.effect.slowMs[1] : 0;

function findSlowLink(
  cluster: ClusterStatus,
  leader: MemberStatus,
  id: NodeId,
  leastMs: number,
): readonly SlowPart[] {
  if (id === leader.id) return [];
  const faults = [
    ...listLinkFaults(cluster, leader.id, id),
    ...listLinkFaults(cluster, id, leader.id),
  ].filter(({ action }) => action.delayMs[1] > 0 || action.drop > 0);

  // Pings bypass an injected delay.
  const pingMs = leader.links.find(({ peer }) => peer === id)?.rttMs ?? 0;
  const roundTripMs =
    unlessBusy(pingMs, leader, statusOf(cluster, id)) +
    meanDelayMs(cluster, leader.id, id) +
    meanDelayMs(cluster, id, leader.id);

  const part = { type: 'link', node: id, ms: roundTripMs, faults } as const;
  const link = `between ${leader.id} and ${id}`;
  if (roundTripMs >= Math.max(SLOW_ROUND_TRIP_MS, leastMs)) {
    return [{ ...part, evidence: `A round trip ${link} takes ${formatRoundedTime(roundTripMs)}.` }];
  }

  return faults.some(({ action }) => action.drop > 0)
    ? [{ ...part, evidence: `Messages ${link} are lost, and must be sent again.` }]
    : [];
}

function describeCause(parts: readonly SlowPart[], leader: NodeId): string {
  const [first, second] = parts;
  if (first !== undefined && second === undefined) {
    if (first.type === 'link') return `it waits for the slow link to ${first.node}`;
    return first.node === leader
      ? "the leader's disk is slow"
      : `it waits for the slow disk of ${first.node}`;
  }

  if (parts.every(({ type }) => type === 'link')) return "the leader's links are slow";
  return parts.every(({ type }) => type === 'disk')
    ? 'every majority has a slow disk'
    : 'every majority has a slow disk or link';
}

function adviseOn(
  cluster: ClusterStatus,
  parts: readonly SlowPart[],
  leader: NodeId,
): Finding['remedy'] {
  return [...Map.groupBy(parts, ({ type }) => type)].map(([type, group]) => {
    const ids = group.map(({ node }) => node);
    const advice =
      type === 'disk'
        ? `look for other I/O on ${list(ids)} (iostat -x), or move the data to faster disks`
        : `check the latency and the bandwidth from ${leader} to ${list(ids)}`;
    return onMachines(cluster, ids, advice);
  });
}

/**
 * Makes one finding of several slow disks. That of slow commits stands for the disks that it names.
 * Disks that a healed fault explains stay apart from the others, since they need no action.
 */
export function joinSlowDisks(
  cluster: ClusterStatus,
  findings: readonly Finding[],
): readonly Finding[] {
  const named: readonly string[] = listNodes(
    listCommitCauses(cluster).filter(({ type }) => type === 'disk'),
  );
  const disks = findings.filter(
    ({ kind, nodes }) => kind === 'slow-disk' && !nodes.some((id) => named.includes(id)),
  );
  const groups = Map.groupBy(disks, ({ endedFault, severity }) => `${severity} ${endedFault?.id}`);
  return [
    ...findings.filter(({ kind }) => kind !== 'slow-disk'),
    ...[...groups.values()].flatMap((group) => joinGroup(cluster, group)),
  ];
}

function joinGroup(cluster: ClusterStatus, group: readonly Finding[]): readonly Finding[] {
  const [first, second] = group;
  if (first === undefined || second === undefined) return group;

  const nodes = group.flatMap((each) => each.nodes);
  const syncMs = Math.max(
    ...cluster.nodes.map(({ id, status }) => (nodes.includes(id) ? (status?.sync.p99Ms ?? 0) : 0)),
  );
  const faults = [...new Set(group.flatMap((each) => each.faults ?? []))];
  const steps = group.flatMap(({ remedy }) => remedy);
  return [
    {
      ...first,
      nodes,
      text: `A sync of the log takes up to ${syncMs.toFixed(1)} ms on ${list(nodes)} (p99).`,
      evidence: [...new Set(group.flatMap(({ evidence }) => evidence))],
      remedy: [...new Map(steps.map((step) => [JSON.stringify(step), step])).values()],
      ...(faults.length > 0 && { faults }),
    },
  ];
}
