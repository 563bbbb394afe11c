/**
 * The replicated log in memory (Raft §5.3). It knows positions and terms, but no roles, disks or
 * peers. Its older entries, which are many and rarely read, can be packed as bytes.
 */

import { assert } from '../../../base/assert.ts';
import {
  asLogIndex,
  asTerm,
  asWallClockTime,
  type LogIndex,
  logIndexBefore,
  type Term,
  type WallClockTime,
} from '../../../base/brand.ts';
import { ExtraCounts } from '../../../base/extra-counts.ts';
import { LIMITS } from '../../../base/limits.ts';
import { bisect } from '../../../base/numbers.ts';
import type { LogEntry, LogEntryId } from '../../../protocol/raft/log-entry.ts';
import { PackedEntries } from './packed-entries.ts';
import { type LogEntrySequence, PackedRow } from './packed-row.ts';

/** The position before the first log entry, which is part of every log. */
export const BEFORE_FIRST_LOG_ENTRY: LogEntryId = { index: asLogIndex(0), term: asTerm(0) };

/**
 * Whether a log that ends in `one` is at least as up to date as one that ends in `other` (Raft
 * §5.4.1).
 */
export function isLogAtLeastAsUpToDate(one: LogEntryId, other: LogEntryId): boolean {
  return one.term > other.term || (one.term === other.term && one.index >= other.index);
}

/** Returns how many writes the data of an entry has, which is at least 1. */
export type CountWrites = (data: string) => number;

export class RaftLog {
  /**
   * The older entries of the log, which follow `#offset`, packed as bytes. `#entries` has the newer
   * ones.
   */
  readonly #packed: PackedEntries;
  #entries: LogEntry[];
  /**
   * The last entry that was compacted from the log; BEFORE_FIRST_LOG_ENTRY before the first
   * compaction.
   */
  #offset: LogEntryId;
  #offsetTime: WallClockTime;
  readonly #countWrites: CountWrites;
  readonly #extraWrites = new ExtraCounts();

  /**
   * Creates the log from recovered entries. They must be contiguous after `offset`, with terms that
   * never decrease; anything else is a defect of the storage. `offsetTime` is the time of the entry
   * at `offset`, or of a later one. The log takes over a packed sequence without a copy, so the
   * caller must not use it afterwards.
   */
  constructor(
    entries: LogEntrySequence,
    offset: LogEntryId = BEFORE_FIRST_LOG_ENTRY,
    offsetTime: WallClockTime = asWallClockTime(0),
    countWrites: CountWrites = () => 1,
  ) {
    const isPacked = entries instanceof PackedRow;
    this.#packed = isPacked ? entries.packed : new PackedEntries();
    this.#entries = isPacked ? [] : [...entries];
    this.#offset = offset;
    this.#offsetTime = offsetTime;
    this.#countWrites = countWrites;

    if (isPacked) entries.check(offset);
    let previous = this.#offset;
    for (const entry of this.#entries) {
      assert(entry.index === previous.index + 1, 'the recovered log has no gap', () => [
        previous,
        entry.index,
      ]);
      assert(entry.term >= previous.term, 'terms in the recovered log never fall', () => [
        previous,
        entry.term,
      ]);
      previous = entry;
    }

    for (let index = offset.index + 1; index <= this.lastIndex; index += 1) {
      this.#extraWrites.add(index, countWrites(this.entry(asLogIndex(index))?.data ?? ''));
    }
  }

  /** The last entry that was compacted from the log. Its term is still known. */
  get offset(): LogEntryId {
    return this.#offset;
  }

  get last(): LogEntryId {
    return this.#entries.at(-1) ?? this.entry(this.lastIndex) ?? this.#offset;
  }

