/**
 * The key changes of consecutive revisions. The newest are objects ("loose"), and the older ones
 * are packed into bytes outside of V8's heap. A change is named by its revision `at` and its index
 * `which` within that revision.
 *
 * `KvHistory` decides what is kept: it calls `push` or `pushPacked` at one end, and `dropOldest` at
 * the other. All reads must name a revision after `base` and up to `newest`.
 */

import { assert } from '../../../base/assert.ts';
import { asRevision, type Revision } from '../../../base/brand.ts';
import { ExtraCounts } from '../../../base/extra-counts.ts';
import {
  countKeyChangeUtf16Units,
  countSharedUnits,
  earlierRevisionOf,
  getChangedKey,
  type KeyChange,
} from '../change.ts';
import type { StoredKeyValue } from '../commands.ts';
import { type PackedChange, PackedChanges } from './packed-changes.ts';

/**
 * One write packs at most this many times `loose` changes. Later writes pack the rest of a large
 * revision.
 */
const PACKED_PER_LOOSE = 8;

/**
 * The key changes of one revision as objects: a single change, or an array if there are several.
 */
type LooseRevision = KeyChange | readonly KeyChange[];

const isSeveral = (loose: LooseRevision): loose is readonly KeyChange[] => Array.isArray(loose);

/** Told of each deletion that leaves the ring. */
type OnDeletion = (key: string, revision: Revision) => void;

export class RevisionRing {
  /**
   * The older changes, as bytes. `#loose` has the newer ones as objects, with one element for each
   * revision.
   */
  readonly #packed = new PackedChanges();
  readonly #loose: LooseRevision[] = [];
  #looseChanges = 0;
  /**
   * Changes of the oldest loose revision that are at the end of `#packed` already. They are read
   * from there once all are.
   */
  #partlyPacked = 0;
  /** Those packed revisions of the history that have more than one key change. */
  readonly #packedMulti = new ExtraCounts();
  #base: Revision;
  #newest: Revision;

  constructor(from: Revision) {
    this.#base = from;
    this.#newest = from;
  }

  /** The ring has all changes after this revision. */
  get base(): Revision {
    return this.#base;
  }

  get newest(): Revision {
    return this.#newest;
  }

  isLoose(at: number): boolean {
    return this.#looseAt(at) !== undefined;
  }

  countOf(at: number): number {
    const loose = this.#looseAt(at);
    if (loose === undefined) return this.#packedPlaceOf(at + 1) - this.#packedPlaceOf(at);
    return isSeveral(loose) ? loose.length : 1;
  }

  /** With `keysOnly`, the values may be empty. */
  changeOf(at: number, which: number, keysOnly = false): KeyChange {
    const loose = this.#looseAt(at);
    const change = loose === undefined || isSeveral(loose) ? loose?.[which] : loose;
    return change ?? this.#packed.get(this.#packedPlaceOf(at) + which, asRevision(at), keysOnly);
  }

  /** Like `changeOf`, in packed form. The result is valid until the history changes. */
  packedChangeOf(at: number, which: number): PackedChange {
    if (this.#looseAt(at) === undefined) {
      return this.#packed.packedAt(this.#packedPlaceOf(at) + which);
    }
    const packed = new PackedChanges();
    packed.push(this.changeOf(at, which));
    return packed.packedAt(0);
  }

  /** Returns the key of a change without decoding the whole change. */
  keyOf(at: number, which: number): string {
    const isPacked = this.#looseAt(at) === undefined;
    return isPacked
      ? this.#packed.keyAt(this.#packedPlaceOf(at) + which)
      : getChangedKey(this.changeOf(at, which));
  }

  /** The revision of the same key's change before this one; null if none is known. */
  earlierOf(at: number, which: number): number | null {
    const isPacked = this.#looseAt(at) === undefined;
    return isPacked
      ? this.#packed.earlierAt(this.#packedPlaceOf(at) + which)
      : earlierRevisionOf(this.changeOf(at, which));
  }

  /** The size of all changes of revision `at`, in UTF-16 units. */
  unitsOf(at: number): number {
    const first = this.isLoose(at) ? null : this.#packedPlaceOf(at);
    let units = 0;
    for (let which = this.countOf(at) - 1; which >= 0; which -= 1) {
      units +=
        first === null
          ? countKeyChangeUtf16Units(this.changeOf(at, which))
          : this.#packed.unitsAt(first + which);
    }
    return units;
  }

  /** The part of `unitsOf` that takes no memory of its own. */
  sharedUnitsOf(at: number): number {
    const first = this.isLoose(at) ? null : this.#packedPlaceOf(at);
    let units = 0;
    for (let which = this.countOf(at) - 1; which >= 0; which -= 1) {
      units +=
        first === null
          ? countSharedUnits(this.changeOf(at, which))
          : this.#packed.sharedUnitsAt(first + which);
    }
    return units;
  }

