/**
 * Stores the newest value of each key as bytes in blocks outside of V8's heap, so the garbage
 * collector does not visit them, and a snapshot copies the bytes. Each key has one block. Numbers
 * are little-endian; each field has this byte offset:
 *
 *     0 slot u32   4 size of value u32   8 create   16 mod   24 version, f64 each
 *     32 checksum of the key's part of the state hash, two i32   40 value
 *
 * The three highest bits of the size are flags: for a value that is known to be ASCII, for one that
 * is not UTF-8, and for a key with a lease, whose id is before the value as f64. A value above
 * MAX_COPIED_BYTES is not in its block, but in its own buffer.
 */

import { asRevision } from '../../../base/brand.ts';
import type { StateHasher, StateHashSum } from '../../../base/state-hash.ts';
import { createKeyValue, type StoredKeyValue } from '../commands.ts';
import type { SnapshotKeyRecord } from '../snapshot-records.ts';
import { hashKeyWithPackedValue, hashPackedKeyValue } from '../state-parts.ts';
import { BlockAllocator, blockSizeClass, type OffHeapMemoryPage } from './block-allocator.ts';
import { growArrayBuffer } from './growing.ts';
import type { SkipListPayloadStore } from './heap-payloads.ts';
import type { PackedVersion } from './packed-key-value.ts';
import { MAX_COPIED_BYTES, type StoredValue, ValueBytes } from './value-bytes.ts';

const BYTES_AT = 4;
const CREATE_AT = 8;
const MOD_AT = 16;
const VERSION_AT = 24;
const LOW_AT = 32;
const HIGH_AT = 36;
const VALUE_AT = 40;
const LEASE_BYTES = 8;
const HAS_LEASE = 2 ** 31;
const IS_BINARY = 2 ** 30;
const IS_ASCII = 2 ** 29;
const SIZE_BITS = IS_ASCII - 1;
const FIRST_SLOTS = 16;
const MAX_SLOTS = 2 ** 27;
/** Marks a key's slot that has no block of memory, and thus no value. */
const NO_ROW = 0;

export interface WrittenRecord extends SnapshotKeyRecord {
  /** Default: it is not known. */
  readonly isAscii?: boolean;
}

