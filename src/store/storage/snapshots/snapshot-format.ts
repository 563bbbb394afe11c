/**
 * The format of a snapshot file: a header of 64 bytes, frames, and a footer, which is a frame too.
 * Every member that takes or receives the same snapshot of the same cluster writes the same bytes.
 * Numbers are little-endian; each field is listed after its byte offset.
 *
 *    header   0 magic u32   4 checksum over bytes 8..63   8 version u32   12 in a backup, 1 if it may be stale u32
 *             16 index   24 term   32 time   40 cluster id, 16 bytes   56 in a backup, the cluster's quota u64, or 0
 *    frame    0 bytes of body u32, the top bit set in a footer   4 checksum u32   8 body
 *
 * The checksum of a frame is seeded with that of the previous frame, and that of the first frame
 * with the header's: a chain, as in the log. The footer is JSON; its `hash` is the SHA-256 of all
 * bytes before it.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../../base/brand.ts';
import { errorMessageOf } from '../../../base/cluster-error.ts';
import { LIMITS } from '../../../base/limits.ts';
import { lazyValue } from '../../../base/once.ts';
import type { SnapshotMetadata } from '../../../protocol/raft/log-entry.ts';
import type { SnapshotCountsAndHash } from '../../kv/snapshot.ts';
import { readNeverAllZeroInteger, writeNeverAllZeroInteger } from '../bytes.ts';
import { seededCrc32 } from '../wal/record.ts';

const SNAPSHOT_HEADER_BYTES = 64;
const FRAME_HEADER_BYTES = 8;
const MAGIC = 0x4e53_5233;
const VERSION = 2;
const FOOTER_BIT = 0x8000_0000;
const FIRST_REST_BYTES = 1_024;

export interface SnapshotFooter extends SnapshotMetadata {
  readonly counts: SnapshotCountsAndHash;
  readonly hash: string;
}

const position = z.int().min(0);
const names = z.array(z.string().min(1).max(64)).max(LIMITS.maxNodes);
const footerShape = lazyValue(() =>
  z.strictObject({
    index: position,
    term: position,
    time: position,
    configuration: z.strictObject({
      voters: names,
      outgoing: names,
      learners: names,
      // Learners that become voters as soon as they have caught up; present only after a member
      // change. Release 0.1.0 rejects a snapshot with this field, but clusters with a member of
      // that release never change members.
      joining: names.optional(),
      addresses: z.record(z.string(), z.string()).optional(),
      removed: z.array(z.string()).optional(),
    }),
    configuredAt: position.optional(),
    keys: position,
    sessions: position,
    state: position,
    hash: z.string().regex(/^[0-9a-f]{64}$/),
  }),
);

/**
 * Returns the name of a snapshot file. The alphabetical order of the names is the order of the
 * snapshots' indexes.
 */
export const snapshotFileName = (index: number, inTerm: number): string =>
  `${String(index).padStart(16, '0')}-${String(inTerm).padStart(16, '0')}.snap`;
export const isSnapshotFileName = (name: string): boolean => /^\d{16}-\d{16}\.snap$/.test(name);

export interface EncodedSnapshotFrame {
  readonly bytes: Buffer;
  readonly chain: number;
}

export function encodeSnapshotHeader(
  { last, time }: Pick<SnapshotMetadata, 'last' | 'time'>,
  clusterId: string,
  quotaBytes = 0,
  mayBeStale = false,
): EncodedSnapshotFrame {
  const bytes = Buffer.alloc(SNAPSHOT_HEADER_BYTES);
  bytes.writeUInt32LE(MAGIC, 0);
  bytes.writeUInt32LE(VERSION, 8);
  bytes.writeUInt32LE(Number(mayBeStale), 12);
  writeNeverAllZeroInteger(bytes, 16, last.index);
  writeNeverAllZeroInteger(bytes, 24, last.term);
  writeNeverAllZeroInteger(bytes, 32, time);
  bytes.write(clusterId, 40, 'hex');
  bytes.writeBigUInt64LE(BigInt(quotaBytes), 56);
  const chain = seededCrc32(bytes.subarray(8), 0);
  bytes.writeUInt32LE(chain, 4);
  return { bytes, chain };
}

export const encodedSnapshotFrameBytes = (body: Buffer): number => FRAME_HEADER_BYTES + body.length;

/**
 * A frame has its own checksum. `room` must have at least `encodedSnapshotFrameBytes(body)` bytes.
 */
export function encodeSnapshotFrame(
  body: Buffer,
  previous: number,
  room?: Buffer,
): EncodedSnapshotFrame {
  return frame(body, body.length, previous, room);
}

