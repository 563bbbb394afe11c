/**
 * Reads the segments of a log in order, and decides whether its end is complete, torn or damaged.
 * It does no I/O.
 *
 * Every batch is written with one write and one sync, and the next batch only after that sync
 * returned. So at most the last batch is not proved to be durable, and any of its sectors may be
 * missing. A missing sector reads as zeros. No undamaged record has a sector, or its part of a
 * sector, that is all zeros (bytes.ts, INVERTED in record.ts). Hence:
 * - Invalid bytes in a batch that is known to be durable are damage.
 * - Invalid bytes in the batch after it are a torn write, which is cut off, but only if missing
 *   sectors or the end of the written data explain them.
 * - Anything else is suspect, because it may contain an acknowledged entry, and is treated as
 *   damage.
 *
 * A body in which only the last one to seven bytes are zeros is suspect too. No write stops there:
 * records, sectors and pages all begin at multiples of eight, and a file that ends there is too
 * short. But a flipped bit can turn the last letter (a space, 0x20) into a zero, and no checksum
 * distinguishes the two cases: for any four missing bytes there is one value that makes a CRC-32
 * valid.
 */
import { asLogIndex, asTerm, type LogIndex } from '../../../base/brand.ts';
import type { BufferWithView } from '../../../base/packed-record-queue.ts';
import type { LogEntry, LogEntryId } from '../../../protocol/raft/log-entry.ts';
import { findEndOfNonZeroBytes, isAllZeros } from '../bytes.ts';
import { StorageError, type StorageErrorKind } from '../storage-error.ts';
import {
  appendRecordTo,
  FIRST_IN_BATCH,
  findNextLogRecordHeader,
  LAST_IN_BATCH,
  LOG_RECORD_HEADER_BYTES,
  type LogRecordHeader,
  logRecordEnd,
  readLogRecordHeader,
  readVerifiedEntryTime,
} from './record.ts';
import type { DurableBatchEvidence, LoadedLogSegment, RaftLogScanResult } from './scan-result.ts';
import { ScannedEntries } from './scanned-entries.ts';
import {
  decodeLogSegmentHeader,
  LOG_SEGMENT_HEADER_BYTES,
  logSegmentChecksumSeed,
  logSegmentFileName,
  type StorageOwner,
} from './segment.ts';

const SECTOR_BYTES = 512;
/**
 * A write that stopped within a record leaves at least this many zeros at its end. Valid records
 * have fewer.
 */
const UNWRITTEN_BYTES = 8;

/**
 * Reads the entries of `segments`, the log's files, which must be in ascending order. Returns an
 * error if they belong to another node or have another format version, since this node must not
 * repair them. Entries before `keepFrom` are checked like all others but not kept, so the result
 * begins there unless the log is damaged.
 */
export function scanLogSegments(
  segments: readonly LoadedLogSegment[],
  identity: StorageOwner,
  known: DurableBatchEvidence,
  keepFrom = 0,
): RaftLogScanResult | StorageError {
  const scan = new Scan(known, keepFrom);
  for (const [position, segment] of segments.entries()) {
    const failure = scan.segment(
      segment,
      segments[position + 1] ?? null,
      identity,
      (segments[0]?.segment ?? 1) + position,
    );
    if (failure?.kind === 'foreign' || failure?.kind === 'version') return failure;
    if (failure !== null) return scan.damaged(failure);
  }

  return scan.result();
}

/** Returns the newest term in any valid record header of the log, even after damage. */
export function highestTermInLogSegments(segments: readonly LoadedLogSegment[]): number {
  let highest = 0;
  for (const { bytes } of segments) {
    if (bytes.length < LOG_SEGMENT_HEADER_BYTES) continue;
    const seed = logSegmentChecksumSeed(bytes);
    for (
      let found = findNextLogRecordHeader(bytes, 0, seed);
      found !== null;
      found = findNextLogRecordHeader(bytes, found.at + LOG_RECORD_HEADER_BYTES, seed)
    ) {
      highest = Math.max(highest, found.header.term);
    }
  }

  return highest;
}

/** Returns the result of a scan for a damaged log without any readable entry. */
export const unreadableLogScan = (damage: StorageError): RaftLogScanResult =>
  new Scan({ durableBatch: 0, complete: true }, 0).damaged(damage);

