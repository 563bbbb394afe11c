/**
 * History of the newest key changes, each with the version that it replaced. It is used to read the
 * store at an older revision, to list the versions of a key, and to send watchers the changes they
 * missed. A revision is dropped with all its changes. The limits count only the changes themselves,
 * so the same log gives the same history. It is stored beside each snapshot (history-records.ts).
 *
 * Watches may hold revisions that are compacted for reads. So they get even a revision that is
 * larger than the whole history.
 *
 * This class decides which revisions are kept and may be read. `RevisionRing` stores them, and
 * `WrittenValues` finds what they have written.
 */

import { assert } from '../../base/assert.ts';
import { asRevision, type Revision } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import type { KeyChangeOrigin, RevisionHistoryLimits } from '../../protocol/keys/history.ts';
import { singleKeyRange } from '../../protocol/keys/key-order.ts';
import type { KeyRangeBounds } from '../../protocol/keys/key-range.ts';
import type { KeyChange } from './change.ts';
import { DeletedRanges } from './deleted-ranges.ts';
import { KeyLifetimes } from './key-lifetimes.ts';
import type { PackedChange } from './memory/packed-changes.ts';
import {
  lengthOfPacked,
  type PackedValueMetadata,
  type PackedVersion,
} from './memory/packed-key-value.ts';
import { RevisionRing } from './memory/revision-ring.ts';
import { PastVersions } from './past-versions.ts';
import { RevisionIndex } from './revision-index.ts';
import { type PresentKeys, WrittenValues } from './written-values.ts';

export type { KeyChange } from './change.ts';

const HISTORY_LIMITS: RevisionHistoryLimits = {
  changes: LIMITS.historyChanges,
  units: LIMITS.historyUnits,
};

export type ReadonlyRevisionHistory = Omit<
  KvHistory,
  | 'add'
  | 'addEmptyFirst'
  | 'attach'
  | 'beginRevision'
  | 'compact'
  | 'deletionOf'
  | 'endRevision'
  | 'hidePrevious'
  | 'limit'
  | 'restore'
>;

/**
 * One compaction or write frees this many revisions, so that neither takes long. Later writes free
 * the rest.
 */
const FORGOTTEN_AT_ONCE = 1_024;

/**
 * A hold ends once this much is written during it, in UTF-16 units. Replaced values do not count:
 * they were in memory before.
 */
export const MAX_HELD_UNITS = 2 * LIMITS.historyUnits;
const UNITS_PER_HELD_CHANGE = 256;

export class KvHistory {
  /** Covers the deletions up to `compactedBelow`. */
  readonly deletedRanges: DeletedRanges;
  readonly versions: PastVersions;
  readonly #ring: RevisionRing;
  readonly #index: RevisionIndex;
  readonly #lifetimes: KeyLifetimes;
  readonly #written: WrittenValues;
  #limits = HISTORY_LIMITS;
  #maxBytes = Number.POSITIVE_INFINITY;
  /**
   * Revision up to which the history is compacted. Some of these changes may still be in memory.
   */
  #compacted: Revision;
  /**
   * The changes after this revision count toward the limits. Earlier ones are in memory only for a
   * hold.
   */
  #floor: Revision;
  /** Whether revision 1 has no changes, so that a history that begins with it is complete. */
  #isFirstEmpty = false;
  /** The revision to which a user has compacted; 0 for none. */
  #userRevision = 0;
  #units = 0;
  #bytes = 0;
  #changes = 0;
  #hold = Number.POSITIVE_INFINITY;
  #heldUnits = 0;
  /**
   * How much more the unfinished revision may take, in UTF-16 units. Below 0, its changes are left
   * out.
   */
  #roomUnits = Number.POSITIVE_INFINITY;
  /**
   * The ranges of each unbounded delete, by revision. Noting its keys one by one would take too
   * long for one turn.
   */
  readonly #largeDeletes = new Map<number, readonly KeyRangeBounds[]>();

