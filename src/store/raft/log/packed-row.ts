/**
 * Log entries that a starting node has read from disk. They are packed as bytes immediately,
 * without an object for each.
 */
import { assert } from '../../../base/assert.ts';
import { asLogIndex, type LogIndex } from '../../../base/brand.ts';
import type { LogEntry, LogEntryId } from '../../../protocol/raft/log-entry.ts';
import type { PackedEntries } from './packed-entries.ts';

/**
 * Log entries in the order of their indexes, without a gap, to be read one by one; an array of them
 * also qualifies.
 */
export interface LogEntrySequence extends Iterable<LogEntry> {
  readonly length: number;
}

/** Packed log entries as a sequence that begins after index `before`. */
export class PackedRow implements LogEntrySequence {
  readonly packed: PackedEntries;
  readonly before: LogIndex;

  constructor(packed: PackedEntries, before: LogIndex) {
    this.packed = packed;
    this.before = before;
  }

  get length(): number {
    return this.packed.length;
  }

  *[Symbol.iterator](): IterableIterator<LogEntry> {
    for (let position = 0; position < this.length; position += 1) yield this.#entry(position);
  }

  /** Iterates over the entries that change the member configuration, of which there are few. */
  *configurations(): IterableIterator<LogEntry> {
    for (let position = 0; position < this.length; position += 1) {
      if (this.packed.kindAt(position) === 'config') yield this.#entry(position);
    }
  }

  /** Returns the entries after the first `count`, and the id of the last removed entry. */
  without(count: number): { readonly entries: PackedRow; readonly offset: LogEntryId } {
    const index = asLogIndex(this.before + count);
    const offset = { index, term: this.packed.termAt(count - 1) };
    this.packed.drop(count);
    return { entries: new PackedRow(this.packed, index), offset };
  }

  /**
   * Checks that the recovered log follows the entry `offset` without a gap, and that its terms
   * never decrease.
   */
  check(offset: LogEntryId): void {
    assert(this.before === offset.index, 'the recovered log has no gap', () => [
      offset,
      this.before,
    ]);

    let previous = offset.term;
    for (let position = 0; position < this.length; position += 1) {
      const at = this.packed.termAt(position);
      assert(at >= previous, 'terms in the recovered log never fall', () => [
        previous,
        this.before + 1 + position,
      ]);
      previous = at;
    }
  }

  #entry(position: number): LogEntry {
    return this.packed.get(position, asLogIndex(this.before + 1 + position));
  }
}
