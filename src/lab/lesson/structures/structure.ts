/** Adapters that give several data structures one interface, to compare them with the skip list. */
import { createSeededRandom } from '../../../base/random.ts';
import { SkipList } from '../../../store/kv/skip-list.ts';
import { AvlTree } from './avl-tree.ts';
import { LinkedList } from './linked-list.ts';

/** One object for all keys, so that only the structure's own memory counts. */
export const SAMPLE_VALUE: object = {};

export interface StructureAdapter {
  /**
   * Builds the data structure from sorted keys at once. Single insertions would take hours in some
   * of them.
   */
  load(sorted: readonly string[]): void;
  insert(key: string): void;
  find(key: string): boolean;
  delete(key: string): void;
  /**
   * Visits up to `rows` keys from `start` on, in order; null if the data structure has no order.
   */
  range: ((start: string, rows: number) => number) | null;
}

export function skipListAdapter(): StructureAdapter {
  const list = new SkipList<object>(createSeededRandom(1));
  return {
    load: (sorted) => {
      for (const key of sorted) list.set(key, SAMPLE_VALUE);
    },
    insert: (key) => list.set(key, SAMPLE_VALUE),
    find: (key) => list.find(key) !== null,
    delete: (key) => list.delete(key),
    range: (start, rows) => {
      let seen = 0;
      for (let index = list.seek(start); index !== 0 && seen < rows; index = list.next(index)) {
        seen += 1;
      }
      return seen;
    },
  };
}

export function avlTreeAdapter(): StructureAdapter {
  const tree = new AvlTree<object>();
  return {
    load: (sorted) => {
      for (const key of sorted) tree.set(key, SAMPLE_VALUE);
    },
    insert: (key) => tree.set(key, SAMPLE_VALUE),
    find: (key) => tree.find(key) !== null,
    delete: (key) => tree.delete(key),
    range: (start, rows) => {
      let seen = 0;
      tree.visit(start, () => {
        seen += 1;
        return seen < rows;
      });
      return seen;
    },
  };
}

export function hashTableAdapter(): StructureAdapter {
  const map = new Map<string, object>();
  return {
    load: (sorted) => {
      for (const key of sorted) map.set(key, SAMPLE_VALUE);
    },
    insert: (key) => map.set(key, SAMPLE_VALUE),
    find: (key) => map.has(key),
    delete: (key) => map.delete(key),
    range: null,
  };
}

export function sortedArrayAdapter(): StructureAdapter {
  let keys: string[] = [];
  let values: object[] = [];
  const at = (key: string): number => lowerBoundIndex(keys, key);
  return {
    load: (sorted) => {
      keys = [...sorted];
      values = sorted.map(() => SAMPLE_VALUE);
    },
    insert: (key) => {
      const index = at(key);
      keys.splice(index, 0, key);
      values.splice(index, 0, SAMPLE_VALUE);
    },
    find: (key) => keys[at(key)] === key,
    delete: (key) => {
      const index = at(key);
      if (keys[index] !== key) return;
      keys.splice(index, 1);
      values.splice(index, 1);
    },
    range: (start, rows) => {
      const from = at(start);
      let seen = 0;
      for (let i = from; i < keys.length && seen < rows; i += 1) seen += 1;
      return seen;
    },
  };
}

/**
 * The index of the first key that is not before `key`. `probe` is called at every comparison, to
 * count them.
 */
export function lowerBoundIndex(
  sorted: readonly string[],
  key: string,
  probe: (() => void) | null = null,
): number {
  let low = 0;
  for (let high = sorted.length; low < high;) {
    const middle = (low + high) >> 1;
    if (probe !== null) probe();
    if ((sorted[middle] ?? '') < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

export function linkedListAdapter(): StructureAdapter {
  const list = new LinkedList<object>();
  return {
    load: (sorted) => list.load(sorted, SAMPLE_VALUE),
    insert: (key) => list.insert(key, SAMPLE_VALUE),
    find: (key) => list.seek(key)?.key === key,
    delete: (key) => list.delete(key),
    range: (start, rows) => {
      let seen = 0;
      for (let link = list.seek(start); link !== null && seen < rows; link = link.next) seen += 1;
      return seen;
    },
  };
}
