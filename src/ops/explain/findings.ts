/** Detects common problems of a cluster from what the nodes report, and suggests a command that fixes each. Pure. */

import { majority } from '../../base/majority.ts';
import { formatCountWithNoun, formatWithCommas, joinWithConjunction } from '../../base/text/wording.ts';
import { describeStateDivergence, isFork } from '../../store/replica/divergence.ts';
import type { MemberStatus } from '../../store/replica/status.ts';
import type { ClusterStatus, ObservedNode } from '../cluster/driver.ts';
import { computeConnectivity, isOutdated, listVoters, maxVotersReachableByLeader } from './connectivity.ts';
import { findEtcdDatabaseProblems } from './database-troubles.ts';
import { type ExplanationContext, formatFaultList, isRaftEventOfType } from './explanation-context.ts';
import { byHand, type Finding, rankFindings } from './finding.ts';
import { knownDurableIndex, lacksSnapshot } from './log-cells.ts';

export interface DoctorContext extends ExplanationContext {
  /** The value of `performance.now()` at the time `wall`, to compute the age of each node's status. */
  readonly now: number;
}

type AskedNode = ObservedNode & { readonly status: MemberStatus };

/**
 * Duration of an fsync in milliseconds above which etcd's guide calls a disk too slow for the log. Such a disk is reported as a
 * problem.
 */
const SLOW_SYNC_MS = 10;
/**
 * Maximum share of the election timeout that an fsync may take without a warning: slower ones can cause elections without a
 * failure.
 */
const MAX_SYNC_SHARE = 0.5;
const BUSY_LOOP_MS = 200;
const FLAP_WINDOW_MS = 600_000;
const FLAPPING_LEADERS = 3;
const EXPIRY_WARNING_MS = 30 * 86_400_000;
const MAX_CLOCK_OFFSET_MS = 1_000;
const MAX_LAG_ENTRIES = 10_000;
/** Minimum number of measured fsyncs before a disk can be reported as slow. */
const MIN_SYNCS = 20;

const CHECKS: readonly ((context: DoctorContext, asked: readonly AskedNode[]) => readonly Finding[])[] = [
  findLostQuorum,
  findNodesDown,
  findDivergence,
  findFullDisks,
  findShortages,
  ({ status }) => findEtcdDatabaseProblems(status),
  findSlowDisks,
  findBusyNodes,
  findFlappingLeader,
  findExpiringCertificates,
  findClockOffsets,
  findEvenVoters,
  findUnevenVersions,
  findLaggingFollowers,
  findRefusedConnections,
  findActiveFaults,
];

/** Finds all problems of a cluster, errors before warnings. */
export function listFindings(context: DoctorContext): readonly Finding[] {
  const asked = context.status.nodes.filter((node): node is AskedNode => node.state === 'up' && node.status !== null);
  return rankFindings(CHECKS.flatMap((check) => check(context, asked)));
}

function findLostQuorum({ status }: DoctorContext): readonly Finding[] {
  const reach = maxVotersReachableByLeader(computeConnectivity(status));
  const quorum = majority(listVoters(status).length);
  if (reach + status.nodes.filter(({ unknown }) => unknown !== undefined).length >= quorum) return [];
  const text = `Writes have stopped: ${reach} of ${listVoters(status).length} nodes work together, and ${quorum} are needed.`;
  const lost = hasDatabaseFiles(status)
    ? 'start the members that are down; if their disks are lost for good: etcdctl snapshot restore'
    : 'restart all; if their disks are lost for good: raftkv-tui recover';
  const fix = status.faults.length > 0 ? 'heal' : lost;
  return [{ kind: 'quorum', evidence: [], severity: 'error', nodes: [], text, remedy: [byHand(fix)] }];
}

const hasDatabaseFiles = ({ nodes }: ClusterStatus): boolean => nodes.some(({ database }) => database !== undefined);

function findNodesDown({ status }: DoctorContext): readonly Finding[] {
  return status.nodes
    .filter(({ state, isStopped, unknown }) => state !== 'up' && unknown === undefined && isStopped !== true)
    .map((node) => {
      const { id, silence, state } = node;
      const lacks = missingEntries(status, node);
      const told = { kind: 'node-down', evidence: [], severity: 'warn', nodes: [id] } as const;
      if (silence !== undefined)
        return {
          ...told,
          text: `${id} does not answer: ${silence}${lacks}.`,
          remedy: [byHand(`look at the process and the disk of ${id} on its machine`)],
        };
      const text = state === 'paused' ? `${id} is paused` : `${id} does not run, or cannot be reached from here`;
      return { ...told, text: `${text}${lacks}.`, remedy: [byHand(state === 'paused' ? `resume ${id}` : `restart ${id}`)] };
    });
}

/**
 * Describes how many committed entries a node lacks according to the leader; empty if it lacks none or the leader does not know
 * it.
 */
