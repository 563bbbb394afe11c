/** Repairs a damaged log: moves everything from the damage onwards to the folder `quarantine`, and keeps the log before it. */
import { asLogIndex, type LogIndex } from '../../base/brand.ts';
import type { LogEntrySequence } from '../raft/log/packed-row.ts';
import type { LogEntry } from '../raft/stored-state.ts';
import type { ErrorFirstCallback, LogDamageReport } from '../replica/ports.ts';
import { writeFileAtomically } from './directory.ts';
import type { DataDirectoryOpenContext } from './directory-context.ts';
import { DURABLE_MARK_FILE, encodeDurableMark } from './durable-mark.ts';
import { encodeHardStateCopy, HARD_STATE_FILE_NAMES } from './hard-state.ts';
import { quarantineFileName, repairLogEnd, type StorageRecoveryPlan } from './recovery.ts';
import { onResult, runInSequence } from './sequence.ts';
import type { StorageError } from './storage-error.ts';
import { lastScannedLogEntryId, type RaftLogScanResult } from './wal/scan-result.ts';
import { FIRST_LOG_SEGMENT_HEADER, logSegmentFileName } from './wal/segment.ts';
import { createLogSegmentFile } from './wal/segment-file.ts';

/**
 * Repairs a damaged log in an order that survives a crash: after any step the directory is either still damaged or
 * repaired. The new term is written first, together with the fact that the log is under repair (unless the loss is
 * accepted). The mark that proves the existence of removed batches is reset last.
 */
export function repairDataDirectory(
  place: DataDirectoryOpenContext,
  verdict: StorageRecoveryPlan,
  done: ErrorFirstCallback,
): void {
  const { disk, dir, walDir, identity, sizes } = place;
  const { newest, lostSegments, lastSegment } = verdict;
  const quarantine = `${dir}/quarantine`;
  const copy = encodeHardStateCopy(newest, identity);
  const steps = [
    (next: ErrorFirstCallback) => disk.makeDir(quarantine, next),
    ...HARD_STATE_FILE_NAMES.map((name) => (next: ErrorFirstCallback) => writeFileAtomically(disk, dir, name, copy, next)),
    ...lostSegments.map(
      ({ file, segment }) =>
        (next: ErrorFirstCallback) =>
          disk.rename(file, `${quarantine}/${quarantineFileName(newest, logSegmentFileName(segment))}`, next),
    ),
    (next: ErrorFirstCallback) => disk.syncDir(quarantine, next),
    (next: ErrorFirstCallback) => disk.syncDir(walDir, next),
    (next: ErrorFirstCallback) => repairLogEnd(place, verdict, next),
    (next: ErrorFirstCallback) => {
      if (lastSegment !== null) return next(null);
      createLogSegmentFile(
        disk,
        walDir,
        FIRST_LOG_SEGMENT_HEADER,
        identity,
        sizes.aheadBytes,
        onResult(next, ({ file }) => file.close(next)),
      );
    },
    (next: ErrorFirstCallback) => writeFileAtomically(disk, dir, DURABLE_MARK_FILE, encodeDurableMark(0, identity), next),
  ];
  runInSequence(steps, done);
}

/** Describes the damage of a log and its repair, for the node's messages. */
export function createLogDamageReport(
  { dir }: DataDirectoryOpenContext,
  damage: StorageError,
  verdict: StorageRecoveryPlan,
): LogDamageReport {
  const { scanned, lostSegments, newest, snapshot } = verdict;
  const { torn, endBytes, segment } = scanned;
  const cut = torn === null ? [] : [`${logSegmentFileName(segment)}-${endBytes}`];
  const names = [...cut, ...lostSegments.map((lost) => logSegmentFileName(lost.segment))];
  return {
    file: damage.file,
    offset: damage.offset,
    detail: damage.detail,
    firstLost: asLogIndex(Math.max(lastGood(scanned), snapshot?.last.index ?? 0) + 1),
    quarantined: names.map((name) => `${dir}/quarantine/${quarantineFileName(newest, name)}`),
  };
}

const lastGood = (scanned: RaftLogScanResult): LogIndex => scanned.salvaged.at(-1)?.index ?? lastScannedLogEntryId(scanned).index;

/** Adds the valid entries of an incomplete batch to the log. They replace the log's entries from their first index on. */
export function mergeSalvagedLogBatch(entries: LogEntrySequence, salvaged: readonly LogEntry[]): LogEntrySequence {
  const first = salvaged[0];
  return first === undefined ? entries : [...[...entries].filter(({ index }) => index < first.index), ...salvaged];
}
