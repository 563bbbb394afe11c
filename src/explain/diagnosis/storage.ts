/** Finds problems of the nodes' disks, memory, logs and data. */

import { majority } from '../../base/majority.ts';
import { formatByteSize } from '../../base/text/byte-size.ts';
import {
  formatCountWithNoun,
  formatWithCommas,
  joinWithConjunction as list,
} from '../../base/text/wording.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { isFork } from '../../protocol/status/divergence.ts';
import { hasDamagedLog } from '../../protocol/status/status.ts';
import { describeCatchUp, describeStuck, MAX_LAG_MS } from '../../protocol/status/timing.ts';
import { isDetached, isUp, listVoters } from '../connectivity.ts';
import { describeFillProgress } from '../fill-progress.ts';
import { byHand, type Finding, type RemedyStep, runCommand } from '../finding.ts';
import {
  countLaggingEntries,
  findLeaderNode,
  findLogDivergence,
  lacksSnapshot,
} from '../log-cells.ts';
import { listAwaited } from '../node-facts.ts';
import { describePlannedRestart, onMachines, startNodes } from './remedies.ts';
import {
  chooseSuccessor,
  electionTimeoutMsOf,
  isDiskStalled,
  isReporting,
  MAX_WAIT_MS,
  needsStart,
  type ReportingNode,
} from './reports.ts';
import { findShortage } from './shortage.ts';
import { adviseMoreRoom, describeSnapshotRoom, lacksRoomForSnapshot } from './snapshot-room.ts';

/** The duration of an fsync above which etcd's guide calls a disk too slow for the log. */
const SLOW_SYNC_MS = 10;
/** Slower fsyncs than this share of the election timeout can cause elections without a failure. */
const MAX_SYNC_SHARE = 0.5;
const MIN_SYNCS = 20;
/** More than any single write of the log needs. */
const AMPLE_BYTES = 256 * 2 ** 20;
const NOTED_LAG_ENTRIES = 200;
const MAX_LAG_ENTRIES = 10_000;

export function findStorageProblems(cluster: ClusterStatus): readonly Finding[] {
  const nodes = cluster.nodes.filter(isReporting);
  const checks = [
    findDivergence,
    findFullDisk,
    findStalledDisk,
    findStuckNode,
    findSnapshotFailure,
    findOverdueSnapshot,
    findLag,
    findUncommittedEntries,
  ];

  return [
    ...nodes.flatMap((node) => checks.flatMap((check) => check(cluster, node) ?? [])),
    ...findShortage(cluster, nodes),
    ...findSlowDisks(cluster, nodes),
    ...findRepairs(cluster, nodes),
  ];
}

function findDivergence(
  cluster: ClusterStatus,
  { id, status: { divergence } }: ReportingNode,
): Finding | null {
  if (divergence === undefined) return null;
  const finding = { kind: 'diverged', severity: 'error', nodes: [id] } as const;
  const others = divergence.from.length === 0 ? 'the others' : list(divergence.from);
  if (isFork(divergence)) {
    const evidence = [`It was started as the only voter, but ${others} knows of more members.`];
    const remedy = [
      onMachines(
        cluster,
        [id],
        `stop ${id}, move its folder aside, and copy its current one from the operator's folder`,
      ),
    ];
    return {
      ...finding,
      text: `${id} runs from an outdated folder and does not serve.`,
      evidence,
      remedy,
    };
  }

  const text = divergence.stopped
    ? `${id} does not serve: its data differ from the majority's.`
    : `The data of ${id} differs from that of ${others}, and no majority agrees.`;

  const evidence = [`Its data after entry ${divergence.index} differ from those of ${others}.`];
  return { ...finding, text, evidence, remedy: [runCommand('refill', id)] };
}

