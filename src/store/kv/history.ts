/**
 * History of the newest key changes, each with the version that it replaced. It is used to read the store at an older revision,
 * to list the versions of a key, and to send watchers the changes they missed. A revision is dropped with all its changes. The
 * limits count only the changes themselves, so the same log gives the same history. Snapshots contain no history: after loading
 * one, a store knows only later changes.
 */
import { assert } from '../../base/assert.ts';
import { asRevision, type Revision } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import { countKeyChangeUtf16Units, getChangedKey, type KeyChange, type KeyChangeOrigin } from './change.ts';
import type { KeyValue } from './commands.ts';
import { MultiChangeRevisionIndex } from './memory/multi-change-revisions.ts';
import { PackedKeyChanges } from './memory/packed-changes.ts';

export type { KeyChange, KeyChangeOrigin } from './change.ts';

/** A version of a key, or its deletion. `origin` is null if the history has dropped the change that wrote this version. */
export type KeyVersion =
  | { readonly type: 'put'; readonly revision: Revision; readonly kv: KeyValue; readonly origin: KeyChangeOrigin | null }
  | { readonly type: 'delete'; readonly revision: Revision; readonly key: string; readonly origin: KeyChangeOrigin };

export interface RevisionHistoryLimits {
  /**
   * Maximum number of key changes in the history; to stay within it, the oldest revisions are dropped. Only the newest revision
   * alone may have more.
   */
  readonly changes: number;
  /**
   * Maximum total size of the key changes in the history: UTF-16 units of the keys, the written values and the replaced values.
   * Beyond it, the oldest revisions are dropped.
   */
  readonly units: number;
  /**
   * Number of newest key changes that the history keeps as objects. When there are twice as many, the older ones are packed as
   * bytes. The default is LIMITS.looseChanges.
   */
  readonly loose?: number;
}
/**
 * Returns the limits of a history with up to `changes` key changes. The size limit grows in proportion, and is never below the
 * default.
 */
export function revisionHistoryLimitsForChanges(changes: number): RevisionHistoryLimits {
  const { historyChanges, historyUnits } = LIMITS;
  return { changes, units: Math.round((Math.max(changes, historyChanges) / historyChanges) * historyUnits) };
}

const HISTORY_LIMITS: RevisionHistoryLimits = { changes: LIMITS.historyChanges, units: LIMITS.historyUnits };

export type ReadonlyRevisionHistory = Omit<RevisionHistory, 'add' | 'compact' | 'deletionOf' | 'shared'>;

/**
 * Maximum number of compacted revisions that one compaction or write removes from the history in memory, so that neither takes
 * long. Later writes remove the rest.
 */
const FORGOTTEN_AT_ONCE = 1_024;

/** The key changes of one revision as objects: the change itself if there is only one, else an array. */
type LooseRevision = KeyChange | readonly KeyChange[];

const isSeveral = (loose: LooseRevision): loose is readonly KeyChange[] => Array.isArray(loose);

export class RevisionHistory {
  readonly #limits: RevisionHistoryLimits;
  /**
   * The older key changes of the history, packed as bytes. `#loose` has the newer ones as objects, with one element for each
   * revision.
   */
  readonly #packed = new PackedKeyChanges();
  readonly #loose: LooseRevision[] = [];
  #looseChanges = 0;
  /** Those packed revisions of the history that have more than one key change. */
  readonly #packedMulti = new MultiChangeRevisionIndex();
  /** The history has all key changes after this revision in memory. */
  #base: Revision;
  /** Revision up to which the history is compacted. Some of these changes may still be in memory. */
  #compacted: Revision;
  #newest: Revision;
  #units = 0;
  /** Keys whose newest change is a deletion that is still in the history, with the revision of the deletion. */
  readonly #deletions = new Map<string, Revision>();

  /** Creates an empty history of key changes. `from` is the store's revision at which it begins. */
  constructor(from: Revision, limits: RevisionHistoryLimits = HISTORY_LIMITS) {
    this.#limits = limits;
    this.#base = from;
    this.#compacted = from;
    this.#newest = from;
  }

