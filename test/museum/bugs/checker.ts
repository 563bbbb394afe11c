import type { Bug } from '../bug.ts';

/** Bugs that make the linearizability checker accept a wrong history. */
export const CHECKER_BUGS: readonly Bug[] = [
  {
    name: 'checker-ignores-real-time',
    title:
      'The checker accepts the order of revisions, although it puts an operation before one that had already returned',
    source: 'the definition of linearizability',
    edits: [
      {
        file: 'check/unanswered-write-search.ts',
        find: 'if (!isCalled(at)) return false;',
        replace: '',
      },
    ],
    caught: {
      by: 'test',
      file: 'check/suggested-order.test.ts',
      name: 'accepts only what brute force accepts',
    },
  },
  {
    name: 'checker-accepts-when-giving-up',
    title: 'The checker accepts a history when its search around the order of revisions gives up',
    source: 'the definition of linearizability',
    edits: [
      {
        file: 'check/unanswered-write-search.ts',
        find: 'this.#tries > MAX_TRIES) return false;',
        replace: 'this.#tries > MAX_TRIES) return true;',
      },
    ],
    caught: {
      by: 'test',
      file: 'check/suggested-order.test.ts',
      name: 'does not accept a history on which its search gives up',
    },
  },
];
