import { bisect, compareKeys, rankIn, smallestKeyAfter } from '../../kv/key-order.ts';
import type { KeyRangeBounds } from '../../kv/range.ts';

/**
 * Finds the items whose key range contains a key. Single keys are in a map. Other ranges form an interval tree (CLRS §14.3),
 * stored as an array that is sorted by start: the middle of each part is its root.
 */
export class RangeIndex<Item extends KeyRangeBounds> {
  readonly #byKey = new Map<string, Set<Item>>();
  readonly #ranges: Item[] = [];
  /** The greatest end below each root. Empty after a change, until the next search. */
  #ends: (string | null)[] = [];

  add(item: Item): void {
    const { start, end } = item;
    if (end === smallestKeyAfter(start)) {
      this.#byKey.set(start, (this.#byKey.get(start) ?? new Set<Item>()).add(item));
      return;
    }
    const place = bisect(0, this.#ranges.length, (at) => compareKeys(this.#ranges[at]?.start ?? '', start) <= 0);
    this.#ranges.splice(place, 0, item);
    this.#ends = [];
  }

  delete(item: Item): void {
    const items = this.#byKey.get(item.start);
    if (items?.delete(item) === true) {
      if (items.size === 0) this.#byKey.delete(item.start);
      return;
    }
    const place = this.#ranges.indexOf(item);
    if (place >= 0) this.#ranges.splice(place, 1);
    this.#ends = [];
  }

  /** Visits each item once whose range has one of `keys`, which are sorted and distinct. */
  search(keys: readonly string[], visit: (item: Item) => void): void {
    if (this.#byKey.size > 0) for (const key of keys) for (const item of this.#byKey.get(key) ?? []) visit(item);
    if (this.#ends.length < this.#ranges.length) {
      this.#ends = this.#ranges.map(() => null);
      this.#findEnds(0, this.#ranges.length);
    }
    this.#search(0, this.#ranges.length, keys, visit);
  }

  #search(from: number, to: number, keys: readonly string[], visit: (item: Item) => void): void {
    const root = (from + to) >>> 1;
    const item = this.#ranges[root];
    if (from >= to || item === undefined || !hasKey(keys, this.#ranges[from]?.start ?? '', this.#ends[root] ?? null)) return;
    this.#search(from, root, keys, visit);
    if (hasKey(keys, item.start, item.end)) visit(item);
    this.#search(root + 1, to, keys, visit);
  }

  #findEnds(from: number, to: number): string | null {
    if (from >= to) return '';
    const root = (from + to) >>> 1;
    const end = later(this.#ranges[root]?.end ?? null, later(this.#findEnds(from, root), this.#findEnds(root + 1, to)));
    this.#ends[root] = end;
    return end;
  }
}

function hasKey(keys: readonly string[], start: string, end: string | null): boolean {
  const key = keys[rankIn(keys, start)];
  return key !== undefined && (end === null || compareKeys(key, end) < 0);
}

function later(a: string | null, b: string | null): string | null {
  if (a === null || b === null) return null;
  return compareKeys(a, b) < 0 ? b : a;
}
