/** Why writes fail, and the phases of the cluster that the timeline draws. */
import type { NodeId } from '../../base/brand.ts';
import { majority } from '../../base/majority.ts';
import type { ActiveFault, ClusterStatus } from '../../ops/cluster/driver.ts';
import { computeConnectivity, countReachableVotes } from '../../ops/explain/connectivity.ts';
import { findOutage } from '../../ops/explain/diagnosis/availability.ts';
import { isReporting } from '../../ops/explain/diagnosis/reports.ts';
import { findLeaderNode } from '../../ops/explain/log-cells.ts';

const REASONS = new WeakMap<ClusterStatus, string | null>();

/** A clause that says why the cluster takes no writes. Null if it does, and if that is unknown. */
export function whyWritesStop(cluster: ClusterStatus): string | null {
  if (!REASONS.has(cluster)) REASONS.set(cluster, findReason(cluster));
  return REASONS.get(cluster) ?? null;
}

/** Whether writes wait only for an election, and not for a quorum or a repair. */
export function awaitsElection(cluster: ClusterStatus): boolean {
  const outage = findOutage(cluster, []);
  return outage?.kind === 'no-leader' && outage.nodes.length === 0;
}

function findReason(cluster: ClusterStatus): string | null {
  const { nodes } = cluster;
  const outage = findOutage(cluster, []);
  // The leader may be a node that cannot be asked, or one that its followers name and that has not answered yet.
  const named = nodes.filter(isReporting).map(({ status }) => status.leader);
  const isUnsure =
    named.length === 0 ||
    nodes.some(
      ({ id, state, status, unknown }) => unknown !== undefined || (state === 'up' && status === null && named.includes(id)),
    );
  if (outage?.kind === 'quorum' || outage?.kind === 'no-commit' || (outage?.kind === 'no-leader' && !isUnsure))
    return outage.clause ?? null;
  const leader = findLeaderNode(cluster);
  if (leader?.status == null) return null;
  // The nodes notice a cut only after some seconds.
  if (cluster.faults.length > 0 && !isUnsure && isCutOff(cluster, leader.id))
    return `${leader.id} leads, but is cut off from the majority`;
  if (leader.status.fullDisk !== undefined) return `the disk of the leader ${leader.id} is full`;
  if (leader.status.shortage?.refusesWrites) return 'the store is full, and accepts only deletes';
  const [alarm] = [
    ...nodes.flatMap(({ alarms = [] }) => alarms),
    ...(cluster.databases?.formerAlarms ?? []).map((each) => each.alarm),
  ];
  return alarm === undefined ? null : `a database is ${alarm === 'no-space' ? 'full' : 'corrupt'}`;
}

function isCutOff(cluster: ClusterStatus, id: NodeId): boolean {
  const links = computeConnectivity(cluster);
  const votes = countReachableVotes(id, links);
  return links.cuts.size > 0 && votes > 0 && votes < majority(links.voters.length);
}

/** A time without a change of the leader, of the faults, or of whether writes work. It lasts until the next one begins. */
export interface Phase {
  /** In milliseconds since 1970. */
  readonly at: number;
  readonly leader: NodeId | null;
  readonly term: number;
  readonly isStopped: boolean;
  readonly faults: readonly ActiveFault[];
}

const MAX_PHASES = 1_000;
/** The list of faults is polled, so the console learns of a fault up to this long after it began. */
const FAULT_SEEN_MS = 1_500;

export function addPhase(phases: readonly Phase[], cluster: ClusterStatus, at: number): readonly Phase[] {
  const { leader, faults } = cluster;
  const phase = {
    at,
    leader,
    term: findLeaderNode(cluster)?.status?.term ?? 0,
    isStopped: whyWritesStop(cluster) !== null,
    faults,
  };
  const keyOf = (each: Phase): string => [each.leader, each.term, each.isStopped, ...each.faults.map(({ id }) => id)].join();
  const last = phases.at(-1);
  if (last !== undefined && keyOf(last) === keyOf(phase)) return phases;
  const since = faults.find(({ since }) => since > Math.max(last?.at ?? at, at - FAULT_SEEN_MS) && since < at)?.since;
  return [...phases.slice(1 - MAX_PHASES), { ...phase, at: since ?? at }];
}

/** When the outage at the time `at` began; null if there was none, or if it is older than the first phase. */
export function stoppedSince(phases: readonly Phase[], at: number): number | null {
  const before = phases.findLastIndex((phase) => phase.at <= at && !phase.isStopped);
  const since = before < 0 ? undefined : phases[before + 1]?.at;
  return since !== undefined && since <= at ? since : null;
}
