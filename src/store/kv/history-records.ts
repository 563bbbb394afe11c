/**
 * Writes the history up to a snapshot's revision as chunks of whole records, and restores it
 * (docs/decisions/0018-history-files.md). Numbers are little-endian. The changes come in order;
 * each revision has the number after the one before it.
 *
 *    start    1, revision f64, u8 1 if revision 1 follows without changes: the history begins here, and earlier records are void
 *    undo     4, bytes u32, the record of memory/packed-changes.ts: a change, from level 7 on
 *    change   2, bytes u32, that record with the written value: a change, below level 7
 *    alias    3, id f64, revision f64, alias i64: a lease that ended at this revision, and that old versions may refer to
 *    deleted  66, bytes u32, 89 zero bytes, known after f64, then for each range of deleted-ranges.ts: revision f64, and its start
 *             and end, each as bytes u32 and those bytes; an empty end is none. It adds to the ranges of earlier such records
 *
 * A change has 16 added to its kind if more changes of its revision follow. It has 32 added if its
 * values are not in the record. They then follow, each as bytes u32 and those bytes: in kind 2 the
 * written value, and in both kinds the replaced one.
 *
 * A `deleted` record stands between two starts, and has the shape of a change.
 */

import { asRevision, type Revision } from '../../base/brand.ts';
import { bytesToText, isUtf8, textToBytes } from '../../base/byte-text.ts';
import type { RevisionHistoryLimits } from '../../protocol/keys/history.ts';
import { FIRST_LEVEL } from '../../protocol/raft/level.ts';
import { DeletedRanges } from './deleted-ranges.ts';
import { KvHistory, type ReadonlyRevisionHistory } from './history.ts';
import type { EndedLease } from './lease-table.ts';
import type { KvMachine } from './machine.ts';
import { withBothValues, withoutWrittenValue } from './memory/packed-changes.ts';
import { bytesOf, MAX_COPIED_BYTES, type StoredValue, ValueBytes } from './memory/value-bytes.ts';

const START = 1;
const CHANGE = 2;
const ALIAS = 3;
const UNDO = 4;
const HAS_MORE = 16;
const HAS_VALUES = 32;
const DELETED = CHANGE + 64;
/** The size of a packed change without a key and values. */
const PADDING_BYTES = 89;
const NUMBER_BYTES = 8;
const START_BYTES = 10;
const ALIAS_BYTES = 25;
const SIZE_BYTES = 4;

interface StoredChange {
  readonly record: Buffer;
  /** Those that follow the record. */
  readonly values: readonly StoredValue[];
}

/**
 * The history continues to change while it is written. Changes that it drops before their turn are
 * left out.
 */
export class HistoryEncoder {
  readonly #history: ReadonlyRevisionHistory;
  readonly #last: Revision;
  /** Whether the last release must be able to read the file. */
  readonly #hasWrittenValues: boolean;
  readonly #endedLeases: EndedLease[];
  readonly #chunkBytes: number;
  /** The next change to write: its revision, and its index in that revision. */
  #at = 0;
  #which = 0;
  /** The deleted ranges up to this revision are written. */
  #deletedTo = 0;
  #bytes = Buffer.alloc(0);
  #end = 0;

  constructor(machine: KvMachine, chunkBytes: number) {
    this.#history = machine.history;
    this.#last = machine.revision;
    this.#hasWrittenValues = machine.level === FIRST_LEVEL;
    this.#endedLeases = machine.leaseIds.ended().reverse();
    this.#chunkBytes = chunkBytes;
  }

