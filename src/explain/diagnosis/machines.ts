/**
 * Finds trouble that is coming to a node which still serves: a filling disk, a filling cgroup, and
 * damaged files.
 */

import { majority } from '../../base/majority.ts';
import { clamp } from '../../base/numbers.ts';
import { formatByteSize } from '../../base/text/byte-size.ts';
import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import { MIN_INODES } from '../../protocol/status/health.ts';
import type { DiskSpace } from '../../protocol/status/status.ts';
import { hasHarmfulDamage } from '../../protocol/status/status.ts';
import { listVoters } from '../connectivity.ts';
import { byHand, type Finding, type RemedyStep, runCommand } from '../finding.ts';
import {
  canRecoverLive,
  describePlannedRestart,
  isLocal,
  onMachines,
  onPlatform,
  recoverFromLostDisks,
  refillNodes,
} from './remedies.ts';
import { chooseSuccessor, isReporting, type ReportingNode } from './reports.ts';
import { adviseMoreRoom, describeSnapshotRoom, lacksRoomForSnapshot } from './snapshot-room.ts';

const GIB = 1_024 ** 3;

/**
 * A disk is short of something if less than this share is free. On a very large disk, the other
 * bounds apply.
 */
interface Threshold {
  readonly share: number;
  readonly bytes: number;
  readonly inodes: number;
}
const WARNING: Threshold = { share: 0.05, bytes: 20 * GIB, inodes: 10_000 };
const CRITICAL: Threshold = { share: 0.02, bytes: 10 * GIB, inodes: 1_000 };
const MAX_GROUP_SHARE = 0.9;

const lacksBytes = ({ freeBytes, totalBytes }: DiskSpace, { bytes, share }: Threshold): boolean =>
  freeBytes < Math.min(bytes, share * totalBytes);

function lacksInodes(
  { freeInodes, totalInodes }: DiskSpace,
  { inodes, share }: Threshold,
): boolean {
  return (
    freeInodes !== undefined && freeInodes < clamp(share * (totalInodes ?? 0), MIN_INODES, inodes)
  );
}

export function isDiskNearlyFull({ status }: ObservedNode): boolean {
  return (
    status?.space !== undefined &&
    (lacksBytes(status.space, CRITICAL) || lacksInodes(status.space, CRITICAL))
  );
}

export function isGroupNearlyFull({ status }: ObservedNode): boolean {
  return (
    status?.groupMemory !== undefined &&
    status.groupMemory.usedBytes > MAX_GROUP_SHARE * status.groupMemory.limitBytes
  );
}

export function findMachineProblems(cluster: ClusterStatus): readonly Finding[] {
  const checks = [findLowSpace, findFewInodes, findFullGroup, findDamagedFiles];
  return cluster.nodes
    .filter(isReporting)
    .flatMap((node) => checks.flatMap((check) => check(cluster, node) ?? []));
}

function findLowSpace(cluster: ClusterStatus, { id, status }: ReportingNode): Finding | null {
  const { fullDisk, snapshotFailure, space } = status;
  if (space === undefined || fullDisk !== undefined) return null;

  // The finding of a failed snapshot names the room that it needs.
  const lacksRoom = snapshotFailure === undefined && lacksRoomForSnapshot(status);
  if (!lacksRoom && !lacksBytes(space, WARNING)) return null;

  const percent = Math.floor(100 * (1 - space.freeBytes / Math.max(1, space.totalBytes)));
  return {
    kind: 'disk-low',
    severity: 'warn',
    nodes: [id],
    text: `The disk of ${id} is ${percent} % full (${space.dir}).`,
    evidence: [
      `${formatByteSize(space.freeBytes)} of ${formatByteSize(space.totalBytes)} are free. On a full disk, ${id} cannot store new writes.`,
      ...(lacksRoom ? [describeSnapshotRoom(status)] : []),
    ],
    remedy: [
      onMachines(
        cluster,
        [id],
        lacksRoom ? adviseMoreRoom(status) : 'free space on that disk, or enlarge it',
      ),
    ],
  };
}

