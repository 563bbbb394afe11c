/**
 * Completes the changes of the history with the values that they have written. Such a value is the
 * key's present one, or the one that its next change has replaced. A change names only the one
 * before it, so a reader follows that chain back from the present, and notes the links that it
 * passes for the readers after it.
 */
import { assert } from '../../base/assert.ts';
import { asRevision } from '../../base/brand.ts';
import type { KeyChange } from './change.ts';
import type { StoredKeyValue } from './commands.ts';
import type { KeyLifetimes } from './key-lifetimes.ts';
import type { RevisionRing } from './memory/revision-ring.ts';
import type { StoredValue } from './memory/value-bytes.ts';
import type { RevisionIndex } from './revision-index.ts';

/** Many watches read the same recent changes, and each is decoded only for the first. */
const DECODED_CHANGES = 256;

export type PresentKeys = { get(key: string): StoredKeyValue | null };

export class WrittenValues {
  /** The store that the history belongs to. A history is restored before its store is known. */
  present: PresentKeys = { get: () => null };
  readonly #ring: RevisionRing;
  readonly #index: RevisionIndex;
  readonly #lifetimes: KeyLifetimes;
  /** By the change's number, in the order in which they were decoded. */
  readonly #decoded = new Map<number, KeyChange>();

  constructor(ring: RevisionRing, index: RevisionIndex, lifetimes: KeyLifetimes) {
    this.#ring = ring;
    this.#index = index;
    this.#lifetimes = lifetimes;
  }

  changeOf(at: number, which: number): KeyChange {
    const { changes } = this.#ring;
    const place = this.#ring.placeOf(at) + which;
    const known = this.#decoded.get(changes.dropped + place);
    if (known !== undefined) return known;

    const value = changes.isDelete(place) ? '' : this.#valueOf(at, place);
    const change = changes.get(place, asRevision(at), value, changes.formerAt(place));
    if (this.#decoded.size === DECODED_CHANGES) this.#decoded.clear();
    this.#decoded.set(changes.dropped + place, change);
    return change;
  }

  /** Frees the values of changes that have left the history. */
  forget(): void {
    if (this.#decoded.size > 0) this.#decoded.clear();
  }

  #valueOf(at: number, place: number): StoredValue {
    const { changes } = this.#ring;
    const later = changes.laterAt(place);
    if (later !== null) return changes.formerAt(later);

    const key = changes.keyAt(place);
    const now = this.present.get(key);
    if (now?.modRevision === at) return now.value;
    return changes.formerAt(
      this.#linkBack(key, now?.modRevision ?? this.#lifetimes.deletionOf(key), at),
    );
  }

  /** Links the key's changes from revision `newest` back to `at`. Returns the place of the one after `at`. */
  #linkBack(key: string, newest: number | null, at: number): number {
    const { changes } = this.#ring;
    const placeOf = (revision: number | null): number => {
      const isKnown = revision !== null && revision >= at;
      assert(isKnown, "a key's changes form a chain", () => ({ at, revision }));
      return this.#ring.placeOf(revision) + this.#index.find(revision, key);
    };

    for (let later = placeOf(newest); ;) {
      const earlier = changes.earlierAt(later);
      const place = placeOf(earlier);
      changes.link(place, later);
      if (earlier === at) return later;
      later = place;
    }
  }
}
