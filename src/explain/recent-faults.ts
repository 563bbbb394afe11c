/**
 * Decides which injected faults explain a symptom. A fault explains only what it can cause, and
 * only on its own nodes. After its end, it does so for as long as the nodes may still report that
 * symptom. This changes the advice of a finding. Only `hasJustSeenHeal` and `hasFastSyncs` change a
 * severity.
 */

import type { NodeId } from '../base/brand.ts';
import { majority } from '../base/majority.ts';
import type { ActiveFault, ClusterStatus, EndedFault, ObservedNode } from '../cluster/driver.ts';
import { isClientFaultAction } from '../cluster/faults/client-faults.ts';
import { listLinksCutByFault } from '../cluster/faults/cluster-faults.ts';
import { connectsNodes } from '../cluster/faults/link-faults.ts';
import { MAX_SILENT_MS } from '../protocol/status/status.ts';
import { COMMIT_TIME_WINDOW_MS } from '../protocol/status/timing.ts';
import { listVoters } from './connectivity.ts';
import { isLocal } from './diagnosis/remedies.ts';
import { isReporting, isStarting } from './diagnosis/reports.ts';
import { type ExplanationContext, findObservedNode, isHealEvent } from './explanation-context.ts';
import { byHand, type Finding, type FindingKind, runCommand } from './finding.ts';

type Moment = Pick<ExplanationContext, 'status' | 'wall'>;
type Effect = 'down' | 'pause' | 'link' | 'slow' | 'hang' | 'full' | 'fail' | 'rate' | 'jump';

/** Statuses and pings are up to a second old, and more on a busy machine. */
const REPORT_MS = MAX_SILENT_MS;
/** The time from a command until the new process exists, and until it answers. */
const SPAWN_MS = 5_000;
const START_MS = 15_000;
/** Without a last status, a process that has yet to start looks like one that has ended again. */
const QUICK_SPAWN_MS = 500;
const CATCH_UP_MS = 15_000;
/** A node measures its stalls over half a minute. */
const STALLS_MS = 60_000;
/** A node reports on its last 1,024 syncs and on its restarts, which it is slow to forget. */
const HISTORY_MS = 600_000;
const ELECTION_MS = 10_000;

/** The effects that can cause each kind of finding, and how long it may outlast them. */
const CAUSED_BY: Partial<Record<FindingKind, Partial<Record<Effect, number>>>> = {
  'node-down': { down: SPAWN_MS, fail: SPAWN_MS, full: SPAWN_MS, pause: REPORT_MS },
  unknown: { down: START_MS, fail: START_MS, pause: REPORT_MS },
  restarts: { fail: STALLS_MS, full: STALLS_MS },
  'disk-full': { full: REPORT_MS },
  'disk-stalled': { hang: REPORT_MS, slow: REPORT_MS, full: REPORT_MS, pause: REPORT_MS },
  'slow-disk': { slow: HISTORY_MS, hang: HISTORY_MS, pause: STALLS_MS, rate: STALLS_MS },
  'slow-commits': { slow: COMMIT_TIME_WINDOW_MS + REPORT_MS, hang: COMMIT_TIME_WINDOW_MS },
  'busy-node': { pause: STALLS_MS },
  clock: { jump: REPORT_MS, rate: REPORT_MS },
  snapshot: { slow: REPORT_MS, hang: REPORT_MS, full: STALLS_MS, fail: STALLS_MS },
  stuck: {
    link: CATCH_UP_MS,
    slow: CATCH_UP_MS,
    hang: CATCH_UP_MS,
    full: CATCH_UP_MS,
    pause: CATCH_UP_MS,
    down: CATCH_UP_MS,
  },
  // Its own advice, not to stop another node, is right as soon as the fault has ended.
  lag: { link: 0, slow: 0, hang: 0, full: 0 },
  'catching-up': { link: 0, slow: 0, hang: 0 },
};

