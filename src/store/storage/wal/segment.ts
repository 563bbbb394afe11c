/**
 * The format of a log segment: a header of 144 bytes that names its owner and the end of the
 * segment before it, then records. The header is durable before the file gets its name, so a
 * segment with an invalid header is damaged, never unfinished. Numbers are little-endian; each
 * field is listed after its byte offset.
 *
 *     0 magic u32   4 checksum over bytes 8..143   8 version u32   12 previous u32: header checksum of the last record
 *    16 segment    24 last batch before
 *    32 last index before   40 length of the node's id u8   48 cluster id, 16 bytes
 *    64 id of the node, UTF-8, 64 bytes
 *   128 last term before   136 flags u32
 */
import { assert } from '../../../base/assert.ts';
import { asLogIndex, asNodeId, asTerm, type NodeId } from '../../../base/brand.ts';
import { escapeForTerminal } from '../../../base/safe.ts';
import type { LogEntryId } from '../../../protocol/raft/log-entry.ts';
import { BEFORE_FIRST_LOG_ENTRY } from '../../raft/log/log.ts';
import { readNeverAllZeroInteger, writeNeverAllZeroInteger } from '../bytes.ts';
import { StorageError } from '../storage-error.ts';
import { seededCrc32 } from './record.ts';

export const LOG_SEGMENT_HEADER_BYTES = 144;
const MAGIC = 0x5346_5233;
const VERSION = 1;
const NAME_AT = 64;
const CLUSTER_AT = 48;
const NAME_BYTES = 64;
const LAST_TERM_AT = NAME_AT + NAME_BYTES;
const RESET_FLAG = 1;

/**
 * The node and the cluster to which a data file belongs. The cluster's id has 32 hexadecimal
 * digits.
 */
export interface StorageOwner {
  readonly clusterId: string;
  readonly nodeId: NodeId;
}

export interface LogSegmentHeader {
  readonly segment: number;
  /** Header checksum of the last log record before this segment. */
  readonly previous: number;
  /**
   * Number of the last batch before this log segment. That batch is durable before the segment is
   * started.
   */
  readonly batchesBefore: number;
  /** Index and term of the last log entry before this segment. */
  readonly last: LogEntryId;
  /**
   * True if the log restarts with this segment: a snapshot replaces all entries up to `last` (Raft
   * §7).
   */
  readonly isReset: boolean;
}

export const FIRST_LOG_SEGMENT_HEADER: LogSegmentHeader = {
  segment: 1,
  previous: 0,
  batchesBefore: 0,
  last: BEFORE_FIRST_LOG_ENTRY,
  isReset: false,
};

export function assertValidStorageOwner({ clusterId, nodeId }: StorageOwner): void {
  assert(/^[0-9a-f]{32}$/.test(clusterId), 'a cluster id is 32 hexadecimal digits');
  const bytes = Buffer.byteLength(nodeId);
  assert(bytes > 0 && bytes <= NAME_BYTES, 'the name of a node has 1 to 64 bytes');
}

export const logSegmentFileName = (segment: number): string =>
  `${String(segment).padStart(8, '0')}.log`;

/** Returns the number in the name of a log segment's file; null for any other file. */
export function parseLogSegmentNumber(name: string): number | null {
  return /^\d{8}\.log$/.test(name) ? Number(name.slice(0, 8)) : null;
}

/** Writes the length of the node id, the cluster id and the node id, in at most 88 bytes. */
export function encodeStorageOwner(
  target: Buffer,
  at: number,
  { clusterId, nodeId }: StorageOwner,
): void {
  target.writeUInt8(Buffer.byteLength(nodeId), at);
  target.write(clusterId, at + 8, 'hex');
  target.write(nodeId, at + 24, 'utf8');
}

export function decodeStorageOwner(
  source: Buffer,
  at: number,
): { readonly clusterId: string; readonly nodeId: string } {
  const length = source.readUInt8(at);
  return {
    clusterId: source.toString('hex', at + 8, at + 24),
    nodeId: source.toString('utf8', at + 24, at + 24 + Math.min(length, 64)),
  };
}

