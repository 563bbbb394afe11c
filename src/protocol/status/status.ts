/**
 * What a member reports about itself, and what follows from it. The types are generated from
 * protocol/status/status-schema.ts.
 */
import type { MemberStatus, NodeEvent, PeerConnectionStatus } from './generated/status.ts';
import { findWithdrawal } from './not-serving.ts';

export type * from './generated/status.ts';

export type NodeEventTopic = NodeEvent['topic'];

/** Why a member whose process runs neither serves nor votes; null if it does both. */
export function whyNotServing(status: MemberStatus): 'halted' | 'diverged' | 'repairing' | null {
  return findWithdrawal(status)?.reason ?? (status.repairing ? 'repairing' : null);
}

/** Whether the background check has found damage in a file that the next start needs. */
export const hasDamagedFiles = (status: MemberStatus | null): boolean =>
  (status?.fileCheck?.damaged.length ?? 0) > 0;

/**
 * Whether that damage may keep the node from starting with its whole log. A start repairs one copy
 * of the vote from the other.
 */
export function hasHarmfulDamage(status: MemberStatus | null): boolean {
  const [first, ...others] = status?.fileCheck?.damaged ?? [];
  return first !== undefined && (others.length > 0 || !VOTE_FILE.test(first.file));
}

const VOTE_FILE = /[\\/]meta-[ab]$/;

/**
 * Whether a member has lost entries of its log. One that still waits with an empty disk also
 * reports `repairing`, but may be new.
 */
export function hasDamagedLog({
  repairing,
  waitsFor,
}: Pick<MemberStatus, 'repairing' | 'waitsFor'>): boolean {
  return repairing && waitsFor === undefined;
}

/**
 * Whether a member is known to have left its cluster. One that repairs its log is on its way back.
 */
export function hasWithdrawn(status: MemberStatus | null): boolean {
  return status !== null && findWithdrawal(status) !== null;
}

/** Two missed pings and half a second for a busy machine. */
export const MAX_SILENT_MS = 2_500;

export const isPeerSilent = ({ silentMs = 0 }: PeerConnectionStatus): boolean =>
  silentMs > MAX_SILENT_MS;

/** A peer whose address fails can still be heard, on the connection that it has opened itself. */
export const isPeerHeard = (link: PeerConnectionStatus): boolean =>
  (link.connected || link.incomingIp !== undefined) && !isPeerSilent(link);

/**
 * The parts of a status that change only when a problem begins or ends, so that such a change is
 * sent and drawn immediately.
 */
export function problemSignature(status: MemberStatus): string {
  const { commitWaitMs = 0, diskWaitMs = 0, fullDisk, links, shortage, snapshotFailure } = status;
  return JSON.stringify([
    [status.isOutOfFiles, links.map((link) => [link.isOutOfFiles, link.movesTo])],
    [Math.floor(commitWaitMs / 1_000), Math.floor(diskWaitMs / 1_000)],
    [
      fullDisk?.dir,
      shortage?.refusesWrites,
      snapshotFailure?.count,
      status.certificateEndsAt,
      status.reloadFailure,
    ],
    links.map((link) => [
      link.peer,
      link.connected,
      isPeerSilent(link),
      link.failure,
      link.refusal,
      link.refusedCopy,
      link.isFull,
      link.incomingIp,
      link.failedStart?.text,
    ]),
    [status.fileCheck?.damaged, links.map((link) => link.answer)],
    [status.halted?.cause, status.outdatedDisk, status.life, status.isStuck, status.isCatchingUp],
    [status.connections?.hasRefusedLately, status.watches?.hasRefusedLately],
  ]);
}

/** A node of release 0.15.0 reports only the terms of its last entries, which may lack this one. */
export function findAppliedTerm(status: MemberStatus): MemberStatus['appliedTerm'] {
  const { appliedIndex, appliedTerm, lastIndex, lastTerm, tail } = status;
  return (
    appliedTerm ?? (appliedIndex === lastIndex ? lastTerm : tail.terms[appliedIndex - tail.first])
  );
}
