import { compareKeys, rankIn, smallestKeyAfter } from '../../../protocol/keys/key-order.ts';
import type { KeyRangeBounds } from '../../../protocol/keys/key-range.ts';

/** The items that have the same range. */
interface Group<Item> extends KeyRangeBounds {
  readonly items: Set<Item>;
}

/** Bounds the sorting in one rebuild of the tree. */
const MAX_RECENT = 2_048;

/**
 * Finds the items whose key range contains a key. Single keys are in a map. Other ranges form an
 * interval tree (CLRS §14.3), stored as an array that is sorted by start: the middle of each part
 * is its root. A rebuild visits every range, so new ranges wait in a list until searching that list
 * has cost as much, and unused ones stay until they are half of the tree.
 */
export class RangeIndex<Item extends KeyRangeBounds> {
  readonly #byKey = new Map<string, Set<Item>>();
  readonly #groups = new Map<string, Group<Item>>();
  #tree: Group<Item>[] = [];
  /** The greatest end below each root. */
  #ends: (string | null)[] = [];
  #recent: Group<Item>[] = [];
  #recentVisits = 0;

  add(item: Item): void {
    const { start, end } = item;
    if (end === smallestKeyAfter(start)) {
      this.#byKey.set(start, (this.#byKey.get(start) ?? new Set<Item>()).add(item));
      return;
    }
    const id = idOf(item);
    if (this.#groups.get(id)?.items.add(item) !== undefined) return;
    const group = { start, end, items: new Set([item]) };
    this.#groups.set(id, group);
    if (this.#recent.push(group) >= MAX_RECENT) this.#rebuild();
  }

  delete(item: Item): void {
    const items = this.#byKey.get(item.start);
    if (items?.delete(item) === true) {
      if (items.size === 0) this.#byKey.delete(item.start);
      return;
    }
    const id = idOf(item);
    const group = this.#groups.get(id);
    if (group?.items.delete(item) !== true || group.items.size > 0) return;
    this.#groups.delete(id);
    if (this.#groups.size < this.#tree.length / 2) this.#rebuild();
  }

  /** Visits each item once whose range has one of `keys`, which are sorted and distinct. */
  search(keys: readonly string[], visit: (item: Item) => void): void {
    if (this.#byKey.size > 0) {
      for (const key of keys) for (const item of this.#byKey.get(key) ?? []) visit(item);
    }
    this.#recentVisits += this.#recent.length;
    if (this.#recentVisits > this.#tree.length) this.#rebuild();
    for (const group of this.#recent) visitGroup(group, keys, visit);
    this.#search(0, this.#tree.length, keys, visit);
  }

  #search(from: number, to: number, keys: readonly string[], visit: (item: Item) => void): void {
    const root = (from + to) >>> 1;
    const group = this.#tree[root];
    if (
      from >= to ||
      group === undefined ||
      !hasKey(keys, this.#tree[from]?.start ?? '', this.#ends[root] ?? null)
    ) {
      return;
    }

    this.#search(from, root, keys, visit);
    visitGroup(group, keys, visit);
    this.#search(root + 1, to, keys, visit);
  }

  #rebuild(): void {
    const groups = this.#tree.concat(this.#recent).filter(({ items }) => items.size > 0);
    this.#tree = groups.sort((a, b) => compareKeys(a.start, b.start));
    this.#recent = [];
    this.#recentVisits = 0;
    this.#ends = groups.map(() => null);
    this.#findEnds(0, groups.length);
  }

  #findEnds(from: number, to: number): string | null {
    if (from >= to) return '';
    const root = (from + to) >>> 1;
    const end = maxEnd(
      this.#tree[root]?.end ?? null,
      maxEnd(this.#findEnds(from, root), this.#findEnds(root + 1, to)),
    );
    this.#ends[root] = end;
    return end;
  }
}

const idOf = ({ start, end }: KeyRangeBounds): string => JSON.stringify([start, end]);

function visitGroup<Item>(
  { start, end, items }: Group<Item>,
  keys: readonly string[],
  visit: (item: Item) => void,
): void {
  if (hasKey(keys, start, end)) for (const item of items) visit(item);
}

function hasKey(keys: readonly string[], start: string, end: string | null): boolean {
  const key = keys[rankIn(keys, start)];
  return key !== undefined && (end === null || compareKeys(key, end) < 0);
}

function maxEnd(a: string | null, b: string | null): string | null {
  if (a === null || b === null) return null;
  return compareKeys(a, b) < 0 ? b : a;
}
