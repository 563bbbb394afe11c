/**
 * Index of the store's revisions that have several key changes. It is used to find the changes of a
 * revision in a list that is ordered by revision. Revisions with one change take no memory.
 */

import { bisect } from '../../../base/numbers.ts';

/**
 * Removed entries are freed once there are this many, and they are at least half of all entries.
 */
const RELEASED_ENTRIES = 1_024;

export class MultiChangeRevisions {
  #revisions: number[] = [];
  /**
   * Running totals, one for each entry of `#revisions`: the key changes beyond the first of each
   * revision.
   */
  #extras: number[] = [];
  /** Index of the first entry of `#revisions` and `#extras` that was not removed. */
  #first = 0;
  #removedExtras = 0;

  /**
   * Adds a revision with more than one key change to the index. It must be higher than all others
   * in this index.
   */
  add(revision: number, changes: number): void {
    this.#extras.push((this.#extras.at(-1) ?? this.#removedExtras) + changes - 1);
    this.#revisions.push(revision);
  }

  /** Counts the key changes beyond the first of each revision, in all revisions before `at`. */
  extraChangesBefore(at: number): number {
    const low = bisect(
      this.#first,
      this.#revisions.length,
      (position) => (this.#revisions[position] ?? 0) < at,
    );
    return low === this.#first ? 0 : (this.#extras[low - 1] ?? 0) - this.#removedExtras;
  }

  /** Removes `revision` from the index if it is there. No lower revision may be in the index. */
  remove(revision: number): void {
    if (this.#revisions[this.#first] !== revision) return;
    this.#removedExtras = this.#extras[this.#first] ?? 0;
    this.#first += 1;
    if (this.#first < RELEASED_ENTRIES || 2 * this.#first < this.#revisions.length) return;
    this.#revisions = this.#revisions.slice(this.#first);
    this.#extras = this.#extras.slice(this.#first);
    this.#first = 0;
  }
}