  /** Returns the next chunk, which is valid until the next call; null after the last one. */
  next(): Buffer | null {
    this.#end = 0;
    if (this.#at <= Math.min(this.#history.compactedBelow, this.#last)) this.#writeStart();
    // The deleted ranges do not count, or a busy history could outrun the changes again and again.
    const fullAt = this.#end + this.#chunkBytes;
    while (this.#end < fullAt && this.#at <= this.#last) this.#writeChange();
    while (this.#end < this.#chunkBytes) {
      const lease = this.#endedLeases.pop();
      if (lease === undefined) break;
      this.#writeAlias(lease);
    }
    return this.#end === 0 ? null : this.#bytes.subarray(0, this.#end);
  }

  #writeStart(): void {
    const start = Math.min(this.#history.compactedBelow, this.#last);
    const isFirstEmpty = start === 0 && this.#last > 0 && this.#history.countOf(1) === 0;
    if (this.#history.deletedRanges.knownAfter < start) {
      this.#writeStartRecord(start, false);
      this.#writeDeletedRanges();
    }
    this.#writeStartRecord(start, isFirstEmpty);
    this.#deletedTo = start;
    this.#at = isFirstEmpty ? 2 : start + 1;
    this.#which = 0;
  }

  #writeStartRecord(start: number, isFirstEmpty: boolean): void {
    const at = this.#reserve(START_BYTES);
    this.#bytes[at] = START;
    this.#bytes.writeDoubleLE(start, at + 1);
    this.#bytes[at + 9] = Number(isFirstEmpty);
  }

  #writeDeletedRanges(): void {
    const { deletedRanges } = this.#history;
    const at = this.#reserve(1 + SIZE_BYTES + PADDING_BYTES);
    this.#bytes.fill(0, at, this.#end);
    this.#bytes[at] = DELETED;
    this.#writeNumber(deletedRanges.knownAfter);
    for (const { start, end, revision } of deletedRanges.after(this.#deletedTo)) {
      this.#writeNumber(revision);
      this.#writeSized(textToBytes(start));
      this.#writeSized(textToBytes(end ?? ''));
    }
    this.#bytes.writeUInt32LE(this.#end - at - 1 - SIZE_BYTES, at + 1);
  }

  #writeNumber(value: number): void {
    const at = this.#reserve(NUMBER_BYTES);
    this.#bytes.writeDoubleLE(value, at);
  }

  #writeChange(): void {
    const { record, values } = this.#hasWrittenValues ? this.#nextChange() : this.#nextUndo();
    const hasMore = this.#which + 1 < this.#history.countOf(this.#at);
    const kind = this.#hasWrittenValues ? CHANGE : UNDO;
    const at = this.#reserve(1);
    this.#bytes[at] = kind + (hasMore ? HAS_MORE : 0) + (values.length === 0 ? 0 : HAS_VALUES);
    this.#writeSized(record);
    for (const value of values) this.#writeSized(bytesOf(value));
    this.#which = hasMore ? this.#which + 1 : 0;
    if (!hasMore) this.#at += 1;
  }

  #nextUndo(): StoredChange {
    const { record, shared } = this.#history.packedChangeOf(this.#at, this.#which);
    return { record, values: shared === undefined ? [] : [shared] };
  }

  #nextChange(): StoredChange {
    const change = this.#history.changeOf(this.#at, this.#which);
    const value = change.type === 'put' ? change.kv.value : '';
    const former = change.previous?.value ?? '';
    const { record } = this.#nextUndo();
    return typeof value === 'string' && typeof former === 'string'
      ? { record: withBothValues(record, value, former), values: [] }
      : { record: withBothValues(record, '', ''), values: [value, former] };
  }

  #writeAlias({ id, revision, alias }: EndedLease): void {
    const at = this.#reserve(ALIAS_BYTES);
    this.#bytes[at] = ALIAS;
    this.#bytes.writeDoubleLE(id, at + 1);
    this.#bytes.writeDoubleLE(revision, at + 9);
    this.#bytes.writeBigInt64LE(BigInt(alias), at + 17);
  }

  #writeSized(bytes: Buffer): void {
    const at = this.#reserve(SIZE_BYTES + bytes.length);
    this.#bytes.writeUInt32LE(bytes.length, at);
    this.#bytes.set(bytes, at + SIZE_BYTES);
  }

  /** Adds room at the end of the chunk, and returns its offset. */
  #reserve(count: number): number {
    const at = this.#end;
    this.#end += count;
    if (this.#end > this.#bytes.length) this.#bytes = Buffer.concat([this.#bytes], 2 * this.#end);
    return at;
  }
}

