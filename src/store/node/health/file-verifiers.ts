/**
 * Verifies the checksums of a node's files piece by piece. Each function returns what is wrong, or
 * null.
 */
import { readHardStateOwner } from '../../storage/hard-state.ts';
import {
  SnapshotCorruptionError,
  SnapshotParser,
} from '../../storage/snapshots/snapshot-format.ts';
import { StorageError } from '../../storage/storage-error.ts';
import {
  LOG_RECORD_HEADER_BYTES,
  logRecordEnd,
  readLogRecordHeader,
  readVerifiedEntryTime,
} from '../../storage/wal/record.ts';
import {
  decodeLogSegmentHeader,
  LOG_SEGMENT_HEADER_BYTES,
  logSegmentChecksumSeed,
  readLogSegmentOwner,
} from '../../storage/wal/segment.ts';

/**
 * Reads fewer than `count` bytes only at the end of the file. It may wait first, to spread the work
 * over time.
 */
export type ReadPiece = (position: number, count: number) => Promise<Buffer>;

/** Verifying this much takes a few milliseconds at most, even if the records are small. */
const PIECE_BYTES = 128 * 1_024;

/**
 * Where the records of a segment must end: at an offset, or with the record that the next segment
 * names. Null if that is unknown.
 */
export type SegmentEnd = { readonly bytes: number } | { readonly chain: number } | null;

export async function verifyHardState(read: ReadPiece): Promise<string | null> {
  return readHardStateOwner(await read(0, PIECE_BYTES)) === null
    ? 'this copy of the term and the vote is damaged'
    : null;
}

export async function verifySnapshot(read: ReadPiece): Promise<string | null> {
  const parser = new SnapshotParser(null, () => {}, false);
  try {
    for (
      let at = 0, piece = await read(0, PIECE_BYTES);
      piece.length > 0;
      piece = await read(at, PIECE_BYTES)
    ) {
      parser.push(piece);
      at += piece.length;
    }
    parser.end();
    return null;
  } catch (error) {
    if (!(error instanceof SnapshotCorruptionError)) throw error;
    return `${error.message}, at byte ${error.offset}`;
  }
}

/**
 * Returns the checksum of the record before this segment, and the seed of its own checksums; null
 * if the header is damaged.
 */
export function readSegmentStart(
  bytes: Buffer,
  path: string,
): { readonly chain: number; readonly seed: number } | null {
  const owner = readLogSegmentOwner(bytes);
  const header = owner === null ? null : decodeLogSegmentHeader(bytes, path, owner);
  return header === null || header instanceof StorageError
    ? null
    : { chain: header.previous, seed: logSegmentChecksumSeed(bytes) };
}

/** Never judges the bytes after `end`, which the node may be writing. */
export async function verifySegment(
  read: ReadPiece,
  path: string,
  end: SegmentEnd,
): Promise<string | null> {
  let piece = await read(0, PIECE_BYTES);
  let pieceAt = 0;
  const start = readSegmentStart(piece, path);
  if (start === null) return 'its header is damaged';

  let { chain } = start;
  let at = LOG_SEGMENT_HEADER_BYTES;
  const isComplete = (): boolean =>
    end !== null && ('bytes' in end ? at >= end.bytes : chain === end.chain);
  const load = async (count: number): Promise<void> => {
    piece = await read(at, Math.max(count, PIECE_BYTES));
    pieceAt = at;
  };

  while (!isComplete()) {
    if (at + LOG_RECORD_HEADER_BYTES > pieceAt + piece.length) await load(LOG_RECORD_HEADER_BYTES);
    const header = readLogRecordHeader(piece, at - pieceAt, start.seed);
    if (header === null) {
      return end === null ? null : `the record at byte ${at} is damaged or missing`;
    }
    const next = logRecordEnd(at, header);
    if (next > pieceAt + piece.length) await load(next - at);
    if (readVerifiedEntryTime(piece, at - pieceAt, header, start.seed) < 0) {
      return `the record at byte ${at} is damaged`;
    }
    chain = header.headerChecksum;
    at = next;
  }

  return null;
}
