/**
 * Stores a node's Raft term and vote in two copies. Both are written and synced, one after the
 * other, before any message that depends on them is sent: a single damaged copy then cannot hide a
 * vote, and a torn write leaves the other copy intact. Two syncs are acceptable, since elections
 * are rare. The files need no new disk space, so a node on a full disk can still vote.
 *
 * A copy has 512 bytes (one sector), with these fields after their byte offsets: 0 magic u32, 4
 * checksum over the rest, 8 version u32, 16 sequence, 24 term, 32 durable batch, 40 owner (88
 * bytes), 128 length of the vote u8 (0xff: none), 129 vote as UTF-8, 200 term in which the repair
 * of the log began (0: no repair), 208 longest time in milliseconds for which this member may have
 * promised to withhold its vote (zeros: none, as release 0.1.0 always writes).
 */
import { asNodeId, asTerm } from '../../base/brand.ts';
import type { HardState } from '../raft/stored-state.ts';
import type { ErrorFirstCallback } from '../replica/ports.ts';
import { readNeverAllZeroInteger, writeNeverAllZeroInteger } from './bytes.ts';
import type { DiskFile } from './disk.ts';
import { runInSequence } from './sequence.ts';
import { StorageError } from './storage-error.ts';
import { seededCrc32 } from './wal/record.ts';
import {
  decodeStorageOwner,
  encodeStorageOwner,
  findStorageOwnerMismatch,
  type StorageOwner,
  unknownFormatError,
} from './wal/segment.ts';

export const HARD_STATE_FILE_BYTES = 512;
/** A higher sequence number shows that the directory was used. */
export const FIRST_HARD_STATE_SEQUENCE = 1;
const MAGIC = 0x4d46_5233;
const VERSION = 2;
const REPAIR_AT = 200;
const BOUND_AT = 208;
const NO_VOTE = 0xff;
const MAX_VOTE_BYTES = 64;

export interface HardStateCopy {
  readonly sequence: number;
  readonly hardState: HardState;
  /**
   * The last durable batch when this copy was written. If the log ends before it, entries are lost.
   */
  readonly durableBatch: number;
}

export function encodeHardStateCopy(
  { sequence, hardState, durableBatch }: HardStateCopy,
  identity: StorageOwner,
): Buffer {
  const bytes = Buffer.alloc(HARD_STATE_FILE_BYTES);
  bytes.writeUInt32LE(MAGIC, 0);
  bytes.writeUInt32LE(VERSION, 8);
  writeNeverAllZeroInteger(bytes, 16, sequence);
  writeNeverAllZeroInteger(bytes, 24, hardState.term);
  writeNeverAllZeroInteger(bytes, 32, durableBatch);
  writeNeverAllZeroInteger(bytes, REPAIR_AT, hardState.repairFrom ?? 0);
  if (hardState.boundMs !== undefined) writeNeverAllZeroInteger(bytes, BOUND_AT, hardState.boundMs);
  encodeStorageOwner(bytes, 40, identity);
  const vote = hardState.votedFor;
  bytes.writeUInt8(vote === null ? NO_VOTE : bytes.write(vote, 129, MAX_VOTE_BYTES, 'utf8'), 128);
  bytes.writeUInt32LE(seededCrc32(bytes.subarray(8), 0), 4);
  return bytes;
}

/**
 * Returns the node to which a stored copy of term and vote belongs; null for a copy that is damaged
 * or cut short.
 */
export function readHardStateOwner(bytes: Buffer): StorageOwner | null {
  if (
    bytes.length !== HARD_STATE_FILE_BYTES ||
    seededCrc32(bytes.subarray(8), 0) !== bytes.readUInt32LE(4)
  ) {
    return null;
  }
  const { clusterId, nodeId } = decodeStorageOwner(bytes, 40);
  return { clusterId, nodeId: asNodeId(nodeId) };
}

/**
 * Null for a damaged or short copy; an error if it belongs to another member or has another format
 * version.
 */