  /** Creates an empty history of key changes. `from` is the store's revision at which it begins. */
  constructor(from: Revision, deletedRanges: DeletedRanges = new DeletedRanges(from)) {
    this.deletedRanges = deletedRanges;
    this.#ring = new RevisionRing(from);
    this.#index = new RevisionIndex(this.#ring, (at) => this.countOf(at));
    this.#lifetimes = new KeyLifetimes(this.#ring);
    this.#written = new WrittenValues(this.#ring, this.#index, this.#lifetimes);
    this.versions = new PastVersions(this, this.#ring, this.#index);
    this.#floor = from;
    this.#compacted = from;
  }

  /**
   * The oldest revision at which the store can be read, because the history has all changes since
   * then.
   */
  get compactedBelow(): Revision {
    return this.#floor > this.#compacted && !(this.#isFirstEmpty && this.#floor === 1)
      ? this.#floor
      : this.#compacted;
  }

  /**
   * The changes after this revision can be listed. It is below `compactedBelow` only during a hold.
   */
  get heldAfter(): number {
    const base = this.#isFirstEmpty && this.#ring.base === 1 ? 0 : this.#ring.base;
    return Math.max(base, Math.min(this.#hold, this.compactedBelow));
  }

  /**
   * Keeps the changes after `revision` in memory, up to MAX_HELD_UNITS. Replaces the last hold;
   * null ends it.
   */
  hold(revision: number | null): void {
    this.#hold = revision ?? Number.POSITIVE_INFINITY;
    this.#release();
  }

  get newest(): Revision {
    return this.#ring.newest;
  }

  /** Total size of the key changes in the history, in UTF-16 units. */
  get units(): number {
    return this.#units;
  }

  /** An estimate of the memory. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Number of key changes in revision `at`; 0 if the revision is compacted or in the future. */
  countOf(at: number): number {
    return at <= this.#ring.base || at <= this.heldAfter || at > this.newest
      ? 0
      : this.#ring.countOf(at);
  }

  /**
   * Returns one key change of revision `at`. `which` is its index, below `countOf(at)`. With
   * `keysOnly`, values may be empty.
   */
  changeOf(at: number, which: number, keysOnly = false): KeyChange {
    return keysOnly ? this.#ring.undoOf(at, which, true) : this.#written.changeOf(at, which);
  }

  packedChangeOf(at: number, which: number): PackedChange {
    return this.#ring.changes.packedAt(this.#ring.placeOf(at) + which);
  }

  /**
   * Returns the key changes of revision `at`, in order; empty if the revision is compacted or in
   * the future.
   */
  changesOf(at: number): readonly KeyChange[] {
    return Array.from({ length: this.countOf(at) }, (_, which) => this.changeOf(at, which));
  }

  /** Iterates over the key changes, the newest first. Their values may be empty. */
  *recentChanges(): IterableIterator<KeyChange> {
    for (let at: number = this.newest; at > this.compactedBelow; at -= 1) {
      for (let which = this.countOf(at) - 1; which >= 0; which -= 1) {
        yield this.changeOf(at, which, true);
      }
    }
  }

  keysOf(at: number): readonly string[] {
    return this.#index.keysOf(at);
  }

  select(at: number, range: KeyRangeBounds): readonly number[] {
    return this.#index.select(at, range);
  }

  get lifetimes(): Pick<KeyLifetimes, 'keysSince' | 'deletedSince'> {
    return this.#lifetimes;
  }

  /** Names the store that has the present values. */
  attach(present: PresentKeys): void {
    this.#written.present = present;
  }

  /**
   * Returns the revision that deleted `key`, if the deletion is the key's newest change and still
   * in the history; else null.
   */
  deletionOf(key: string): Revision | null {
    const revision = this.#lifetimes.deletionOf(key);
    return revision === null || revision <= this.compactedBelow ? null : revision;
  }

  /**
   * Announces a revision with this many changes. Only an unbounded delete can be too large for the
   * history, which then begins after it.
   */
  beginRevision(changes: number): void {
    if (changes <= LIMITS.changesPerRevision) return;
    this.#roomUnits = Math.max(this.#limits.units, HISTORY_LIMITS.units);
    if (changes > Math.max(this.#limits.changes, HISTORY_LIMITS.changes)) this.#dropAll();
  }

  /** Adds a change of the next revision, before the store makes it. See `OnKeyChange`. */
  add(
    key: string,
    previous: PackedVersion | null,
    written: PackedValueMetadata | null,
    length: number,
    origin: KeyChangeOrigin,
  ): void {
    if (this.#roomUnits < 0) return;
    const writtenUnits = written === null ? 0 : key.length + length;
    const units = writtenUnits + (previous === null ? 0 : key.length + lengthOfPacked(previous));
    this.#roomUnits -= units;
    if (this.#roomUnits < 0) {
      this.#dropAll();
      return;
    }

    // A watch may hold the changes before a compacted deletion, so the chain must lead to that too.
    const deletedAt = previous === null ? this.#lifetimes.deletionOf(key) : null;
    this.#ring.changes.push({ key, previous, written, origin, deletedAt, units });
    this.#heldUnits += UNITS_PER_HELD_CHANGE + writtenUnits;

    const revision = asRevision(this.newest + 1);
    if (written === null) this.#lifetimes.deleted(key, revision);
    else if (previous === null) this.#lifetimes.created(key, revision);
  }

  /**
   * Completes the next revision, which has deleted keys only within `deleted`. Drops the oldest ones
   * as the limits require, even the new one if it alone is too large.
   */
  endRevision(deleted: readonly KeyRangeBounds[]): void {
    const hasFitted = this.#roomUnits >= 0;
    this.#roomUnits = Number.POSITIVE_INFINITY;
    if (!hasFitted) {
      this.#ring.skip();
      this.#floor = this.newest;
      this.#lifetimes.compact(this.newest);
      for (const range of deleted) this.deletedRanges.add(range, this.newest);
      return;
    }

    if (this.#completeRevision() > LIMITS.changesPerRevision) {
      this.#largeDeletes.set(this.newest, deleted);
    }
    this.#applyLimits();
    this.#pruneCompacted();
  }

  /**
   * Adds a change of the next revision from a history file, whatever the limits are. It must
   * precede all calls of `add`.
   */
  restore(change: PackedChange, hasMore: boolean): void {
    this.#ring.changes.pushPacked(change);
    if (hasMore) return;
    this.#completeRevision();
    this.#lifetimes.restored(this.newest);
  }

  /** Replaces the limits, and drops the oldest revisions that exceed them. */
  limit(
    limits: RevisionHistoryLimits = HISTORY_LIMITS,
    maxBytes: number = Number.POSITIVE_INFINITY,
  ): void {
    this.#maxBytes = maxBytes;
    this.#limits = limits;
    this.#applyLimits();
    this.#release();
  }

  /** Adds revision 1 without changes to a history that begins at revision 0. */
  addEmptyFirst(): void {
    assert(this.newest === 0, 'only the first revision is empty', () => this.newest);
    this.#isFirstEmpty = true;
    this.#ring.skip();
    this.#floor = this.newest;
  }

  /**
   * A user's compaction keeps the changes of its own revision, so that a watch may begin with them.
   * No reader may get the values that they replaced.
   */
  hidePrevious(at: Revision): void {
    this.#userRevision = at;
  }

  hidesPrevious(at: number): boolean {
    return at === this.#userRevision;
  }

  /**
   * Compacts the history up to and including revision `at`: these changes can no longer be read.
   */
  compact(at: Revision): void {
    this.deletedRanges.compact(at);
    if (at <= this.#compacted) return;
    assert(at <= this.newest, 'compaction does not pass the newest revision', () => [
      at,
      this.newest,
    ]);
    this.#compacted = at;
    this.#pruneCompacted();
  }

  /** Returns the number of the revision's changes. */
  #completeRevision(): number {
    this.#ring.endRevision();
    return this.#count(this.newest, 1);
  }

  /** Adds revision `at` to the totals, or with -1 takes it out. Returns the number of its changes. */
  #count(at: Revision, sign: 1 | -1): number {
    const { changes } = this.#ring;
    const first = this.#ring.placeOf(at);
    const end = this.#ring.placeOf(at + 1);
    for (let place = first; place < end; place += 1) {
      this.#units += sign * changes.unitsAt(place);
      this.#bytes += sign * changes.bytesAt(place);
    }
    this.#changes += sign * (end - first);
    return end - first;
  }

  #applyLimits(): void {
    const { changes, units } = this.#limits;
    while (this.#floor < this.newest - 1 && this.#changes > changes) this.#raiseFloor();
    while (this.#units > units || this.#bytes > this.#maxBytes) this.#raiseFloor();
  }

  /**
   * The unfinished revision replaces values that earlier changes need, and will not keep them. So
   * those changes go first, even if a watch holds them.
   */
  #dropAll(): void {
    const next = asRevision(this.newest + 1);
    this.#roomUnits = -1;
    while (this.#floor < this.newest) this.#raiseFloor();
    while (this.#ring.base < this.newest) this.#pruneOldest();
    this.#ring.dropChangesOf(next, this.#lifetimes.dropDeletion);
    this.#index.drop(next);
  }

  #pruneCompacted(): void {
    const end = Math.min(this.#compacted, this.#floor + FORGOTTEN_AT_ONCE);
    while (this.#floor < end) this.#raiseFloor();
    this.#release();
  }

  /**
   * Takes the oldest revision out of the readable history. `#release` frees its memory, unless a
   * watch holds it.
   */
  #raiseFloor(): void {
    const at = asRevision(this.#floor + 1);
    this.#noteDeletedRanges(at, this.#count(at, -1));
    this.#floor = at;
    this.#lifetimes.compact(at);
  }

  #noteDeletedRanges(at: Revision, count: number): void {
    const ranges = count > LIMITS.changesPerRevision ? this.#largeDeletes.get(at) : undefined;
    if (ranges !== undefined) {
      this.#largeDeletes.delete(at);
      for (const range of ranges) this.deletedRanges.add(range, at);
      return;
    }
    for (let which = 0; which < count; which += 1) {
      if (this.#ring.effectOf(at, which) === 'deleted') {
        this.deletedRanges.add(singleKeyRange(this.#ring.keyOf(at, which)), at);
      }
    }
  }

  #release(): void {
    const end = this.#heldUnits > MAX_HELD_UNITS ? this.#floor : Math.min(this.#floor, this.#hold);
    while (this.#ring.base < end) this.#pruneOldest();
    if (this.#ring.base === this.#floor) this.#heldUnits = 0;
  }

  #pruneOldest(): void {
    this.#ring.dropOldest(this.#lifetimes.dropDeletion);
    this.#index.drop(this.#ring.base);
    this.#written.forget();
  }
}
