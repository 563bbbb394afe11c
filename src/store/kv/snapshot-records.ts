/**
 * Reads and writes the records in the chunks of a snapshot. A chunk holds whole records. Numbers
 * are little-endian; counters are u48.
 *
 *    state     1, revision u48
 *    key       2, create u48, mod u48, version u48, bytes of key u16, bytes of value u32, key, value as UTF-8
 *    session   3, id u48, used at u48, forgotten u48
 *    reply     4, sequence u48, bytes u32, the reply as JSON: belongs to the session before it
 *
 * The state comes first, then the sessions from the least to the most recently used, then the keys
 * in ascending order. The records below occur only if the store has applied an extended command.
 * The last two come after the keys.
 *
 *    other key      5, lease u48 or 0, then the fields of a key: for a lease, or a value that is not UTF-8
 *    transactions   6, compacted below u48
 *    lease          7, id u48, ttl in ms u48; in the order in which they were granted
 *
 * These occur only if it has applied a command of etcd's API.
 *
 *    etcd    8; after the transactions record
 *    alias   9, id u48, alias i64; after its lease
 *
 * This occurs only if it has had keys that are not UTF-8.
 *
 *    binary keys   10; after the state, and not in backups
 *
 * These occur from level 7 on.
 *
 *    level   11, level u48; after the state, and not in backups
 *    clock   12, the cluster's clock u48; only once a key had a time to live
 *
 * A record with a counter above 48 bits has 128 added to its kind, and all its counters are u64.
 */

import { isAscii } from '../../base/ascii.ts';
import { asClusterTime, type ClusterTime } from '../../base/brand.ts';
import {
  bytesToText,
  isUtf8,
  maxJsonBytesOf,
  textToBytes,
  writeBytesAsJson,
} from '../../base/byte-text.ts';
import { LIMITS } from '../../base/limits.ts';
import { type ClusterLevel, toClusterLevel } from '../../protocol/raft/level.ts';
import type { KvCommandReply } from './commands.ts';
import { createMemoryPageFromBuffer, type OffHeapMemoryPage } from './memory/block-allocator.ts';
import type { PackedKeyValue, PackedValueMetadata } from './memory/packed-key-value.ts';
import { bytesOf, isBinary, type StoredValue } from './memory/value-bytes.ts';
import type { ClientSessionRecord } from './session-table.ts';

/**
 * Metadata of a key in a snapshot. The object is reused, so it is valid only until the next key is
 * read.
 */
export interface SnapshotKeyRecord extends PackedValueMetadata {
  /** Offset of the key in the snapshot chunk if the key is ASCII, or null. */
  readonly keyAt: number | null;
}

type Writable<T> = { -readonly [Name in keyof T]: T[Name] };

export interface SnapshotRecordVisitor {
  state(revision: number): void;
  /** Receives a key of the snapshot. `record` has the offset of its value in `chunk`. */
  key(key: string, record: SnapshotKeyRecord, chunk: OffHeapMemoryPage): void;
  session(session: Omit<ClientSessionRecord, 'replies'>): void;
  reply(sequence: number, reply: KvCommandReply): void;
  /**
   * Called for a snapshot of a store that has applied an extended command, such as a transaction.
   */
  transactions(userCompactedBelow: number): void;
  lease(id: number, ttlMs: number): void;
  etcd(): void;
  binaryKeys(): void;
  level(level: ClusterLevel): void;
  clock(clock: ClusterTime): void;
  alias(id: number, alias: string): void;
}

const STATE = 1;
const KEY = 2;
const SESSION = 3;
const REPLY = 4;
const OTHER_KEY = 5;
const TRANSACTIONS = 6;
const LEASE = 7;
const ETCD = 8;
const ALIAS = 9;
const BINARY_KEYS = 10;
const LEVEL = 11;
const CLOCK = 12;
const WIDE = 128;
const SHORT_BYTES = 6;
const WIDE_BYTES = 8;
export const MAX_SHORT_COUNT = 2 ** 48 - 1;
/** Bytes of a record besides its key, value or reply, at most. */
const MAX_HEAD_BYTES = 1 + 4 * WIDE_BYTES + 6;
const FIRST_BYTES = 64 * 1_024;

export class SnapshotChunkEncoder {
  #bytes = Buffer.allocUnsafe(FIRST_BYTES);
  #end = 0;
  #isWide = false;

  get size(): number {
    return this.#end;
  }

  /** Ends the snapshot chunk and returns it. It is valid until the next record is written. */
  take(): Buffer {
    const chunk = this.#bytes.subarray(0, this.#end);
    this.#end = 0;
    return chunk;
  }

  state(at: number): void {
    this.#begin(STATE, at);
    this.#count(at);
  }