export function encodeSnapshotFooter(
  { last, time, configuration, configuredAt, counts, hash }: SnapshotFooter,
  previous: number,
): EncodedSnapshotFrame {
  const { keys, sessions, hash: state } = counts;
  const body = Buffer.from(
    JSON.stringify({
      index: last.index,
      term: last.term,
      time,
      configuration,
      configuredAt,
      keys,
      sessions,
      state,
      hash,
    }),
  );

  return frame(body, (body.length | FOOTER_BIT) >>> 0, previous);
}

function frame(
  body: Buffer,
  length: number,
  previous: number,
  room?: Buffer,
): EncodedSnapshotFrame {
  const bytes = (room ?? Buffer.allocUnsafe(encodedSnapshotFrameBytes(body))).subarray(
    0,
    encodedSnapshotFrameBytes(body),
  );
  bytes.writeUInt32LE(length, 0);
  body.copy(bytes, FRAME_HEADER_BYTES);
  const chain = seededCrc32(body, previous);
  bytes.writeUInt32LE(chain, 4);
  return { bytes, chain };
}

/** Error for invalid bytes in a snapshot; `offset` counts from the start of the file. */
export class SnapshotCorruptionError extends Error {
  override readonly name = 'SnapshotDamage';
  readonly offset: number;

  constructor(offset: number, detail: string) {
    super(detail);
    this.offset = offset;
  }
}

export class SnapshotCutShortError extends SnapshotCorruptionError {}

/**
 * Parses a snapshot from portions of any size, and passes on each chunk whose checksum is valid. It
 * allocates no buffer per portion, since many external buffers would make V8 collect garbage.
 */
export class SnapshotParser {
  /** The quota in the header of a backup; null if it has none. */
  quotaBytes: number | null = null;
  /** Whether the header is that of a backup from one node, which no quorum has confirmed. */
  mayBeStale = false;
  readonly #clusterId: string | null;
  readonly #onChunk: (chunk: Buffer) => void;
  readonly #checksHash: boolean;
  readonly #hash = createHash('sha256');
  /**
   * The snapshot's incomplete header or frame at the end of the last portion, to which the next
   * portion is added.
   */
  #rest = Buffer.allocUnsafeSlow(FIRST_REST_BYTES);
  #restBytes = 0;
  #offset = 0;
  #chain: number | null = null;
  #footer: SnapshotFooter | null = null;
  #head: Pick<SnapshotMetadata, 'last' | 'time'> | null = null;

  /**
   * `clusterId`: the cluster to which the snapshot must belong; null accepts any cluster. Without
   * `checksHash`, only the chain of checksums is verified.
   */
  constructor(clusterId: string | null, onChunk: (chunk: Buffer) => void, checksHash = true) {
    this.#checksHash = checksHash;
    this.#clusterId = clusterId;
    this.#onChunk = onChunk;
  }

