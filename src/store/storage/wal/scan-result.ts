/** The contents of a node's log: its segments, the entries in them, and how the log ends. */
import type { LogIndex } from '../../../base/brand.ts';
import type { LogEntry, LogEntryId } from '../../../protocol/raft/log-entry.ts';
import type { PackedRow } from '../../raft/log/packed-row.ts';
import type { StorageError } from '../storage-error.ts';
import { lastPackedLogEntryId } from './scanned-entries.ts';

export interface LoadedLogSegment {
  readonly file: string;
  readonly segment: number;
  readonly bytes: Buffer;
}

export interface LogSegmentHighestIndex {
  readonly segment: number;
  readonly highest: LogIndex;
}

/** Evidence from outside the log segments of which batches are durable. */
export interface DurableBatchEvidence {
  readonly durableBatch: number;
  /**
   * False if the durable mark, the file with the number of the last synced batch, is damaged or
   * missing. An incomplete batch is then not cut off, since it may have been acknowledged.
   */
  readonly complete: boolean;
}

export interface RaftLogScanResult {
  /** Index and term of the log entry before the first of `entries`. */
  readonly offset: LogEntryId;
  /** The highest log index in each segment that was read. */
  readonly extents: readonly LogSegmentHighestIndex[];
  readonly entries: PackedRow;
  readonly commitHint: LogIndex;
  /**
   * Number of the last complete batch in the log. Together with `chain`, `seed` (checksums),
   * `segment` (number) and `endBytes` (offset), it describes where the next record continues.
   */
  readonly lastBatch: number;
  readonly chain: number;
  readonly seed: number;
  readonly segment: number;
  readonly endBytes: number;
  /**
   * Offset in the last log segment at which the last batch starts, if that batch is not known to be
   * durable; null otherwise.
   */
  readonly unprovedFrom: number | null;
  /**
   * The bytes of the last log segment after `endBytes`, which are not part of the log; null if
   * there are none. Unless there is damage, they were never acknowledged.
   */
  readonly torn: { readonly from: number; readonly to: number } | null;
  /**
   * The damage at which the readable log ends; null when there is none. Later segments are then not
   * part of the log.
   */
  readonly damage: StorageError | null;
  /**
   * Valid entries of the log's incomplete last batch. They follow `entries` or replace the last of
   * them.
   */
  readonly salvaged: readonly LogEntry[];
}

/** Returns the id of the last entry of a log, or of the entry before the log if it is empty. */
export const lastScannedLogEntryId = ({
  entries: { packed },
  offset,
}: Pick<RaftLogScanResult, 'entries' | 'offset'>): LogEntryId =>
  lastPackedLogEntryId(packed, offset);
