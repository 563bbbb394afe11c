import type { Bug } from '../bug.ts';

const BY_SEEDS = { by: 'test', file: 'lab/recovery/recovery.test.ts', name: 'a recovery over the network' } as const;

export const RECOVERY_BUGS: readonly Bug[] = [
  {
    name: 'recovery-ignores-silent-members',
    title: 'Each side of a partition recovers into a cluster of its own',
    source: 'decision 13: over the network',
    edits: [{ file: 'ops/cluster/recovery/live-plan.ts', find: 'unknown.length === 0 || isMajority', replace: 'true' }],
    caught: BY_SEEDS,
  },
  {
    name: 'recovery-takes-the-shortest-log',
    title: 'A recovery continues from a survivor that had fallen behind',
    source: 'decision 13: why that log',
    edits: [{ file: 'ops/cluster/recovery/plan.ts', find: 'hasMore(b, a)', replace: 'hasMore(a, b)' }],
    caught: BY_SEEDS,
  },
  {
    name: 'recovery-links-across-a-hole',
    title: 'A recovery continues an entry that a record in the hole has replaced',
    source: 'decision 13: damaged logs',
    edits: [{ file: 'store/storage/wal/salvage.ts', find: 'if (followsHole) this.#terms = [];', replace: '' }],
    caught: {
      by: 'test',
      file: 'ops/cluster/recovery/join/join-disks.test.ts',
      name: 'joined logs (after a start: false) > have no link across a hole',
    },
  },
  {
    name: 'old-log-joins-recovered-cluster',
    title: 'A node gives up its data for a new cluster, although no operator has asked it to leave',
    source: 'decision 13: over the network',
    edits: [{ file: 'store/node/recovery/node-recovery.ts', find: '!isLater || !isFree', replace: '!isLater' }],
    caught: BY_SEEDS,
  },
];
