/**
 * Which keys the revisions of the history have created and deleted. A read of an old revision
 * starts from the present keys, and corrects them with these lists.
 *
 * `KvHistory` calls `created`, `deleted` or `restored` for new changes, `compact` when a revision
 * can no longer be read, and `dropDeletion` when a deletion leaves the memory.
 */
import type { Revision } from '../../base/brand.ts';
import { KeyLog } from './key-log.ts';
import type { RevisionRing } from './memory/revision-ring.ts';

export class KeyLifetimes {
  readonly #ring: RevisionRing;
  readonly #created = new KeyLog();
  /**
   * `#created` lacks the keys up to this revision. Restored ones are listed when a read needs them,
   * which shortens a start.
   */
  #unlistedTo = 0;
  readonly #deleted = new KeyLog();
  /**
   * Keys whose newest change is a deletion that is still in the history, with the revision of the
   * deletion.
   */
  readonly #deletions = new Map<string, Revision>();

  constructor(ring: RevisionRing) {
    this.#ring = ring;
  }

  /** The keys that were created and deleted after revision `at`, as sorted runs. */
  keysSince(at: Revision): Record<'created' | 'deleted', readonly (readonly string[])[]> {
    if (at < this.#unlistedTo) this.#listCreated(at);
    return { created: this.#created.since(at), deleted: this.deletedSince(at) };
  }

  deletedSince(at: Revision): readonly (readonly string[])[] {
    return this.#deleted.since(at);
  }

  /** The revision that deleted `key`, if that is its newest change in memory. */
  deletionOf(key: string): Revision | null {
    return this.#deletions.size === 0 ? null : (this.#deletions.get(key) ?? null);
  }

  created(key: string, revision: Revision): void {
    if (this.#deletions.size > 0) this.#deletions.delete(key);
    this.#created.add(key, revision);
  }

  deleted(key: string, revision: Revision): void {
    this.#deletions.set(key, revision);
    this.#deleted.add(key, revision);
  }

  /** Notes a revision that was read from a history file. */
  restored(at: Revision): void {
    const ring = this.#ring;
    for (let which = 0, count = ring.countOf(at); which < count; which += 1) {
      const effect = ring.effectOf(at, which);
      if (effect === 'deleted') {
        this.deleted(ring.keyOf(at, which), at);
      } else if (effect === 'created' && this.#deletions.size > 0) {
        this.#deletions.delete(ring.keyOf(at, which));
      }
    }
    this.#unlistedTo = at;
  }

  compact(at: Revision): void {
    this.#created.compact(at);
    this.#deleted.compact(at);
  }

  readonly dropDeletion = (key: string, revision: Revision): void => {
    if (this.#deletions.size > 0 && this.#deletions.get(key) === revision) {
      this.#deletions.delete(key);
    }
  };

  /** Adds the keys that restored changes after revision `at` created to `#created`. */
  #listCreated(at: number): void {
    const ring = this.#ring;
    const earlier = new KeyLog();
    for (let revision = Math.max(at, ring.base) + 1; revision <= this.#unlistedTo; revision += 1) {
      for (let which = 0, count = ring.countOf(revision); which < count; which += 1) {
        if (ring.effectOf(revision, which) === 'created') {
          earlier.add(ring.keyOf(revision, which), revision);
        }
      }
    }
    this.#created.prepend(earlier);
    this.#unlistedTo = at;
  }
}
