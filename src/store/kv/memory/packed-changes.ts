/**
 * Stores the key changes of the store's history as bytes outside of V8's heap, in the order of their
 * revisions, so the garbage collector does not visit them. A change has only the value that it
 * replaced. Numbers are little-endian; -1 means null. Each field has this byte offset:
 *
 *     0 index   8 time   16 session   24 deleted at   32 created   40 version, f64 each
 *     48 previous version: created, or -1 if there was none   56 changed   64 version, f64 each
 *     72 units   76 size of key   80 link   84 size of previous value, u32 each
 *     88 kind u8   89 key, previous value
 *
 * The link counts the records from this one to the key's next change, and is 0 until a reader has
 * looked for that. If the written or the previous version has a lease, `kind` has a flag for it, and
 * the ids of both leases follow the texts, f64 each; 0 means none. A large value is not copied into
 * the record: `#shared` refers to it.
 *
 * History files store these records as they are (../history-records.ts), so a change of the layout
 * is a new stored format. Up to format 6, the link is the size of the written value, which follows
 * the key.
 */
import { assert } from '../../../base/assert.ts';
import { asLogIndex, asRevision, asWallClockTime, type Revision } from '../../../base/brand.ts';
import {
  type PackedRecordLocation,
  PackedRecordQueue,
  packAsciiSize,
  packedByteLength,
  packTextSizeAndEncoding,
  readPackedRecordText,
  writeTextToPackedRecord,
} from '../../../base/packed-record-queue.ts';
import type { KeyChangeOrigin } from '../../../protocol/keys/history.ts';
import type { KeyChange } from '../change.ts';
import { createKeyValue, type StoredKeyValue } from '../commands.ts';
import type { PackedValueMetadata, PackedVersion } from './packed-key-value.ts';
import { type StoredValue, ValueBytes } from './value-bytes.ts';

const TIME_AT = 8;
const SESSION_AT = 16;
const DELETED_AT = 24;
const CREATED_AT = 32;
const VERSION_AT = 40;
const PREVIOUS_CREATED_AT = 48;
const PREVIOUS_CHANGED_AT = 56;
const PREVIOUS_VERSION_AT = 64;
const UNITS_AT = 72;
const KEY_SIZE_AT = 76;
const LINK_AT = 80;
const FORMER_SIZE_AT = 84;
const KIND_AT = 88;
const TEXTS_AT = 89;

const NULL = -1;
const PUT = 1;
const DELETE = 2;
const LEASED = 4;
const LEASES_BYTES = 16;
/** Added to the size of an ASCII text, for the other encodings of a previous value. */
const AS_UTF8 = 1;
const AS_BYTES = 3;

/** A change as the store makes it. `written` is null for a deletion. */
export interface NewChange {
  readonly key: string;
  readonly previous: PackedVersion | null;
  readonly written: PackedValueMetadata | null;
  readonly origin: KeyChangeOrigin;
  readonly deletedAt: Revision | null;
  readonly units: number;
}

/** The record of a change, and the previous value if the record does not contain it. */
export interface PackedChange {
  readonly record: Buffer;
  readonly shared: StoredValue | undefined;
}

export class PackedChanges {
  readonly #rows = new PackedRecordQueue();
  /** Indexed by the record's number since the start. */
  readonly #shared = new Map<number, StoredValue>();
  #dropped = 0;

  get length(): number {
    return this.#rows.length;
  }

  /** How many changes have left. With a place, it gives a number that stays the same. */
  get dropped(): number {
    return this.#dropped;
  }

