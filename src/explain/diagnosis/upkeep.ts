/**
 * Finds what needs attention although the cluster serves: load, elections, certificates, clocks,
 * members and versions.
 */

import type { NodeId } from '../../base/brand.ts';
import { formatCountWithNoun, joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterAudit } from '../../cluster/audit-report.ts';
import { isClientFaultAction } from '../../cluster/faults/client-faults.ts';
import {
  type ExplanationContext,
  formatFaultList,
  isRaftEventOfType,
} from '../explanation-context.ts';
import { byHand, type Finding, runCommand } from '../finding.ts';
import { explainsElection } from '../recent-faults.ts';
import { formatFailures } from './margin.ts';
import { describeScheduling } from './member-report.ts';
import { findUnevenVersions } from './releases.ts';
import { isLocal, onMachines, RELOAD_NOTE, renewCertificates } from './remedies.ts';
import { agreedTime, isReporting, type ReportingNode } from './reports.ts';

export interface DiagnosisContext extends Pick<ExplanationContext, 'status' | 'events' | 'wall'> {
  /**
   * The value of `performance.now()` at the time `wall`, to compute the age of each node's status.
   */
  readonly now: number;
  /** Only `doctor` collects it. */
  readonly audit?: ClusterAudit | undefined;
}

const BUSY_LOOP_MS = 200;
const MIN_STALL_MS = 50;
const MAX_STALLED_SHARE = 0.2;
const BUSY_SHARE = 0.7;
/** The work of a start would dominate a shorter measurement. */
const WARM_UP_MS = 15_000;
const FLAP_WINDOW_MS = 600_000;
const TRANSFER_MS = 2_000;
const FLAPPING_LEADERS = 3;
const DAY_MS = 86_400_000;
const EXPIRY_WARNING_DAYS = 30;
const EXPIRY_ERROR_DAYS = 7;
const LATE_STATUS_MS = 10_000;
const MAX_CLOCK_OFFSET_MS = 1_000;

const WARNING = { severity: 'warn', evidence: [] } as const;

export function findUpkeep(context: DiagnosisContext): readonly Finding[] {
  const nodes = context.status.nodes.filter(isReporting);
  const checks = [
    findBusyNodes,
    findFlappingLeader,
    findExpiringCertificates,
    findClockOffsets,
    findEvenVoters,
    findUnevenVersions,
    findFailedReloads,
    findRefusedClients,
    findUnverifiedTls,
    findActiveFaults,
  ];

  return checks.flatMap((check) => check(context, nodes));
}

/**
 * A late event loop may work, wait for a processor, or be held up by something else. The kernel's
 * counters tell which.
 */
function findBusyNodes(
  context: DiagnosisContext,
  nodes: readonly ReportingNode[],
): readonly Finding[] {
  return nodes.flatMap(({ id, status: { loopDelay, scheduling, stalledShare = 0, uptimeMs } }) => {
    const stallsOften = stalledShare > MAX_STALLED_SHARE && uptimeMs > WARM_UP_MS;
    if (loopDelay.p99Ms <= BUSY_LOOP_MS && !stallsOften) return [];

    const lateMs = Math.round(Math.max(loopDelay.p99Ms, loopDelay.maxMs));
    // The delays are measured over a shorter time than the share.
    const text =
      lateMs >= MIN_STALL_MS
        ? `${id} stalls: its event loop is up to ${lateMs} ms late.`
        : `${id} stalls: its event loop was held up for ${Math.round(100 * stalledShare)} % of the last half minute.`;

    const evidence =
      scheduling === undefined
        ? []
        : [`In the last half minute it ${describeScheduling(scheduling)}.`];

    return {
      ...WARNING,
      kind: 'busy-node',
      nodes: [id],
      text,
      evidence,
      remedy: [onMachines(context.status, [id], adviseOnStalls(scheduling))],
    };
  });
}

function adviseOnStalls(scheduling: ReportingNode['status']['scheduling']): string {
  const { runningShare = 0, waitingShare = 0 } = scheduling ?? {};
  if (waitingShare > MAX_STALLED_SHARE) {
    return 'raise its CPU limit, or move other work off the machine';
  }
  if (runningShare > BUSY_SHARE) {
    return 'send fewer or smaller requests, or use a faster processor; the command clients shows who calls';
  }
  return 'find out what holds the process up: a lack of CPU time, swapping, pauses of the process or its machine, or a blocked log';
}

