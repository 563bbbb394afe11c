/** Checks the files of a node's data directory against each other, and decides what to repair. */
import { asTerm, nextTerm } from '../../base/brand.ts';
import { HARD_STATE_FILE_NAMES } from '../../protocol/process/file-names.ts';
import type { HardState, StoredSnapshot } from '../raft/stored-state.ts';
import type { DirectoryContents } from './directory.ts';
import type { DirectoryContext } from './directory-context.ts';
import { decodeDurableMark } from './durable-mark.ts';
import {
  type ChosenHardStateCopy,
  chooseNewestHardState,
  decodeHardStateCopy,
  FIRST_HARD_STATE_SEQUENCE,
  type HardStateCopy,
} from './hard-state.ts';
import { StorageError } from './storage-error.ts';
import { highestTermInLogSegments, scanLogSegments, unreadableLogScan } from './wal/scan.ts';
import {
  type DurableBatchEvidence,
  type LogSegmentHighestIndex,
  lastScannedLogEntryId,
  type RaftLogScanResult,
} from './wal/scan-result.ts';
import { decodeLogSegmentHeader, type StorageOwner } from './wal/segment.ts';

type Copies = readonly (HardStateCopy | null)[];
type Segments = DirectoryContents['segments'];

export interface LogDamagePolicy {
  /**
   * Whether this node is the only voter. No other node has the lost entries, so a damaged log needs
   * `acceptLoss`.
   */
  readonly alone: boolean;
  /**
   * Whether an operator accepts that log entries are lost: the rest of the log then counts as
   * complete.
   */
  readonly acceptLoss: boolean;
}

function decodeCopies(
  { dir, identity }: DirectoryContext,
  copies: readonly Buffer[],
): Copies | StorageError {
  const decoded: (HardStateCopy | null)[] = [];
  for (const [i, bytes] of copies.entries()) {
    const copy = decodeHardStateCopy(bytes, `${dir}/${HARD_STATE_FILE_NAMES[i] ?? ''}`, identity);
    if (copy instanceof StorageError) return copy;
    decoded.push(copy);
  }
  return decoded;
}

/** Whether a data directory without log segments is new. Otherwise the log was lost. */
export function isNewDataDirectory(
  context: DirectoryContext,
  { copies, mark }: DirectoryContents,
): boolean {
  const decoded = decodeCopies(context, copies);
  if (decoded instanceof StorageError) return false;
  const used = decoded.some((copy, i) =>
    copy === null ? copies[i]?.length !== 0 : copy.sequence > FIRST_HARD_STATE_SEQUENCE,
  );
  return !used && (mark.length === 0 || decodeDurableMark(mark, context.identity) === 0);
}

/** The content of a node's data directory after all checks, and the repairs that it needs. */
export interface StorageRecoveryPlan {
  /** The newest term and vote, which are to be written to both of their files. */
  readonly newest: HardStateCopy;
  readonly repairCopies: boolean;
  readonly repairMark: boolean;
  readonly scanned: RaftLogScanResult;
  readonly extents: readonly LogSegmentHighestIndex[];
  /** The newest valid snapshot. */
  readonly snapshot: StoredSnapshot | null;
  /**
   * True if the log ends before the snapshot or differs from it. The log must then restart after
   * the snapshot.
   */
  readonly resetsLog: boolean;
  /** Log segments whose entries a snapshot has replaced, so that they can be deleted. */
  readonly staleSegments: Segments;
  /** The log segment in which the log ends; null if no segment is left. */
  readonly lastSegment: Segments[number] | null;
  /** Log segments after the damage, which are no longer part of the log. */
  readonly lostSegments: Segments;
  readonly damage: StorageError | null;
}

export function planStorageRecovery(
  context: DirectoryContext,
  found: DirectoryContents,
  policy: LogDamagePolicy,
): StorageRecoveryPlan | StorageError {
  const copies = decodeCopies(context, found.copies);
  if (copies instanceof StorageError) return copies;
  // Only a single voter can continue without its term and vote, and only if the operator accepts
  // the loss.
  const mayLoseVote = policy.alone && policy.acceptLoss;
  const vote = chooseNewestHardState(copies, `${context.dir}/${HARD_STATE_FILE_NAMES[0]}`);
  if (vote instanceof StorageError && !mayLoseVote) return vote;
  const { copy: stored, repair: hasBadCopy } = vote instanceof StorageError ? LOST_VOTE : vote;

  // Read the log. Knowing which batches were durable tells damage from a torn write.
  const mark = decodeDurableMark(found.mark, context.identity);
  const evidence = {
    durableBatch: Math.max(mark ?? 0, stored.durableBatch),
    complete: mark !== null,
  };
  const snapshot = found.snapshots.newest?.snapshot ?? null;
  const needed = selectSegments(found.segments, context.identity, snapshot);
  const scanned = rejectGap(
    context,
    found,
    scanLog(context, needed, evidence, (snapshot?.last.index ?? 0) - found.tailEntries),
  );
  if (scanned instanceof StorageError) return scanned;

  // An entry of a later term than the stored one shows that a vote was lost.
  const logTerm =
    scanned.damage === null
      ? lastScannedLogEntryId(scanned).term
      : highestTermInLogSegments(found.segments);
  const highestTerm = Math.max(logTerm, snapshot?.last.term ?? 0);
  if (highestTerm > stored.hardState.term && !mayLoseVote) {
    return lostVoteError(context, highestTerm, stored.hardState);
  }
  const damage = scanned.damage ?? (vote instanceof StorageError ? vote : null);
  if (damage !== null && policy.alone && !policy.acceptLoss) return damage;

  const hardState = startingState(stored.hardState, {
    damaged: damage !== null,
    highest: highestTerm,
    policy,
  });
  const isChanged = hardState !== stored.hardState;
  return {
    newest: isChanged
      ? { sequence: stored.sequence + 1, hardState, durableBatch: scanned.lastBatch }
      : stored,
    repairCopies: hasBadCopy || isChanged,
    repairMark: mark === null || damage !== null,
    scanned,
    extents: [...found.skipped, ...scanned.extents],
    snapshot,
    resetsLog: snapshot !== null && !hasLastEntryOf(snapshot, scanned),
    staleSegments:
      scanned.damage === null ? found.segments.filter((segment) => !needed.includes(segment)) : [],
    lastSegment: found.segments.find(({ segment }) => segment === scanned.segment) ?? null,
    lostSegments:
      scanned.damage === null
        ? []
        : found.segments.filter(({ segment }) => segment > scanned.segment),
    damage,
  };
}

