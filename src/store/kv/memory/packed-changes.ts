/**
 * Stores the older key changes of the store's history as bytes outside of V8's heap, in the order
 * of their revisions, so the garbage collector does not visit them. A change is read as it was
 * added. Numbers are little-endian; -1 means null. Each field has this byte offset:
 *
 *     0 index   8 time   16 session   24 deleted at   32 created   40 version, f64 each
 *     48 previous version: created, or -1 if there was none   56 changed   64 version, f64 each
 *     72 units   76 size of key   80 of value   84 of previous value, u32 each
 *     88 kind u8   89 key, value, previous value
 *
 * If the written or the previous version has a lease, `kind` has a flag for it, and the ids of both
 * leases follow the texts, f64 each; 0 means none. Large and binary values are not copied into the
 * record: `#values` refers to them.
 *
 * History files store these records as they are (../history-records.ts), so a change of the layout
 * is a new stored format.
 */
import { assert } from '../../../base/assert.ts';
import { asLogIndex, asRevision, asWallClockTime, type Revision } from '../../../base/brand.ts';
import {
  type PackedRecordLocation,
  PackedRecordQueue,
  packedByteLength,
  packTextSizeAndEncoding,
  readPackedRecordText,
  writeTextToPackedRecord,
} from '../../../base/packed-record-queue.ts';
import { countKeyChangeUtf16Units, type KeyChange } from '../change.ts';
import { createKeyValue, type StoredKeyValue } from '../commands.ts';
import { type StoredValue, sharedUnitsOf } from './value-bytes.ts';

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
const VALUE_SIZE_AT = 80;
const FORMER_SIZE_AT = 84;
const KIND_AT = 88;
const TEXTS_AT = 89;

const NULL = -1;
const PUT = 1;
const DELETE = 2;
const LEASED = 4;
const LEASES_BYTES = 16;

/** The record of a change, and the values that it does not contain. */
export interface PackedChange {
  readonly record: Buffer;
  readonly values: readonly [value: StoredValue, former: StoredValue] | undefined;
}

export class PackedChanges {
  readonly #rows = new PackedRecordQueue();
  /** Indexed by the record's number since the start. */
  readonly #values = new Map<number, readonly [value: StoredValue, former: StoredValue]>();
  #dropped = 0;

  get length(): number {
    return this.#rows.length;
  }

  /** Appends a key's change. Its revision is not stored; the caller of `get` passes it. */
  push(change: KeyChange): void {
    const [kv, key] = change.type === 'put' ? [change.kv, change.kv.key] : [null, change.key];
    const { origin, previous } = change;
    const values = [kv === null ? '' : kv.value, previous === null ? '' : previous.value] as const;
    const isShared = typeof values[0] !== 'string' || typeof values[1] !== 'string';
    if (isShared) this.#values.set(this.#dropped + this.length, values);
    const value = isShared ? '' : values[0].toString();
    const former = isShared ? '' : values[1].toString();
    const keySize = packTextSizeAndEncoding(key);
    const valueSize = packTextSizeAndEncoding(value);
    const formerSize = packTextSizeAndEncoding(former);
    const lease = kv?.lease ?? 0;
    const formerLease = previous?.lease ?? 0;
    const leasesAt =
      TEXTS_AT +
      packedByteLength(keySize) +
      packedByteLength(valueSize) +
      packedByteLength(formerSize);

    const isLeased = lease !== 0 || formerLease !== 0;
    const spot = this.#rows.push(leasesAt + (isLeased ? LEASES_BYTES : 0));
    const { view, at } = spot;
    const deletedAt = change.type === 'put' ? change.deletedAt : null;
    view.setFloat64(at, origin.index, true);
    view.setFloat64(at + TIME_AT, origin.time, true);
    view.setFloat64(at + SESSION_AT, origin.session ?? NULL, true);
    view.setFloat64(at + DELETED_AT, deletedAt ?? NULL, true);
    view.setFloat64(at + CREATED_AT, kv?.createRevision ?? 0, true);
    view.setFloat64(at + VERSION_AT, kv?.version ?? 0, true);
    view.setFloat64(at + PREVIOUS_CREATED_AT, previous?.createRevision ?? NULL, true);
    view.setFloat64(at + PREVIOUS_CHANGED_AT, previous?.modRevision ?? 0, true);
    view.setFloat64(at + PREVIOUS_VERSION_AT, previous?.version ?? 0, true);
    view.setUint32(at + UNITS_AT, countKeyChangeUtf16Units(change), true);
    view.setUint8(at + KIND_AT, (kv === null ? DELETE : PUT) + (isLeased ? LEASED : 0));
    if (isLeased) {
      view.setFloat64(at + leasesAt, lease, true);
      view.setFloat64(at + leasesAt + 8, formerLease, true);
    }

    view.setUint32(at + KEY_SIZE_AT, keySize, true);
    view.setUint32(at + VALUE_SIZE_AT, valueSize, true);
    view.setUint32(at + FORMER_SIZE_AT, formerSize, true);
    const valueAt = at + TEXTS_AT + packedByteLength(keySize);
    writeTextToPackedRecord(spot, at + TEXTS_AT, key, keySize);
    writeTextToPackedRecord(spot, valueAt, value, valueSize);
    writeTextToPackedRecord(spot, valueAt + packedByteLength(valueSize), former, formerSize);
  }