function missingEntries({ leader, nodes }: ClusterStatus, { id }: ObservedNode): string {
  const status = nodes.find((node) => node.id === leader)?.status;
  const matchIndex = status?.peers.find((peer) => peer.id === id)?.matchIndex ?? 0;
  const lag = (status?.commitIndex ?? 0) - matchIndex;
  return matchIndex === 0 || lag <= 0 ? '' : `; it lacks ${formatCountWithNoun(lag, 'entry', 'entries')}`;
}

function findDivergence(_: DoctorContext, asked: readonly AskedNode[]): readonly Finding[] {
  return asked.flatMap(({ id, status: { divergence } }) =>
    divergence === undefined
      ? []
      : [
          {
            kind: 'diverged',
            evidence: [],
            severity: 'error',
            nodes: [id],
            text: describeStateDivergence(id, divergence),
            remedy: [byHand(isFork(divergence) ? `replace the folder of ${id} on its machine` : `refill ${id}`)],
          },
        ],
  );
}

function findFullDisks(_: DoctorContext, asked: readonly AskedNode[]): readonly Finding[] {
  return asked.flatMap(({ id, status: { fullDisk } }) =>
    fullDisk === undefined
      ? []
      : [
          {
            kind: 'disk-full',
            evidence: [],
            severity: 'error',
            nodes: [id],
            text: `The disk of ${id} is full (${fullDisk.dir}): it takes no writes, apart from deletes.`,
            remedy: [byHand('make room on that disk, or delete keys; the node goes on by itself')],
          },
        ],
  );
}

function findShortages(_: DoctorContext, asked: readonly AskedNode[]): readonly Finding[] {
  return asked.flatMap(({ id, status: { shortage } }) => {
    if (shortage === undefined) return [];
    const { detail, refusesWrites } = shortage;
    const text = `${detail}: ${refusesWrites ? 'it takes no writes, apart from deletes' : 'beyond it, writes are refused'}.`;
    const fix = 'delete keys, or give the nodes more: quotaBytes in node.json, or memory';
    return [
      { kind: 'shortage', evidence: [], severity: refusesWrites ? 'error' : 'warn', nodes: [id], text, remedy: [byHand(fix)] },
    ];
  });
}

/** Finds slow disks. One slow disk beside fast ones delays no write until another node fails. */
function findSlowDisks(_: DoctorContext, asked: readonly AskedNode[]): readonly Finding[] {
  const measured = asked.filter(({ status }) => status.sync.count >= MIN_SYNCS);
  const quickest = Math.min(...measured.map(({ status }) => status.sync.p99Ms));
  return measured.flatMap(({ id, status: { election, sync } }) => {
    const timeoutMs = election?.timeoutMs ?? null;
    const endangers = timeoutMs !== null && sync.p99Ms > MAX_SYNC_SHARE * timeoutMs;
    if (!endangers && (sync.p99Ms <= SLOW_SYNC_MS || sync.p99Ms <= 4 * quickest)) return [];
    const times = Math.round(sync.p99Ms / Math.max(0.1, quickest));
    const beside = times >= 4 ? `, ${times} times as long as on the quickest node` : '';
    const danger = endangers
      ? ` The election timeout is ${Math.round(timeoutMs)} ms: the leader may change without a failure.`
      : '';
    const text = `A sync of the log takes ${sync.p99Ms.toFixed(1)} ms on ${id} (p99)${beside}.${danger}`;
    const fix = endangers ? 'a quicker disk, or a higher electionMs on all nodes' : 'a disk of its own for the data of this node';
    return [
      { kind: 'slow-disk', evidence: [], severity: endangers ? 'error' : 'warn', nodes: [id], text, remedy: [byHand(fix)] },
    ];
  });
}

function findBusyNodes(_: DoctorContext, asked: readonly AskedNode[]): readonly Finding[] {
  return asked
    .filter(({ status }) => status.loopDelay.p99Ms > BUSY_LOOP_MS)
    .map(({ id, status }) => ({
      kind: 'busy-node',
      evidence: [],
      severity: 'warn',
      nodes: [id],
      text: `${id} lacks processor time: its event loop is ${Math.round(status.loopDelay.p99Ms)} ms late (p99).`,
      remedy: [byHand('move other work off that machine, or send fewer requests')],
    }));
}

function findFlappingLeader({ events, wall }: DoctorContext): readonly Finding[] {
  const wins = events.flatMap((event) =>
    isRaftEventOfType(event, 'role') && event.raft.role === 'leader' && wall - event.time < FLAP_WINDOW_MS ? [event] : [],
  );
  if (wins.length < FLAPPING_LEADERS) return [];
  const causes = [...new Set(wins.map(({ node, raft }) => `${node}: ${raft.reason}`))].slice(-FLAPPING_LEADERS);
  return [
    {
      kind: 'leader-flaps',
      evidence: [],
      severity: 'warn',
      nodes: [...new Set(wins.map(({ node }) => String(node)))],
      text: `The leader changed ${wins.length} times in the last ten minutes (${causes.join('; ')}).`,
      remedy: [byHand('why leader')],
    },
  ];
}