  key(key: string, packed: Omit<PackedKeyValue, 'key'>): void {
    const { bytes, createRevision, modRevision, version, lease, valueAt, valueBytes, isText } =
      packed;
    const rawKey = key.isWellFormed() ? null : textToBytes(key);
    const keyBytes = rawKey?.length ?? Buffer.byteLength(key);
    const largest = Math.max(lease, createRevision, modRevision, version);
    if (lease === 0 && isText) {
      this.#begin(KEY, largest, keyBytes + valueBytes);
    } else {
      this.#begin(OTHER_KEY, largest, keyBytes + valueBytes);
      this.#count(lease);
    }

    this.#count(createRevision);
    this.#count(modRevision);
    this.#count(version);
    this.#end = this.#bytes.writeUInt16LE(keyBytes, this.#end);
    this.#end = this.#bytes.writeUInt32LE(valueBytes, this.#end);
    this.#end += rawKey?.copy(this.#bytes, this.#end) ?? this.#bytes.write(key, this.#end, 'utf8');
    this.#end += bytes.copy(this.#bytes, this.#end, valueAt, valueAt + valueBytes);
  }

  session({ id, usedAt, forgotten }: ClientSessionRecord): void {
    this.#begin(SESSION, Math.max(id, usedAt, forgotten));
    this.#count(id);
    this.#count(usedAt);
    this.#count(forgotten);
  }

