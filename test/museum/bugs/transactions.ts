import type { Bug } from '../bug.ts';

const EARLY_END = /^a lease lives for its whole time/;
const OTHER_ANSWER = /^the answer is what the log says/;

/** Transactions, and keys that end with their lease. */
export const TRANSACTION_BUGS: readonly Bug[] = [
  {
    name: 'leases-due-at-election',
    title: 'A new leader knows of no keep-alive, and ends all leases at once',
    source: 'etcd, where a new leader extends all leases (lessor.Promote)',
    edits: [
      {
        file: 'store/replica/lease-keeper.ts',
        find: 'for (const id of this.#options.leases().keys()) this.#restartTime(id, now);',
        replace:
          'for (const [id, { ttlMs }] of this.#options.leases()) this.#restartTime(id, asMillis(now - ttlMs));',
      },
    ],
    caught: { by: 'simulation', breaks: EARLY_END, transactions: true },
  },
  {
    name: 'keep-alive-by-a-deposed-leader',
    title: 'A leader answers keep-alives without asking a majority whether it still leads',
    source: 'Xline, commit 5415aa37',
    edits: [
      {
        file: 'store/replica/parts.ts',
        find: 'confirmLeadership: (deadline, done) => calls.read(deadline, done),',
        replace: 'confirmLeadership: (_deadline, done) => done({ ok: true }),',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: EARLY_END,
      transactions: true,
      options: { faultKinds: ['isolate', 'partition'], faults: 12, storm: null },
      suits: ({ transactions }) => transactions?.keepAlives !== 0,
    },
  },
  {
    name: 'two-revisions-in-a-transaction',
    title: 'Each change of a transaction gets a revision of its own',
    source: 'Xline#848',
    edits: [
      {
        file: 'store/kv/state.ts',
        find: 'unfinished.doneKeys += 1;',
        replace: 'unfinished.doneKeys += 1;\n this.#endRevision();',
      },
      {
        file: 'store/kv/state.ts',
        find: 'this.#endRevision(deletes);',
        replace: '',
      },
    ],
    caught: { by: 'simulation', breaks: OTHER_ANSWER, transactions: true },
  },
  {
    name: 'put-with-a-lease-that-ended',
    title: 'A put with a lease that does not exist is carried out, and its key never ends',
    source: 'Xline, commit b97ad0a5',
    edits: [
      {
        file: 'store/kv/transaction.ts',
        find: "if (held === undefined) return 'lease-not-found';",
        replace: 'if (held === undefined) return this.#put({ ...put, lease: null });',
      },
    ],
    caught: { by: 'simulation', breaks: OTHER_ANSWER, transactions: true },
  },
  {
    name: 'snapshot-in-a-large-revision',
    title: 'A snapshot contains a large revision, but has the index of the entry before it',
    source: 'decision 20: new snapshots wait',
    edits: [
      {
        file: 'store/replica/replica.ts',
        find: 'hasFinishedStart && !state.hasUnfinishedEntry',
        replace: 'hasFinishedStart',
      },
    ],
    caught: { by: 'simulation', breaks: /same applied index is the same state/, bursts: true },
  },
  {
    name: 'stale-read-of-half-a-revision',
    title: 'A stale read sees only the keys that a large revision has changed so far',
    source: 'decision 20: no reader sees half a revision',
    edits: [
      {
        file: 'store/kv/reader.ts',
        find: 'this.finishRevision();\n    return readCurrentRange(',
        replace: 'return readCurrentRange(',
      },
    ],
    caught: { by: 'simulation', breaks: /a range returns what was there/, bursts: true },
  },
];