  /** Appends a key's change. Its revision is not stored; the caller of `get` passes it. */
  push({ key, previous, written, origin, deletedAt, units }: NewChange): void {
    if (previous?.shared) this.#shared.set(this.#dropped + this.length, previous.shared);
    const keySize = packTextSizeAndEncoding(key);
    const formerSize = previous === null || previous.shared ? 0 : sizeOfValue(previous);
    const formerAt = TEXTS_AT + packedByteLength(keySize);
    const leasesAt = formerAt + packedByteLength(formerSize);
    const lease = written?.lease ?? 0;
    const formerLease = previous?.lease ?? 0;
    const isLeased = lease !== 0 || formerLease !== 0;

    const spot = this.#rows.push(leasesAt + (isLeased ? LEASES_BYTES : 0));
    const { bytes, view, at } = spot;
    view.setFloat64(at, origin.index, true);
    view.setFloat64(at + TIME_AT, origin.time, true);
    view.setFloat64(at + SESSION_AT, origin.session ?? NULL, true);
    view.setFloat64(at + DELETED_AT, deletedAt ?? NULL, true);
    view.setFloat64(at + CREATED_AT, written?.createRevision ?? 0, true);
    view.setFloat64(at + VERSION_AT, written?.version ?? 0, true);
    view.setFloat64(at + PREVIOUS_CREATED_AT, previous?.createRevision ?? NULL, true);
    view.setFloat64(at + PREVIOUS_CHANGED_AT, previous?.modRevision ?? 0, true);
    view.setFloat64(at + PREVIOUS_VERSION_AT, previous?.version ?? 0, true);
    view.setUint32(at + UNITS_AT, units, true);
    view.setUint32(at + KEY_SIZE_AT, keySize, true);
    view.setUint32(at + LINK_AT, 0, true);
    view.setUint32(at + FORMER_SIZE_AT, formerSize, true);
    view.setUint8(at + KIND_AT, (written === null ? DELETE : PUT) + (isLeased ? LEASED : 0));

    writeTextToPackedRecord(spot, at + TEXTS_AT, key, keySize);
    if (previous !== null && leasesAt > formerAt) {
      const { valueAt, valueBytes } = previous;
      previous.bytes.copy(bytes, at + formerAt, valueAt, valueAt + valueBytes);
    }
    if (isLeased) {
      view.setFloat64(at + leasesAt, lease, true);
      view.setFloat64(at + leasesAt + 8, formerLease, true);
    }
  }

  /** Appends a copy of the record, without its link, which may lead beyond the snapshot. */
  pushPacked({ record, shared }: PackedChange): void {
    if (shared !== undefined) this.#shared.set(this.#dropped + this.length, shared);
    const { bytes, view, at } = this.#rows.push(record.length);
    bytes.set(record, at);
    view.setUint32(at + LINK_AT, 0, true);
  }

