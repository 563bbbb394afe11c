/**
 * Finds the valid records of a log on both sides of any damage. Only `recover` uses it
 * (docs/decisions/0013-recovery.md).
 */

import { asLogIndex, asTerm, type Term } from '../../base/brand.ts';
import type { BufferWithView } from '../../base/packed-record-queue.ts';
import type { LogEntryId, SnapshotMetadata } from '../../protocol/raft/log-entry.ts';
import { isAllZeros } from '../storage/bytes.ts';
import { StorageError } from '../storage/storage-error.ts';
import {
  findNextLogRecordHeader,
  findSeedOfEntry,
  type LogRecordHeader,
  logRecordEnd,
  readVerifiedEntryTime,
  seededCrc32,
} from '../storage/wal/record.ts';
import { viewOf } from '../storage/wal/scan.ts';
import type { LoadedLogSegment } from '../storage/wal/scan-result.ts';
import {
  decodeLogSegmentHeader,
  encodeLogSegmentHeader,
  FIRST_LOG_SEGMENT_HEADER,
  LOG_SEGMENT_HEADER_BYTES,
  type LogSegmentHeader,
  logSegmentChecksumSeed,
  readLogSegmentOwner,
  type StorageOwner,
  withLogSegmentOwner,
} from '../storage/wal/segment.ts';

export interface IntactRecord {
  readonly source: BufferWithView;
  readonly at: number;
  readonly header: LogRecordHeader;
  readonly time: number;
}

/** An entry at which the log once ended, according to the header of a record or of a segment. */
export interface SalvagedEntry extends LogEntryId {
  /** Null if only the entry's index and term are known. */
  readonly record: IntactRecord | null;
  /**
   * The term of the entry before it, if no record is missing between the two. A missing one may
   * have replaced that entry.
   */
  readonly termBefore: Term | undefined;
  /**
   * Whether missing records, or an installed snapshot, lie between this entry and the one that was
   * found before it.
   */
  readonly followsHole: boolean;
  readonly commitHint: number;
}

/**
 * `lost-header`: the segment's records cannot be verified. `other-log`: it continues another copy
 * of the record before it.
 */
export interface SegmentProblem {
  readonly kind: 'lost-header' | 'other-log';
  readonly path: string;
}

/** Yields the entries in the order of the files, including those that later ones have replaced. */
export function* salvageEntries(
  segments: Iterable<LoadedLogSegment>,
  owner: StorageOwner,
  snapshot: SnapshotMetadata | null,
  onProblem: (problem: SegmentProblem) => void,
): Generator<SalvagedEntry> {
  const chain = new Chain();
  for (const { bytes, file } of segments) {
    const headerBytes = undoFlippedBit(bytes.subarray(0, LOG_SEGMENT_HEADER_BYTES));
    const header = decodeLogSegmentHeader(headerBytes, file, owner);
    if (!(header instanceof StorageError)) {
      if (chain.isContradictedBy(header)) onProblem({ kind: 'other-log', path: file });
      yield chain.beginSegment(header);
      yield* salvageSegment(bytes, logSegmentChecksumSeed(headerBytes), chain);
    } else if (header.kind === 'corrupt') {
      // The checksums continue across an installed snapshot, and the damaged header may hide one.
      chain.break();
      const seed = findLostSeed(bytes, owner, snapshot);
      if (seed !== null) yield* salvageSegment(bytes, seed, chain);
      else if (!isAllZeros(bytes, 0, bytes.length)) onProblem({ kind: 'lost-header', path: file });
    }
  }
}

function* salvageSegment(bytes: Buffer, seed: number, chain: Chain): Generator<SalvagedEntry> {
  const source = viewOf(bytes);
  let found = findNextLogRecordHeader(bytes, 0, seed);
  while (found !== null) {
    const { at, header } = found;
    const time = readVerifiedEntryTime(bytes, at, header, seed);
    yield chain.addRecord(header, time < 0 ? null : { source, at, header, time });
    found = findNextLogRecordHeader(bytes, logRecordEnd(at, header), seed);
  }
}

/**
 * Follows the chain of header checksums, and knows the terms of the log as far back as that chain
 * is unbroken.
 */
class Chain {
  #checksum: number | null = null;
  #lastRecord: LogRecordHeader | null = null;
  /** The first known entry of each term. */
  #terms: LogEntryId[] = [];

  break(): void {
    this.#checksum = null;
    this.#lastRecord = null;
  }

  /** A segment names no life, so a folder that was copied over another can have segments of two. */
  isContradictedBy({ isReset, last, previous }: LogSegmentHeader): boolean {
    const namesLastRecord =
      this.#lastRecord?.index === last.index && this.#lastRecord.term === last.term;
    return !isReset && namesLastRecord && previous !== this.#checksum;
  }

  beginSegment({ isReset, last, previous }: LogSegmentHeader): SalvagedEntry {
    const followsHole = isReset || previous !== this.#checksum;
    if (followsHole) this.#terms = [last];
    this.#checksum = previous;
    this.#lastRecord = null;
    return {
      ...last,
      record: null,
      termBefore: undefined,
      followsHole,
      commitHint: isReset ? last.index : 0,
    };
  }

  addRecord(header: LogRecordHeader, record: IntactRecord | null): SalvagedEntry {
    const index = asLogIndex(header.index);
    const term = asTerm(header.term);
    const followsHole = header.previous !== this.#checksum;
    if (followsHole) this.#terms = [];
    // A record replaces all entries from its index on.
    while ((this.#terms.at(-1)?.index ?? -1) >= index) this.#terms.pop();
    const termBefore = this.#terms.at(-1)?.term;
    if (termBefore !== term) this.#terms.push({ index, term });
    this.#checksum = header.headerChecksum;
    this.#lastRecord = header;
    return { index, term, record, termBefore, followsHole, commitHint: header.commitHint };
  }
}

/**
 * In so few bytes, a CRC-32 identifies a single flipped bit. Any other header is returned as it is.
 */
function undoFlippedBit(header: Buffer): Buffer {
  if (readLogSegmentOwner(header) !== null) return header;
  for (let bit = 0; bit < 8 * header.length; bit += 1) {
    const candidate = Buffer.from(header);
    const at = Math.floor(bit / 8);
    candidate.writeUInt8(header.readUInt8(at) ^ (1 << (bit % 8)), at);
    if (readLogSegmentOwner(candidate) !== null) return candidate;
  }
  return header;
}

/**
 * Any record would reveal its seed, but so would one of another cluster. So each candidate here is
 * tied to the owner.
 */
function findLostSeed(
  bytes: Buffer,
  owner: StorageOwner,
  snapshot: SnapshotMetadata | null,
): number | null {
  if (bytes.length < LOG_SEGMENT_HEADER_BYTES) return null;
  const fitsRecords = (seed: number): boolean => findNextLogRecordHeader(bytes, 0, seed) !== null;
  const header = bytes.subarray(0, LOG_SEGMENT_HEADER_BYTES);
  const ownHeader = withLogSegmentOwner(header, owner);
  const recomputed = seededCrc32(ownHeader.subarray(8), 0);
  if (fitsRecords(recomputed)) return recomputed;

  const stored = logSegmentChecksumSeed(header);
  if (ownHeader.equals(header) && fitsRecords(stored)) return stored;

  const ofFirstSegment = logSegmentChecksumSeed(
    encodeLogSegmentHeader(FIRST_LOG_SEGMENT_HEADER, owner),
  );
  if (fitsRecords(ofFirstSegment)) return ofFirstSegment;

  return snapshot === null
    ? null
    : findSeedOfEntry(bytes, { ...snapshot.last, time: snapshot.time });
}
