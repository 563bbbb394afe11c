/**
 * Writes the history up to a snapshot's revision as chunks of whole records, and restores it (docs/decisions/0018-history-files.md).
 * Numbers are little-endian. The changes come in order; each revision has the number after the one before it.
 *
 *    start    1, revision f64, u8 1 if revision 1 follows without changes: the history begins here, and earlier records are void
 *    change   2, bytes u32, the record of memory/packed-changes.ts
 *    alias    3, id f64, revision f64, alias i64: a lease that ended at this revision, and that old versions may refer to
 *
 * A change has 16 added to its kind if more changes of its revision follow. It has 32 added if its values are not in the record:
 * the written and the replaced value then follow, each as bytes u32 and those bytes.
 */
import { asRevision, type Revision } from '../../base/brand.ts';
import { isUtf8 } from '../../base/byte-text.ts';
import { KvHistory, type ReadonlyRevisionHistory } from './history.ts';
import type { EndedLease } from './lease-table.ts';
import type { KvMachine } from './machine.ts';
import type { PackedChange } from './memory/packed-changes.ts';
import { bytesOf, MAX_COPIED_BYTES, type StoredValue, ValueBytes } from './memory/value-bytes.ts';

const START = 1;
const CHANGE = 2;
const ALIAS = 3;
const HAS_MORE = 16;
const HAS_VALUES = 32;
const START_BYTES = 10;
const ALIAS_BYTES = 25;
const SIZE_BYTES = 4;

/** The history continues to change while it is written. Changes that it drops before their turn are left out. */
export class HistoryEncoder {
  readonly #history: ReadonlyRevisionHistory;
  readonly #last: Revision;
  readonly #endedLeases: EndedLease[];
  readonly #chunkBytes: number;
  /** The next change to write: its revision, and its index in that revision. */
  #at = 0;
  #which = 0;
  #bytes = Buffer.alloc(0);
  #end = 0;

  constructor(machine: KvMachine, chunkBytes: number) {
    this.#history = machine.history;
    this.#last = machine.revision;
    this.#endedLeases = machine.leaseIds.ended().reverse();
    this.#chunkBytes = chunkBytes;
  }

  /** Returns the next chunk, which is valid until the next call; null after the last one. */
  next(): Buffer | null {
    this.#end = 0;
    if (this.#at <= Math.min(this.#history.compactedBelow, this.#last)) this.#writeStart();
    while (this.#end < this.#chunkBytes && this.#at <= this.#last) this.#writeChange();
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
    const at = this.#reserve(START_BYTES);
    this.#bytes[at] = START;
    this.#bytes.writeDoubleLE(start, at + 1);
    this.#bytes[at + 9] = Number(isFirstEmpty);
    this.#at = isFirstEmpty ? 2 : start + 1;
    this.#which = 0;
  }

  #writeChange(): void {
    const { record, values } = this.#history.packedChangeOf(this.#at, this.#which);
    const hasMore = this.#which + 1 < this.#history.countOf(this.#at);
    const at = this.#reserve(1);
    this.#bytes[at] = CHANGE + (hasMore ? HAS_MORE : 0) + (values === undefined ? 0 : HAS_VALUES);
    this.#writeSized(record);
    for (const value of values ?? []) this.#writeSized(bytesOf(value));
    this.#which = hasMore ? this.#which + 1 : 0;
    if (!hasMore) this.#at += 1;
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

export class HistoryRestorer {
  #history: KvHistory | null = null;
  readonly #endedLeases: EndedLease[] = [];

  /** Throws a RangeError for a chunk that `HistoryEncoder` did not write. */
  add(chunk: Buffer): void {
    let at = 0;
    const take = (count: number): number => {
      at += count;
      if (at > chunk.length) throw new RangeError('a record ends beyond its chunk');
      return at - count;
    };
    const takeSized = (): Buffer => chunk.subarray(take(chunk.readUInt32LE(take(SIZE_BYTES))), at);
    while (at < chunk.length) {
      const kind = chunk.readUInt8(at);
      if (kind === START) this.#start(chunk, take(START_BYTES));
      else if (kind === ALIAS) this.#endedLeases.push(endedLeaseAt(chunk, take(ALIAS_BYTES)));
      else if (kind % HAS_MORE === CHANGE && this.#history !== null) {
        take(1);
        const record = takeSized();
        const values: PackedChange['values'] = kind & HAS_VALUES ? [copyValue(takeSized()), copyValue(takeSized())] : undefined;
        this.#history.restore({ record, values }, (kind & HAS_MORE) !== 0);
      } else throw new RangeError(`unexpected record of kind ${kind}`);
    }
  }

  /** Gives the history to the machine that was restored from the same snapshot. Throws a RangeError if it is of another one. */
  finish(machine: KvMachine): void {
    if (this.#history?.newest !== machine.revision)
      throw new RangeError('the history does not end at the revision of the snapshot');
    machine.restoreHistory(this.#history, this.#endedLeases);
  }

  #start(chunk: Buffer, at: number): void {
    this.#history = new KvHistory(asRevision(chunk.readDoubleLE(at + 1)));
    if (chunk[at + 9] === 1) this.#history.addEmptyFirst();
  }
}

function endedLeaseAt(chunk: Buffer, at: number): EndedLease {
  return { id: chunk.readDoubleLE(at + 1), revision: chunk.readDoubleLE(at + 9), alias: String(chunk.readBigInt64LE(at + 17)) };
}

function copyValue(bytes: Buffer): StoredValue {
  const isText = isUtf8(bytes);
  return isText && bytes.length <= MAX_COPIED_BYTES ? bytes.toString() : new ValueBytes(Buffer.from(bytes), isText);
}
