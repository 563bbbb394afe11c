/**
 * History of the newest key changes, each with the version that it replaced. It is used to read the store at an older revision,
 * to list the versions of a key, and to send watchers the changes they missed. A revision is dropped with all its changes. The
 * limits count only the changes themselves, so the same log gives the same history. It is stored beside each snapshot
 * (history-records.ts).
 *
 * Watches may hold revisions that are compacted for reads. So they get even a revision that is larger than the whole history.
 */
import { assert } from '../../base/assert.ts';
import { asRevision, type Revision } from '../../base/brand.ts';
import { historyUnitsFor, LIMITS } from '../../base/limits.ts';
import { countKeyChangeUtf16Units, getChangedKey, type KeyChange, type KeyChangeOrigin } from './change.ts';
import type { KeyValue, StoredKeyValue } from './commands.ts';
import { MultiChangeRevisions } from './memory/multi-change-revisions.ts';
import { type PackedChange, PackedChanges } from './memory/packed-changes.ts';

export type { KeyChange, KeyChangeOrigin } from './change.ts';

import { DeletedRanges } from './deleted-ranges.ts';
import { KeyLog } from './key-log.ts';
import { rankIn, singleKeyRange, sortKeys } from './key-order.ts';
import type { StoredValue } from './memory/value-bytes.ts';
import { isInRange, type KeyRangeBounds } from './range.ts';

/** A version of a key, or its deletion. `origin` is null if the history has dropped the change that wrote this version. */
export type KeyVersion<Value = string> =
  | { readonly type: 'put'; readonly revision: Revision; readonly kv: KeyValue<Value>; readonly origin: KeyChangeOrigin | null }
  | { readonly type: 'delete'; readonly revision: Revision; readonly key: string; readonly origin: KeyChangeOrigin };

export interface RevisionHistoryLimits {
  /** Beyond this many changes, the oldest revisions are dropped. Only the newest revision alone may have more. */
  readonly changes: number;
  /** The same for the UTF-16 units of the keys, the written values and the replaced values. */
  readonly units: number;
  /** The newest changes stay objects. At twice this number, the older ones are packed. Default: LIMITS.looseChanges. */
  readonly loose?: number;
}

export function historyLimitsFor(changes: number): RevisionHistoryLimits {
  return { changes, units: historyUnitsFor(changes) };
}

const HISTORY_LIMITS: RevisionHistoryLimits = { changes: LIMITS.historyChanges, units: LIMITS.historyUnits };

export type ReadonlyRevisionHistory = Omit<
  KvHistory,
  'add' | 'addEmptyFirst' | 'compact' | 'deletionOf' | 'limit' | 'restore' | 'shared' | 'skip'
>;

/** One compaction or write frees this many revisions, so that neither takes long. Later writes free the rest. */
const FORGOTTEN_AT_ONCE = 1_024;

/** One write packs at most this many times `loose` changes. Later writes pack the rest of a large revision. */
const PACKED_PER_LOOSE = 8;
/** Changes that a `ForwardScan` passes for each step back, which costs about as much. */
const SCANNED_PER_STEP = 16;

/** A hold ends once this much is written during it, in UTF-16 units. Replaced values do not count: they were in memory before. */
export const MAX_HELD_UNITS = 2 * LIMITS.historyUnits;
const UNITS_PER_HELD_CHANGE = 256;
/** A revision with more changes keeps the index of its keys once it was needed. */
const MAX_UNINDEXED = 8;

interface RevisionKeys {
  /** The index of each key's change. */
  readonly which: ReadonlyMap<string, number>;
  sorted: readonly string[] | null;
}

/**
 * A pass over the changes after one revision, shared by the keys of a page. It advances while they follow their changes back, and
 * ends those searches early. So a page costs the lesser of the later versions of its keys and all later changes.
 */
interface ForwardScan {
  at: number;
  which: number;
  /** For each scanned key that existed at that revision, the position of its first later change. */
  readonly found: Map<string, readonly [at: number, which: number]>;
}

/** The key changes of one revision as objects: a single change, or an array if there are several. */
type LooseRevision = KeyChange | readonly KeyChange[];

const isSeveral = (loose: LooseRevision): loose is readonly KeyChange[] => Array.isArray(loose);

