/**
 * Flow control between leader and follower: log entries per message, unacknowledged entries, and
 * pieces of snapshots.
 */
import type { LogIndex } from '../../../base/brand.ts';
import type { LogEntry } from '../../../protocol/raft/log-entry.ts';
import type { RaftState } from '../state.ts';
import type { CatchUpThrottle } from './catch-up-throttle.ts';
import type { Progress } from './progress.ts';

/**
 * The size limit of the first append request. A link of 1 Mbit/s carries this much in a quarter of
 * the default election timeout.
 */
const FIRST_APPEND_BYTES = 16 * 1_024;
/**
 * A widened window delays a heartbeat by at most these shares of a round trip and of the election
 * timeout.
 */
const QUEUE_SHARE = 1 / 2;
const ELECTION_SHARE = 1 / 4;

/**
 * Whether a follower whose log reaches `index` is so far behind the commit index that no write
 * waits for it.
 */
export function isFollowerFarBehindCommit(
  { commitIndex, limits, log }: RaftState,
  index: LogIndex,
): boolean {
  return log.writesAfter(index, commitIndex) > limits.uncommittedEntries;
}

export function canSendEntries(
  state: RaftState,
  progress: Progress,
  throttle: CatchUpThrottle,
): boolean {
  const { limits, log } = state;
  // A follower that needs compacted log entries gets a snapshot instead, as soon as it answers.
  const isInLog = progress.nextIndex > log.offset.index && progress.nextIndex <= log.lastIndex;
  return (
    isInLog &&
    progress.maySendEntries(limits.inflightAppends, windowBytes(state, progress, throttle))
  );
}

/**
 * Returns the entries for the next append request. Their size is limited, since leader and follower
 * each process a message in one turn. The limit starts small and grows with what the follower has
 * acknowledged. On a slow link, a new leader's whole backlog in one message would be acknowledged
 * only at its end, and a broken connection would lose all of it.
 */
export function nextAppendBatch(
  state: RaftState,
  progress: Progress,
  throttle: CatchUpThrottle,
): { readonly from: LogIndex; readonly entries: readonly LogEntry[]; readonly bytes: number } {
  const { limits, log } = state;
  const most = isFollowerFarBehindCommit(state, progress.nextIndex)
    ? limits.catchUpBytes
    : limits.appendBytes;
  const bytes = Math.min(
    most,
    windowBytes(state, progress, throttle),
    Math.max(FIRST_APPEND_BYTES, progress.acknowledgedBytes),
  );

  return {
    from: progress.nextIndex,
    ...log.batch(progress.nextIndex, limits.appendEntries, bytes),
  };
}

/**
 * Maximum size of the log entries that may be sent to this follower without an acknowledgement, in
 * UTF-16 units of data. While it catches up, the limit grows with what it has acknowledged, as far
 * as its link and clients' writes allow.
 */
function windowBytes(state: RaftState, progress: Progress, throttle: CatchUpThrottle): number {
  const { firstCatchUpBytes, inflightBytes, inflightCatchUpBytes } = state.limits;
  if (!isFollowerFarBehindCommit(state, progress.nextIndex)) return inflightBytes;

  const most = throttle.limit(
    state.now,
    inflightCatchUpBytes,
    Math.min(inflightBytes, linkBytes(state, progress)),
  );
  return Math.min(most, Math.max(firstCatchUpBytes, progress.acknowledgedBytes));
}

function linkBytes({ electionMs }: RaftState, { link }: Progress): number {
  return link.bytes(QUEUE_SHARE, ELECTION_SHARE * electionMs);
}

/**
 * Sends the next pieces of a snapshot, but only to a peer that was heard within the last election
 * timeout.
 */
export function sendSnapshotPieces(
  state: RaftState,
  progress: Progress,
  throttle: CatchUpThrottle,
): void {
  const { electionMs, limits, log, now, outbox, snapshot: newest, term } = state;
  if (now - progress.heardAt > electionMs) return;

  if (progress.state !== 'snapshot' && progress.nextIndex <= log.offset.index && newest !== null) {
    progress.becomeSnapshot(newest, now);
    outbox.emit({
      type: 'snapshot',
      index: newest.last.index,
      state: 'sending',
      peer: progress.id,
    });
  }

  const { snapshot } = progress;
  if (snapshot === null) return;

  const fitting = Math.round(linkBytes(state, progress) / limits.snapshotPieceBytes);
  const maxPieces = throttle.limit(
    now,
    limits.inflightPieces,
    Math.min(limits.maxInflightPieces, fitting),
  );

  for (;;) {
    const piece = progress.nextPiece(now, limits.snapshotPieceBytes, maxPieces, electionMs);
    if (piece === null) return;
    const { last, sizeBytes, hash } = snapshot;
    outbox.sendPiece({ to: progress.id, term, snapshot: { last, sizeBytes, hash }, ...piece });
  }
}