/** The first election, transfers, and elections right after an injected fault are not counted. */
function findFlappingLeader({ status, events, wall }: DiagnosisContext): readonly Finding[] {
  const transfers = events.filter((event) => isRaftEventOfType(event, 'transfer'));
  const wasTransferred = (to: string, at: number): boolean =>
    transfers.some(({ raft, time }) => raft.to === to && Math.abs(at - time) < TRANSFER_MS);
  const roles = events.filter((event) => isRaftEventOfType(event, 'role'));

  // The first election may take several terms. On etcd, only a change of the leader is a Raft
  // event.
  const ledTerms = roles.flatMap(({ raft }) => (raft.leader === null ? [] : raft.term));
  const firstTerm = status.polling === undefined ? Math.min(...ledTerms) : 1;
  const leaderOf = (term: number): NodeId | null =>
    roles.find(({ raft }) => raft.term === term && raft.leader !== null)?.raft.leader ?? null;
  const wins = roles
    .filter(({ raft, time }) => raft.role === 'leader' && wall - time < FLAP_WINDOW_MS)
    .filter(({ node, raft, time }) => raft.term > firstTerm && !wasTransferred(node, time))
    .filter(
      ({ node, raft, time }) => !explainsElection(status, time, node, leaderOf(raft.term - 1)),
    );
  if (wins.length < FLAPPING_LEADERS) return [];

  const nodes = [...new Set(wins.map(({ node }) => node))];
  // A node that restarts forgets the elections that it has won.
  const text = `The leader changed at least ${wins.length} times in the last ten minutes.`;
  const evidence = wins
    .slice(-FLAPPING_LEADERS)
    .map(({ node, raft }) => `${node} won term ${raft.term}: ${raft.reason}.`);

  return [
    {
      ...WARNING,
      kind: 'leader-flaps',
      nodes,
      text,
      evidence,
      remedy: [runCommand('why', 'leader')],
    },
  ];
}

function findExpiringCertificates(
  { status: cluster, wall }: DiagnosisContext,
  nodes: readonly ReportingNode[],
): readonly Finding[] {
  const daysLeft = ({ status }: ReportingNode): number =>
    Math.max(
      -1,
      Math.floor(
        ((status.certificateEndsAt ?? Number.POSITIVE_INFINITY) - agreedTime(cluster, wall)) /
          DAY_MS,
      ),
    );

  return [...Map.groupBy(nodes, daysLeft)].flatMap(([days, group]) => {
    if (days >= EXPIRY_WARNING_DAYS) return [];
    const ids = group.map(({ id }) => id);
    const text = `The certificate of ${list(ids)} ${days < 0 ? 'has expired' : `expires in ${formatCountWithNoun(days, 'day')}`}.`;
    const severity = days < EXPIRY_ERROR_DAYS ? 'error' : 'warn';
    return [
      {
        kind: 'certificate',
        severity,
        nodes: ids,
        text,
        evidence: [],
        remedy: renewCertificates(cluster, ids),
      },
    ];
  });
}

/** Raft does not use wall clocks, so only displayed times are wrong. */
function findClockOffsets(
  { now, status: cluster, wall }: DiagnosisContext,
  nodes: readonly ReportingNode[],
): readonly Finding[] {
  const offsets = nodes.flatMap(({ id, seenAt, status: { wallTime } }) =>
    wallTime === undefined || seenAt === null
      ? []
      : [{ id, offsetMs: wallTime - (wall - (now - seenAt)) }],
  );

  const describe = (offsetMs: number): string =>
    `${(Math.abs(offsetMs) / 1_000).toFixed(1)} s ${offsetMs > 0 ? 'ahead' : 'behind'}`;
  const off = offsets.filter(({ offsetMs }) => Math.abs(offsetMs) >= MAX_CLOCK_OFFSET_MS);

  // Local nodes share this machine's clock. One that seems a little behind has sent a status that
  // was read late.
  const isLate = (offsetMs: number): boolean =>
    isLocal(cluster) && offsetMs < 0 && -offsetMs < LATE_STATUS_MS;
  const firstMs = off[0]?.offsetMs ?? 0;
  if (
    off.length > 1 &&
    offsets.every(({ offsetMs }) => Math.abs(offsetMs - firstMs) < MAX_CLOCK_OFFSET_MS)
  ) {
    const text = `The clocks of the nodes agree, and that of this machine is ${describe(-firstMs)}.`;
    return [
      {
        ...WARNING,
        kind: 'clock',
        isPassing: isLate(firstMs),
        nodes: [],
        text,
        remedy: [byHand('synchronize the clock of this machine, or those of all nodes (NTP)')],
      },
    ];
  }

  return off.map(({ id, offsetMs }) => {
    const text = `The clock of ${id} is ${describe(offsetMs)}: times in its log and of its changes are off. Data and elections are not affected.`;
    return {
      ...WARNING,
      kind: 'clock',
      isPassing: isLate(offsetMs),
      nodes: [id],
      text,
      remedy: [onMachines(cluster, [id], 'synchronize the clock (NTP)')],
    };
  });
}

