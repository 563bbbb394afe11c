/**
 * Finds when an outage began. The console notices it later, so the time comes from a fault or from
 * the nodes' reports.
 */

import type { NodeId } from '../../base/brand.ts';
import { findLeaderLoss } from '../../base/text/election-reason.ts';
import type { ActiveFault, ClusterEvent, ClusterStatus } from '../../cluster/driver.ts';
import { findOutage } from '../../explain/diagnosis/availability.ts';
import { findHungMajority, hangsDisk } from '../../explain/diagnosis/hung-disks.ts';
import { isReporting, MAX_WAIT_MS } from '../../explain/diagnosis/reports.ts';
import { findObservedNode } from '../../explain/explanation-context.ts';
import { electionMsOf } from '../../explain/forecast.ts';
import { findLeaderNode } from '../../explain/log-cells.ts';

export interface OutageStart {
  readonly at: number;
  /** The injected fault that began it; null if the cause is another one, or unknown. */
  readonly cause: ActiveFault | null;
  /** False if it may have begun earlier, so that its length is a lower bound. */
  readonly isExact: boolean;
}

export interface OutageEvidence {
  /** The last phase in which writes worked. */
  readonly before: { readonly at: number; readonly leader: NodeId | null; readonly term: number };
  /** The times of the first status that shows the outage, and of the status before. */
  readonly seenAt: number;
  readonly previousAt: number;
  /** The present, which may be later. */
  readonly cluster: ClusterStatus;
  readonly wall: number;
  /** The active faults, with stalls and bit rot. */
  readonly faults: readonly ActiveFault[];
  readonly events: readonly ClusterEvent[];
}

/**
 * The list of faults is polled, so the console learns of a fault up to this long after it began.
 */
export const FAULT_SEEN_MS = 1_500;
/**
 * A silent node is noticed within this time, and a lost leader within these election timeouts.
 * Older reports do not count.
 */
const NOTICED = { ms: 2_500, timeouts: 3 };

const STOPPING_FAULTS: readonly ActiveFault['kind'][] = ['kill', 'power-loss', 'pause', 'isolate'];

export function findOutageStart(evidence: OutageEvidence): OutageStart {
  const { before, seenAt } = evidence;
  const cause = findCause(evidence);
  const start =
    cause === undefined ? findReportedStart(evidence) : { at: cause.since, isExact: true };
  return { ...start, at: Math.max(before.at, Math.min(seenAt, start.at)), cause: cause ?? null };
}

function findCause({
  before,
  cluster,
  faults,
  previousAt,
  seenAt,
}: OutageEvidence): ActiveFault | undefined {
  const begun = faults.filter(({ since }) => since >= before.at && since <= seenAt);
  const stopsLeader = ({ kind, nodes }: ActiveFault): boolean =>
    STOPPING_FAULTS.includes(kind) && nodes.some((id) => id === before.leader);

  // Writes continue for a while on a single bad disk or clock, and a fault of clients never stops
  // them.
  const stopsAtOnce = (fault: ActiveFault): boolean =>
    [...STOPPING_FAULTS, 'partition', 'link'].includes(fault.kind) ||
    (hangsDisk(fault) && findHungMajority(cluster) !== null);

  return (
    begun.findLast(stopsLeader) ??
    begun.findLast((fault) => fault.since >= previousAt - FAULT_SEEN_MS && stopsAtOnce(fault))
  );
}

function findReportedStart(evidence: OutageEvidence): Omit<OutageStart, 'cause'> {
  const { before, cluster, previousAt, seenAt, wall } = evidence;
  const since = Math.max(
    before.at,
    previousAt - Math.max(NOTICED.ms, NOTICED.timeouts * electionMsOf(cluster)),
  );

  const events = evidence.events.filter(({ time }) => time >= since);
  const stop = findProcessStop(evidence, events);
  if (stop !== undefined) return { at: stop.time, isExact: true };

  const leader = findLeaderNode(cluster)?.status;
  const waitMs = leader?.term === before.term ? (leader.commitWaitMs ?? 0) : 0;
  if (waitMs >= MAX_WAIT_MS) return { at: wall - waitMs, isExact: true };

  const stepDown = events.find(
    ({ node, raft }) =>
      node === before.leader &&
      raft?.type === 'role' &&
      raft.term === before.term &&
      raft.role !== 'leader',
  );
  if (stepDown !== undefined) {
    // A leader checks its quorum only once in an election timeout.
    const silenceMs = findLeaderLoss(stepDown)?.silenceMs ?? 0;
    return { at: stepDown.time - silenceMs, isExact: silenceMs === 0 };
  }

  const heardAt = findLastHeartbeat(evidence, events);
  return heardAt === null ? { at: seenAt, isExact: false } : { at: heardAt, isExact: true };
}

/**
 * The end or the pause of a process that was needed. Only a cluster on this machine reports them.
 */
function findProcessStop(
  { before, cluster }: OutageEvidence,
  events: readonly ClusterEvent[],
): ClusterEvent | undefined {
  if (cluster.dir === null) return undefined;
  const stops = events.filter(({ kind, severity }) => kind === 'process' && severity !== 'info');
  const lacksQuorum = findOutage(cluster, [])?.kind === 'quorum';
  return (
    stops.findLast(({ node }) => node === before.leader) ?? (lacksQuorum ? stops.at(-1) : undefined)
  );
}

/**
 * Null while the leader still reports, since a follower that has lost it may then be the only one.
 */
function findLastHeartbeat(
  { before, cluster }: OutageEvidence,
  events: readonly ClusterEvent[],
): number | null {
  const former = findObservedNode(cluster, before.leader);
  if (former !== null && isReporting(former) && cluster.term === before.term) return null;
  const times = events.flatMap((event) => {
    const loss = findLeaderLoss(event);
    return loss?.leader === before.leader ? event.time - loss.silenceMs : [];
  });
  return times.length === 0 ? null : Math.max(...times);
}
