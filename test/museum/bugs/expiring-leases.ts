import type { Bug } from '../bug.ts';

const CLUSTER_TEST = 'store/replica/leases.test.ts';

/** Leases with which keys end. */
export const EXPIRING_LEASE_BUGS: readonly Bug[] = [
  {
    name: 'keep-alive-when-deposed',
    title: 'A leader that is deposed and does not know it keeps leases alive',
    source: 'xline-kv/Xline@5415aa37',
    edits: [
      {
        file: 'store/replica/parts.ts',
        find: 'confirmLeadership: (deadline, done) => calls.read(deadline, done),',
        replace: 'confirmLeadership: (_, done) => done({ ok: true }),',
      },
    ],
    caught: {
      by: 'test',
      file: CLUSTER_TEST,
      name: 'a lease of a cluster > is not kept alive by a leader that is deposed',
    },
  },
  {
    name: 'put-with-an-unknown-lease',
    title: 'A put with a lease that does not exist is accepted, and its key never ends',
    source: 'xline-kv/Xline@b97ad0a5',
    edits: [
      {
        file: 'store/kv/transaction.ts',
        find: 'const held = leases.get(lease);',
        replace: 'const held = leases.get(lease) ?? { keys: new Set<string>() };',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/kv/transaction.test.ts',
      name: 'a store with transactions, leases and values of any bytes > is what the rules of etcd say',
    },
  },
  {
    name: 'keep-alive-forgotten',
    title: 'A lease ends at the time that it was granted for, though it was kept alive',
    source: 'docs/decisions/0014-transactions-and-leases.md',
    edits: [
      {
        file: 'store/replica/lease-keeper.ts',
        find: '} else if (expiresAt > now && !this.#revoking.has(id)) {',
        replace: '} else if (expiresAt < 0) {',
      },
    ],
    caught: {
      by: 'test',
      file: CLUSTER_TEST,
      name: 'whatever happens to the members > no lease ends while its holder relies on it',
    },
  },
];
