/**
 * Repairs a damaged log: moves everything from the damage onwards to the folder `quarantine`, and
 * keeps the log before it.
 */
import { asLogIndex, type LogIndex } from '../../base/brand.ts';
import { HARD_STATE_FILE_NAMES } from '../../protocol/process/file-names.ts';
import type { LogEntry, LogEntryId } from '../../protocol/raft/log-entry.ts';
import type { LogEntrySequence } from '../raft/log/packed-row.ts';
import type { LogDamageReport } from '../replica/ports.ts';
import { replaceFile } from './directory.ts';
import type { DirectoryContext } from './directory-context.ts';
import type { DiskFile } from './disk.ts';
import { DURABLE_MARK_FILE, encodeDurableMark } from './durable-mark.ts';
import { encodeHardStateCopy, type HardStateCopy } from './hard-state.ts';
import type { StorageRecoveryPlan } from './recovery.ts';
import { type Procedure, runInSequence, thenClose, wait } from './sequence.ts';
import type { StorageError } from './storage-error.ts';
import { lastScannedLogEntryId, type RaftLogScanResult } from './wal/scan-result.ts';
import { FIRST_LOG_SEGMENT_HEADER, logSegmentFileName } from './wal/segment.ts';
import { createSegment } from './wal/segment-file.ts';

/**
 * Repairs a damaged log in an order that survives a crash: after any step the directory is either
 * still damaged or repaired. The new term is written first, together with the fact that the log is
 * under repair (unless the loss is accepted). The mark that proves the existence of removed batches
 * is reset last.
 */
export function* repairDirectory(context: DirectoryContext, plan: StorageRecoveryPlan): Procedure {
  const { disk, dir, walDir } = context;
  const quarantine = `${dir}/quarantine`;
  yield (done) => disk.makeDir(quarantine, done);
  yield* rewriteHardState(context, plan.newest);
  for (const { file, segment } of plan.lostSegments) {
    yield (done) =>
      disk.rename(
        file,
        `${quarantine}/${quarantineName(plan.newest, logSegmentFileName(segment))}`,
        done,
      );
  }

  yield (done) => disk.syncDir(quarantine, done);
  yield (done) => disk.syncDir(walDir, done);
  yield* repairLogEnd(context, plan);
  if (plan.lastSegment === null) {
    const { file } = yield* createSegment(context, FIRST_LOG_SEGMENT_HEADER);
    yield (done) => file.close(done);
  }

  yield* resetMark(context);
}

export function* rewriteHardState(
  { disk, dir, identity }: DirectoryContext,
  copy: HardStateCopy,
): Procedure {
  for (const name of HARD_STATE_FILE_NAMES) {
    yield* replaceFile(disk, dir, name, encodeHardStateCopy(copy, identity));
  }
}

export function resetMark({ disk, dir, identity }: DirectoryContext): Procedure {
  return replaceFile(disk, dir, DURABLE_MARK_FILE, encodeDurableMark(0, identity));
}

/**
 * Repairs the end of the log: cuts off an incomplete last batch, or writes the last batch again if
 * it is not proved to be durable. After a failed sync, the kernel may treat cached data as written
 * although the disk never received them (ATC'20), so it is not enough to read them. A shortened log
 * is written as a new file, since a lost truncation would leave no trace.
 */
export function* repairLogEnd(
  { disk, dir, walDir }: DirectoryContext,
  plan: StorageRecoveryPlan,
): Procedure {
  if (plan.lastSegment === null) return;
  const { file: path, bytes } = plan.lastSegment;
  const { torn, unprovedFrom, endBytes, segment } = plan.scanned;
  if (torn !== null) {
    const quarantine = `${dir}/quarantine`;
    const name = quarantineName(
      plan.damage === null ? null : plan.newest,
      `${logSegmentFileName(segment)}-${endBytes}`,
    );
    yield (done) => disk.makeDir(quarantine, done);
    yield* replaceFile(disk, quarantine, name, bytes.subarray(torn.from, torn.to));
    yield* replaceFile(disk, walDir, logSegmentFileName(segment), bytes.subarray(0, endBytes));
  } else if (unprovedFrom !== null) {
    const file = yield* wait<DiskFile>((done) => disk.open(path, done));
    const batch = bytes.subarray(unprovedFrom, endBytes);
    yield thenClose(file, (done) =>
      runInSequence(
        [(next) => file.write(batch, unprovedFrom, next), (next) => file.sync(next)],
        done,
      ),
    );
  }
}

/**
 * Files from a repair have its term in their name, so that they never overwrite those of an earlier
 * repair.
 */
const quarantineName = (repair: HardStateCopy | null, name: string): string =>
  repair === null ? name : `term-${repair.hardState.term}-${name}`;

/** A segment, or its end from `offset` on, that the repair of `term` has moved to quarantine. */
export interface QuarantinedSegment {
  readonly name: string;
  readonly term: number;
  readonly segment: number;
  readonly offset: number;
}

/** Null for a snapshot, and for the rest of a torn write. */
export function parseQuarantineName(name: string): QuarantinedSegment | null {
  const match = /^term-(\d+)-(\d{8})\.log(?:-(\d+))?$/.exec(name);
  return match === null
    ? null
    : { name, term: Number(match[1]), segment: Number(match[2]), offset: Number(match[3] ?? 0) };
}

export function createLogDamageReport(
  { dir }: DirectoryContext,
  damage: StorageError,
  plan: StorageRecoveryPlan,
): LogDamageReport {
  const { scanned, lostSegments, newest, snapshot } = plan;
  const { torn, endBytes, segment } = scanned;
  const cut = torn === null ? [] : [`${logSegmentFileName(segment)}-${endBytes}`];
  const names = [...cut, ...lostSegments.map((lost) => logSegmentFileName(lost.segment))];
  return {
    file: damage.file,
    offset: damage.offset,
    detail: damage.detail,
    firstLost: asLogIndex(Math.max(lastGood(scanned), snapshot?.last.index ?? 0) + 1),
    quarantined: names.map((name) => `${dir}/quarantine/${quarantineName(newest, name)}`),
  };
}

const lastGood = (scanned: RaftLogScanResult): LogIndex =>
  scanned.salvaged.at(-1)?.index ?? lastScannedLogEntryId(scanned).index;

/**
 * Adds the valid entries of an incomplete batch to the log, where they replace the entries from
 * their first index on. Returns null if there are none, or if they do not connect to the log.
 */
export function mergeSalvaged(
  { offset, entries }: { readonly offset: LogEntryId; readonly entries: LogEntrySequence },
  salvaged: readonly LogEntry[],
): LogEntrySequence | null {
  const first = salvaged[0]?.index ?? 0;
  if (first <= offset.index || first > offset.index + entries.length + 1) return null;
  return [...[...entries].filter(({ index }) => index < first), ...salvaged];
}