function findFullDisk(
  cluster: ClusterStatus,
  { id, status: { fullDisk, space } }: ReportingNode,
): Finding | null {
  if (fullDisk === undefined) return null;
  const lacksInodes = space?.freeInodes === 0;
  const hasRoom =
    !lacksInodes && cluster.faults.length === 0 && (space?.freeBytes ?? 0) > AMPLE_BYTES;
  const lacksBytes = hasRoom
    ? `takes no more data, although ${formatByteSize(space?.freeBytes ?? 0)} are free`
    : 'is full';

  const isFull = lacksInodes ? 'is full: it has no free inodes' : lacksBytes;
  const voters = listVoters(cluster);
  const withRoom = cluster.nodes.filter(
    (node) => voters.includes(node.id) && isUp(node) && node.status?.fullDisk === undefined,
  );

  const isNeeded =
    cluster.leader !== null && voters.includes(id) && withRoom.length < majority(voters.length);
  const refusesWrites = id === cluster.leader || isNeeded;
  const text = refusesWrites
    ? `Writes are refused: the disk of ${id} ${isFull} (${fullDisk.dir}).`
    : `The disk of ${id} ${isFull} (${fullDisk.dir}): it cannot store new writes.`;

  const isStuck = (findLeaderNode(cluster)?.status?.commitWaitMs ?? 0) >= MAX_WAIT_MS;
  const continues = refusesWrites
    ? 'Reads and deletes continue.'
    : 'Writes continue on the other nodes.';

  const evidence =
    cluster.leader === null
      ? []
      : [isStuck ? 'Deletes also wait until there is free space.' : continues];

  const remedy = [
    onMachines(
      cluster,
      [id],
      hasRoom
        ? `check the disk quota of its user, its limit of file size (ulimit -f), and the storage under the volume; ${id} continues by itself`
        : `${lacksInodes ? 'delete files of other programs from' : 'free space on'} that disk; ${id} continues by itself`,
    ),
  ];

  return { kind: 'disk-full', severity: 'error', nodes: [id], text, evidence, remedy };
}

function findStalledDisk(cluster: ClusterStatus, node: ReportingNode): Finding | null {
  // A write that waits for room says nothing about the speed of the disk.
  if (!isDiskStalled(node) || node.status.fullDisk !== undefined) return null;
  const { id, status } = node;
  const evidence = [
    `A write to its log has waited ${Math.floor((status.diskWaitMs ?? 0) / 1_000)} s.`,
  ];

  const remedy = [
    onMachines(
      cluster,
      [id],
      `find out what blocks the disk of ${id}; the node continues when the disk responds`,
    ),
  ];

  return {
    kind: 'disk-stalled',
    severity: 'warn',
    nodes: [id],
    text: `The disk of ${id} hangs or is very slow.`,
    evidence,
    remedy,
  };
}

function findStuckNode(cluster: ClusterStatus, { id, status }: ReportingNode): Finding | null {
  // A node that waits with an empty disk has a finding of its own, and has never had clients.
  if (status.isStuck !== true || status.waitsFor !== undefined) return null;
  const evidence = [
    'It is not ready and ends its watches, so that clients move to other nodes. Its stale reads return old data.',
  ];

  if (status.etcdApi !== undefined) {
    evidence.push(
      "On etcd's port, it also refuses writes, linearizable reads and locks. It still forwards renewals of leases.",
    );
  }

  const remedy = [
    onMachines(
      cluster,
      [id],
      `check the disk of ${id} and its link to the leader; it catches up once both work`,
    ),
  ];

  return {
    kind: 'stuck',
    severity: 'warn',
    nodes: [id],
    text: `${describeStuck(id)}.`,
    evidence,
    remedy,
  };
}

export const findUnreadyFollowers = (cluster: ClusterStatus): readonly Finding[] =>
  cluster.nodes.filter(isReporting).flatMap((node) => findCatchUp(cluster, node) ?? []);

function findCatchUp(cluster: ClusterStatus, node: ReportingNode): Finding | null {
  const { id, status } = node;
  // Every node catches up for a moment after its start.
  if (status.isCatchingUp !== true || status.uptimeMs < MAX_LAG_MS) return null;

  // These states have findings of their own.
  if (
    status.repairing ||
    status.waitsFor !== undefined ||
    status.fullDisk !== undefined ||
    isDetached(node)
  ) {
    return null;
  }

  const evidence = ['It fails /readyz until it has caught up.'];
  if (status.etcdApi !== undefined) {
    evidence.push(
      `While it is ${MAX_LAG_MS / 1_000} s behind, it refuses new writes and linearizable reads on etcd's port.`,
    );
  }

  const remedy = [
    onMachines(cluster, [id], `if this lasts, check the disk of ${id} and its link to the leader`),
  ];

  return {
    kind: 'catching-up',
    severity: 'warn',
    nodes: [id],
    text: `${describeCatchUp(id)} and is not ready.`,
    evidence,
    remedy,
  };
}