function findExpiringCertificates({ wall }: DoctorContext, asked: readonly AskedNode[]): readonly Finding[] {
  return asked.flatMap(({ database, id, status: { certificateEndsAt } }) => {
    if (certificateEndsAt === undefined || certificateEndsAt - wall > EXPIRY_WARNING_MS) return [];
    const days = Math.floor((certificateEndsAt - wall) / 86_400_000);
    const text =
      days < 0
        ? `The certificate that ${id} serves has expired.`
        : `The certificate that ${id} serves ends in ${formatCountWithNoun(days, 'day')}.`;
    const fix =
      database === undefined
        ? `replace its certFile and keyFile, then send SIGHUP to the process of ${id}`
        : 'replace its certificate and key files; no restart is needed';
    return [
      { kind: 'certificate', evidence: [], severity: days < 7 ? 'error' : 'warn', nodes: [id], text, remedy: [byHand(fix)] },
    ];
  });
}

/** Finds nodes with a wrong clock. Raft does not use wall clocks, so only displayed times are wrong. */
function findClockOffsets({ now, wall }: DoctorContext, asked: readonly AskedNode[]): readonly Finding[] {
  return asked.flatMap(({ id, seenAt, status: { wallTime } }) => {
    if (wallTime === undefined || seenAt === null) return [];
    const offsetMs = wallTime - (wall - (now - seenAt));
    if (Math.abs(offsetMs) < MAX_CLOCK_OFFSET_MS) return [];
    const text = `The clock of ${id} is ${(Math.abs(offsetMs) / 1_000).toFixed(1)} s ${offsetMs > 0 ? 'ahead' : 'behind'}: times in its log and of its changes are off. Data and elections are not affected.`;
    return [
      { kind: 'clock', evidence: [], severity: 'warn', nodes: [id], text, remedy: [byHand('synchronize the clocks (NTP)')] },
    ];
  });
}

function findEvenVoters({ status }: DoctorContext, asked: readonly AskedNode[]): readonly Finding[] {
  const newest = asked.find(({ id }) => id === status.leader) ?? asked[0];
  const voters = newest?.status.configuration.voters.length ?? 1;
  if (voters % 2 === 1) return [];
  const text = `${voters} voters survive no more failures than ${voters - 1}, and each write waits for one more.`;
  return [
    { kind: 'even-voters', evidence: [], severity: 'warn', nodes: [], text, remedy: [byHand('add a member, or remove one')] },
  ];
}

function findUnevenVersions(_: DoctorContext, asked: readonly AskedNode[]): readonly Finding[] {
  const versions = new Map(asked.map(({ id, status }) => [id, status.version ?? 'of an earlier release']));
  const distinct = new Set(versions.values());
  if (distinct.size < 2) return [];
  const text = `The nodes run different versions: ${[...versions].map(([id, version]) => `${id} ${version}`).join(', ')}.`;
  return [
    {
      kind: 'versions',
      evidence: [],
      severity: 'warn',
      nodes: [],
      text,
      remedy: [byHand('update the older nodes, one after the other')],
    },
  ];
}

function findLaggingFollowers({ status }: DoctorContext, asked: readonly AskedNode[]): readonly Finding[] {
  const leader = asked.find(({ id }) => id === status.leader);
  return (leader?.status.peers ?? []).flatMap(({ id, matchIndex }) => {
    const node = asked.find((each) => each.id === id);
    if (node === undefined || isOutdated(node)) return [];
    // The match index is 0 until the node has answered this leader.
    const lag = (leader?.status.lastIndex ?? 0) - (matchIndex || knownDurableIndex(node, status));
    if (lag < MAX_LAG_ENTRIES) return [];
    const missing = lacksSnapshot(node, status) ? 'the snapshot' : `${formatWithCommas(lag)} log entries`;
    const text = `${id} lacks ${missing} of the leader and is catching up.`;
    return [
      {
        kind: 'lag',
        evidence: [],
        severity: 'warn',
        nodes: [id],
        text,
        remedy: [byHand('let no other node stop until it has caught up')],
      },
    ];
  });
}

function findRefusedConnections(_: DoctorContext, asked: readonly AskedNode[]): readonly Finding[] {
  const outdated = asked.filter(isOutdated).map(({ id }) => id);
  return asked.flatMap(({ id, status }) =>
    status.links.flatMap(({ peer, refusal }) =>
      refusal === undefined || outdated.includes(id) || outdated.includes(peer)
        ? []
        : [
            {
              kind: 'refused',
              evidence: [],
              severity: 'error',
              nodes: [id, peer],
              text: `${peer} refuses ${id}: ${refusal}.`,
              remedy: [byHand(`why ${id}`)],
            },
          ],
    ),
  );
}

function findActiveFaults({ status: { faults } }: DoctorContext): readonly Finding[] {
  if (faults.length === 0) return [];
  const nodes = [...new Set(faults.flatMap((fault) => fault.nodes.map(String)))];
  const text = `${formatCountWithNoun(faults.length, 'fault')} injected on ${joinWithConjunction(nodes)}: ${formatFaultList(faults)}.`;
  return [{ kind: 'faults', evidence: [], severity: 'warn', nodes, text, remedy: [byHand('heal')] }];
}
