/**
 * The format of one log entry: a header of 64 bytes, then the body, padded with zeros to a multiple
 * of 8. Numbers are little-endian; each field is listed after its byte offset.
 *
 *     0 magic u32        4 header checksum over bytes 8..63     8 body length u32   12 type u8, flags u8, version u16
 *    16 index           24 term                                32 batch            40 previous u32, body checksum u32
 *    48 durable batch   56 commit hint                         64 body: entry time, then its data as UTF-8
 *
 * Both checksums are seeded with the segment's checksum, so a record of another segment, node or
 * cluster is never valid. `previous` is the header checksum of the previous record: this chain
 * shows whether records are lost, swapped or repeated. The header has its own checksum, so that
 * damage to a body still shows which entry is lost.
 */
import { crc32 } from 'node:zlib';
import { assert } from '../../../base/assert.ts';
import { asTerm, asWallClockTime } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { BufferWithView } from '../../../base/packed-record-queue.ts';
import type { LogEntry } from '../../../protocol/raft/log-entry.ts';
import type { PackedEntries } from '../../raft/log/packed-entries.ts';
import { alignToEightBytes, readNeverAllZeroInteger, writeNeverAllZeroInteger } from '../bytes.ts';

export const LOG_RECORD_HEADER_BYTES = 64;
const TIME_BYTES = 8;
const MAX_BODY_BYTES = TIME_BYTES + LIMITS.recordBytes;
const MAGIC = 0x4c46_5233;
const VERSION = 1;

export const FIRST_IN_BATCH = 1;
export const LAST_IN_BATCH = 2;
/**
 * A text with NUL characters is stored inverted. Its bytes are then never zero, since UTF-8 has no
 * 0xff.
 */
const INVERTED = 4;

const KINDS = ['noop', 'command', 'config'] as const satisfies readonly LogEntry['kind'][];

/**
 * Computes a CRC-32 that starts from `seed`; a different seed always gives a different result for
 * the same bytes.
 */
export const seededCrc32 = (bytes: Buffer, seed: number): number => crc32(bytes, seed);

export interface LogRecordMetadata {
  readonly batch: number;
  /**
   * Position of the log record in its batch: a bitwise combination of FIRST_IN_BATCH and
   * LAST_IN_BATCH.
   */
  readonly flags: number;
  /**
   * Header checksum of the previous log record. It shows whether records are lost, swapped or
   * repeated.
   */
  readonly previous: number;
  /**
   * The last batch known to be on disk when this record was written. It distinguishes torn writes
   * from damage.
   */
  readonly durableBatch: number;
  readonly commitHint: number;
}

export interface LogRecordHeader extends LogRecordMetadata {
  readonly kind: LogEntry['kind'];
  readonly index: number;
  readonly term: number;
  readonly bodyBytes: number;
  readonly bodyChecksum: number;
  readonly headerChecksum: number;
}

export const logRecordByteLength = (entry: LogEntry): number =>
  LOG_RECORD_HEADER_BYTES + alignToEightBytes(TIME_BYTES + Buffer.byteLength(entry.data));

/**
 * Writes the record of `entry` at offset `at` and returns the offset of its end. `target` must have
 * room for `logRecordByteLength(entry)`. `seed` is the segment's checksum.
 * `readLogRecordHeaderChecksum` returns the checksum of the written header.
 */