export class PackedValues implements SkipListPayloadStore<StoredKeyValue> {
  readonly #blocks = new BlockAllocator((slot, place) => {
    this.#where[2 * slot + 1] = place;
  });
  /**
   * For each slot, the row of its block and the index in that row: adjacent, so that one cache line
   * has both.
   */
  #where: Int32Array = new Int32Array(2 * FIRST_SLOTS);
  readonly #sum: StateHashSum;
  readonly #shared = new Map<number, ValueBytes>();
  #valueBytes = 0;

  /** Keeps the hashes of all keys in `sum`, the hash of the store's state. */
  constructor(sum: StateHashSum) {
    this.#sum = sum;
  }

  get valueBytes(): number {
    return this.#valueBytes;
  }

  /** Memory in bytes that the keys' blocks take outside of V8's heap, for diagnostics. */
  get bytes(): number {
    return this.#blocks.pageBytes + this.#where.byteLength;
  }

  /** With `keysOnly` the value is not read, and is empty in the result. */
  get(slot: number, key: string, keysOnly = false): StoredKeyValue {
    const { bytes, view } = this.#page(slot);
    const at = this.#offset(slot);
    const size = view.getUint32(at + BYTES_AT, true);
    return createKeyValue(
      key,
      keysOnly ? '' : (this.#sharedIn(slot, size) ?? copyValue(bytes, at, size)),
      asRevision(view.getFloat64(at + CREATE_AT, true)),
      asRevision(view.getFloat64(at + MOD_AT, true)),
      view.getFloat64(at + VERSION_AT, true),
      leaseIn(view, at, size),
    );
  }

  clear(slot: number): void {
    this.#forget(slot);
    this.#blocks.remove(this.#row(slot), this.#place(slot));
    this.#where[2 * slot] = NO_ROW;
  }

  inBulk<Result>(change: () => Result): Result {
    return this.#blocks.inBulk(change);
  }

  createRevision(slot: number): number {
    return this.#page(slot).view.getFloat64(this.#offset(slot) + CREATE_AT, true);
  }

  modRevision(slot: number): number {
    return this.#page(slot).view.getFloat64(this.#offset(slot) + MOD_AT, true);
  }

  /**
   * Writes a key's value from `page`, and replaces the one that the slot has. `shared` is a large
   * value that has its own buffer already.
   */
  write(
    slot: number,
    key: string,
    record: WrittenRecord,
    page: OffHeapMemoryPage,
    shared?: ValueBytes,
  ): void {
    const { keyAt, valueAt, valueBytes, lease, isText } = record;
    const { bytes, view } = this.#renew(slot, valueBytes, lease);
    const at = this.#offset(slot);
    const end = valueAt + valueBytes;
    if (valueBytes <= MAX_COPIED_BYTES) {
      page.bytes.copy(bytes, at + VALUE_AT + (lease === 0 ? 0 : LEASE_BYTES), valueAt, end);
    } else {
      const copy = (): Buffer => Buffer.from(page.bytes.subarray(valueAt, end));
      this.#shared.set(slot, shared ?? new ValueBytes(copy(), isText));
    }

    const part =
      keyAt === null
        ? hashKeyWithPackedValue(key, page.view, valueAt, record)
        : hashPackedKeyValue(page.view, keyAt, key.length, page.view, valueAt, record);

    this.#seal(view, at, record, part);
  }

  has(slot: number): boolean {
    return this.#row(slot) !== NO_ROW;
  }

  record(slot: number): PackedVersion {
    const { bytes, view } = this.#page(slot);
    const at = this.#offset(slot);
    const size = view.getUint32(at + BYTES_AT, true);
    const shared = this.#sharedIn(slot, size);
    return {
      createRevision: view.getFloat64(at + CREATE_AT, true),
      modRevision: view.getFloat64(at + MOD_AT, true),
      version: view.getFloat64(at + VERSION_AT, true),
      lease: leaseIn(view, at, size),
      valueAt: shared === undefined ? valueAfter(at, size) : 0,
      valueBytes: size & SIZE_BITS,
      isText: (size & IS_BINARY) === 0,
      isAscii: (size & IS_ASCII) !== 0,
      bytes: shared?.bytes ?? bytes,
      shared,
    };
  }

  #sharedIn(slot: number, size: number): ValueBytes | undefined {
    return (size & SIZE_BITS) > MAX_COPIED_BYTES ? this.#shared.get(slot) : undefined;
  }

  /**
   * Returns the page of a block for `slot` with space for `valueBytes`. The key's previous value is
   * discarded.
   */
  #renew(slot: number, valueBytes: number, lease: number): OffHeapMemoryPage {
    if (2 * slot >= this.#where.length) this.#grow(slot);
    const row = blockSizeClass(
      VALUE_AT + (lease === 0 ? 0 : LEASE_BYTES) + (valueBytes > MAX_COPIED_BYTES ? 0 : valueBytes),
    );

    const before = this.#row(slot);
    if (before !== NO_ROW) this.#forget(slot);
    if (before !== row) {
      if (before !== NO_ROW) this.#blocks.remove(before, this.#place(slot));
      this.#where[2 * slot] = row;
      this.#where[2 * slot + 1] = this.#blocks.add(row, slot);
    }

    return this.#page(slot);
  }

  #seal(
    view: DataView,
    at: number,
    { createRevision, modRevision, version, valueBytes, lease, isAscii, isText }: WrittenRecord,
    part: StateHasher,
  ): void {
    view.setUint32(
      at + BYTES_AT,
      valueBytes +
        (isAscii ? IS_ASCII : 0) +
        (isText ? 0 : IS_BINARY) +
        (lease === 0 ? 0 : HAS_LEASE),
      true,
    );

    if (lease !== 0) view.setFloat64(at + VALUE_AT, lease, true);
    this.#valueBytes += valueBytes;
    view.setFloat64(at + CREATE_AT, createRevision, true);
    view.setFloat64(at + MOD_AT, modRevision, true);
    view.setFloat64(at + VERSION_AT, version, true);
    const low = part.low();
    const high = part.high();
    view.setInt32(at + LOW_AT, low, true);
    view.setInt32(at + HIGH_AT, high, true);
    this.#sum.plus(low, high);
  }

  /**
   * Subtracts the size and the hash of a key's value from the totals, before the value is replaced
   * or removed.
   */
  #forget(slot: number): void {
    const { view } = this.#page(slot);
    const at = this.#offset(slot);
    const valueBytes = view.getUint32(at + BYTES_AT, true) & SIZE_BITS;
    if (valueBytes > MAX_COPIED_BYTES) this.#shared.delete(slot);
    this.#valueBytes -= valueBytes;
    this.#sum.minus(view.getInt32(at + LOW_AT, true), view.getInt32(at + HIGH_AT, true));
  }

  #page(slot: number): OffHeapMemoryPage {
    return this.#blocks.page(this.#row(slot), this.#place(slot));
  }

  #offset(slot: number): number {
    return this.#blocks.offset(this.#row(slot), this.#place(slot));
  }

  #row(slot: number): number {
    return this.#where[2 * slot] ?? NO_ROW;
  }

  #place(slot: number): number {
    return this.#where[2 * slot + 1] ?? 0;
  }

  #grow(slot: number): void {
    const length = Math.max(2 * (slot + 1), 2 * this.#where.length);
    this.#where = new Int32Array(
      growArrayBuffer(this.#where.buffer, 4 * length, 8 * MAX_SLOTS),
      0,
      length,
    );
  }
}

/**
 * The offset of the value in the block at `at`. A flag in `size` says whether a lease id precedes
 * the value.
 */
function valueAfter(at: number, size: number): number {
  return at + VALUE_AT + ((size & HAS_LEASE) === 0 ? 0 : LEASE_BYTES);
}

function copyValue(bytes: Buffer, at: number, size: number): StoredValue {
  const from = valueAfter(at, size);
  const end = from + (size & SIZE_BITS);
  if ((size & IS_BINARY) === 0) return bytes.toString('utf8', from, end);
  // `Buffer.from` takes several times as long to copy from a SharedArrayBuffer.
  const copy = Buffer.allocUnsafe(end - from);
  bytes.copy(copy, 0, from, end);
  return new ValueBytes(copy, false);
}

function leaseIn(view: DataView, at: number, size: number): number {
  return (size & HAS_LEASE) === 0 ? 0 : view.getFloat64(at + VALUE_AT, true);
}