function findSnapshotFailure(
  cluster: ClusterStatus,
  { id, status }: ReportingNode,
): Finding | null {
  if (status.snapshotFailure === undefined) return null;
  const { count, isDiskFull } = status.snapshotFailure;
  const error = status.snapshotFailure.error;

  const logSize = formatCountWithNoun(status.lastIndex - status.compactedIndex, 'entry', 'entries');
  const lacksRoom = lacksRoomForSnapshot(status);
  const evidence = [
    `${formatCountWithNoun(count, 'attempt')} failed. Its log has ${logSize} and grows until a snapshot succeeds.`,
    ...(lacksRoom ? [describeSnapshotRoom(status)] : []),
  ];

  const step = isDiskFull ? adviseMoreRoom(status) : `remove the cause of that error of ${id}`;
  const remedy = [onMachines(cluster, [id], `${step}; the next snapshot clears this`)];

  return {
    kind: 'snapshot',
    severity: 'warn',
    nodes: [id],
    text: `Snapshots of ${id} fail: ${error}.`,
    evidence,
    remedy,
  };
}

function findOverdueSnapshot(
  cluster: ClusterStatus,
  { id, status }: ReportingNode,
): Finding | null {
  const { isSnapshotOverdue, snapshotFailure, repairing, halted } = status;
  // These causes have findings of their own.
  if (!isSnapshotOverdue || snapshotFailure !== undefined || repairing || halted !== undefined) {
    return null;
  }

  const logSize = formatCountWithNoun(status.lastIndex - status.compactedIndex, 'entry', 'entries');
  const evidence = [
    `Its log has ${logSize} and grows until it takes one.`,
    'In the first term, a leader with a larger snapshotEntries can cause this. An election ends it.',
  ];

  const voters = listVoters(cluster);
  const successor = chooseSuccessor(
    cluster.nodes.filter((node) => voters.includes(node.id) && node.id !== cluster.leader),
  );
  const remedy = [
    successor === undefined
      ? onMachines(cluster, [id], describePlannedRestart(cluster, [id]))
      : runCommand('transfer', successor.id),
  ];

  return {
    kind: 'snapshot',
    severity: 'warn',
    nodes: [id],
    text: `A snapshot of ${id} is overdue.`,
    evidence,
    remedy,
  };
}

/** One slow disk beside fast ones delays no write until another node fails. */
function findSlowDisks(
  cluster: ClusterStatus,
  nodes: readonly ReportingNode[],
): readonly Finding[] {
  const measured = nodes.filter(
    ({ status }) => status.sync.count >= MIN_SYNCS && status.fullDisk === undefined,
  );

  const quickest = Math.min(...measured.map(({ status }) => status.sync.p99Ms));
  return measured.flatMap(({ id, status }) => {
    const { election, sync } = status;
    const timeoutMs = electionTimeoutMsOf(status);
    const endangers = election !== null && sync.p99Ms > MAX_SYNC_SHARE * timeoutMs;
    if (!endangers && (sync.p99Ms <= SLOW_SYNC_MS || sync.p99Ms <= 4 * quickest)) return [];

    // A sync is timed on the event loop, so a process that stalls makes a fast disk look slow.
    if (sync.p99Ms <= 2 * status.loopDelay.p99Ms) return [];
    const times = Math.round(sync.p99Ms / Math.max(0.1, quickest));
    const beside = times >= 4 ? `, ${times} times as long as on the fastest node` : '';
    const text = `A sync of the log takes ${sync.p99Ms.toFixed(1)} ms on ${id} (p99)${beside}.`;
    const evidence = endangers
      ? [
          `The election timeout is ${Math.round(timeoutMs)} ms: the leader may change without a failure.`,
        ]
      : [];

    const move = `move the data of ${id} to a faster or dedicated disk`;
    const isTypical = sync.p50Ms > SLOW_SYNC_MS;
    const remedy = [
      onMachines(
        cluster,
        [id],
        isTypical
          ? move
          : `most syncs are fast, so look for bursts of other I/O (iostat -x) and for pauses of the process before you ${move}`,
      ),
    ];

    return [{ kind: 'slow-disk', severity: 'warn', nodes: [id], text, evidence, remedy }];
  });
}

