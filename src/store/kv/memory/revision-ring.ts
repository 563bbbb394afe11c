/**
 * The key changes of consecutive revisions. A change is named by its revision `at` and its index
 * `which` within that revision, or by its place among all changes.
 *
 * `KvHistory` decides what is kept. At one end it pushes changes and calls `endRevision`, and at the
 * other `dropOldest`. All reads must name a revision after `base`. The changes that were pushed
 * since the last `endRevision` can be read as the revision after `newest`.
 */
import { assert } from '../../../base/assert.ts';
import { asRevision, type Revision } from '../../../base/brand.ts';
import { ExtraCounts } from '../../../base/extra-counts.ts';
import type { KeyChange } from '../change.ts';
import { PackedChanges } from './packed-changes.ts';

/** Told of each deletion that leaves the ring. */
type OnDeletion = (key: string, revision: Revision) => void;

export class RevisionRing {
  readonly changes = new PackedChanges();
  readonly #extraChanges = new ExtraCounts();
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

  /** The place of the first change of revision `at`. */
  placeOf(at: number): number {
    if (at > this.#newest + 1) return this.changes.length;
    return at - this.#base - 1 + this.#extraChanges.before(at);
  }

  countOf(at: number): number {
    return this.placeOf(at + 1) - this.placeOf(at);
  }

  /** Returns a change without its written value, and with `keysOnly` also without the other. */
  undoOf(at: number, which: number, keysOnly = false): KeyChange {
    const place = this.placeOf(at) + which;
    const former = keysOnly ? '' : this.changes.formerAt(place);
    return this.changes.get(place, asRevision(at), '', former);
  }

  /** Returns the key of a change without decoding the whole change. */
  keyOf(at: number, which: number): string {
    return this.changes.keyAt(this.placeOf(at) + which);
  }

  /** The revision of the same key's change before this one; null if none is known. */
  earlierOf(at: number, which: number): number | null {
    return this.changes.earlierAt(this.placeOf(at) + which);
  }

  /** Whether a change has created, updated or deleted its key. */
  effectOf(at: number, which: number): 'created' | 'updated' | 'deleted' {
    const place = this.placeOf(at) + which;
    if (this.changes.isDelete(place)) return 'deleted';
    return this.changes.isCreate(place) ? 'created' : 'updated';
  }

  endRevision(): void {
    const count = this.countOf(this.#newest + 1);
    assert(count > 0, 'every revision has changes', () => this.#newest);
    this.#newest = asRevision(this.#newest + 1);
    this.#extraChanges.add(this.#newest, count);
  }

  /** Lets an empty ring begin after the next revision. */
  skip(): void {
    this.#newest = asRevision(this.#newest + 1);
    this.#base = this.#newest;
  }

  dropOldest(onDeletion: OnDeletion): void {
    const oldest = asRevision(this.#base + 1);
    assert(oldest <= this.#newest, 'the history has a revision to compact', () => [
      oldest,
      this.#newest,
    ]);
    this.dropChangesOf(oldest, onDeletion);
    this.#extraChanges.removeUpTo(oldest);
    this.#base = oldest;
  }

  /** `at` must be the oldest revision, which may be the unfinished one. */
  dropChangesOf(at: Revision, onDeletion: OnDeletion): void {
    const { changes } = this;
    for (let left = this.countOf(at); left > 0; left -= 1) {
      if (changes.isDelete(0)) onDeletion(changes.keyAt(0), at);
      changes.dropFirst();
    }
  }
}