  /** Appends a copy of the record. */
  pushPacked({ record, values }: PackedChange): void {
    if (values !== undefined) this.#values.set(this.#dropped + this.length, values);
    const { bytes, at } = this.#rows.push(record.length);
    bytes.set(record, at);
  }

  /** The record is valid until the next change is added. */
  packedAt(place: number): PackedChange {
    const spot = this.#rows.spot(place);
    const end = leasesAtOf(spot) + (hasLeases(spot) ? LEASES_BYTES : 0);
    return {
      record: spot.bytes.subarray(spot.at, end),
      values: this.#values.get(this.#dropped + place),
    };
  }

  /**
   * Returns the key's change at index `place`, which belongs to revision `at`. With `keysOnly` its
   * values are empty.
   */
  get(place: number, at: Revision, keysOnly = false): KeyChange {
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
    const [value, former] = keysOnly
      ? ['', '']
      : (this.#values.get(this.#dropped + place) ?? [readValue(spot), formerOf(spot)]);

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

  /** The revision of the same key's change before this one; null if none is known. */
  earlierAt(place: number): number | null {
    const { view, at } = this.#rows.spot(place);
    const isNew = view.getFloat64(at + PREVIOUS_CREATED_AT, true) === NULL;
    const revision = view.getFloat64(at + (isNew ? DELETED_AT : PREVIOUS_CHANGED_AT), true);
    return revision === NULL ? null : revision;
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

  sharedUnitsAt(place: number): number {
    const values = this.#values.get(this.#dropped + place);
    return sharedUnitsOf(values?.[0], values?.[1]);
  }

  dropFirst(): void {
    if (this.#values.size > 0) this.#values.delete(this.#dropped);
    this.#dropped += 1;
    this.#rows.drop(1);
  }
}

export function keyOfRecord(record: Buffer): string {
  return keyOf({
    bytes: record,
    view: new DataView(record.buffer, record.byteOffset, record.length),
    at: 0,
  });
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

/** The offset in the page at which the texts of a record end. */
function leasesAtOf({ view, at }: PackedRecordLocation): number {
  const bytesAt = (sizeAt: number): number => packedByteLength(view.getUint32(at + sizeAt, true));
  return at + TEXTS_AT + bytesAt(KEY_SIZE_AT) + bytesAt(VALUE_SIZE_AT) + bytesAt(FORMER_SIZE_AT);
}

function keyOf(spot: PackedRecordLocation): string {
  return readPackedRecordText(
    spot,
    spot.at + TEXTS_AT,
    spot.view.getUint32(spot.at + KEY_SIZE_AT, true),
  );
}

function readValue(spot: PackedRecordLocation): string {
  const { view, at } = spot;
  const keyBytes = packedByteLength(view.getUint32(at + KEY_SIZE_AT, true));
  return readPackedRecordText(
    spot,
    at + TEXTS_AT + keyBytes,
    view.getUint32(at + VALUE_SIZE_AT, true),
  );
}

function formerOf(spot: PackedRecordLocation): string {
  const { view, at } = spot;
  const before =
    packedByteLength(view.getUint32(at + KEY_SIZE_AT, true)) +
    packedByteLength(view.getUint32(at + VALUE_SIZE_AT, true));
  return readPackedRecordText(
    spot,
    at + TEXTS_AT + before,
    view.getUint32(at + FORMER_SIZE_AT, true),
  );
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
