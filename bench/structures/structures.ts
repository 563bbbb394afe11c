/** The structures of the lesson on the skip list, and two from libraries, behind one interface. */
import { OrderedMap } from 'js-sdsl';
import BTreeModule from 'sorted-btree';
import {
  avlTreeAdapter,
  hashTableAdapter,
  linkedListAdapter,
  SAMPLE_VALUE,
  type StructureAdapter,
  skipListAdapter,
  sortedArrayAdapter,
} from '../../src/lab/lesson/structures/structure.ts';

// The package is CommonJS: its default export arrives as a member of the module's.
const { default: BTree } = BTreeModule;

export const STRUCTURES: Readonly<Record<string, () => StructureAdapter>> = {
  'skip list (ours)': skipListAdapter,
  "AVL tree (the lesson's)": avlTreeAdapter,
  'red-black tree (js-sdsl)': redBlackTree,
  'B+ tree (sorted-btree)': bPlusTree,
  'hash table (Map)': hashTableAdapter,
  'sorted array, binary search': sortedArrayAdapter,
  'linked list, sorted': linkedListAdapter,
};

function compareKeys(a: string, b: string): number {
  if (a < b) return -1;
  return a > b ? 1 : 0;
}

function redBlackTree(): StructureAdapter {
  const tree = new OrderedMap<string, object>([], compareKeys);
  const end = tree.end();
  return {
    load: (sorted) => {
      for (const key of sorted) tree.setElement(key, SAMPLE_VALUE);
    },
    insert: (key) => tree.setElement(key, SAMPLE_VALUE),
    find: (key) => tree.getElementByKey(key) !== undefined,
    delete: (key) => tree.eraseElementByKey(key),
    range: (start, rows) => {
      let seen = 0;
      for (const at = tree.lowerBound(start); !at.equals(end) && seen < rows; at.next()) seen += 1;
      return seen;
    },
  };
}

function bPlusTree(): StructureAdapter {
  const tree = new BTree<string, object>();
  return {
    load: (sorted) => {
      for (const key of sorted) tree.set(key, SAMPLE_VALUE);
    },
    insert: (key) => tree.set(key, SAMPLE_VALUE),
    find: (key) => tree.get(key) !== undefined,
    delete: (key) => tree.delete(key),
    range: (start, rows) => {
      let seen = 0;
      for (const _ of tree.entries(start)) {
        seen += 1;
        if (seen === rows) break;
      }
      return seen;
    },
  };
}