export function encodeLogRecord(
  target: Buffer,
  at: number,
  entry: LogEntry,
  metadata: LogRecordMetadata,
  seed: number,
): number {
  const { data } = entry;
  assert(data.isWellFormed(), 'the text of an entry is well-formed, or the disk would change it');
  const bodyAt = at + LOG_RECORD_HEADER_BYTES;
  writeNeverAllZeroInteger(target, bodyAt, entry.time);
  const textBytes = target.write(data, bodyAt + TIME_BYTES, 'utf8');
  const bodyBytes = TIME_BYTES + textBytes;
  assert(bodyBytes <= MAX_BODY_BYTES, 'an entry fits into a record', () => ({
    index: entry.index,
    bodyBytes,
  }));

  const end = bodyAt + alignToEightBytes(bodyBytes);
  target.fill(0, bodyAt + bodyBytes, end);
  const inverted = data.includes('\0');
  if (inverted) invert(target, bodyAt + TIME_BYTES, bodyAt + bodyBytes);
  target.writeUInt32LE(MAGIC, at);
  target.writeUInt32LE(bodyBytes, at + 8);
  target.writeUInt32LE(
    (KINDS.indexOf(entry.kind) + 1) |
      ((metadata.flags | (inverted ? INVERTED : 0)) << 8) |
      (VERSION << 16),
    at + 12,
  );

  writeNeverAllZeroInteger(target, at + 16, entry.index);
  writeNeverAllZeroInteger(target, at + 24, entry.term);
  writeNeverAllZeroInteger(target, at + 32, metadata.batch);
  target.writeUInt32LE(metadata.previous, at + 40);
  target.writeUInt32LE(seededCrc32(target.subarray(bodyAt, end), seed), at + 44);
  writeNeverAllZeroInteger(target, at + 48, metadata.durableBatch);
  writeNeverAllZeroInteger(target, at + 56, metadata.commitHint);
  target.writeUInt32LE(seededCrc32(target.subarray(at + 8, bodyAt), seed), at + 4);
  return end;
}

export const readLogRecordHeaderChecksum = (bytes: Buffer, at: number): number =>
  bytes.readUInt32LE(at + 4);

/**
 * Reads the header of the log record at offset `at`; null if there is no complete, valid header of
 * this segment.
 */
export function readLogRecordHeader(
  bytes: Buffer,
  at: number,
  seed: number,
): LogRecordHeader | null {
  if (at + LOG_RECORD_HEADER_BYTES > bytes.length || bytes.readUInt32LE(at) !== MAGIC) return null;
  const headerChecksum = bytes.readUInt32LE(at + 4);
  if (seededCrc32(bytes.subarray(at + 8, at + LOG_RECORD_HEADER_BYTES), seed) !== headerChecksum) {
    return null;
  }

  const typeWord = bytes.readUInt32LE(at + 12);
  const kind = KINDS[(typeWord & 0xff) - 1];
  const bodyBytes = bytes.readUInt32LE(at + 8);
  if (
    kind === undefined ||
    typeWord >>> 16 !== VERSION ||
    bodyBytes < TIME_BYTES ||
    bodyBytes > MAX_BODY_BYTES
  ) {
    return null;
  }

  const header = {
    kind,
    flags: (typeWord >>> 8) & 0xff,
    bodyBytes,
    headerChecksum,
    index: readNeverAllZeroInteger(bytes, at + 16),
    term: readNeverAllZeroInteger(bytes, at + 24),
    batch: readNeverAllZeroInteger(bytes, at + 32),
    previous: bytes.readUInt32LE(at + 40),
    bodyChecksum: bytes.readUInt32LE(at + 44),
    durableBatch: readNeverAllZeroInteger(bytes, at + 48),
    commitHint: readNeverAllZeroInteger(bytes, at + 56),
  };

  const positions = [
    header.index,
    header.term,
    header.batch,
    header.durableBatch,
    header.commitHint,
  ];

  return positions.every((position) => position >= 0) ? header : null;
}

export const logRecordEnd = (at: number, header: LogRecordHeader): number =>
  at + LOG_RECORD_HEADER_BYTES + alignToEightBytes(header.bodyBytes);

/**
 * Verifies the body of a log record and returns the time of its entry; -1 when the body is
 * incomplete or damaged.
 */
