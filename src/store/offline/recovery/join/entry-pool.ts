/**
 * One copy of each intact entry that the disks have after a snapshot, and what proves their order.
 * An index and a term identify an entry and all entries before it (Raft §5.3). A leader's entries
 * have no gaps, so only the first entry of a term needs a proof of its predecessor. Consecutive
 * indexes with rising terms are no such proof, since a hole can hide a truncation.
 */
import { assert } from '../../../../base/assert.ts';
import { asLogIndex, asTerm, type LogIndex, type Term } from '../../../../base/brand.ts';
import type { LogEntry, LogEntryId } from '../../../../protocol/raft/log-entry.ts';
import { PackedEntries } from '../../../raft/log/packed-entries.ts';
import { appendRecordTo, unseededBodyChecksum } from '../../../storage/wal/record.ts';
import type { IntactRecord, SalvagedEntry } from '../../salvage.ts';

interface KnownTerm {
  /** The lowest index at which any disk shows this term. */
  lowest: LogIndex;
  /** The entry after which the term began, if a disk proves that. */
  predecessor: LogEntryId | null;
  /**
   * Where each intact entry is packed, by its distance from the base. The base itself is kept only
   * to compare its copies.
   */
  readonly positions: Map<number, number>;
}

export class EntryPool {
  /** The last entry of the snapshot. */
  readonly base: LogEntryId;
  /**
   * An index at which two disks have the same term, but different entries or predecessors. No
   * single history has that.
   */
  conflictAt: LogIndex | null = null;
  readonly #terms = new Map<Term, KnownTerm>();
  readonly #packed = new PackedEntries();
  readonly #checksums: number[] = [];

  constructor(base: LogEntryId) {
    this.base = base;
    this.#noteTerm(base);
  }

  add(entry: SalvagedEntry): void {
    const { index, term, termBefore, record } = entry;
    const known = this.#noteTerm(entry);
    if (index === this.base.index && record !== null) this.#keep(known, index, record);
    if (index <= this.base.index) return;
    const before = index === 1 ? asTerm(0) : termBefore;
    if (before !== undefined && before !== term) {
      this.#notePredecessor(known, { index: asLogIndex(index - 1), term: before });
    }
    if (record !== null) this.#keep(known, index, record);
  }

  /**
   * Follows the proved links from `end` back to the index of the base. Returns the first entry of
   * each term from that index on, or null if a link is missing. A log that is committed up to the
   * index of the base contains the base, which proves that link.
   */
  traceBack(end: LogEntryId, commitIndex: number): readonly LogEntryId[] | null {
    const terms: LogEntryId[] = [];
    let { index, term } = end;
    while (index >= this.base.index) {
      const known = this.#terms.get(term);
      assert(known !== undefined, 'the term of each end and predecessor is known');
      if (known.lowest <= this.base.index) {
        return [{ index: this.base.index, term }, ...terms.reverse()];
      }
      const predecessor = known.predecessor ?? (commitIndex >= this.base.index ? this.base : null);
      if (predecessor?.index !== known.lowest - 1) return null;
      terms.push({ index: known.lowest, term });
      ({ index, term } = predecessor);
    }

    return null;
  }

  has(id: LogEntryId): boolean {
    return this.#positionOf(id) !== undefined;
  }

  get(id: LogEntryId): LogEntry {
    const position = this.#positionOf(id);
    assert(position !== undefined, 'a joined log has no hole', () => id);
    return this.#packed.get(position, id.index);
  }

  /** Counts the intact entries that were created after `last`. */
  countNewerThan(last: LogEntryId): number {
    let count = 0;
    for (const [term, { positions }] of this.#terms) {
      if (term > last.term) count += positions.size - Number(positions.has(0));
    }
    for (const distance of this.#terms.get(last.term)?.positions.keys() ?? []) {
      if (this.base.index + distance > last.index) count += 1;
    }
    return count;
  }

  #positionOf({ index, term }: LogEntryId): number | undefined {
    return this.#terms.get(term)?.positions.get(index - this.base.index);
  }

  #noteTerm({ index, term }: LogEntryId): KnownTerm {
    const known = this.#terms.get(term) ?? {
      lowest: index,
      predecessor: null,
      positions: new Map(),
    };
    this.#terms.set(term, known);
    if (index < known.lowest) known.lowest = index;
    if (known.predecessor !== null && index <= known.predecessor.index) this.conflictAt ??= index;
    return known;
  }

  #notePredecessor(known: KnownTerm, predecessor: LogEntryId): void {
    known.predecessor ??= predecessor;
    const agrees =
      known.predecessor.term === predecessor.term && known.lowest === predecessor.index + 1;
    if (!agrees) this.conflictAt ??= predecessor.index;
    this.#noteTerm(predecessor);
  }

  #keep(
    { positions }: KnownTerm,
    index: LogIndex,
    { source, at, header, time }: IntactRecord,
  ): void {
    const checksum = unseededBodyChecksum(source.bytes, at, header);
    const position = positions.get(index - this.base.index);
    if (position === undefined) {
      positions.set(index - this.base.index, this.#packed.length);
      this.#checksums.push(checksum);
      appendRecordTo(source, at, header, time, this.#packed, true);
    } else if (this.#checksums[position] !== checksum) {
      this.conflictAt ??= index;
    }
  }
}