  /** Whether a change has created, updated or deleted its key. */
  effectOf(at: number, which: number): 'created' | 'updated' | 'deleted' {
    if (this.isLoose(at)) {
      const { type, previous } = this.changeOf(at, which);
      if (type === 'delete') return 'deleted';
      return previous === null ? 'created' : 'updated';
    }
    const position = this.#packedPlaceOf(at) + which;
    if (this.#packed.isDelete(position)) return 'deleted';
    return this.#packed.isCreate(position) ? 'created' : 'updated';
  }

  /**
   * The object that a recent change already has for this version, or else `kv`, to avoid a second
   * copy.
   */
  shared(kv: StoredKeyValue): StoredKeyValue {
    const loose = this.#looseAt(kv.modRevision);
    return loose === undefined || isSeveral(loose) || loose.type !== 'put' ? kv : loose.kv;
  }

  /** Adds the next revision. */
  push(changes: readonly KeyChange[]): void {
    const [first] = changes;
    assert(first?.revision === this.#newest + 1, 'every revision has changes', () => [
      this.#newest,
      first?.revision,
    ]);
    // A revision with a single key change is stored without an array: with the array, each put
    // would take a twentieth more time.
    this.#loose.push(changes.length === 1 ? first : changes);
    this.#looseChanges += changes.length;
    this.#newest = first.revision;
  }

  /**
   * Adds one change of the next revision, which is complete unless `hasMore`. No revision may be
   * loose.
   */
  pushPacked(change: PackedChange, hasMore: boolean): void {
    this.#packed.pushPacked(change);
    this.#partlyPacked += 1;
    if (hasMore) return;
    this.#newest = asRevision(this.#newest + 1);
    if (this.#partlyPacked > 1) this.#packedMulti.add(this.#newest, this.#partlyPacked);
    this.#partlyPacked = 0;
  }

  /** Lets an empty ring begin after the next revision. */
  skip(): void {
    this.#newest = asRevision(this.#newest + 1);
    this.#base = this.#newest;
  }

  /** Once more than twice `most` changes are loose, packs the older ones. */
  packAllBut(most: number): void {
    if (this.#looseChanges <= 2 * most) return;
    let revisions = 0;
    const end = this.#packed.length + PACKED_PER_LOOSE * Math.max(1, most);
    for (
      let loose = this.#loose[0];
      loose !== undefined && this.#looseChanges > most;
      loose = this.#loose[revisions]
    ) {
      if (this.#packed.length === end) break;
      if (!isSeveral(loose)) this.#packed.push(loose);
      else if (!this.#packSome(loose, end - this.#packed.length)) break;
      this.#looseChanges -= isSeveral(loose) ? loose.length : 1;
      revisions += 1;
    }

    this.#loose.splice(0, revisions);
  }

  dropOldest(onDeletion: OnDeletion): void {
    const oldest = asRevision(this.#base + 1);
    assert(oldest <= this.#newest, 'the history has a revision to compact', () => [
      oldest,
      this.#newest,
    ]);
    if (this.#packed.length === this.#partlyPacked) this.#dropLoose(oldest, onDeletion);
    else this.#dropPacked(oldest, onDeletion);
    this.#base = oldest;
  }

  #dropLoose(oldest: Revision, onDeletion: OnDeletion): void {
    const loose = this.#loose.shift();
    const changes = loose === undefined || isSeveral(loose) ? (loose ?? []) : [loose];
    this.#looseChanges -= changes.length;
    for (; this.#partlyPacked > 0; this.#partlyPacked -= 1) this.#packed.dropFirst();
    for (const change of changes) {
      if (change.type === 'delete') onDeletion(change.key, oldest);
    }
  }

  #dropPacked(oldest: Revision, onDeletion: OnDeletion): void {
    for (let left = this.#packedPlaceOf(oldest + 1); left > 0; left -= 1) {
      if (this.#packed.isDelete(0)) onDeletion(this.#packed.keyAt(0), oldest);
      this.#packed.dropFirst();
    }
    this.#packedMulti.removeUpTo(oldest);
  }

  /**
   * Packs up to `most` further changes of the oldest loose revision. Returns whether it is
   * complete.
   */
  #packSome(changes: readonly KeyChange[], most: number): boolean {
    for (const change of changes.slice(this.#partlyPacked, this.#partlyPacked + most)) {
      this.#packed.push(change);
    }
    this.#partlyPacked += most;
    if (this.#partlyPacked < changes.length) return false;
    this.#partlyPacked = 0;
    this.#packedMulti.add(changes[0]?.revision ?? 0, changes.length);
    return true;
  }

  /** Undefined if the changes of revision `at` are packed, or not in memory. */
  #looseAt(at: number): LooseRevision | undefined {
    const position = at - this.#newest + this.#loose.length - 1;
    // A negative index is not looked up, because V8 would convert it to a string first.
    return position < 0 ? undefined : this.#loose[position];
  }

  /** Returns the index of the first key change of revision `at` among the packed changes. */
  #packedPlaceOf(at: number): number {
    return at - this.#base - 1 + this.#packedMulti.before(at);
  }
}