  get lastIndex(): LogIndex {
    return asLogIndex(this.#packedTo + this.#entries.length);
  }

  /** An estimate of the memory that the entries take. */
  get bytes(): number {
    return this.#entries.reduce((sum, { data }) => sum + data.length, this.#packed.bytes);
  }

  /**
   * The time stored in the last log entry. A leader gives new entries at least this time, so that
   * times never decrease.
   */
  get lastTime(): WallClockTime {
    return (this.#entries.at(-1) ?? this.entry(this.lastIndex))?.time ?? this.#offsetTime;
  }

  /** The term of the log entry at `index`; null if it is compacted or beyond the end. */
  termAt(index: LogIndex): Term | null {
    if (index === this.#offset.index) return this.#offset.term;
    return this.#isPacked(index)
      ? this.#packed.termAt(this.#offsetOf(index))
      : (this.entry(index)?.term ?? null);
  }

  entry(index: LogIndex): LogEntry | null {
    if (this.#isPacked(index)) return this.#packed.get(this.#offsetOf(index), index);
    return this.#entries[index - this.#packedTo - 1] ?? null;
  }

  /**
   * Size of the log entry at `index`: UTF-16 units of its data; null if it is compacted or beyond
   * the end.
   */
  unitsAt(index: LogIndex): number | null {
    return this.#isPacked(index)
      ? this.#packed.unitsAt(this.#offsetOf(index))
      : (this.entry(index)?.data.length ?? null);
  }

  holds(id: LogEntryId): boolean {
    return this.termAt(id.index) === id.term;
  }

  /**
   * Whether this log has the leader's entry `id`. A compacted entry was committed, so every later
   * leader has the same one.
   */
  agreesWith(id: LogEntryId): boolean {
    return id.index < this.#offset.index || this.holds(id);
  }

  /**
   * Whether a log that ends in `other` is at least as up to date as this node's log (Raft §5.4.1).
   */
  isCovered(other: LogEntryId): boolean {
    return isLogAtLeastAsUpToDate(other, this.last);
  }

  /**
   * Copies up to `count` log entries from index `from` on. Later truncation does not change the
   * copy.
   */
  slice(from: LogIndex, count: number): readonly LogEntry[] {
    const first = Math.max(from, this.#offset.index + 1);
    const end = Math.max(first, from + Math.max(0, count));
    if (first > this.#packedTo) {
      return this.#entries.slice(first - this.#packedTo - 1, end - this.#packedTo - 1);
    }

    const entries: LogEntry[] = [];
    for (let at = first; at < Math.min(end, this.lastIndex + 1); at += 1) {
      const entry = this.entry(asLogIndex(at));
      if (entry !== null) entries.push(entry);
    }
    return entries;
  }

  /**
   * Returns the entries for one message: at most `count`, with at most `bytes` UTF-16 units of
   * data, but always at least one.
   */
  batch(
    from: LogIndex,
    count: number,
    bytes: number,
  ): { readonly entries: readonly LogEntry[]; readonly bytes: number } {
    const limit = Math.min(this.lastIndex + 1, from + count);
    let end: number = from;
    let total = 0;
    while (end < limit) {
      const size = this.unitsAt(asLogIndex(end)) ?? 0;
      if (end > from && total + size > bytes) break;
      total += size;
      end += 1;
    }
    return { entries: this.slice(from, end - from), bytes: total };
  }

  append(entry: LogEntry): void {
    const { index, term: lastTerm } = this.last;
    assert(entry.index === index + 1, 'entries are appended without a gap', () => [
      index,
      entry.index,
    ]);
    assert(entry.term >= lastTerm, 'terms in a log never fall', () => [lastTerm, entry.term]);
    this.#entries.push(entry);
    this.#extraWrites.add(entry.index, this.#countWrites(entry.data));
  }

  /** Removes the log entries from index `from` on, and returns them. */
  truncate(from: LogIndex): readonly LogEntry[] {
    assert(from > this.#offset.index, 'what was compacted is never truncated', () => [
      this.#offset,
      from,
    ]);

    const dropped = this.slice(from, this.lastIndex + 1 - from);
    this.#entries.length = Math.min(this.#entries.length, Math.max(0, from - this.#packedTo - 1));
    this.#extraWrites.removeFrom(from);
    this.#packed.cut(from - this.#offset.index - 1);
    return dropped;
  }

  /**
   * Packs older log entries up to `upTo` as bytes, except those with the newest `loose` writes. It
   * waits until there are enough of them to be worth it, so each call has little to do.
   */
  pack(upTo: LogIndex, loose: number): void {
    const from = this.#packedTo;
    if (upTo <= from || this.writesAfter(from, upTo) - loose <= loose >>> 2) return;
    const count = bisect(from, upTo, (index) => this.writesAfter(index, upTo) > loose) - from;
    const { entries } = this.batch(asLogIndex(from + 1), count, LIMITS.logStepBytes);
    for (const entry of this.#entries.splice(0, entries.length)) this.#packed.push(entry);
  }

  /** Removes the log entries up to `upTo`. The term of the last one stays known. */
  compact(upTo: LogIndex): void {
    const last = this.entry(upTo);
    if (last === null) return;

    this.#entries.splice(0, Math.max(0, upTo - this.#packedTo));
    this.#packed.drop(upTo - this.#offset.index);
    this.#extraWrites.removeUpTo(upTo);
    this.#offset = { index: last.index, term: last.term };
    this.#offsetTime = last.time;
  }

  /**
   * Discards all log entries, and restarts the log after `last`, the last entry that a snapshot
   * covers (Raft §7).
   */
  restore(last: LogEntryId, time: WallClockTime): void {
    this.#entries = [];
    this.#packed.drop(this.#packed.length);
    this.#extraWrites.removeFrom(0);
    this.#offset = { index: last.index, term: last.term };
    this.#offsetTime = time;
  }

  /**
   * Returns the position in `entries` of the first one that this log does not have; their number if
   * it has all of them.
   */
  firstNew(entries: readonly LogEntry[]): number {
    const place = entries.findIndex((entry) => !this.agreesWith(entry));
    return place < 0 ? entries.length : place;
  }

  /**
   * Finds the last log position up to `index` whose term is not above `maxTerm`: nothing after it
   * can match a log that has `maxTerm` at `index`. Leader and follower both use it after a failed
   * append, so that one round trip skips whole terms (Raft §5.3, the optimisation at its end).
   * Terms never decrease along the log, so a binary search works. Of the compacted entries, only
   * the last term is known: if even that is above `maxTerm`, the result is one position before it.
   */
  lastUpTo(index: LogIndex, maxTerm: Term): LogEntryId {
    let low = this.#offset.index as number;
    let high = Math.min(index, this.lastIndex) as number;
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      const at = this.termAt(asLogIndex(middle));
      if (at !== null && at <= maxTerm) low = middle;
      else high = middle - 1;
    }

    if (index < this.#offset.index) return { index, term: maxTerm };
    const found = this.termAt(asLogIndex(low)) ?? this.#offset.term;
    return found <= maxTerm
      ? { index: asLogIndex(low), term: found }
      : { index: logIndexBefore(this.#offset.index), term: maxTerm };
  }

  /**
   * Size of the log entries after `index`, up to and including `upTo`: UTF-16 units of their data.
   */
  bytesAfter(index: LogIndex, upTo: LogIndex = this.lastIndex): number {
    let bytes = 0;
    for (let at = upTo; at > index; at = logIndexBefore(at)) bytes += this.unitsAt(at) ?? 0;
    return bytes;
  }

  /**
   * The writes of the entries after `index`, up to and including `upTo`. An entry that is not in
   * this log counts as one.
   */
  writesAfter(index: number, upTo: number = this.lastIndex): number {
    return upTo - index + this.#extraWrites.before(upTo + 1) - this.#extraWrites.before(index + 1);
  }

  /** Index of the last log entry that is packed as bytes, or of `#offset` if none is. */
  get #packedTo(): number {
    return this.#offset.index + this.#packed.length;
  }

  #isPacked(index: LogIndex): boolean {
    return index > this.#offset.index && index <= this.#packedTo;
  }

  #offsetOf(index: LogIndex): number {
    return index - this.#offset.index - 1;
  }
}
