/**
 * Finds keys among the changes of one revision of the history. A large revision is indexed when it
 * is first searched.
 */
import { rankIn, sortKeys } from '../../protocol/keys/key-order.ts';
import { isInRange, type KeyRangeBounds } from '../../protocol/keys/key-range.ts';
import type { RevisionRing } from './memory/revision-ring.ts';

/** A revision with more changes keeps the index of its keys once it was needed. */
const MAX_UNINDEXED = 8;

interface RevisionKeys {
  /** The index of each key's change. */
  readonly which: Map<string, number>;
  sorted: readonly string[] | null;
}

export class RevisionIndex {
  readonly #ring: RevisionRing;
  readonly #countOf: (at: number) => number;
  readonly #indexes = new Map<number, RevisionKeys>();

  /** `countOf` returns 0 for a revision that may not be read. */
  constructor(ring: RevisionRing, countOf: (at: number) => number) {
    this.#ring = ring;
    this.#countOf = countOf;
  }

  /** The keys that revision `at` changed, sorted. */
  keysOf(at: number): readonly string[] {
    if (this.#countOf(at) === 0) return [];
    if (this.#countOf(at) === 1) return [this.#ring.keyOf(at, 0)];
    const keys = this.#indexOf(at);
    keys.sorted ??= sortKeys(keys.which.keys());
    return keys.sorted;
  }

  /** The indexes of those changes of revision `at` whose keys are in the range, ascending. */
  select(at: number, range: KeyRangeBounds): readonly number[] {
    if (this.#countOf(at) === 1) return isInRange(this.#ring.keyOf(at, 0), range) ? [0] : [];
    const keys = this.keysOf(at);
    if (keys.length === 0) return [];
    const { which } = this.#indexOf(at);
    return keys
      .slice(rankIn(keys, range.start), rankIn(keys, range.end))
      .map((key) => which.get(key) ?? 0)
      .sort((a, b) => a - b);
  }

  /** The index of the change of `key`, which revision `at` must have. */
  find(at: number, key: string): number {
    const count = this.#ring.countOf(at);
    if (count > MAX_UNINDEXED) return this.#indexOf(at).which.get(key) ?? 0;
    let which = 0;
    while (which < count - 1 && this.#ring.keyOf(at, which) !== key) which += 1;
    return which;
  }

  drop(at: number): void {
    if (this.#indexes.size > 0) this.#indexes.delete(at);
  }

  #indexOf(at: number): RevisionKeys {
    const count = this.#ring.countOf(at);
    const keys = this.#indexes.get(at) ?? { which: new Map<string, number>(), sorted: null };
    // An unfinished revision gains changes.
    for (let which = keys.which.size; which < count; which += 1) {
      keys.which.set(this.#ring.keyOf(at, which), which);
    }
    if (count > MAX_UNINDEXED) this.#indexes.set(at, keys);
    return keys;
  }
}