function findFewInodes(
  cluster: ClusterStatus,
  { id, status: { fullDisk, space } }: ReportingNode,
): Finding | null {
  if (
    space === undefined ||
    !lacksInodes(space, WARNING) ||
    (fullDisk !== undefined && space.freeInodes === 0)
  ) {
    return null;
  }

  const { dir, freeInodes = 0, totalInodes = 0 } = space;
  return {
    kind: 'inodes',
    severity: 'warn',
    nodes: [id],
    text: `The disk of ${id} has ${freeInodes === 0 ? 'no' : 'few'} free inodes (${dir}).`,
    evidence: [
      `${formatWithCommas(freeInodes)} of ${formatWithCommas(totalInodes)} inodes are free. Without them, ${id} cannot write a snapshot or continue its log in a new file.`,
    ],
    remedy: [
      onMachines(
        cluster,
        [id],
        'delete files of other programs from that disk; df -i shows its inodes',
      ),
    ],
  };
}

/**
 * The node refuses writes only for its own memory. Other processes of the group can still get it
 * killed.
 */
function findFullGroup(cluster: ClusterStatus, node: ReportingNode): Finding | null {
  const { id, status } = node;
  if (
    status.groupMemory === undefined ||
    !isGroupNearlyFull(node) ||
    status.shortage?.kind === 'memory'
  ) {
    return null;
  }

  const { group, limitBytes, usedBytes } = status.groupMemory;
  return {
    kind: 'memory',
    severity: 'warn',
    nodes: [id],
    text: `The cgroup of ${id} is near its memory limit, at which the kernel kills a process.`,
    evidence: [
      `The processes in ${group} use ${formatByteSize(usedBytes)} of ${formatByteSize(limitBytes)}.`,
    ],
    remedy: [
      onMachines(
        cluster,
        [id],
        `raise the memory limit of ${group}, or move other processes out of it`,
      ),
    ],
  };
}

function findDamagedFiles(cluster: ClusterStatus, { id, status }: ReportingNode): Finding | null {
  const damaged = status.fileCheck?.damaged ?? [];
  if (damaged.length === 0 || status.halted !== undefined) return null;

  const finding = { kind: 'damaged', severity: 'error', nodes: [id] } as const;
  const evidence = damaged.map(({ detail, file }) => `${file}: ${detail}.`);
  if (!hasHarmfulDamage(status)) {
    const text = `${id} has 1 damaged file, which is one of the two copies of its vote. Nothing is lost, and its next start repairs it.`;
    const restart = isLocal(cluster)
      ? runCommand('restart', id)
      : onPlatform(cluster, [id], describePlannedRestart(cluster, [id]));
    return { ...finding, text, evidence, remedy: [restart] };
  }

  const files = damaged.length === 1 ? 'that file' : 'them';
  const text = `${id} has ${formatCountWithNoun(damaged.length, 'damaged file')}. It serves from memory, but its next start may need ${files}.`;
  return { ...finding, text, evidence, remedy: replaceDamagedFiles(cluster, id) };
}

function replaceDamagedFiles(cluster: ClusterStatus, id: string): readonly RemedyStep[] {
  const voters = listVoters(cluster);
  const intact = cluster.nodes.filter(
    (each) =>
      voters.includes(each.id) &&
      isReporting(each) &&
      !hasHarmfulDamage(each.status) &&
      !each.status.repairing,
  );
  if (intact.length < majority(voters.length)) return recoverFromMemory(cluster);

  const successor = chooseSuccessor(intact);
  const handOver =
    id === cluster.leader && successor !== undefined ? [runCommand('transfer', successor.id)] : [];
  return [
    ...handOver,
    ...(isLocal(cluster) ? [] : [runCommand('can-stop', id)]),
    ...refillNodes(cluster, [id]),
  ];
}

/** Only a look at the stopped disks tells whether a start needs the damaged part of a file. */
function recoverFromMemory(cluster: ClusterStatus): readonly RemedyStep[] {
  if (isLocal(cluster)) {
    return [
      runCommand('stop'),
      { ...runCommand('recover'), when: 'if stop advises it' },
      runCommand('start', '--detach'),
    ];
  }
  if (canRecoverLive(cluster)) return recoverFromLostDisks(cluster);

  return [
    runCommand('backup', 'rescue.backup'),
    byHand('restart no node until you have that backup; then restore it as a new cluster'),
  ];
}
