/**
 * The console's one account of outages. The header, the timeline, the events and the check of a prediction all read it.
 * A busy console sees few statuses, so the times come from the faults and from the nodes' events where those have them.
 */

import type { NodeId } from '../../base/brand.ts';
import { clamp } from '../../base/numbers.ts';
import type { ActiveFault, ClusterEvent, ClusterStatus } from '../../ops/cluster/driver.ts';
import { isLoading, isReporting, MAX_WAIT_MS } from '../../ops/explain/diagnosis/reports.ts';
import { findLeaderNode } from '../../ops/explain/log-cells.ts';
import { listBriefFaults } from '../../ops/explain/recent-faults.ts';
import { isCutOff, whyWritesStop } from './outage.ts';

/** A time without a change of the leader, of the faults, or of why writes fail. It lasts until the next one begins. */
export interface Phase {
  /** In milliseconds since 1970. */
  readonly at: number;
  readonly leader: NodeId | null;
  readonly term: number;
  /** Why writes are stopped; null if they are not. */
  readonly reason: string | null;
  readonly faults: readonly ActiveFault[];
}

export interface Outage {
  /** Null if it began before the console's first status. */
  readonly from: number | null;
  /** Null while it continues. */
  readonly to: number | null;
  readonly reason: string;
}

interface Evidence {
  readonly events: readonly ClusterEvent[];
  /** The time of the status before. */
  readonly previousAt: number;
}

const MAX_PHASES = 1_000;
/** The list of faults is polled, so the console learns of a fault up to this long after it began. */
const FAULT_SEEN_MS = 1_500;

const keyOf = ({ leader, term, reason, faults }: Phase): string =>
  [leader, term, reason, ...faults.flatMap(({ id, since }) => [id, since])].join();

export function addPhase(
  phases: readonly Phase[],
  cluster: ClusterStatus,
  at: number,
  evidence: Evidence = { events: [], previousAt: at },
): readonly Phase[] {
  const { leader } = cluster;
  const brief = listBriefFaults(cluster).filter(
    ({ since, until }) => since <= at && Math.max(until, since + FAULT_SEEN_MS) > evidence.previousAt,
  );
  const faults = brief.length === 0 ? cluster.faults : [...cluster.faults, ...brief];
  const last = phases.at(-1);
  const term = findLeaderNode(cluster)?.status?.term ?? 0;
  // One status cannot tell nodes that start from nodes that this console has not asked yet, but an outage before it can.
  const isRestarting = last?.reason != null && term === 0 && cluster.nodes.some(isLoading);
  const phase = {
    at,
    leader,
    term,
    reason: whyWritesStop(cluster) ?? (isRestarting ? 'no leader, nodes are starting' : null),
    faults,
  };
  if (last === undefined) return [phase];
  if (keyOf(last) === keyOf(phase)) return phases;
  const seenSince = Math.min(at, evidence.previousAt) - FAULT_SEEN_MS;
  const earliest = Math.max(last.at, Math.min(seenSince, (findLeaderFault(last, faults)?.since ?? at) - 1));
  const added =
    phase.term > last.term ? dateElection(last, phase, cluster, earliest, evidence) : [datePhase(last, phase, cluster, earliest)];
  return dateLeaderLoss([...phases, ...added].slice(-MAX_PHASES), faults, evidence.events);
}

const STOPPING_FAULTS: readonly ActiveFault['kind'][] = ['kill', 'power-loss', 'pause', 'isolate'];

const findLeaderFault = ({ at, leader }: Phase, faults: readonly ActiveFault[]): ActiveFault | undefined =>
  faults.findLast(({ kind, nodes, since }) => since >= at && STOPPING_FAULTS.includes(kind) && nodes.some((id) => id === leader));

/** A busy console may see an outage seconds late, and its cause later still. So the newest outage is dated again with each phase. */
function dateLeaderLoss(
  phases: readonly Phase[],
  faults: readonly ActiveFault[],
  events: readonly ClusterEvent[],
): readonly Phase[] {
  const index = phases.findLastIndex(({ reason }, i) => reason !== null && phases[i - 1]?.reason === null);
  const [before, first] = [phases[index - 1], phases[index]];
  if (before === undefined || first === undefined) return phases;
  const candidacy = events.find(
    ({ raft, time }) => raft?.type === 'role' && raft.role === 'candidate' && raft.term > before.term && time >= before.at,
  );
  const at = findLeaderFault(before, faults)?.since ?? candidacy?.time ?? first.at;
  return at < first.at ? phases.with(index, { ...first, at }) : phases;
}

function datePhase(last: Phase, phase: Phase, cluster: ClusterStatus, earliest: number): Phase {
  const waitMs = findLeaderNode(cluster)?.status?.commitWaitMs ?? 0;
  const begins = last.reason === null && phase.reason !== null;
  if (begins && waitMs >= MAX_WAIT_MS) return { ...phase, at: Math.max(last.at, phase.at - waitMs) };
  if (last.reason !== null && phase.reason === null) return phase;
  // A fault can be listed before its effect is seen. The last phase then began with it.
  // Writes continue for a while on a bad disk or clock, and a fault of clients never stops them.
  const causes = begins
    ? phase.faults.filter(({ kind }) => [...STOPPING_FAULTS, 'partition', 'link'].includes(kind))
    : phase.faults;
  const fault = causes.findLast(({ since }) => (since > earliest || (begins && since === earliest)) && since < phase.at);
  return { ...phase, at: fault?.since ?? phase.at };
}

/** If a leader was lost and replaced between two statuses, the result begins with the outage that neither of them shows. */
function dateElection(
  last: Phase,
  phase: Phase,
  cluster: ClusterStatus,
  earliest: number,
  { events, previousAt }: Evidence,
): readonly Phase[] {
  const win = events.findLast(({ raft }) => raft?.type === 'role' && raft.role === 'leader' && raft.term === phase.term);
  // The clock of another machine may differ from the console's.
  const elected = { ...phase, at: clamp(win?.time ?? phase.at, Math.min(phase.at, Math.max(last.at, previousAt)), phase.at) };
  const former = cluster.nodes.find(({ id }) => id === last.leader);
  if (last.reason !== null || former === undefined || (isReporting(former) && !isCutOff(cluster, former.id))) return [elected];
  const fault = phase.faults.findLast(({ since }) => since >= earliest && since < elected.at);
  const campaign = events.find(({ raft, time }) => raft?.type === 'election' && raft.term > last.term && time >= earliest);
  const at = fault?.since ?? campaign?.time ?? elected.at;
  return at < elected.at
    ? [{ ...phase, at, leader: null, term: 0, reason: `the leader ${former.id} is lost` }, elected]
    : [elected];
}

/** The outages as they were known at the time `until`, oldest first. */
export function listOutages(phases: readonly Phase[], until = Number.POSITIVE_INFINITY): readonly Outage[] {
  const outages: Outage[] = [];
  for (const [i, { at, reason }] of phases.entries()) {
    if (at > until) break;
    const open = outages.at(-1)?.to === null ? outages.pop() : undefined;
    if (open !== undefined) outages.push(reason === null ? { ...open, to: at } : { ...open, reason });
    else if (reason !== null) outages.push({ from: i === 0 ? null : at, to: null, reason });
  }
  return outages;
}

export function findOpenOutage(phases: readonly Phase[], at?: number): Outage | null {
  const last = listOutages(phases, at).at(-1);
  return last?.to === null ? last : null;
}

export const formatOutageLength = (from: number, to: number): string => `${Math.max(0.1, (to - from) / 1_000).toFixed(1)} s`;
