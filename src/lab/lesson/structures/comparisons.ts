/**
 * Counts the comparisons of a search in several data structures. The counts are the same on every
 * machine.
 */
import { createSeededRandom } from '../../../base/random.ts';
import { SkipList } from '../../../store/kv/skip-list.ts';
import { AvlTree } from './avl-tree.ts';
import { lowerBoundIndex, SAMPLE_VALUE } from './structure.ts';

export interface ComparisonCounts {
  readonly skipList: number;
  readonly avlTree: number;
  readonly binarySearch: number;
  readonly linkedList: number;
}

/**
 * The mean number of comparisons to find a key of `lookups`. All of these keys must be in `sorted`.
 */
export function countComparisons(
  sorted: readonly string[],
  lookups: readonly string[],
): ComparisonCounts {
  let count = 0;
  const probe = (): void => {
    count += 1;
  };

  const list = new SkipList<object>(createSeededRandom(1), probe);
  const tree = new AvlTree<object>(probe);
  for (const key of sorted) {
    list.append(key, SAMPLE_VALUE);
    tree.set(key, SAMPLE_VALUE);
  }

  const mean = (run: (key: string) => void): number => {
    count = 0;
    for (const key of lookups) run(key);
    return count / lookups.length;
  };

  return {
    skipList: mean((key) => list.find(key)),
    avlTree: mean((key) => tree.find(key)),
    binarySearch: mean((key) => lowerBoundIndex(sorted, key, probe)),
    // A linked list compares every key up to the one that is searched for.
    linkedList: mean((key) => {
      count += lowerBoundIndex(sorted, key) + 1;
    }),
  };
}
