/** The structures of the lesson on the skip list, and two from libraries, behind one interface. */
import { OrderedMap } from 'js-sdsl';
import BTreeModule from 'sorted-btree';
import {
  createLessonAvlTreeAdapter,
  createLessonHashTableAdapter,
  createLessonLinkedListAdapter,
  createLessonSkipListAdapter,
  createLessonSortedArrayAdapter,
  LESSON_DATA_STRUCTURE_TEST_VALUE,
  type LessonDataStructureAdapter,
} from '../../src/lab/lesson/structures/structure.ts';

// The package is CommonJS: its default export arrives as a member of the module's.
const { default: BTree } = BTreeModule;

export const STRUCTURES: Readonly<Record<string, () => LessonDataStructureAdapter>> = {
  'skip list (ours)': createLessonSkipListAdapter,
  "AVL tree (the lesson's)": createLessonAvlTreeAdapter,
  'red-black tree (js-sdsl)': redBlackTree,
  'B+ tree (sorted-btree)': bPlusTree,
  'hash table (Map)': createLessonHashTableAdapter,
  'sorted array, binary search': createLessonSortedArrayAdapter,
  'linked list, sorted': createLessonLinkedListAdapter,
};

function redBlackTree(): LessonDataStructureAdapter {
  const tree = new OrderedMap<string, object>([], (a, b) => (a < b ? -1 : a > b ? 1 : 0));
  const end = tree.end();
  return {
    load: (sorted) => {
      for (const key of sorted) tree.setElement(key, LESSON_DATA_STRUCTURE_TEST_VALUE);
    },
    insert: (key) => tree.setElement(key, LESSON_DATA_STRUCTURE_TEST_VALUE),
    find: (key) => tree.getElementByKey(key) !== undefined,
    delete: (key) => tree.eraseElementByKey(key),
    range: (start, rows) => {
      let seen = 0;
      for (const at = tree.lowerBound(start); !at.equals(end) && seen < rows; at.next()) seen += 1;
      return seen;
    },
  };
}

function bPlusTree(): LessonDataStructureAdapter {
  const tree = new BTree<string, object>();
  return {
    load: (sorted) => {
      for (const key of sorted) tree.set(key, LESSON_DATA_STRUCTURE_TEST_VALUE);
    },
    insert: (key) => tree.set(key, LESSON_DATA_STRUCTURE_TEST_VALUE),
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