  /** The record is valid until the next change is added. */
  packedAt(place: number): PackedChange {
    const spot = this.#rows.spot(place);
    return { record: spot.bytes.subarray(spot.at, endOf(spot)), shared: this.#sharedAt(place) };
  }

  /** Returns the change at index `place`, which belongs to revision `at`, with these values. */
  get(place: number, at: Revision, value: StoredValue, former: StoredValue): KeyChange {
    const spot = this.#rows.spot(place);
    const { view, at: from } = spot;
    const number = (offset: number): number => view.getFloat64(from + offset, true);
    const orNull = (offset: number): number | null =>
      number(offset) === NULL ? null : number(offset);
    const origin = {
      index: asLogIndex(number(0)),
      time: asWallClockTime(number(TIME_AT)),
      session: orNull(SESSION_AT),
    };

    const key = keyOf(spot);
    const previous = previousOf(spot, key, former);
    if (isDeletion(spot)) {
      assert(previous !== null, 'what was deleted was there', () => at);
      return { type: 'delete', revision: at, origin, key, previous };
    }

    const createRevision = asRevision(number(CREATED_AT));
    const deletedAt = orNull(DELETED_AT);
    return {
      type: 'put',
      revision: at,
      origin,
      kv: createKeyValue(key, value, createRevision, at, number(VERSION_AT), leaseIn(spot, 0)),
      previous,
      deletedAt: deletedAt === null ? null : asRevision(deletedAt),
    };
  }

  keyAt(place: number): string {
    return keyOf(this.#rows.spot(place));
  }

  /** The value that the change has replaced; empty if it has created its key. */
  formerAt(place: number): StoredValue {
    return this.#sharedAt(place) ?? formerOf(this.#rows.spot(place));
  }

  /** The revision of the same key's change before this one; null if none is known. */
  earlierAt(place: number): number | null {
    const { view, at } = this.#rows.spot(place);
    const isNew = view.getFloat64(at + PREVIOUS_CREATED_AT, true) === NULL;
    const revision = view.getFloat64(at + (isNew ? DELETED_AT : PREVIOUS_CHANGED_AT), true);
    return revision === NULL ? null : revision;
  }

  /** The place of the same key's next change; null until `link` has noted it. */
  laterAt(place: number): number | null {
    const { view, at } = this.#rows.spot(place);
    const distance = view.getUint32(at + LINK_AT, true);
    return distance === 0 ? null : place + distance;
  }

  link(place: number, later: number): void {
    const { view, at } = this.#rows.spot(place);
    view.setUint32(at + LINK_AT, later - place, true);
  }

  isDelete(place: number): boolean {
    return isDeletion(this.#rows.spot(place));
  }

  isCreate(place: number): boolean {
    const { view, at } = this.#rows.spot(place);
    return view.getFloat64(at + PREVIOUS_CREATED_AT, true) === NULL;
  }

  /** Size of the change at index `place`, as counted by `countKeyChangeUtf16Units`. */
  unitsAt(place: number): number {
    const { view, at } = this.#rows.spot(place);
    return view.getUint32(at + UNITS_AT, true);
  }

  /** The memory that the change at index `place` takes. */
  bytesAt(place: number): number {
    const spot = this.#rows.spot(place);
    return endOf(spot) - spot.at + (this.#sharedAt(place)?.length ?? 0);
  }

  dropFirst(): void {
    if (this.#shared.size > 0) this.#shared.delete(this.#dropped);
    this.#dropped += 1;
    this.#rows.drop(1);
  }

  #sharedAt(place: number): StoredValue | undefined {
    return this.#shared.size === 0 ? undefined : this.#shared.get(this.#dropped + place);
  }
}

/** Turns a record of format 6 into one of today. */
export function withoutWrittenValue(record: Buffer): Buffer {
  const keyEnd = TEXTS_AT + packedByteLength(record.readUInt32LE(KEY_SIZE_AT));
  const valueEnd = keyEnd + packedByteLength(record.readUInt32LE(LINK_AT));
  return Buffer.concat([record.subarray(0, keyEnd), record.subarray(valueEnd)]);
}

/** Turns a record of today into one of format 6, with these texts as its values. */
export function withBothValues(record: Buffer, value: string, former: string): Buffer {
  const keyEnd = TEXTS_AT + packedByteLength(record.readUInt32LE(KEY_SIZE_AT));
  const formerEnd = keyEnd + packedByteLength(record.readUInt32LE(FORMER_SIZE_AT));
  const texts = Buffer.from(value + former);
  const old = Buffer.concat([record.subarray(0, keyEnd), texts, record.subarray(formerEnd)]);
  old.writeUInt32LE(packTextSizeAndEncoding(value), LINK_AT);
  old.writeUInt32LE(packTextSizeAndEncoding(former), FORMER_SIZE_AT);
  return old;
}

function sizeOfValue({ isAscii, isText, valueBytes }: PackedVersion): number {
  if (isAscii) return packAsciiSize(valueBytes);
  return packAsciiSize(valueBytes) + (isText ? AS_UTF8 : AS_BYTES);
}

function isDeletion({ view, at }: PackedRecordLocation): boolean {
  return (view.getUint8(at + KIND_AT) & DELETE) !== 0;
}

/**
 * The lease of the written version if `which` is 0, of the previous one if it is 1. The result is 0
 * for none.
 */
function leaseIn(spot: PackedRecordLocation, which: number): number {
  return hasLeases(spot) ? spot.view.getFloat64(leasesAtOf(spot) + 8 * which, true) : 0;
}

function hasLeases({ view, at }: PackedRecordLocation): boolean {
  return (view.getUint8(at + KIND_AT) & LEASED) !== 0;
}

/** The offset in the page at which the key of a record ends. */
function formerAtOf({ view, at }: PackedRecordLocation): number {
  return at + TEXTS_AT + packedByteLength(view.getUint32(at + KEY_SIZE_AT, true));
}

function leasesAtOf(spot: PackedRecordLocation): number {
  return formerAtOf(spot) + packedByteLength(spot.view.getUint32(spot.at + FORMER_SIZE_AT, true));
}

function endOf(spot: PackedRecordLocation): number {
  return leasesAtOf(spot) + (hasLeases(spot) ? LEASES_BYTES : 0);
}

function keyOf(spot: PackedRecordLocation): string {
  return readPackedRecordText(
    spot,
    spot.at + TEXTS_AT,
    spot.view.getUint32(spot.at + KEY_SIZE_AT, true),
  );
}

function formerOf(spot: PackedRecordLocation): StoredValue {
  const from = formerAtOf(spot);
  const size = spot.view.getUint32(spot.at + FORMER_SIZE_AT, true);
  const bytes = packedByteLength(size);
  if (size !== packAsciiSize(bytes) + AS_BYTES) return readPackedRecordText(spot, from, size);

  const copy = Buffer.allocUnsafe(bytes);
  spot.bytes.copy(copy, 0, from, from + bytes);
  return new ValueBytes(copy, false);
}

function previousOf(
  spot: PackedRecordLocation,
  key: string,
  value: StoredValue,
): StoredKeyValue | null {
  const { view, at } = spot;
  const createRevision = view.getFloat64(at + PREVIOUS_CREATED_AT, true);
  if (createRevision === NULL) return null;

  const modRevision = asRevision(view.getFloat64(at + PREVIOUS_CHANGED_AT, true));
  const version = view.getFloat64(at + PREVIOUS_VERSION_AT, true);
  return createKeyValue(
    key,
    value,
    asRevision(createRevision),
    modRevision,
    version,
    leaseIn(spot, 1),
  );
}