export function readVerifiedEntryTime(
  bytes: Buffer,
  at: number,
  header: LogRecordHeader,
  seed: number,
): number {
  const end = logRecordEnd(at, header);
  const bodyAt = at + LOG_RECORD_HEADER_BYTES;
  if (
    end > bytes.length ||
    seededCrc32(bytes.subarray(bodyAt, end), seed) !== header.bodyChecksum
  ) {
    return -1;
  }
  return readNeverAllZeroInteger(bytes, bodyAt);
}

/**
 * Adds a log entry that `readVerifiedEntryTime` has verified to the packed entries, with or without
 * its text.
 */
export function appendRecordTo(
  source: BufferWithView,
  at: number,
  header: LogRecordHeader,
  time: number,
  into: PackedEntries,
  withText: boolean,
): void {
  const head = { term: asTerm(header.term), time: asWallClockTime(time), kind: header.kind };
  const textAt = at + LOG_RECORD_HEADER_BYTES + TIME_BYTES;
  const end = at + LOG_RECORD_HEADER_BYTES + header.bodyBytes;
  if (!withText) {
    into.push({ ...head, data: '' });
  } else if ((header.flags & INVERTED) === 0) {
    into.pushBytes(head, source, textAt, end);
  } else {
    const text = Buffer.from(source.bytes.subarray(textAt, end));
    invert(text, 0, text.length);
    into.push({ ...head, data: text.toString('utf8') });
  }
}

/** Finds the next valid header of a log record from offset `at` on; null when there is none. */
export function findNextLogRecordHeader(
  bytes: Buffer,
  at: number,
  seed: number,
): { readonly at: number; readonly header: LogRecordHeader } | null {
  const next = at % 8 === 0 ? readLogRecordHeader(bytes, at, seed) : null;
  if (next !== null) return { at, header: next };
  const magic = Buffer.alloc(4);
  magic.writeUInt32LE(MAGIC);
  for (let found = bytes.indexOf(magic, at); found >= 0; found = bytes.indexOf(magic, found + 4)) {
    const header = found % 8 === 0 ? readLogRecordHeader(bytes, found, seed) : null;
    if (header !== null) return { at: found, header };
  }
  return null;
}

/** A checksum of an entry's time and text that is the same on every disk. */
export function unseededBodyChecksum(bytes: Buffer, at: number, header: LogRecordHeader): number {
  return crc32(bytes.subarray(at + LOG_RECORD_HEADER_BYTES, logRecordEnd(at, header)));
}

/**
 * Computes a segment's seed from the record of a known entry. The checksum of the body confirms it.
 */
export function findSeedOfEntry(
  bytes: Buffer,
  { index, term, time }: Pick<LogEntry, 'index' | 'term' | 'time'>,
): number | null {
  for (let at = 0; at + LOG_RECORD_HEADER_BYTES <= bytes.length; at += 8) {
    if (bytes.readUInt32LE(at) !== MAGIC || readNeverAllZeroInteger(bytes, at + 16) !== index) {
      continue;
    }
    const seed = runCrc32Backwards(
      bytes.subarray(at + 8, at + LOG_RECORD_HEADER_BYTES),
      readLogRecordHeaderChecksum(bytes, at),
    );
    const header = readLogRecordHeader(bytes, at, seed);
    if (header?.term === term && readVerifiedEntryTime(bytes, at, header, seed) === time) {
      return seed;
    }
  }

  return null;
}

const CRC_32_POLYNOMIAL = 0xedb8_8320;

/** Returns the only seed with which these bytes have this checksum. */
function runCrc32Backwards(bytes: Buffer, checksum: number): number {
  let state = ~checksum;
  for (const byte of bytes.toReversed()) {
    for (let bit = 0; bit < 8; bit += 1) {
      state = state < 0 ? ((state ^ CRC_32_POLYNOMIAL) << 1) | 1 : state << 1;
    }
    state ^= byte;
  }
  return ~state >>> 0;
}

function invert(bytes: Buffer, from: number, to: number): void {
  for (let at = from; at < to; at += 1) bytes[at] = (bytes[at] ?? 0) ^ 0xff;
}