  /**
   * Throws SnapshotCorruptionError. The caller may reuse `bytes`, so a chunk is valid only until
   * the next call.
   */
  push(bytes: Buffer): void {
    let at = 0;
    while (this.#restBytes > 0 && at < bytes.length) {
      // Number of bytes that the incomplete frame of the snapshot still needs. Completing it may
      // take two steps, since its size is known only once its header is complete.
      const needed = Math.max(
        1,
        this.#bytesNeeded(this.#rest.subarray(0, this.#restBytes)) - this.#restBytes,
      );
      const end = Math.min(bytes.length, at + needed);
      this.#keep(bytes.subarray(at, end));
      at = end;
      if (this.#take(this.#rest.subarray(0, this.#restBytes)) > 0) this.#restBytes = 0;
    }

    for (let taken = -1; taken !== 0 && at < bytes.length; at += taken) {
      taken = this.#take(bytes.subarray(at));
    }

    this.#keep(bytes.subarray(at));
  }

  /**
   * Returns the footer after the last portion was parsed. Throws SnapshotCorruptionError if the
   * snapshot is incomplete.
   */
  end(): SnapshotFooter {
    if (this.#footer === null || this.#restBytes > 0) {
      throw new SnapshotCutShortError(this.#offset, 'the file ends within the snapshot');
    }
    return this.#footer;
  }

  #keep(bytes: Buffer): void {
    const needed = this.#restBytes + bytes.length;
    if (needed > this.#rest.length) {
      const longer = Buffer.allocUnsafeSlow(Math.max(needed, 2 * this.#rest.length));
      this.#rest.copy(longer, 0, 0, this.#restBytes);
      this.#rest = longer;
    }
    bytes.copy(this.#rest, this.#restBytes);
    this.#restBytes = needed;
  }

  /**
   * Returns the size of the snapshot's next header or frame, as far as it is known from the bytes
   * read so far.
   */
  #bytesNeeded(bytes: Buffer): number {
    if (this.#chain === null) return SNAPSHOT_HEADER_BYTES;
    return FRAME_HEADER_BYTES + (bytes.length < FRAME_HEADER_BYTES ? 0 : this.#bodyBytes(bytes));
  }

  #bodyBytes(bytes: Buffer): number {
    const bodyBytes = (bytes.readUInt32LE(0) & ~FOOTER_BIT) >>> 0;
    if (bodyBytes > LIMITS.snapshotFrameBytes) this.#fail('a frame is too large');
    return bodyBytes;
  }

  /**
   * Parses the snapshot's header or frame at the beginning of `bytes`. Returns its size, or 0 while
   * it is incomplete.
   */
  #take(bytes: Buffer): number {
    const isHeader = this.#chain === null;
    if (!(isHeader ? this.#takeHeader(bytes) : this.#takeFrame(bytes))) return 0;
    const taken = isHeader ? SNAPSHOT_HEADER_BYTES : FRAME_HEADER_BYTES + this.#bodyBytes(bytes);
    this.#offset += taken;
    return taken;
  }

  #takeHeader(bytes: Buffer): boolean {
    if (bytes.length < SNAPSHOT_HEADER_BYTES) return false;
    if (bytes.readUInt32LE(0) !== MAGIC) this.#fail('this is not a snapshot');
    const chain = seededCrc32(bytes.subarray(8, SNAPSHOT_HEADER_BYTES), 0);
    if (chain !== bytes.readUInt32LE(4)) this.#fail('the header is damaged');
    const version = bytes.readUInt32LE(8);
    if (version !== VERSION) this.#fail(`the format version ${version} is unknown`);
    const clusterId = bytes.toString('hex', 40, 56);
    if (this.#clusterId !== null && clusterId !== this.#clusterId) {
      this.#fail(`it belongs to cluster ${clusterId}`);
    }

    const last = {
      index: asLogIndex(readNeverAllZeroInteger(bytes, 16)),
      term: asTerm(readNeverAllZeroInteger(bytes, 24)),
    };

    this.quotaBytes = Number(bytes.readBigUInt64LE(56)) || null;
    this.mayBeStale = bytes.readUInt32LE(12) === 1;
    this.#head = { last, time: asWallClockTime(readNeverAllZeroInteger(bytes, 32)) };
    this.#chain = chain;
    this.#hash.update(bytes.subarray(0, SNAPSHOT_HEADER_BYTES));
    return true;
  }

  #takeFrame(bytes: Buffer): boolean {
    if (bytes.length < FRAME_HEADER_BYTES) return false;
    if (this.#footer !== null) this.#fail('something follows the footer');
    const length = bytes.readUInt32LE(0);
    const bodyBytes = this.#bodyBytes(bytes);
    const end = FRAME_HEADER_BYTES + bodyBytes;
    if (bytes.length < end) return false;

    const body = bytes.subarray(FRAME_HEADER_BYTES, end);
    const chain = seededCrc32(body, this.#chain ?? 0);
    if (chain !== bytes.readUInt32LE(4)) this.#fail('a frame is damaged');
    this.#chain = chain;
    if (length > bodyBytes) {
      this.#takeFooter(body);
    } else {
      if (this.#checksHash) this.#hash.update(bytes.subarray(0, end));
      this.#emit(body);
    }

    return true;
  }

  #emit(chunk: Buffer): void {
    try {
      this.#onChunk(chunk);
    } catch (error) {
      this.#fail(`a chunk does not fit: ${errorMessageOf(error)}`);
    }
  }

  #takeFooter(body: Buffer): void {
    let value: unknown;
    try {
      value = JSON.parse(body.toString('utf8'));
    } catch {
      this.#fail('the footer is not JSON');
    }

    const checked = footerShape().safeParse(value);
    if (!checked.success) this.#fail('the footer is invalid');
    const {
      index,
      term: inTerm,
      time,
      configuration,
      configuredAt,
      keys,
      sessions,
      state,
      hash,
    } = checked.data;

    if (this.#checksHash) this.#checkHash(hash);
    const head = this.#head;
    if (head?.last.index !== index || head.last.term !== inTerm || head.time !== time) {
      this.#fail('header and footer differ');
    }

    const members = (of: readonly string[]) => of.map(asNodeId);
    const { voters, outgoing, learners, joining, addresses, removed } = configuration;
    this.#footer = {
      ...head,
      configuration: {
        voters: members(voters),
        outgoing: members(outgoing),
        learners: members(learners),
        ...(joining === undefined ? {} : { joining: members(joining) }),
        ...(addresses === undefined ? {} : { addresses }),
        ...(removed === undefined ? {} : { removed: members(removed) }),
      },
      ...(configuredAt === undefined ? {} : { configuredAt: asLogIndex(configuredAt) }),
      counts: { keys, sessions, hash: state },
      hash,
    };
  }

  #checkHash(hash: string): void {
    if (hash !== this.#hash.digest('hex')) this.#fail('the hash of the snapshot is wrong');
  }

  #fail(detail: string): never {
    throw new SnapshotCorruptionError(this.#offset, detail);
  }
}