function findEvenVoters(
  { status: cluster }: DiagnosisContext,
  nodes: readonly ReportingNode[],
): readonly Finding[] {
  const newest = nodes.find(({ id }) => id === cluster.leader) ?? nodes[0];
  const voters = newest?.status.configuration.voters.length ?? 1;
  if (voters % 2 === 1) return [];

  const text = `${voters} voters tolerate ${formatFailures(voters / 2 - 1)}, the same as ${voters - 1}, but each write needs one more acknowledgement.`;
  const [learner] = newest?.status.configuration.learners ?? [];
  if (learner !== undefined) {
    const remedy = [
      byHand(
        `start ${learner} unless it runs, and let it catch up; if it then stays a learner, run member promote ${learner}`,
      ),
    ];
    return [
      {
        ...WARNING,
        kind: 'even-voters',
        nodes: [],
        text: `${text} ${learner} is still a learner.`,
        remedy,
      },
    ];
  }

  const remedy = [
    isLocal(cluster) ? runCommand('member', 'add') : byHand('add a member, or remove one'),
  ];

  return [{ ...WARNING, kind: 'even-voters', nodes: [], text, remedy }];
}

function findFailedReloads(
  { audit, status: cluster }: DiagnosisContext,
  nodes: readonly ReportingNode[],
): readonly Finding[] {
  return nodes.flatMap(({ id, status: { reloadFailure } }) => {
    if (reloadFailure === undefined || audit?.movedNodes?.includes(id)) return [];
    const text = `${id} could not reload its tokens or certificates, and still uses the old ones.`;
    const remedy = [onMachines(cluster, [id], `correct that file of ${id}; ${RELOAD_NOTE}`)];
    return [{ ...WARNING, kind: 'reload', nodes: [id], text, evidence: [reloadFailure], remedy }];
  });
}

function findRefusedClients(
  _: DiagnosisContext,
  nodes: readonly ReportingNode[],
): readonly Finding[] {
  const refusing = nodes.filter(({ status }) => status.etcdApi?.refusedClient !== undefined);
  if (refusing.length === 0) return [];

  const text =
    "A client of etcd's API gets PROTOCOL_ERROR for every call, probably because it sends an invalid :authority.";
  const evidence = refusing.map(
    ({ id, status }) => `${id} refused the calls from ${status.etcdApi?.refusedClient}.`,
  );

  const remedy = [
    {
      ...byHand('use a build with client 3.5.1 or newer'),
      when: "if the program has etcd's Go client 3.5.0",
    },
    {
      ...byHand('write its endpoints as host:port, without http://'),
      when: 'if it is etcdctl 3.4',
    },
  ];

  return [
    {
      ...WARNING,
      kind: 'etcd-client',
      nodes: refusing.map(({ id }) => id),
      text,
      evidence,
      remedy,
    },
  ];
}

function findUnverifiedTls({ status }: DiagnosisContext): readonly Finding[] {
  if (status.isUnverified !== true) return [];
  const text = 'TLS certificates are not verified.';
  return [
    {
      ...WARNING,
      kind: 'unverified',
      nodes: [],
      text,
      remedy: [
        byHand(
          'give --cacert FILE, and neither --insecure-skip-tls-verify nor ETCDCTL_INSECURE_SKIP_TLS_VERIFY',
        ),
      ],
    },
  ];
}

function findActiveFaults({ status }: DiagnosisContext): readonly Finding[] {
  // Those of clients have findings of their own.
  const faults = status.faults.filter(({ action }) => !isClientFaultAction(action));
  if (faults.length === 0) return [];
  const nodes = [...new Set(faults.flatMap((fault) => fault.nodes))];
  const text = `${formatCountWithNoun(faults.length, 'fault')} injected on ${list(nodes)}: ${formatFaultList(faults)}.`;
  return [{ ...WARNING, kind: 'faults', nodes, text, remedy: [runCommand('heal')] }];
}