function findRepairs(cluster: ClusterStatus, all: readonly ReportingNode[]): readonly Finding[] {
  const { leader } = cluster;
  const nodes = all.filter((node) => !isDetached(node));
  const finding = { kind: 'repairing', severity: 'warn', evidence: [], remedy: [] } as const;

  // Without a leader, the outage says what a node with an empty disk waits for.
  const waiting = nodes
    .filter(({ status }) => status.waitsFor !== undefined && leader !== null)
    .map((node) => ({
      ...finding,
      nodes: [node.id],
      text: `${node.status.waitsFor}.`,
      remedy: reachAwaited(cluster, node),
    }));

  const repairing = nodes.filter(({ status }) => hasDamagedLog(status));
  if (repairing.length === 0) return waiting;

  const ids = repairing.map(({ id }) => id);
  const logs =
    ids.length === 1 ? 'is repairing its log: no vote' : 'are repairing their logs: no votes';
  const text = `${list(ids)} ${logs} until ${leader ?? 'a leader'} has restored the lost entries.`;
  const progress = ids.flatMap((id) => describeProgress(cluster, id));
  return [...waiting, { ...finding, nodes: ids, text: [text, ...progress].join(' ') }];
}

function reachAwaited(cluster: ClusterStatus, node: ReportingNode): readonly RemedyStep[] {
  const down = cluster.nodes
    .filter((peer) => needsStart(peer) && listAwaited(node.status).includes(peer.id))
    .map(({ id }) => id);
  return down.flatMap((id) => [
    startNodes(cluster, [id]),
    { ...runCommand('member', 'remove', id), when: `if ${id} is gone for good` },
  ]);
}

function describeProgress(cluster: ClusterStatus, id: string): readonly string[] {
  const progress = describeFillProgress(cluster, id);
  return progress === null ? [] : [`${id} has received ${progress}.`];
}

function findLag(cluster: ClusterStatus, node: ReportingNode): Finding | null {
  const leader = findLeaderNode(cluster)?.status;
  if (leader == null || leader.id === node.id || isDetached(node) || node.status.repairing) {
    return null;
  }

  const { id } = node;
  const lag = countLaggingEntries(node, cluster);
  const isFilling = leader.peers.some((peer) => peer.id === id && peer.snapshot !== undefined);
  if (lag <= NOTED_LAG_ENTRIES && !isFilling) return null;

  const text = lacksSnapshot(node, cluster)
    ? `${id} has no data yet: it lacks the snapshot.`
    : `${id} is ${formatWithCommas(lag)} entries behind.`;

  const finding = {
    kind: 'lag',
    nodes: [id],
    text: [text, ...(isFilling ? describeProgress(cluster, id) : [])].join(' '),
    evidence: [],
  } as const;
  if (lag < MAX_LAG_ENTRIES && !isFilling) return { ...finding, severity: 'info', remedy: [] };

  return {
    ...finding,
    severity: 'warn',
    remedy: [byHand('do not stop another node until it has caught up')],
  };
}

function findUncommittedEntries(cluster: ClusterStatus, node: ReportingNode): Finding | null {
  const gone = node.status.halted === undefined ? findLogDivergence(node, cluster) : null;
  if (gone === null) return null;

  const entries = `${formatCountWithNoun(gone.count, 'entry', 'entries')} of ${list(gone.terms.map((term) => `T${term}`))}`;
  const text = `${node.id} holds ${entries} that will be deleted once ${cluster.leader ?? 'a leader'} reaches it.`;
  return {
    kind: 'uncommitted',
    severity: 'info',
    nodes: [node.id],
    text,
    evidence: [],
    remedy: [],
  };
}