function effectsOf({ action }: ActiveFault): readonly Effect[] {
  if (action.type === 'disk') {
    const { fail, full, hang, slowMs } = action.effect;
    return (
      [slowMs[1] > 0 && 'slow', hang && 'hang', full && 'full', fail !== null && 'fail'] as const
    ).filter((each) => each !== false);
  }
  if (action.type === 'clock') return [action.effect.rate === 1 ? 'jump' : 'rate'];
  if (action.type === 'kill' || action.type === 'power-loss') return ['down'];
  if (action.type === 'pause') return ['pause'];
  return isClientFaultAction(action) ? [] : ['link'];
}

/** Stalls and bit rot, which are never among the active faults. */
export const listBriefFaults = ({ endedFaults = [] }: ClusterStatus): readonly EndedFault[] =>
  endedFaults.filter(({ verb }) => verb === 'stall' || verb === 'rot');

export const verbOf = (fault: ActiveFault | EndedFault): EndedFault['verb'] =>
  'verb' in fault ? fault.verb : undefined;

export const findStall = ({ status, wall }: Moment, id: NodeId): EndedFault | undefined =>
  listBriefFaults(status).findLast(
    ({ nodes, since, until }) => nodes.includes(id) && since <= wall && wall < until,
  );

/** Negative if the fault cannot cause the finding. */
function lingersMs(fault: ActiveFault, { kind, nodes }: Pick<Finding, 'kind' | 'nodes'>): number {
  if (!fault.nodes.some((id) => nodes.includes(id))) return -1;
  return Math.max(-1, ...effectsOf(fault).map((effect) => CAUSED_BY[kind]?.[effect] ?? -1));
}

const stillCounts = ({ since, until }: EndedFault, wall: number, ms: number): boolean =>
  ms >= 0 && since <= wall && wall < until + ms;

/** A process measures only its own syncs and stalls. An uptime of 0 is unknown. */
function predatesMeasurement(
  { until }: EndedFault,
  { status, wall }: Moment,
  { kind, nodes }: Pick<Finding, 'kind' | 'nodes'>,
): boolean {
  if (kind !== 'slow-disk' && kind !== 'busy-node') return false;
  const uptimeMs = status.nodes.find(({ id }) => nodes.includes(id))?.status?.uptimeMs ?? 0;
  return uptimeMs > 0 && until < wall - uptimeMs;
}

function findEndedCause(
  { status, wall }: Moment,
  finding: Pick<Finding, 'kind' | 'nodes'>,
): EndedFault | undefined {
  return status.endedFaults?.findLast(
    (fault) =>
      stillCounts(fault, wall, lingersMs(fault, finding)) &&
      !predatesMeasurement(fault, { status, wall }, finding) &&
      !isBlameless(status, fault, finding),
  );
}

/** Whether the node was resumed or killed from outside, so that this pause has no effect on it. */
export const isOvertaken = ({ kind }: ActiveFault, node: ObservedNode): boolean =>
  kind === 'pause' && (node.state === 'down' || isReporting(node));

/** A pause does not explain why a node is down. */
const isBlameless = (
  { nodes }: ClusterStatus,
  fault: ActiveFault,
  finding: Pick<Finding, 'kind' | 'nodes'>,
): boolean =>
  finding.kind === 'node-down' &&
  nodes.some((node) => finding.nodes.includes(node.id) && isOvertaken(fault, node));

export const listActiveCauses = (
  status: ClusterStatus,
  finding: Pick<Finding, 'kind' | 'nodes'>,
): readonly ActiveFault[] =>
  status.faults.filter(
    (fault) =>
      lingersMs(fault, finding) >= 0 &&
      !isBlameless(status, fault, finding) &&
      // A sync is measured when it ends, so a hang shows only afterwards.
      (finding.kind !== 'slow-disk' ||
        effectsOf(fault).some((effect) => effect !== 'hang' && CAUSED_BY['slow-disk']?.[effect])),
  );