  /**
   * Pauses between large binary values. The record must be complete before anything else is written
   * or taken.
   */
  *reply(sequence: number, reply: KvCommandReply): Iterator<void> {
    const parts = replyParts(reply);
    const maxBytes = parts.reduce(
      (sum, part) =>
        sum + (typeof part === 'string' ? Buffer.byteLength(part) : maxJsonBytesOf(part)),
      0,
    );

    this.#begin(REPLY, sequence, maxBytes);
    this.#count(sequence);
    const textAt = this.#end + 4;
    this.#end = textAt;
    let pausedAt = textAt;
    for (const part of parts) {
      if (typeof part === 'string') {
        this.#end += this.#bytes.write(part, this.#end);
        continue;
      }
      // What is left of a reply is not worth a turn if it is small.
      if (Math.min(this.#end - pausedAt, textAt + maxBytes - this.#end) > LIMITS.turnBytes) {
        pausedAt = this.#end;
        yield;
      }
      this.#end = writeBytesAsJson(part, this.#bytes, this.#end);
    }

    this.#bytes.writeUInt32LE(this.#end - textAt, textAt - 4);
  }

  transactions(userCompactedBelow: number): void {
    this.#begin(TRANSACTIONS, userCompactedBelow);
    this.#count(userCompactedBelow);
  }

  lease(id: number, ttlMs: number): void {
    this.#begin(LEASE, Math.max(id, ttlMs));
    this.#count(id);
    this.#count(ttlMs);
  }

  binaryKeys(): void {
    this.#begin(BINARY_KEYS, 0);
  }

  clock(clock: ClusterTime): void {
    this.#begin(CLOCK, clock);
    this.#count(clock);
  }

  level(level: ClusterLevel): void {
    this.#begin(LEVEL, level);
    this.#count(level);
  }

  etcd(): void {
    this.#begin(ETCD, 0);
  }

  alias(id: number, alias: string): void {
    this.#begin(ALIAS, id);
    this.#count(id);
    this.#end = this.#bytes.writeBigInt64LE(BigInt(alias), this.#end);
  }

  #begin(kind: number, largestCount: number, bytes = 0): void {
    this.#isWide = largestCount > MAX_SHORT_COUNT;
    const needed = this.#end + MAX_HEAD_BYTES + bytes;
    if (needed > this.#bytes.length) {
      const grown = Buffer.allocUnsafe(Math.max(needed, 2 * this.#bytes.length));
      this.#bytes.copy(grown, 0, 0, this.#end);
      this.#bytes = grown;
    }
    this.#end = this.#bytes.writeUInt8(this.#isWide ? kind + WIDE : kind, this.#end);
  }

  #count(value: number): void {
    this.#end = this.#isWide
      ? this.#bytes.writeBigUInt64LE(BigInt(value), this.#end)
      : this.#bytes.writeUIntLE(value, this.#end, SHORT_BYTES);
  }
}

/** Stands for a binary value. No other text of a reply has a lone high surrogate. */
const PLACEHOLDER = '\ud800';

/**
 * `JSON.stringify(reply)` in parts: JSON text, and between it the binary values, which are not
 * encoded yet.
 */
function replyParts(reply: KvCommandReply): readonly (string | Buffer)[] {
  const values: Buffer[] = [];
  const text = JSON.stringify(
    mapValues(reply, (value) => {
      if (!isBinary(value)) return value.toString();
      values.push(bytesOf(value));
      return PLACEHOLDER;
    }),
  );
  if (values.length === 0) return [text];

  return text
    .split(JSON.stringify(PLACEHOLDER))
    .flatMap((part, at) => [part, ...values.slice(at, at + 1)]);
}

function mapValues(reply: KvCommandReply, map: (value: StoredValue) => string): KvCommandReply {
  if (reply.type === 'cas') {
    return { ...reply, current: reply.current === null ? null : map(reply.current) };
  }
  if (reply.type !== 'transaction') return reply;
  const results = reply.results.map((result) =>
    result.type === 'range'
      ? { ...result, kvs: result.kvs.map((kv) => ({ ...kv, value: map(kv.value) })) }
      : result,
  );
  return { ...reply, results };
}

/** Throws a RangeError or a SyntaxError for a chunk that `SnapshotChunkEncoder` did not write. */
export function decodeSnapshotChunk(chunk: Buffer, reader: SnapshotRecordVisitor): void {
  const page = createMemoryPageFromBuffer(chunk);
  const record = emptyKeyRecord();
  for (let at = 0; at < chunk.length;) {
    const first = page.view.getUint8(at);
    const kind = first % WIDE;
    const width = first < WIDE ? SHORT_BYTES : WIDE_BYTES;
    at =
      kind === KEY
        ? readKey(page, at + 1, width, reader, record)
        : readOther(kind, page, at + 1, width, reader);
  }
}

function emptyKeyRecord(): Writable<SnapshotKeyRecord> {
  const revisions = { createRevision: 0, modRevision: 0, version: 0 };
  return { ...revisions, lease: 0, valueAt: 0, valueBytes: 0, isText: true, keyAt: null };
}

/**
 * Reads a record of any kind except `KEY` from a snapshot chunk, and returns the offset of its end.
 */
function readOther(
  kind: number,
  page: OffHeapMemoryPage,
  at: number,
  width: number,
  reader: SnapshotRecordVisitor,
): number {
  const { bytes, view } = page;
  switch (kind) {
    case STATE:
      reader.state(countAt(view, width, at));
      return at + width;
    case SESSION: {
      const id = countAt(view, width, at);
      const usedAt = countAt(view, width, at + width);
      reader.session({ id, usedAt, forgotten: countAt(view, width, at + 2 * width) });
      return at + 3 * width;
    }
    case REPLY: {
      const textAt = at + width + 4;
      const end = textAt + view.getUint32(at + width, true);
      checkEnd(end, bytes);
      const reply: KvCommandReply = JSON.parse(bytes.toString('utf8', textAt, end));
      reader.reply(countAt(view, width, at), reply);
      return end;
    }
    case OTHER_KEY:
      return readKey(page, at + width, width, reader, emptyKeyRecord(), countAt(view, width, at));
    case TRANSACTIONS:
      reader.transactions(countAt(view, width, at));
      return at + width;
    case LEASE:
      reader.lease(countAt(view, width, at), countAt(view, width, at + width));
      return at + 2 * width;
    case BINARY_KEYS:
      reader.binaryKeys();
      return at;
    case CLOCK:
      reader.clock(asClusterTime(countAt(view, width, at)));
      return at + width;
    case LEVEL: {
      const level = toClusterLevel(countAt(view, width, at));
      if (level === null) throw new RangeError('the snapshot is of a later format');
      reader.level(level);
      return at + width;
    }
    case ETCD:
      reader.etcd();
      return at;
    case ALIAS:
      reader.alias(countAt(view, width, at), String(view.getBigInt64(at + width, true)));
      return at + width + WIDE_BYTES;
    default:
      throw new RangeError(`unknown record kind ${kind}`);
  }
}

/**
 * Returns the end of the record. `lease` is null for a `KEY` record, which has no lease and a UTF-8
 * value.
 */
function readKey(
  page: OffHeapMemoryPage,
  at: number,
  width: number,
  reader: SnapshotRecordVisitor,
  record: Writable<SnapshotKeyRecord>,
  lease: number | null = null,
): number {
  const { bytes, view } = page;
  const keyAt = at + 3 * width + 6;
  const valueAt = keyAt + view.getUint16(at + 3 * width, true);
  const valueBytes = view.getUint32(at + 3 * width + 2, true);
  checkEnd(valueAt + valueBytes, bytes);
  const ascii = isAscii(view, keyAt, valueAt);
  const key = ascii
    ? bytes.toString('latin1', keyAt, valueAt)
    : bytesToText(bytes.subarray(keyAt, valueAt));

  record.createRevision = countAt(view, width, at);
  record.modRevision = countAt(view, width, at + width);
  record.version = countAt(view, width, at + 2 * width);
  record.valueAt = valueAt;
  record.valueBytes = valueBytes;
  record.keyAt = ascii ? keyAt : null;
  if (lease !== null) {
    record.lease = lease;
    record.isText = isUtf8(bytes.subarray(valueAt, valueAt + valueBytes));
  }

  reader.key(key, record, page);
  return valueAt + valueBytes;
}

function countAt(view: DataView, width: number, at: number): number {
  const high = width === WIDE_BYTES ? view.getUint32(at + 4, true) : view.getUint16(at + 4, true);
  return view.getUint32(at, true) + high * 0x1_0000_0000;
}

function checkEnd(end: number, chunk: Buffer): void {
  if (end > chunk.length) throw new RangeError('a record ends beyond its chunk');
}