export function encodeLogSegmentHeader(header: LogSegmentHeader, identity: StorageOwner): Buffer {
  const bytes = Buffer.alloc(LOG_SEGMENT_HEADER_BYTES);
  bytes.writeUInt32LE(MAGIC, 0);
  bytes.writeUInt32LE(VERSION, 8);
  bytes.writeUInt32LE(header.previous, 12);
  writeNeverAllZeroInteger(bytes, 16, header.segment);
  writeNeverAllZeroInteger(bytes, 24, header.batchesBefore);
  writeNeverAllZeroInteger(bytes, 32, header.last.index);
  encodeStorageOwner(bytes, CLUSTER_AT - 8, identity);
  writeNeverAllZeroInteger(bytes, LAST_TERM_AT, header.last.term);
  bytes.writeUInt32LE(header.isReset ? RESET_FLAG : 0, LAST_TERM_AT + 8);
  bytes.writeUInt32LE(seededCrc32(bytes.subarray(8), 0), 4);
  return bytes;
}

/** Returns a copy of a segment's header that names this owner. */
export function withLogSegmentOwner(header: Buffer, owner: StorageOwner): Buffer {
  const copy = Buffer.from(header);
  encodeStorageOwner(copy, CLUSTER_AT - 8, owner);
  return copy;
}

/** Returns the node that wrote the log segment; null when the segment's header is damaged. */
export function readLogSegmentOwner(bytes: Buffer): StorageOwner | null {
  if (bytes.length < LOG_SEGMENT_HEADER_BYTES || bytes.readUInt32LE(0) !== MAGIC) return null;
  if (seededCrc32(bytes.subarray(8, LOG_SEGMENT_HEADER_BYTES), 0) !== bytes.readUInt32LE(4)) {
    return null;
  }
  const { clusterId, nodeId } = decodeStorageOwner(bytes, CLUSTER_AT - 8);
  return { clusterId, nodeId: asNodeId(nodeId) };
}

/**
 * The checksum of the header seeds those of all records, so a record of another segment is never
 * valid.
 */
export const logSegmentChecksumSeed = (bytes: Buffer): number => bytes.readUInt32LE(4);

/**
 * Returns an error for a damaged header, for a file of another member, and for one with a wrong
 * name.
 */
export function decodeLogSegmentHeader(
  bytes: Buffer,
  file: string,
  expected: StorageOwner,
): LogSegmentHeader | StorageError {
  const damaged = (offset: number, detail: string): StorageError =>
    new StorageError({ kind: 'corrupt', file, offset, detail });
  if (bytes.length < LOG_SEGMENT_HEADER_BYTES) {
    return damaged(bytes.length, 'the file ends within its header');
  }
  if (bytes.readUInt32LE(0) !== MAGIC) return damaged(0, 'this is not a log segment');
  if (seededCrc32(bytes.subarray(8, LOG_SEGMENT_HEADER_BYTES), 0) !== bytes.readUInt32LE(4)) {
    return damaged(0, 'the header is damaged');
  }

  const version = bytes.readUInt32LE(8);
  if (version !== VERSION) return unknownFormatError(version, file);

  const foreign = findStorageOwnerMismatch(
    decodeStorageOwner(bytes, CLUSTER_AT - 8),
    expected,
    file,
  );
  if (foreign !== null) return foreign;

  const header = {
    segment: readNeverAllZeroInteger(bytes, 16),
    previous: bytes.readUInt32LE(12),
    batchesBefore: readNeverAllZeroInteger(bytes, 24),
    last: {
      index: asLogIndex(readNeverAllZeroInteger(bytes, 32)),
      term: asTerm(readNeverAllZeroInteger(bytes, LAST_TERM_AT)),
    },
    isReset: bytes.readUInt32LE(LAST_TERM_AT + 8) === RESET_FLAG,
  };

  const name = logSegmentFileName(header.segment);
  return file.endsWith(name) ? header : damaged(16, `this file is ${name} under another name`);
}

/** The file's checksum is valid, so another release of this program wrote it. */
export function unknownFormatError(version: number, file: string): StorageError {
  return new StorageError({
    kind: 'version',
    file,
    offset: 8,
    detail: `the format version ${version} is unknown`,
  });
}

/** Returns an error if a data file belongs to another node or cluster; null otherwise. */
export function findStorageOwnerMismatch(
  found: { readonly clusterId: string; readonly nodeId: string },
  expected: StorageOwner,
  file: string,
): StorageError | null {
  if (found.clusterId === expected.clusterId && found.nodeId === expected.nodeId) return null;
  const detail = `it belongs to node ${escapeForTerminal(found.nodeId)} of cluster ${found.clusterId}, not to node ${expected.nodeId} of cluster ${expected.clusterId}`;
  return new StorageError({ kind: 'foreign', file, offset: 0, detail });
}