class Scan {
  readonly #entries = new ScannedEntries();
  readonly #extents: { segment: number; highest: LogIndex }[] = [];
  readonly #complete: boolean;
  readonly #keepFrom: number;
  #durableBatch: number;
  #recordedDurable = 0;
  #commitHint = 0;
  #chain = 0;
  /** Number of the last complete batch that the scan of the log has read. */
  #lastBatch = 0;
  #lastBatchAt = 0;
  /**
   * State of the scan before the current, incomplete batch of the log, needed to undo it; null
   * between batches. `undo` has the log's length and the removed entries for each replacement
   * within the batch.
   */
  #open: {
    readonly at: number;
    readonly chain: number;
    readonly commitHint: number;
    readonly offset: LogEntryId;
    readonly undo: { length: number; removed: readonly LogEntry[] }[];
  } | null = null;
  #file: LoadedLogSegment = { file: '', segment: 0, bytes: Buffer.alloc(0) };
  #view = viewOf(this.#file.bytes);
  #seed = 0;
  #end = 0;
  #torn: { from: number; to: number } | null = null;

  constructor(known: DurableBatchEvidence, keepFrom: number) {
    this.#durableBatch = known.durableBatch;
    this.#complete = known.complete;
    this.#keepFrom = keepFrom;
  }

  segment(
    current: LoadedLogSegment,
    next: LoadedLogSegment | null,
    identity: StorageOwner,
    expected: number,
  ): StorageError | null {
    if (current.segment !== expected) {
      return this.#failure(
        'corrupt',
        current,
        0,
        `the segment before it, ${logSegmentFileName(expected)}, is missing`,
      );
    }

    const header = decodeLogSegmentHeader(current.bytes, current.file, identity);
    if (header instanceof StorageError) return header;

    this.#dropOld();
    if (this.#extents.length === 0) {
      this.#entries.offset = header.last;
      this.#chain = header.previous;
      this.#lastBatch = header.batchesBefore;
    }

    const end = this.#entries.last;
    const follows =
      header.isReset || (header.last.index === end.index && header.last.term === end.term);
    if (header.previous !== this.#chain || header.batchesBefore !== this.#lastBatch || !follows) {
      const detail = `the log stops here after batch ${this.#lastBatch}, but ${logSegmentFileName(expected)} continues batch ${header.batchesBefore}`;
      return this.#failure('corrupt', this.#file, this.#end, detail);
    }

    if (header.isReset) this.#entries.beginAfter(header.last);
    this.#extents.push({ segment: header.segment, highest: header.last.index });

    // All batches before a log segment are durable, because a segment is begun only after
    // everything before it is.
    this.#durableBatch = Math.max(this.#durableBatch, header.batchesBefore);
    this.#file = current;
    this.#view = viewOf(current.bytes);
    this.#seed = logSegmentChecksumSeed(current.bytes);
    this.#end = LOG_SEGMENT_HEADER_BYTES;
    this.#lastBatchAt = LOG_SEGMENT_HEADER_BYTES;
    return this.#scanRecords(next === null);
  }

  #scanRecords(isLast: boolean): StorageError | null {
    const { bytes } = this.#file;
    for (;;) {
      const header = readLogRecordHeader(bytes, this.#end, this.#seed);
      const objection = header === null ? null : this.#findProblem(header);
      const time =
        header === null || objection !== null
          ? -1
          : readVerifiedEntryTime(bytes, this.#end, header, this.#seed);
      if (header === null || time < 0) {
        if (findEndOfNonZeroBytes(bytes) <= this.#end) return this.#cleanEnd(isLast);
        return this.#badRecord(isLast, header, objection);
      }
      this.#accept(header, time);
    }
  }

  /**
   * Why a valid header is wrong at this position: it is stale, misplaced or repeated. Null if it is
   * right.
   */
  #findProblem(header: LogRecordHeader): string | null {
    const { index, term: inTerm, batch } = header;
    const starts = (header.flags & FIRST_IN_BATCH) !== 0;
    if (header.previous !== this.#chain) return 'the record does not continue the one before it';
    if (starts !== (this.#open === null) || batch !== this.#lastBatch + 1) {
      return `the record belongs to batch ${batch}`;
    }
    if (header.durableBatch >= batch || header.durableBatch < this.#recordedDurable) {
      return 'its durable batch is impossible';
    }
    if (header.commitHint < this.#commitHint) return 'its commit hint runs backwards';
    if (header.commitHint >= index) return 'its commit hint is impossible';

    const end = this.#entries.offset.index + this.#entries.length;
    if (index < 1 || index > end + 1) return `index ${index} does not follow index ${end}`;
    if (index <= this.#commitHint) return `it would replace the committed index ${index}`;
    if (inTerm < this.#entries.termBefore(index)) {
      return `term ${inTerm} is older than the term before it`;
    }

    return null;
  }

  #accept(header: LogRecordHeader, time: number): void {
    const position = header.index - this.#entries.offset.index - 1;
    this.#open ??= {
      at: this.#end,
      chain: this.#chain,
      commitHint: this.#commitHint,
      offset: this.#entries.offset,
      undo: [{ length: this.#entries.length, removed: [] }],
    };

    const validCount = Math.max(0, position);
    if (validCount < this.#entries.length) {
      this.#open.undo.push({ length: validCount, removed: this.#entries.from(validCount) });
      this.#entries.cut(validCount);
    }

    const index = asLogIndex(header.index);
    // If the previous log entry was in a removed segment, its term is unknown. This entry then only
    // marks the start of the kept log.
    if (position < 0) {
      this.#entries.offset = { index, term: asTerm(header.term) };
    } else {
      appendRecordTo(
        this.#view,
        this.#end,
        header,
        time,
        this.#entries.packed,
        index >= this.#keepFrom,
      );
    }

    const extent = this.#extents.at(-1);
    if (extent !== undefined && extent.highest < index) extent.highest = index;
    this.#chain = header.headerChecksum;
    this.#commitHint = header.commitHint;
    this.#recordedDurable = header.durableBatch;
    this.#durableBatch = Math.max(this.#durableBatch, header.durableBatch);
    this.#end = logRecordEnd(this.#end, header);
    if ((header.flags & LAST_IN_BATCH) === 0) return;

    this.#lastBatch = header.batch;
    this.#lastBatchAt = this.#open.at;
    this.#open = null;
  }

  /**
   * Drops the entries before `keepFrom`, which were read without text. No batch is open, so nothing
   * must be undone.
   */
  #dropOld(): void {
    this.#entries.forgetBefore(this.#keepFrom);
  }

  /**
   * Handles a log segment in which only zeros follow the last record: checks that no durable batch
   * is missing or incomplete.
   */
  #cleanEnd(isLast: boolean): StorageError | null {
    const reached = `the log stops here after batch ${this.#lastBatch}`;
    if (this.#open !== null) {
      const batch = this.#lastBatch + 1;
      if (!isLast || batch <= this.#durableBatch) {
        return this.#failure(
          'corrupt',
          this.#file,
          this.#end,
          `${reached}, in the middle of the durable batch ${batch}${this.#last()}`,
        );
      }
      // If the durable mark, the file with the number of the last synced batch, is damaged or
      // missing, these zeros may have replaced an acknowledged batch.
      if (!this.#complete) {
        return this.#failure(
          'suspect',
          this.#file,
          this.#end,
          `${reached}, in the middle of batch ${batch}${this.#last()}`,
        );
      }
      return this.#cut(this.#end);
    }
    if (isLast && this.#lastBatch < this.#durableBatch) {
      return this.#failure(
        'corrupt',
        this.#file,
        this.#end,
        `${reached}, but batch ${this.#durableBatch} was durable${this.#last()}`,
      );
    }

    return null;
  }

  #badRecord(
    isLast: boolean,
    header: LogRecordHeader | null,
    objection: string | null,
  ): StorageError | null {
    const { bytes } = this.#file;
    const why =
      objection ??
      (header === null ? 'there is no undamaged header' : 'the body of the record is damaged');

    const batch = this.#lastBatch + 1;
    const durable = Math.max(this.#durableBatch, this.#laterEvidence(header));
    const lost =
      header === null
        ? this.#last()
        : `; the record is of index ${header.index} in term ${header.term}`;
    if (!isLast || batch <= durable) {
      return this.#failure(
        'corrupt',
        this.#file,
        this.#end,
        `${why}, in the durable batch ${batch}${lost}`,
      );
    }
    if (!this.#complete) {
      return this.#failure(
        'suspect',
        this.#file,
        this.#end,
        `${why}, and the durable mark is damaged too${lost}`,
      );
    }

    const recordEnd =
      header === null ? this.#end + LOG_RECORD_HEADER_BYTES : logRecordEnd(this.#end, header);
    const explained =
      recordEnd > bytes.length ||
      hasZeroedSector(bytes, this.#end, recordEnd) ||
      // True if only zeros follow the invalid log record, so that the write stopped within it: a
      // valid record has fewer zeros at its end.
      isAllZeros(bytes, header === null ? recordEnd : recordEnd - UNWRITTEN_BYTES, bytes.length);
    // The invalid bytes are suspect, and not the rest of a torn write, if no missing sector
    // explains them, or if they have a valid header at the wrong position.
    if (objection !== null || !explained) {
      return this.#failure(
        'suspect',
        this.#file,
        this.#end,
        `${why}, and no missing sector explains it${lost}`,
      );
    }

    return this.#cut(findEndOfNonZeroBytes(bytes));
  }

  /**
   * The highest durable batch in this header and all later ones. It may prove that the damaged
   * batch was durable.
   */
  #laterEvidence(header: LogRecordHeader | null): number {
    let durable = header?.durableBatch ?? 0;
    let from = this.#end + 8;
    for (;;) {
      const found = findNextLogRecordHeader(this.#file.bytes, from, this.#seed);
      if (found === null) return durable;
      durable = Math.max(durable, found.header.durableBatch);
      from = found.at + LOG_RECORD_HEADER_BYTES;
    }
  }

  #cut(to: number): null {
    const from = this.#open?.at ?? this.#end;
    this.#torn = to > from ? { from, to } : null;
    for (const { length, removed } of this.#open?.undo.reverse() ?? []) {
      this.#entries.cut(length);
      for (const entry of removed) this.#entries.packed.push(entry);
    }

    this.#entries.offset = this.#open?.offset ?? this.#entries.offset;
    this.#chain = this.#open?.chain ?? this.#chain;
    this.#commitHint = this.#open?.commitHint ?? this.#commitHint;
    this.#end = from;
    this.#open = null;
    return null;
  }

  /** Returns the log up to the last complete batch before the damage. */
  damaged(damage: StorageError): RaftLogScanResult {
    const from = Math.min(
      this.#entries.length,
      ...(this.#open?.undo.map(({ length }) => length) ?? []),
    );
    const salvaged = this.#entries.from(from);
    this.#cut(findEndOfNonZeroBytes(this.#file.bytes));
    return { ...this.result(), damage, salvaged };
  }

  result(): RaftLogScanResult {
    this.#dropOld();
    return {
      offset: this.#entries.offset,
      extents: this.#extents,
      entries: this.#entries.row,
      commitHint: asLogIndex(this.#commitHint),
      lastBatch: this.#lastBatch,
      chain: this.#chain,
      seed: this.#seed,
      segment: this.#file.segment,
      endBytes: this.#end,
      unprovedFrom: this.#lastBatch > this.#durableBatch ? this.#lastBatchAt : null,
      torn: this.#torn,
      damage: null,
      salvaged: [],
    };
  }

  #last(): string {
    const { index, term: inTerm } = this.#entries.last;
    return this.#entries.length === 0
      ? '; no entry before it'
      : `; the last good entry is index ${index} in term ${inTerm}`;
  }

  #failure(
    kind: StorageErrorKind,
    { file }: LoadedLogSegment,
    offset: number,
    detail: string,
  ): StorageError {
    return new StorageError({ kind, file, offset, detail });
  }
}

export const viewOf = (bytes: Buffer): BufferWithView => ({
  bytes,
  view: new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength),
});

/**
 * No valid record has a sector, or the part of one within these bytes, that is all zeros: it was
 * not written.
 */
function hasZeroedSector(bytes: Buffer, from: number, to: number): boolean {
  for (let at = from; at < to;) {
    const end = Math.min(to, at - (at % SECTOR_BYTES) + SECTOR_BYTES);
    if (isAllZeros(bytes, at, end)) return true;
    at = end;
  }
  return false;
}