export function decodeHardStateCopy(
  bytes: Buffer,
  file: string,
  identity: StorageOwner,
): HardStateCopy | StorageError | null {
  if (bytes.length !== HARD_STATE_FILE_BYTES || bytes.readUInt32LE(0) !== MAGIC) return null;
  if (seededCrc32(bytes.subarray(8), 0) !== bytes.readUInt32LE(4)) return null;

  const version = bytes.readUInt32LE(8);
  if (version !== VERSION) return unknownFormatError(version, file);

  const foreign = findStorageOwnerMismatch(decodeStorageOwner(bytes, 40), identity, file);
  if (foreign !== null) return foreign;

  const voteBytes = bytes.readUInt8(128);
  const repairFrom = readNeverAllZeroInteger(bytes, REPAIR_AT);
  const votedFor =
    voteBytes === NO_VOTE ? null : asNodeId(bytes.toString('utf8', 129, 129 + voteBytes));
  const boundMs = readNeverAllZeroInteger(bytes, BOUND_AT);
  const hardState = {
    term: asTerm(readNeverAllZeroInteger(bytes, 24)),
    votedFor,
    repairFrom: repairFrom === 0 ? null : asTerm(repairFrom),
  };

  return {
    sequence: readNeverAllZeroInteger(bytes, 16),
    hardState: boundMs > 0 ? { ...hardState, boundMs } : hardState,
    durableBatch: readNeverAllZeroInteger(bytes, 32),
  };
}

export interface ChosenHardStateCopy {
  readonly copy: HardStateCopy;
  /**
   * True if the other copy of term and vote is damaged or outdated: both must be rewritten before
   * the state is used.
   */
  readonly repair: boolean;
}

/**
 * Returns the newer valid copy of term and vote; an error when both copies are damaged, since a
 * vote may be lost.
 */
export function chooseNewestHardState(
  copies: readonly (HardStateCopy | null)[],
  file: string,
): ChosenHardStateCopy | StorageError {
  const a = copies[0] ?? null;
  const b = copies[1] ?? null;
  const newer = a !== null && (b === null || a.sequence >= b.sequence) ? a : b;
  if (newer === null) {
    const detail =
      'both copies of the term and the vote are damaged or missing, so this node could vote twice';
    return new StorageError({ kind: 'vote', file, offset: null, detail });
  }
  return { copy: newer, repair: a?.sequence !== b?.sequence };
}

/**
 * Writes a node's term and vote to both of their files; the caller waits for `done` before it
 * writes again.
 */
export class HardStateWriter {
  readonly #files: readonly DiskFile[];
  readonly #identity: StorageOwner;
  readonly #timeSync: (file: DiskFile, done: ErrorFirstCallback) => void;
  #sequence: number;
  #current: HardState;

  constructor(
    files: readonly DiskFile[],
    identity: StorageOwner,
    newest: HardStateCopy,
    timeSync: (file: DiskFile, done: ErrorFirstCallback) => void,
  ) {
    this.#files = files;
    this.#identity = identity;
    this.#sequence = newest.sequence;
    this.#current = newest.hardState;
    this.#timeSync = timeSync;
  }

  isCurrent({ boundMs, term, votedFor, repairFrom }: HardState): boolean {
    const current = this.#current;
    const isSameVote = term === current.term && votedFor === current.votedFor;
    return isSameVote && repairFrom === current.repairFrom && boundMs === current.boundMs;
  }

  /** Writes term and vote. Both copies are durable when `done` is called without an error. */
  write(hardState: HardState, durableBatch: number, done: ErrorFirstCallback): void {
    this.#sequence += 1;
    this.#current = hardState;
    const bytes = encodeHardStateCopy(
      { sequence: this.#sequence, hardState, durableBatch },
      this.#identity,
    );

    const copy = (file: DiskFile) => (next: ErrorFirstCallback) =>
      runInSequence(
        [(written) => file.write(bytes, 0, written), (synced) => this.#timeSync(file, synced)],
        next,
      );

    runInSequence(this.#files.map(copy), done);
  }

  close(done: ErrorFirstCallback): void {
    runInSequence(
      this.#files.map((file) => (next: ErrorFirstCallback) => file.close(next)),
      done,
    );
  }
}