export function attributeToFaults(finding: Finding, moment: Moment): Finding {
  const faults = finding.faults ?? listActiveCauses(moment.status, finding);
  if (faults.length > 0) {
    return { ...finding, faults, remedy: faults.map(({ id }) => runCommand('heal', String(id))) };
  }

  const ended = findEndedCause(moment, finding);
  if (ended === undefined) {
    return finding.kind === 'slow-disk' ? adviseNewMeasurement(finding, moment) : finding;
  }

  const evidence = [...finding.evidence, 'That fault explains it, and needs no healing.'];
  const excused = { ...finding, endedFault: ended, evidence, remedy: [] };
  const node = moment.status.nodes.find(({ id }) => finding.nodes.includes(id));
  if (finding.kind === 'slow-disk' && hasFastSyncs(node)) return { ...excused, severity: 'info' };
  if (finding.kind !== 'node-down' || node === undefined) return excused;
  if (ended.kind === 'pause') return node.state === 'paused' ? excused : finding;

  return awaitsStart(node, ended, moment.wall)
    ? { ...finding, text: `${node.id} is about to start.`, remedy: [], isPassing: true }
    : finding;
}

function hasFastSyncs(node: ObservedNode | undefined): boolean {
  const { p99Ms = 0, recentMaxMs } = node?.status?.sync ?? {};
  return recentMaxMs != null && recentMaxMs < p99Ms / 4;
}

/**
 * Only new syncs or a restart replace a node's old syncs. Its status does not say how old they are,
 * so the disk may be slow too.
 */
function adviseNewMeasurement(finding: Finding, { status, wall }: Moment): Finding {
  const startedAt =
    wall - (status.nodes.find(({ id }) => finding.nodes.includes(id))?.status?.uptimeMs ?? 0);
  const fault = status.endedFaults?.findLast(
    (each) => each.until > startedAt && lingersMs(each, finding) >= 0,
  );
  if (fault === undefined) return finding;

  return {
    ...finding,
    evidence: [
      ...finding.evidence,
      `With few writes, this figure can still include the syncs of an ended fault (${fault.label}).`,
    ],
    remedy: [
      byHand('check again after 1,024 more writes, made one at a time'),
      ...finding.remedy.map((step) => ({ ...step, when: 'if the syncs are still slow' })),
    ],
  };
}

/**
 * Whether the last known process is the one that the fault has ended. If a later one is down, that
 * is new trouble.
 */
function awaitsStart(
  { exitReason, state, status }: ObservedNode,
  { kind, until, verb }: EndedFault,
  wall: number,
): boolean {
  if (state !== 'down' || (exitReason !== undefined && kind !== 'disk')) return false;
  if (verb === 'start') return status === null && wall - until < SPAWN_MS;
  return status === null
    ? wall - until < QUICK_SPAWN_MS
    : (status.wallTime ?? 0) - status.uptimeMs < until;
}

/** The operation that a fault has made fail, if the node has stopped because of that. */
export function findFailedOperation(
  { faults }: ClusterStatus,
  { exitCause, id }: ObservedNode,
): string | null {
  if (exitCause !== 'disk-error') return null;
  return (
    faults.flatMap(({ action, nodes }) =>
      action.type === 'disk' && nodes.includes(id) ? (action.effect.fail ?? []) : [],
    )[0] ?? null
  );
}

export function isOnLink(
  { nodes }: ClusterStatus,
  fault: ActiveFault,
  from: NodeId,
  to: NodeId,
): boolean {
  if (fault.action.type === 'link') return connectsNodes(fault.action, from, to);
  return listLinksCutByFault(
    fault.action,
    nodes.map(({ id }) => id),
  ).includes(`${from}>${to}`);
}

/**
 * After a start or a heal, nodes report a broken link until their next pings arrive. That is no
 * evidence about the network.
 */