  /** The oldest revision at which the store can be read, because the history has all changes since then. */
  get compactedBelow(): Revision {
    return this.#base > this.#compacted ? this.#base : this.#compacted;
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
    if (at <= this.compactedBelow || at > this.#newest) return 0;
    const loose = this.#looseAt(at);
    if (loose === undefined) return this.#packedPlaceOf(at + 1) - this.#packedPlaceOf(at);
    return isSeveral(loose) ? loose.length : 1;
  }

  /** Returns one key change of revision `at`. `which` is its index, from 0 and below `countOf(at)`. */
  changeOf(at: number, which: number): KeyChange {
    const loose = this.#looseAt(at);
    const change = loose === undefined || isSeveral(loose) ? loose?.[which] : loose;
    return change ?? this.#packed.get(this.#packedPlaceOf(at) + which, asRevision(at));
  }

  /** Returns the key changes of revision `at`, in order; empty if the revision is compacted or in the future. */
  changesOf(at: number): readonly KeyChange[] {
    return Array.from({ length: this.countOf(at) }, (_, which) => this.changeOf(at, which));
  }

  /** Iterates over the key changes after revision `at`, the newest first. Skips keys for which `isWanted` returns false. */
  *changesSince(at: number, isWanted: (key: string) => boolean): IterableIterator<KeyChange> {
    const last = Math.max(at, this.compactedBelow);
    let each: number = this.#newest;
    for (; each > last; each -= 1) {
      const loose = this.#looseAt(each);
      if (loose === undefined) break;
      for (const change of isSeveral(loose) ? loose.toReversed() : [loose]) if (isWanted(getChangedKey(change))) yield change;
    }
    let place = this.#packedPlaceOf(each + 1) - 1;
    for (; each > last; each -= 1) {
      for (const first = this.#packedPlaceOf(each); place >= first; place -= 1) {
        if (isWanted(this.#packed.keyAt(place))) yield this.#packed.get(place, asRevision(each));
      }
    }
  }

  /**
   * Returns the object that a recent change in the history already has for this key version, or else `kv`, so that memory has no
   * second copy.
   */
  shared(kv: KeyValue): KeyValue {
    const loose = this.#looseAt(kv.modRevision);
    if (loose === undefined) return kv;
    const change = isSeveral(loose) ? loose.find((each) => getChangedKey(each) === kv.key) : loose;
    return change?.type === 'put' ? change.kv : kv;
  }

  /** Returns the revision that deleted `key`, if the deletion is the key's newest change and still in the history; else null. */
  deletionOf(key: string): Revision | null {
    const revision = this.#deletions.get(key) ?? null;
    return revision === null || revision <= this.compactedBelow ? null : revision;
  }

  /**
   * Adds all key changes of the next revision to the history. Drops the oldest revisions as the limits require, even the new one
   * if it alone is too large.
   */
  add(changes: readonly KeyChange[]): void {
    const [first] = changes;
    assert(first?.revision === this.#newest + 1, 'every revision has changes', () => [this.#newest, first?.revision]);
    const most = Math.max(1, this.#limits.changes);
    while (this.#base < this.#newest && this.#changes + changes.length > most) this.#forgetOldest();
    // A revision with a single key change is stored without an array: with the array, each put would take a twentieth more time.
    this.#loose.push(changes.length === 1 ? first : changes);
    this.#looseChanges += changes.length;
    this.#newest = first.revision;
    for (const change of changes) this.#note(change);
    while (this.#units > this.#limits.units) this.#forgetOldest();
    if (this.#base < this.#compacted) this.#forgetCompacted();
    const { loose = LIMITS.looseChanges } = this.#limits;
    if (this.#looseChanges > 2 * loose) this.#packAllBut(loose);
  }

  /** Compacts the history up to and including revision `at`: these changes can no longer be read. */
  compact(at: Revision): void {
    if (at <= this.#compacted) return;
    assert(at <= this.#newest, 'only what there was is forgotten', () => [at, this.#newest]);
    this.#compacted = at;
    this.#forgetCompacted();
  }

  /**
   * Returns the version that `key` had at revision `at`, which must not be below `compactedBelow`; null if it did not exist.
   * `now` is its present version.
   */
  at(key: string, now: KeyValue | null, at: Revision): KeyValue | null {
    for (const version of this.versionsOf(key, now)) {
      if (version.revision <= at) return version.type === 'put' ? version.kv : null;
    }
    return null;
  }

  /** Iterates over the versions of a key that the history knows, newest first. `now` is the key's present version. */
  *versionsOf(key: string, now: KeyValue | null): IterableIterator<KeyVersion> {
    for (let at = now?.modRevision ?? this.deletionOf(key), kv = now; at !== null; ) {
      const change = this.#changeOfKey(at, key);
      if (change === null) {
        if (kv !== null) yield { type: 'put', revision: at, kv, origin: null };
        return;
      }
      const { origin, previous } = change;
      if (change.type === 'put') yield { type: 'put', revision: at, kv: change.kv, origin };
      else yield { type: 'delete', revision: at, key, origin };
      at = previous?.modRevision ?? (change.type === 'put' ? change.deletedAt : null);
      kv = previous;
    }
  }

  /** Number of key changes that the history has in memory. */
  get #changes(): number {
    return this.#packed.length + this.#looseChanges;
  }

  /**
   * Returns the key changes of revision `at` if the history keeps them as objects; undefined if they are packed or not in memory.
   */
  #looseAt(at: number): LooseRevision | undefined {
    const place = at - this.#newest + this.#loose.length - 1;
    // A negative index is not looked up, because V8 would convert it to a string first.
    return place < 0 ? undefined : this.#loose[place];
  }

  /** Returns the index of the first key change of revision `at` among the packed changes. */
  #packedPlaceOf(at: number): number {
    return at - this.#base - 1 + this.#packedMulti.extraChangesBefore(at);
  }

  #changeOfKey(at: number, key: string): KeyChange | null {
    const count = this.countOf(at);
    for (let which = 0; which < count; which += 1) {
      if (count === 1 || this.#keyOf(at, which) === key) return this.changeOf(at, which);
    }
    return null;
  }

  /** Returns the key of a change in the history without decoding the whole change. */
  #keyOf(at: number, which: number): string {
    const isPacked = this.#looseAt(at) === undefined;
    return isPacked ? this.#packed.keyAt(this.#packedPlaceOf(at) + which) : getChangedKey(this.changeOf(at, which));
  }

  #note(change: KeyChange): void {
    this.#units += countKeyChangeUtf16Units(change);
    if (change.type === 'delete') this.#deletions.set(change.key, change.revision);
    else if (this.#deletions.size > 0) this.#deletions.delete(change.kv.key);
  }

  #packAllBut(most: number): void {
    let revisions = 0;
    for (let loose = this.#loose[0]; loose !== undefined && this.#looseChanges > most; loose = this.#loose[revisions]) {
      this.#looseChanges -= isSeveral(loose) ? loose.length : 1;
      revisions += 1;
    }
    for (const loose of this.#loose.splice(0, revisions)) {
      if (isSeveral(loose)) {
        this.#packedMulti.add(loose[0]?.revision ?? 0, loose.length);
        for (const change of loose) this.#packed.push(change);
      } else {
        this.#packed.push(loose);
      }
    }
  }

  #forgetCompacted(): void {
    const end = Math.min(this.#compacted, this.#base + FORGOTTEN_AT_ONCE);
    while (this.#base < end) this.#forgetOldest();
  }

  #forgetOldest(): void {
    const oldest = asRevision(this.#base + 1);
    assert(oldest <= this.#newest, 'what is kept can be forgotten', () => [oldest, this.#newest]);
    if (this.#packed.length === 0) this.#forgetLoose(oldest);
    else this.#forgetPacked(oldest);
    this.#base = oldest;
  }

  #forgetLoose(oldest: Revision): void {
    const loose = this.#loose.shift();
    const changes = loose === undefined || isSeveral(loose) ? (loose ?? []) : [loose];
    this.#looseChanges -= changes.length;
    for (const change of changes) {
      this.#units -= countKeyChangeUtf16Units(change);
      if (change.type === 'delete') this.#forgetDeletion(change.key, oldest);
    }
  }

  #forgetPacked(oldest: Revision): void {
    for (let left = this.#packedPlaceOf(oldest + 1); left > 0; left -= 1) {
      if (this.#packed.isDelete(0)) this.#forgetDeletion(this.#packed.keyAt(0), oldest);
      this.#units -= this.#packed.unitsAt(0);
      this.#packed.dropFirst();
    }
    this.#packedMulti.remove(oldest);
  }

  #forgetDeletion(key: string, revision: Revision): void {
    if (this.#deletions.get(key) === revision) this.#deletions.delete(key);
  }
}
