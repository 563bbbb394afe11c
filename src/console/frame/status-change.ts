/**
 * Classifies a change of status, to decide how soon the console redraws. Small fluctuations are
 * ignored.
 */
import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import {
  type MemberStatus,
  problemSignature,
  whyNotServing,
} from '../../protocol/status/status.ts';

/**
 * `counters`: only indexes and counters have grown. `state`: a leader, term, role, fault or
 * connection has changed.
 */
export type Motion = 'none' | 'counters' | 'state';

export function classifyStatusChange(before: ClusterStatus | null, after: ClusterStatus): Motion {
  if (
    before === null ||
    before.leader !== after.leader ||
    before.term !== after.term ||
    before.faults !== after.faults
  ) {
    return 'state';
  }
  if (before.nodes.length !== after.nodes.length || before.isReplaced !== after.isReplaced) {
    return 'state';
  }
  if (before.endedFaults !== after.endedFaults) return 'state';

  let motion: Motion = 'none';
  for (const [i, node] of after.nodes.entries()) {
    const moved = node === before.nodes[i] ? 'none' : nodeMotion(before.nodes[i], node);
    if (moved === 'state') return moved;
    if (moved === 'counters') motion = moved;
  }

  return motion;
}

function nodeMotion(before: ObservedNode | undefined, after: ObservedNode): Motion {
  if (
    before === undefined ||
    before.id !== after.id ||
    before.state !== after.state ||
    before.pid !== after.pid
  ) {
    return 'state';
  }
  if (before.unknown !== after.unknown || before.exitReason !== after.exitReason) return 'state';
  if (before.silence !== after.silence || before.alarms?.length !== after.alarms?.length) {
    return 'state';
  }
  if (before.status === null || after.status === null) {
    return before.status === after.status ? 'none' : 'state';
  }

  return statusMotion(before.status, after.status);
}

const STANDING = [
  'role',
  'term',
  'leader',
  'repairing',
  'transferTo',
] as const satisfies readonly (keyof MemberStatus)[];
const RUNNING = [
  'lastIndex',
  'commitIndex',
  'appliedIndex',
  'durableIndex',
  'snapshotIndex',
  'compactedIndex',
  'revision',
  'keys',
  'sessions',
  'commitTimeMs',
] as const satisfies readonly (keyof MemberStatus)[];

function statusMotion(before: MemberStatus, after: MemberStatus): Motion {
  if (STANDING.some((field) => before[field] !== after[field])) return 'state';
  if (whyNotServing(before) !== whyNotServing(after)) return 'state';
  if (problemSignature(before) !== problemSignature(after)) return 'state';
  const hasMoved =
    RUNNING.some((field) => before[field] !== after[field]) ||
    before.reads?.count !== after.reads?.count ||
    before.reads?.perSecond !== after.reads?.perSecond;
  return hasMoved ? 'counters' : 'none';
}
