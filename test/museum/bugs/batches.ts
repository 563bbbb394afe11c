import type { Bug } from '../bug.ts';

const TESTS = 'client/write/batches.test.ts';

/** Faults of writes that share a call and a log entry. */
export const BATCH_BUGS: readonly Bug[] = [
  {
    name: 'batch-shares-one-reply',
    title: 'Every write of a batch gets the reply to its first write',
    source: 'decision 19: each write keeps its own result',
    edits: [
      {
        file: 'store/replica/pending-replies.ts',
        find: 'replies[position];',
        replace: 'replies[0];',
      },
    ],
    caught: {
      by: 'test',
      file: TESTS,
      name: 'writes that leave a client together > share a log entry',
    },
  },
  {
    name: 'batch-passes-a-refused-write',
    title: 'A write of a batch is appended although the write that it must follow was refused',
    source: 'decision 19: each write is checked by itself',
    edits: [
      {
        file: 'store/replica/call-queue.ts',
        find: 'includesWrite(this.#entry, session, sequence) ||',
        replace: 'this.#entry.length > 0 ||',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /in the order of its calls/,
      bursts: true,
      options: { faultKinds: ['reset', 'transfer'], faults: 12, storm: null, lostDisks: 'none' },
      suits: ({ memberLimits }) => memberLimits.queueLimits.proposalQueue === 1,
    },
  },
  {
    name: 'quota-refuses-a-whole-batch',
    title:
      'A batch with one put beyond the quota is reported as refused, although its deletes are applied',
    source: 'decision 19: each write keeps its own error',
    edits: [
      {
        file: 'store/net/api/batch-api.ts',
        find: 'if (!(error instanceof RpcError)) throw error;',
        replace: "if (!(error instanceof RpcError) || error.kind === 'STORAGE_FULL') throw error;",
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /definitely refused never happens/,
      bursts: true,
      options: { faults: 4 },
      suits: ({ quotaBytes }) => quotaBytes !== null,
    },
  },
  {
    name: 'one-refusal-refuses-a-batch',
    title:
      'A batch is reported as refused if any of its writes was, although others may be applied',
    source: 'decision 19: each write keeps its own error',
    edits: [
      {
        file: 'store/net/api/batch-api.ts',
        find: 'refusals.length === validCount',
        replace: 'refusals.length > 0',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/net/api/batch-api.test.ts',
      name: 'refuses a batch as a whole only',
    },
  },
];
