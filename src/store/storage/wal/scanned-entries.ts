/** The log entries that a scan has read so far, packed, and the entry before the first of them. */
import { asLogIndex, type LogIndex } from '../../../base/brand.ts';
import type { LogEntry, LogEntryId } from '../../../protocol/raft/log-entry.ts';
import { BEFORE_FIRST_LOG_ENTRY } from '../../raft/log/log.ts';
import { PackedEntries } from '../../raft/log/packed-entries.ts';
import { PackedRow } from '../../raft/log/packed-row.ts';

export class ScannedEntries {
  readonly packed = new PackedEntries();
  /**
   * Index and term of the entry before the first kept log entry. A snapshot replaces all entries up
   * to it.
   */
  offset: LogEntryId = BEFORE_FIRST_LOG_ENTRY;

  get length(): number {
    return this.packed.length;
  }

  get last(): LogEntryId {
    return lastPackedLogEntryId(this.packed, this.offset);
  }

  get row(): PackedRow {
    return new PackedRow(this.packed, this.offset.index);
  }

  beginAfter(offset: LogEntryId): void {
    this.offset = offset;
    this.packed.cut(0);
  }

  /** Returns the term of the log entry before `index`; 0 where it is not known. */
  termBefore(index: number): number {
    const before = index - this.offset.index - 2;
    if (before >= 0) return this.packed.termAt(before);
    return before === -1 ? this.offset.term : 0;
  }

  cut(count: number): void {
    this.packed.cut(count);
  }

  /** Returns copies of the log entries from position `position` on. */
  from(position: number): readonly LogEntry[] {
    const index = (at: number): LogIndex => asLogIndex(this.offset.index + 1 + at);
    return Array.from({ length: this.length - position }, (_, i) =>
      this.packed.get(position + i, index(position + i)),
    );
  }

  /** Removes the log entries before `index`, which a snapshot replaces. */
  forgetBefore(index: number): void {
    const count = Math.min(this.length, index - this.offset.index - 1);
    if (count <= 0) return;
    this.offset = {
      index: asLogIndex(this.offset.index + count),
      term: this.packed.termAt(count - 1),
    };
    this.packed.drop(count);
  }
}

/** Returns index and term of the last log entry, or of the entry before the log if it is empty. */
export function lastPackedLogEntryId(packed: PackedEntries, offset: LogEntryId): LogEntryId {
  const { length } = packed;
  return length === 0
    ? offset
    : { index: asLogIndex(offset.index + length), term: packed.termAt(length - 1) };
}
