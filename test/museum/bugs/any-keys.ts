import type { Bug } from '../bug.ts';

/** Faults of binary keys, and of watches that resume from before the history. */
export const ANY_KEYS_BUGS: readonly Bug[] = [
  {
    name: 'quiet-watch-skips-a-brief-key',
    title: 'A watch resumes although a key of its range was created and deleted meanwhile',
    source: 'decision 21: deletions are noted',
    edits: [
      {
        file: 'store/kv/dropped-puts.ts',
        find: 'if (deletedRanges.mayHaveDeletion(range, from)) return null;',
        replace: '',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/kv/dropped-puts.test.ts',
      name: 'proves that a range is unchanged',
    },
  },
  {
    name: 'key-codes-pass-an-escaped-byte',
    title: 'The skip list takes keys with the same escaped byte for neighbours',
    source: 'decision 22: order',
    edits: [
      { file: 'store/kv/key-code.ts', find: 'unit > ESCAPE_BASE &&', replace: 'unit < 0 &&' },
    ],
    caught: {
      by: 'test',
      file: 'store/kv/binary-keys.test.ts',
      name: 'keeps keys in the order of their bytes',
    },
  },
];