export class KvHistory {
  /** Covers the deletions up to `compactedBelow`. */
  readonly deletedRanges: DeletedRanges;
  #limits = HISTORY_LIMITS;
  /** The older changes, as bytes. `#loose` has the newer ones as objects, with one element for each revision. */
  readonly #packed = new PackedChanges();
  readonly #loose: LooseRevision[] = [];
  #looseChanges = 0;
  /** Changes of the oldest loose revision that are at the end of `#packed` already. They are read from there once all are. */
  #partlyPacked = 0;
  /** Those packed revisions of the history that have more than one key change. */
  readonly #packedMulti = new MultiChangeRevisions();
  /** The history has all key changes after this revision in memory. */
  #base: Revision;
  /** Revision up to which the history is compacted. Some of these changes may still be in memory. */
  #compacted: Revision;
  /** The changes after this revision count toward the limits. Those from `#base` up to it are in memory only for a hold. */
  #floor: Revision;
  #newest: Revision;
  /** Whether revision 1 has no changes, so that a history that begins with it is complete. */
  #isFirstEmpty = false;
  #units = 0;
  #changes = 0;
  #hold = Number.POSITIVE_INFINITY;
  #heldUnits = 0;
  readonly #created = new KeyLog();
  /** `#created` lacks the keys up to this revision. Restored ones are listed when a read needs them, which shortens a start. */
  #unlistedTo = 0;
  readonly #deleted = new KeyLog();
  /** The ranges of each unbounded delete, by revision. Noting its keys one by one would take too long for one turn. */
  readonly #largeDeletes = new Map<number, readonly KeyRangeBounds[]>();
  readonly #indexes = new Map<number, RevisionKeys>();
  /** Keys whose newest change is a deletion that is still in the history, with the revision of the deletion. */
  readonly #deletions = new Map<string, Revision>();

  /** Creates an empty history of key changes. `from` is the store's revision at which it begins. */
  constructor(from: Revision, deletedRanges: DeletedRanges = new DeletedRanges(from)) {
    this.deletedRanges = deletedRanges;
    this.#base = from;
    this.#floor = from;
    this.#compacted = from;
    this.#newest = from;
  }

  /** The oldest revision at which the store can be read, because the history has all changes since then. */
  get compactedBelow(): Revision {
    return this.#floor > this.#compacted && !(this.#isFirstEmpty && this.#floor === 1) ? this.#floor : this.#compacted;
  }