/** Reads the fields of a chunk, or of a record, one after the other. */
class FieldReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get hasMore(): boolean {
    return this.#at < this.#bytes.length;
  }

  byte(): number {
    return this.#bytes.readUInt8(this.#take(1));
  }

  number(): number {
    return this.#bytes.readDoubleLE(this.#take(NUMBER_BYTES));
  }

  int64(): string {
    return String(this.#bytes.readBigInt64LE(this.#take(NUMBER_BYTES)));
  }

  sized(): Buffer {
    return this.#bytes.subarray(
      this.#take(this.#bytes.readUInt32LE(this.#take(SIZE_BYTES))),
      this.#at,
    );
  }

  #take(count: number): number {
    this.#at += count;
    if (this.#at > this.#bytes.length) throw new RangeError('a record ends beyond its chunk');
    return this.#at - count;
  }
}

export class HistoryRestorer {
  #history: KvHistory | null = null;
  readonly #endedLeases: EndedLease[] = [];
  readonly #deletedRanges = new DeletedRanges(0);
  readonly #limits: RevisionHistoryLimits | undefined;
  /** Whether the ranges reach up to the next start. */
  #hasDeletedRanges = false;

  /**
   * With `limits`, a longer history is shortened as it is read, so that it never takes its full
   * memory.
   */
  constructor(limits?: RevisionHistoryLimits) {
    this.#limits = limits;
  }

  /** Throws a RangeError for a chunk that `HistoryEncoder` did not write. */
  add(chunk: Buffer): void {
    for (const fields = new FieldReader(chunk); fields.hasMore;) {
      const kind = fields.byte();
      if (kind === START) {
        this.#start(fields);
      } else if (kind === ALIAS) {
        this.#endedLeases.push({
          id: fields.number(),
          revision: fields.number(),
          alias: fields.int64(),
        });
      } else if (kind === DELETED) {
        this.#addDeletedRanges(new FieldReader(fields.sized().subarray(PADDING_BYTES)));
      } else if ((kind % HAS_MORE === UNDO || kind % HAS_MORE === CHANGE) && this.#history) {
        this.#addChange(this.#history, kind, fields);
      } else {
        throw new RangeError(`unexpected record of kind ${kind}`);
      }
    }
  }

  /**
   * Gives the history to the machine that was restored from the same snapshot. Throws a RangeError
   * if it is of another one.
   */
  finish(machine: KvMachine): void {
    if (this.#history?.newest !== machine.revision) {
      throw new RangeError('the history does not end at the revision of the snapshot');
    }
    machine.restoreHistory(this.#history, this.#endedLeases);
  }

  #addChange(history: KvHistory, kind: number, fields: FieldReader): void {
    const hasWrittenValue = kind % HAS_MORE === CHANGE;
    const hasValues = (kind & HAS_VALUES) !== 0;
    const hasMore = (kind & HAS_MORE) !== 0;

    const record = hasWrittenValue ? withoutWrittenValue(fields.sized()) : fields.sized();
    if (hasValues && hasWrittenValue) fields.sized();
    history.restore({ record, shared: hasValues ? copyValue(fields.sized()) : undefined }, hasMore);
    if (this.#limits !== undefined && !hasMore) history.limit(this.#limits);
  }

  #start(fields: FieldReader): void {
    this.#history = new KvHistory(
      asRevision(fields.number()),
      this.#hasDeletedRanges ? this.#deletedRanges : undefined,
    );
    this.#hasDeletedRanges = false;
    if (fields.byte() === 1) this.#history.addEmptyFirst();
  }

  #addDeletedRanges(fields: FieldReader): void {
    this.#deletedRanges.compact(fields.number());
    while (fields.hasMore) {
      const revision = fields.number();
      this.#deletedRanges.add(
        { start: bytesToText(fields.sized()), end: bytesToText(fields.sized()) || null },
        revision,
      );
    }
    this.#hasDeletedRanges = true;
  }
}

function copyValue(bytes: Buffer): StoredValue {
  const isText = isUtf8(bytes);
  return isText && bytes.length <= MAX_COPIED_BYTES
    ? bytes.toString()
    : new ValueBytes(Buffer.from(bytes), isText);
}