export function isReconnecting({ status, wall }: Moment, from: NodeId, to: NodeId): boolean {
  if (status.faults.some((fault) => isOnLink(status, fault, from, to))) return false;
  const ends = [from, to].flatMap((id) => findObservedNode(status, id) ?? []);
  if (isLocal(status) && ends.some(isStarting)) return true;

  return (status.endedFaults ?? []).some((fault) => {
    const [effect] = effectsOf(fault);
    if (effect === 'link') {
      return stillCounts(fault, wall, REPORT_MS) && isOnLink(status, fault, from, to);
    }
    const isOnEnd = ends.some(({ id }) => fault.nodes.includes(id));
    return (
      isOnEnd &&
      (effect === 'down' || effect === 'pause') &&
      stillCounts(fault, wall, effect === 'down' ? START_MS : REPORT_MS)
    );
  });
}

/**
 * A link that reconnects is no warning for a process that has just seen the heal. A new process has
 * no such event, and warns.
 */
export function hasJustSeenHeal({
  events,
  wall,
}: Pick<ExplanationContext, 'events' | 'wall'>): boolean {
  const heal = events.findLast(isHealEvent);
  return heal !== undefined && wall - heal.time <= REPORT_MS;
}

/**
 * Whether faults that began or ended just before `at` explain an election. `former` is the leader
 * before it, if that is known.
 */
export function explainsElection(
  status: ClusterStatus,
  at: number,
  winner: NodeId,
  former: NodeId | null,
): boolean {
  const isNear = (time: number | null): boolean =>
    time !== null && at - time > -1_000 && at - time < ELECTION_MS;
  const faults = [...status.faults, ...(status.endedFaults ?? [])].filter(
    (fault) =>
      effectsOf(fault).length > 0 &&
      fault.since < at + 1_000 &&
      at < (fault.until ?? at) + ELECTION_MS,
  );

  const voters = listVoters(status);
  const spared = voters.filter((id) => faults.every(({ nodes }) => !nodes.includes(id)));
  const canDepose = (fault: ActiveFault): boolean =>
    former === null ||
    fault.nodes.includes(former) ||
    fault.nodes.includes(winner) ||
    verbOf(fault) === 'rot' ||
    spared.length < majority(voters.length);

  return faults.some((fault) => (isNear(fault.since) || isNear(fault.until)) && canDepose(fault));
}

/**
 * Adds what no process shows: a stalled node is paused, a new member is starting, and a silent node
 * is down after a kill, or still loading after a start.
 */
export function applyRecentFaults(status: ClusterStatus, wall: number): ClusterStatus {
  const nodes = status.nodes.map((node): ObservedNode => {
    if (node.state !== 'up') {
      const ended =
        node.status === null
          ? findEndedCause({ status, wall }, { kind: 'node-down', nodes: [node.id] })
          : undefined;
      const isFirstStart =
        ended?.verb === 'start' && status.faults.every(({ nodes }) => !nodes.includes(node.id));
      return isFirstStart && awaitsStart(node, ended, wall) ? { ...node, state: 'up' } : node;
    }

    const isKilled = status.faults.some(
      (fault) => fault.nodes.includes(node.id) && effectsOf(fault).includes('down'),
    );
    if (isKilled && node.silence !== undefined) {
      return { ...node, state: 'down', silence: undefined, unknown: undefined };
    }
    if (findStall({ status, wall }, node.id)) {
      return { ...node, state: 'paused', silence: undefined, unknown: undefined };
    }

    const isSlowStart =
      node.status === null &&
      node.silence !== undefined &&
      findEndedCause({ status, wall }, { kind: 'unknown', nodes: [node.id] });

    return isSlowStart ? { ...node, silence: undefined, unknown: undefined } : node;
  });
  if (nodes.every((node, i) => node === status.nodes[i])) return status;

  return {
    ...status,
    nodes,
    leader: nodes.some(({ id, state }) => id === status.leader && state === 'up')
      ? status.leader
      : null,
  };
}