  /** The changes after this revision can be listed. It is below `compactedBelow` only during a hold. */
  get heldAfter(): number {
    const base = this.#isFirstEmpty && this.#base === 1 ? 0 : this.#base;
    return Math.max(base, Math.min(this.#hold, this.compactedBelow));
  }

  /** Keeps the changes after `revision` in memory, up to MAX_HELD_UNITS. Replaces the last hold; null ends it. */
  hold(revision: number | null): void {
    this.#hold = revision ?? Number.POSITIVE_INFINITY;
    this.#release();
  }

  get newest(): Revision {
    return this.#newest;
  }

  /** Total size of the key changes in the history, in UTF-16 units. */
  get units(): number {
    return this.#units;
  }

  /** Number of key changes in revision `at`; 0 if the revision is compacted or in the future. */
  countOf(at: number): number {
    return at <= this.#base || at <= this.heldAfter || at > this.#newest ? 0 : this.#countOf(at);
  }

  #countOf(at: number): number {
    const loose = this.#looseAt(at);
    if (loose === undefined) return this.#packedPlaceOf(at + 1) - this.#packedPlaceOf(at);
    return isSeveral(loose) ? loose.length : 1;
  }

  /** Returns one key change of revision `at`. `which` is its index, from 0 and below `countOf(at)`. With `keysOnly` values may be empty. */
  changeOf(at: number, which: number, keysOnly = false): KeyChange {
    const loose = this.#looseAt(at);
    const change = loose === undefined || isSeveral(loose) ? loose?.[which] : loose;
    return change ?? this.#packed.get(this.#packedPlaceOf(at) + which, asRevision(at), keysOnly);
  }

  /** Like `changeOf`, in packed form. The result is valid until the history changes. */
  packedChangeOf(at: number, which: number): PackedChange {
    if (this.#looseAt(at) === undefined) return this.#packed.packedAt(this.#packedPlaceOf(at) + which);
    const packed = new PackedChanges();
    packed.push(this.changeOf(at, which));
    return packed.packedAt(0);
  }

  /** Returns the key changes of revision `at`, in order; empty if the revision is compacted or in the future. */
  changesOf(at: number): readonly KeyChange[] {
    return Array.from({ length: this.countOf(at) }, (_, which) => this.changeOf(at, which));
  }

  /** Iterates over the key changes, the newest first. Their values may be empty. */
  *recentChanges(): IterableIterator<KeyChange> {
    for (let at: number = this.#newest; at > this.compactedBelow; at -= 1) {
      for (let which = this.countOf(at) - 1; which >= 0; which -= 1) yield this.changeOf(at, which, true);
    }
  }

  /** The keys that revision `at` changed, sorted. */
  keysOf(at: number): readonly string[] {
    if (this.countOf(at) === 1) return [this.#keyOf(at, 0)];
    const keys = this.#indexOf(at);
    keys.sorted ??= sortKeys(keys.which.keys());
    return keys.sorted;
  }

  /** The indexes of those changes of revision `at` whose keys are in the range, ascending. */
  select(at: number, range: KeyRangeBounds): readonly number[] {
    if (this.countOf(at) === 1) return isInRange(this.#keyOf(at, 0), range) ? [0] : [];
    const keys = this.keysOf(at);
    const { which } = this.#indexOf(at);
    return keys
      .slice(rankIn(keys, range.start), rankIn(keys, range.end))
      .map((key) => which.get(key) ?? 0)
      .sort((a, b) => a - b);
  }

  /** The keys that were created and deleted after revision `at`, as sorted runs. */
  keysSince(at: Revision): Record<'created' | 'deleted', readonly (readonly string[])[]> {
    if (at < this.#unlistedTo) this.#listCreated(at);
    return { created: this.#created.since(at), deleted: this.deletedSince(at) };
  }

  deletedSince(at: Revision): readonly (readonly string[])[] {
    return this.#deleted.since(at);
  }

  /** The object that a recent change already has for this version, or else `kv`, to avoid a second copy. */
  shared(kv: StoredKeyValue): StoredKeyValue {
    const loose = this.#looseAt(kv.modRevision);
    return loose === undefined || isSeveral(loose) || loose.type !== 'put' ? kv : loose.kv;
  }

  /** Returns the revision that deleted `key`, if the deletion is the key's newest change and still in the history; else null. */
  deletionOf(key: string): Revision | null {
    const revision = this.#deletions.get(key) ?? null;
    return revision === null || revision <= this.compactedBelow ? null : revision;
  }

  /** Adds the next revision. Drops the oldest ones as the limits require, even the new one if it alone is too large. */
  add(changes: readonly KeyChange[], deleted?: readonly KeyRangeBounds[]): void {
    const [first] = changes;
    assert(first?.revision === this.#newest + 1, 'every revision has changes', () => [this.#newest, first?.revision]);
    const most = Math.max(1, this.#limits.changes);
    while (this.#floor < this.#newest && this.#changes + changes.length > most) this.#raiseFloor();
    // A revision with a single key change is stored without an array: with the array, each put would take a twentieth more time.
    this.#loose.push(changes.length === 1 ? first : changes);
    this.#looseChanges += changes.length;
    this.#newest = first.revision;
    if (deleted !== undefined && changes.length > LIMITS.changesPerRevision) this.#largeDeletes.set(first.revision, deleted);
    for (const change of changes) this.#count(change);
    while (this.#units > this.#limits.units) this.#raiseFloor();
    if (this.#floor < this.#newest) for (const change of changes) this.#note(change);
    this.#pruneCompacted();
    const { loose = LIMITS.looseChanges } = this.#limits;
    // Changes that are only held are soon dropped, so they are not packed.
    if (this.#looseChanges > 2 * loose && this.#looseAt(this.#floor) === undefined) this.#packAllBut(loose);
  }

  /** Whether the changes of one revision may be collected for `add`. Only an unbounded delete can be too large for that. */
  hasRoomFor(changes: number, units: number): boolean {
    if (changes <= LIMITS.changesPerRevision) return true;
    return (
      changes <= Math.max(this.#limits.changes, HISTORY_LIMITS.changes) &&
      units <= Math.max(this.#limits.units, HISTORY_LIMITS.units)
    );
  }

  /** Adds the next revision without its changes, so the history begins after it. It has deleted keys only within `deleted`. */
  skip(deleted: readonly KeyRangeBounds[]): void {
    while (this.#floor < this.#newest) this.#raiseFloor();
    while (this.#base < this.#newest) this.#pruneOldest();
    this.#newest = asRevision(this.#newest + 1);
    this.#base = this.#newest;
    this.#floor = this.#newest;
    for (const range of deleted) this.deletedRanges.add(range, this.#newest);
  }

  /** Adds a change of the next revision from a history file, whatever the limits are. It must precede all calls of `add`. */
  restore(change: PackedChange, hasMore: boolean): void {
    const packed = this.#packed;
    const position = packed.length;
    const revision = asRevision(this.#newest + 1);
    packed.pushPacked(change);
    this.#units += packed.unitsAt(position);
    this.#changes += 1;
    if (packed.isDelete(position)) this.#noteDeleted(packed.keyAt(position), revision);
    else if (this.#deletions.size > 0 && packed.isCreate(position)) this.#deletions.delete(packed.keyAt(position));
    this.#partlyPacked += 1;
    if (hasMore) return;
    if (this.#partlyPacked > 1) this.#packedMulti.add(revision, this.#partlyPacked);
    this.#partlyPacked = 0;
    this.#newest = revision;
    this.#unlistedTo = revision;
  }

  /** Replaces the limits, and drops the oldest revisions that exceed them. */
  limit(limits: RevisionHistoryLimits = HISTORY_LIMITS): void {
    this.#limits = limits;
    while (this.#floor < this.#newest - 1 && this.#changes > limits.changes) this.#raiseFloor();
    while (this.#units > limits.units) this.#raiseFloor();
    this.#release();
  }

  /** Adds revision 1 without changes to a history that begins at revision 0. */
  addEmptyFirst(): void {
    assert(this.#newest === 0, 'only the first revision is empty', () => this.#newest);
    this.#isFirstEmpty = true;
    this.#newest = asRevision(1);
    this.#base = this.#newest;
    this.#floor = this.#newest;
  }

  /** Compacts the history up to and including revision `at`: these changes can no longer be read. */
  compact(at: Revision): void {
    this.deletedRanges.compact(at);
    if (at <= this.#compacted) return;
    assert(at <= this.#newest, 'compaction does not pass the newest revision', () => [at, this.#newest]);
    this.#compacted = at;
    this.#pruneCompacted();
  }

  /** The version of `key` at `at`, which must not be below `compactedBelow`. `now` is its present version. */
  at(key: string, now: StoredKeyValue | null, at: Revision, keysOnly = false): StoredKeyValue | null {
    return versionBefore(this.#firstChangeAfter(at, key, now, keysOnly), now, keysOnly);
  }

  /** Like `at`, for many keys. The returned function is valid until the history changes. */
  readerAt(at: Revision, keysOnly: boolean): (key: string, now: StoredKeyValue | null) => StoredKeyValue | null {
    const scan: ForwardScan = { at: at + 1, which: 0, found: new Map() };
    return (key, now) => versionBefore(this.#firstChangeAfter(at, key, now, keysOnly, scan), now, keysOnly);
  }

  /** Iterates over the known versions of a key before a revision, newest first. `now` is the key's present version. */
  *versionsOf(key: string, now: StoredKeyValue | null, before: Revision | null): IterableIterator<KeyVersion<StoredValue>> {
    const later = before === null ? null : this.#firstChangeAfter(Math.max(before - 1, this.compactedBelow), key, now, false);
    let kv = later === null ? now : later.previous;
    let at = later === null ? (now?.modRevision ?? this.deletionOf(key)) : earlierOf(later);
    while (at !== null && (before === null || at < before)) {
      const change = at <= this.compactedBelow ? null : this.changeOf(at, this.#keyIndex(at, key));
      if (change === null) {
        if (kv !== null) yield { type: 'put', revision: at, kv, origin: null };
        return;
      }
      const { origin, previous } = change;
      if (change.type === 'put') yield { type: 'put', revision: at, kv: change.kv, origin };
      else yield { type: 'delete', revision: at, key, origin };
      at = earlierOf(change);
      kv = previous;
    }
  }

  /** The version that a change of revision `at` replaced, if it is in the range and was visible at revision `seenAt`. */
  replacedBy(at: number, which: number, seenAt: Revision, range: KeyRangeBounds): StoredKeyValue | null {
    const isFirst = (this.#earlierOf(at, which) ?? at) <= seenAt;
    return isFirst && isInRange(this.#keyOf(at, which), range) ? this.changeOf(at, which).previous : null;
  }

  #earlierOf(at: number, which: number): number | null {
    const isPacked = this.#looseAt(at) === undefined;
    return isPacked ? this.#packed.earlierAt(this.#packedPlaceOf(at) + which) : earlierOf(this.changeOf(at, which));
  }

  /** Follows the changes of one key back to `after`, and decodes only the last of them. */
  #firstChangeAfter(
    after: number,
    key: string,
    now: StoredKeyValue | null,
    keysOnly: boolean,
    scan?: ForwardScan,
  ): KeyChange | null {
    let at: number | null = now?.modRevision ?? this.deletionOf(key);
    if (at === null || at <= after) return null;
    for (;;) {
      const found = scan?.found.get(key);
      if (found !== undefined) return this.changeOf(...found, keysOnly);
      const which = this.#keyIndex(at, key);
      const earlier = this.#earlierOf(at, which);
      if (earlier === null || earlier <= after) return this.changeOf(at, which, keysOnly);
      at = earlier;
      if (scan !== undefined) this.#advance(scan, after);
    }
  }

  #advance(scan: ForwardScan, after: number): void {
    for (let left = SCANNED_PER_STEP; left > 0 && scan.at <= this.#newest; ) {
      const { at } = scan;
      const count = this.countOf(at);
      for (; left > 0 && scan.which < count; left -= 1, scan.which += 1) {
        if ((this.#earlierOf(at, scan.which) ?? at) <= after) scan.found.set(this.#keyOf(at, scan.which), [at, scan.which]);
      }
      if (scan.which < count) return;
      scan.at += 1;
      scan.which = 0;
    }
  }

  /** Undefined if the changes of revision `at` are packed, or not in memory. */
  #looseAt(at: number): LooseRevision | undefined {
    const position = at - this.#newest + this.#loose.length - 1;
    // A negative index is not looked up, because V8 would convert it to a string first.
    return position < 0 ? undefined : this.#loose[position];
  }

  /** Returns the index of the first key change of revision `at` among the packed changes. */
  #packedPlaceOf(at: number): number {
    return at - this.#base - 1 + this.#packedMulti.extraChangesBefore(at);
  }

  /** The index of the change of `key`, which revision `at` must have. */
  #keyIndex(at: number, key: string): number {
    const count = this.#countOf(at);
    if (count > MAX_UNINDEXED) return this.#indexOf(at).which.get(key) ?? 0;
    let which = 0;
    while (which < count - 1 && this.#keyOf(at, which) !== key) which += 1;
    return which;
  }

  #indexOf(at: number): RevisionKeys {
    const known = this.#indexes.get(at);
    if (known !== undefined) return known;
    const count = this.countOf(at);
    const keys = { which: new Map<string, number>(), sorted: null };
    for (let which = 0; which < count; which += 1) keys.which.set(this.#keyOf(at, which), which);
    if (count > MAX_UNINDEXED) this.#indexes.set(at, keys);
    return keys;
  }

  /** Returns the key of a change in the history without decoding the whole change. */
  #keyOf(at: number, which: number): string {
    const isPacked = this.#looseAt(at) === undefined;
    return isPacked ? this.#packed.keyAt(this.#packedPlaceOf(at) + which) : getChangedKey(this.changeOf(at, which));
  }

  #count(change: KeyChange): void {
    this.#units += countKeyChangeUtf16Units(change);
    this.#changes += 1;
    this.#heldUnits += UNITS_PER_HELD_CHANGE + (change.type === 'put' ? change.kv.key.length + change.kv.value.length : 0);
  }

  #note(change: KeyChange): void {
    if (change.type === 'delete') this.#noteDeleted(change.key, change.revision);
    else if (change.previous === null) {
      if (this.#deletions.size > 0) this.#deletions.delete(change.kv.key);
      this.#created.add(change.kv.key, change.revision);
    }
  }

  #noteDeleted(key: string, revision: Revision): void {
    this.#deletions.set(key, revision);
    this.#deleted.add(key, revision);
  }

  /** Adds the keys that restored changes after revision `at` created to `#created`. */
  #listCreated(at: number): void {
    const earlier = new KeyLog();
    for (let revision = at + 1; revision <= this.#unlistedTo; revision += 1) {
      const end = this.#packedPlaceOf(revision + 1);
      for (let position = this.#packedPlaceOf(revision); position < end; position += 1)
        if (this.#packed.isCreate(position)) earlier.add(this.#packed.keyAt(position), revision);
    }
    this.#created.prepend(earlier);
    this.#unlistedTo = at;
  }

  #packAllBut(most: number): void {
    let revisions = 0;
    const end = this.#packed.length + PACKED_PER_LOOSE * Math.max(1, most);
    for (let loose = this.#loose[0]; loose !== undefined && this.#looseChanges > most; loose = this.#loose[revisions]) {
      if (this.#packed.length === end) break;
      if (!isSeveral(loose)) this.#packed.push(loose);
      else if (!this.#packSome(loose, end - this.#packed.length)) break;
      this.#looseChanges -= isSeveral(loose) ? loose.length : 1;
      revisions += 1;
    }
    this.#loose.splice(0, revisions);
  }

  /** Packs up to `most` further changes of the oldest loose revision. Returns whether it is complete. */
  #packSome(changes: readonly KeyChange[], most: number): boolean {
    for (const change of changes.slice(this.#partlyPacked, this.#partlyPacked + most)) this.#packed.push(change);
    this.#partlyPacked += most;
    if (this.#partlyPacked < changes.length) return false;
    this.#partlyPacked = 0;
    this.#packedMulti.add(changes[0]?.revision ?? 0, changes.length);
    return true;
  }

  #pruneCompacted(): void {
    const end = Math.min(this.#compacted, this.#floor + FORGOTTEN_AT_ONCE);
    while (this.#floor < end) this.#raiseFloor();
    this.#release();
  }

  #raiseFloor(): void {
    const at = asRevision(this.#floor + 1);
    const count = this.#countOf(at);
    const position = this.#looseAt(at) === undefined ? this.#packedPlaceOf(at) : null;
    if (at === this.#newest) this.#units = 0;
    for (let which = 0; which < count && this.#units > 0; which += 1) {
      this.#units -=
        position === null ? countKeyChangeUtf16Units(this.changeOf(at, which)) : this.#packed.unitsAt(position + which);
    }
    this.#noteDropped(at, count, position);
    this.#changes -= count;
    this.#floor = at;
    this.#created.compact(at);
    this.#deleted.compact(at);
  }

  /** `position` is that of the revision's first change among the packed ones; null if it is not packed. */
  #noteDropped(at: Revision, count: number, position: number | null): void {
    const ranges = count > LIMITS.changesPerRevision ? this.#largeDeletes.get(at) : undefined;
    if (ranges !== undefined) {
      this.#largeDeletes.delete(at);
      for (const range of ranges) this.deletedRanges.add(range, at);
      return;
    }
    for (let which = 0; which < count; which += 1) {
      const isDelete = position === null ? this.changeOf(at, which).type === 'delete' : this.#packed.isDelete(position + which);
      if (isDelete) this.deletedRanges.add(singleKeyRange(this.#keyOf(at, which)), at);
    }
  }

  #release(): void {
    const end = this.#heldUnits > MAX_HELD_UNITS ? this.#floor : Math.min(this.#floor, this.#hold);
    while (this.#base < end) this.#pruneOldest();
    if (this.#base === this.#floor) this.#heldUnits = 0;
  }

  #pruneOldest(): void {
    const oldest = asRevision(this.#base + 1);
    assert(oldest <= this.#newest, 'the history has a revision to compact', () => [oldest, this.#newest]);
    if (this.#packed.length === this.#partlyPacked) this.#pruneLoose(oldest);
    else this.#prunePacked(oldest);
    if (this.#indexes.size > 0) this.#indexes.delete(oldest);
    this.#base = oldest;
  }

  #pruneLoose(oldest: Revision): void {
    const loose = this.#loose.shift();
    const changes = loose === undefined || isSeveral(loose) ? (loose ?? []) : [loose];
    this.#looseChanges -= changes.length;
    for (; this.#partlyPacked > 0; this.#partlyPacked -= 1) this.#packed.dropFirst();
    for (const change of changes) {
      if (change.type === 'delete') this.#pruneDeletion(change.key, oldest);
    }
  }

  #prunePacked(oldest: Revision): void {
    for (let left = this.#packedPlaceOf(oldest + 1); left > 0; left -= 1) {
      if (this.#packed.isDelete(0)) this.#pruneDeletion(this.#packed.keyAt(0), oldest);
      this.#packed.dropFirst();
    }
    this.#packedMulti.remove(oldest);
  }

  #pruneDeletion(key: string, revision: Revision): void {
    if (this.#deletions.size > 0 && this.#deletions.get(key) === revision) this.#deletions.delete(key);
  }
}

/** The version of a key before its first later change. Without such a change it is the present one. */
function versionBefore(change: KeyChange | null, now: StoredKeyValue | null, keysOnly: boolean): StoredKeyValue | null {
  const kv = change === null ? now : change.previous;
  return keysOnly && kv !== null ? { ...kv, value: '' } : kv;
}

/** The revision of the same key's change before this one; null if none is known. */
function earlierOf(change: KeyChange): Revision | null {
  return change.previous?.modRevision ?? (change.type === 'put' ? change.deletedAt : null);
}