/**
 * A start skips the segments that a snapshot has replaced, but only while the others need no
 * repair.
 */
export function needsAllSegments(plan: StorageRecoveryPlan | StorageError): boolean {
  return plan instanceof StorageError || plan.damage !== null || plan.resetsLog;
}

const NO_STATE: HardState = { term: asTerm(0), votedFor: null, repairFrom: null };
/**
 * Replaces two damaged copies. This is safe only for a single voter, which can only have voted for
 * itself.
 */
const LOST_VOTE: ChosenHardStateCopy = {
  copy: { sequence: FIRST_HARD_STATE_SEQUENCE, hardState: NO_STATE, durableBatch: 0 },
  repair: true,
};

/**
 * Selects the log segments to read. If the newest snapshot reaches the last unbroken run of
 * segments, only that run is read: older segments were being removed when the node stopped.
 * Otherwise all segments are read, which shows where the gap is.
 */
function selectSegments(
  segments: Segments,
  identity: StorageOwner,
  snapshot: StoredSnapshot | null,
): Segments {
  let first = Math.max(0, segments.length - 1);
  while (first > 0 && segments[first - 1]?.segment === (segments[first]?.segment ?? 0) - 1) {
    first -= 1;
  }
  const head = segments[first];
  if (first === 0 || head === undefined || snapshot === null) return segments;
  const header = decodeLogSegmentHeader(head.bytes, head.file, identity);
  const connects = !(header instanceof StorageError) && header.last.index <= snapshot.last.index;
  return connects ? segments.slice(first) : segments;
}

/**
 * Rejects a log that begins after the end of the newest snapshot: the entries in between are
 * missing (redisraft#43).
 */
function rejectGap(
  { walDir }: DirectoryContext,
  { snapshots, segments }: DirectoryContents,
  scanned: RaftLogScanResult | StorageError,
): RaftLogScanResult | StorageError {
  const reaches = snapshots.newest?.snapshot.last.index ?? 0;
  if (scanned instanceof StorageError || scanned.offset.index <= reaches) return scanned;
  if (scanned.damage !== null) return unreadableLogScan(scanned.damage);
  const detail = `the log begins after index ${scanned.offset.index}, and no snapshot covers the earlier entries`;
  const file = segments[0]?.file ?? walDir;
  return unreadableLogScan(
    snapshots.damage ?? new StorageError({ kind: 'corrupt', file, offset: null, detail }),
  );
}

/**
 * Only if the log has the snapshot's last entry do its later entries belong to the same log
 * (openraft#559).
 */
function hasLastEntryOf({ last }: StoredSnapshot, { entries, offset }: RaftLogScanResult): boolean {
  if (last.index === offset.index) return last.term === offset.term;
  const position = last.index - offset.index - 1;
  return (
    position >= 0 && position < entries.length && entries.packed.termAt(position) === last.term
  );
}

function scanLog(
  { identity, walDir }: DirectoryContext,
  segments: Segments,
  known: DurableBatchEvidence,
  keepFrom: number,
): RaftLogScanResult | StorageError {
  if (segments.length > 0) {
    const scanned = scanLogSegments(segments, identity, known, keepFrom);
    // If the log is damaged, it is read again with all of its entries, since the repair may have to
    // write them again.
    return scanned instanceof StorageError || scanned.damage === null
      ? scanned
      : scanLogSegments(segments, identity, known);
  }

  const detail = 'the segments of the log are missing';
  return unreadableLogScan(
    new StorageError({ kind: 'corrupt', file: walDir, offset: null, detail }),
  );
}

/**
 * Returns the term and vote with which a node starts. After damage of its log, it begins a new term
 * without a vote. A leader of an older term then steps down, and with it its record of what this
 * node had stored before the loss; responses of the old term that are still in transit do not
 * count.
 */
function startingState(
  found: HardState,
  known: { readonly damaged: boolean; readonly highest: number; readonly policy: LogDamagePolicy },
): HardState {
  const { damaged, highest, policy } = known;
  // Whether the node has acknowledged nothing with this disk. The disk then counts as empty: no new
  // term begins, since an earlier disk may have held acknowledged entries.
  const isUnused = found.term === 0 && highest === 0;
  if (damaged && !isUnused) {
    const next = nextTerm(asTerm(Math.max(found.term, highest)));
    return { ...found, term: next, votedFor: null, repairFrom: policy.acceptLoss ? null : next };
  }
  return policy.acceptLoss && found.repairFrom !== null ? { ...found, repairFrom: null } : found;
}

function lostVoteError(
  { dir }: DirectoryContext,
  highest: number,
  { term: known }: HardState,
): StorageError {
  const detail = `the log has entries of term ${highest}, but the newest vote is of term ${known}`;
  return new StorageError({
    kind: 'vote',
    file: `${dir}/${HARD_STATE_FILE_NAMES[0]}`,
    offset: null,
    detail,
  });
}
