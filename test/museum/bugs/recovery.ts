import type { Bug } from '../bug.ts';

const BY_SEEDS = {
  by: 'test',
  file: 'lab/recovery/recovery.test.ts',
  name: 'a recovery over the network',
} as const;

const JOIN_TESTS = 'store/offline/recovery/join/join-disks.test.ts';
const MEMORY_TESTS = 'store/offline/recovery/memory.test.ts';
const HOLD_TESTS = 'hosting/local/saving/last-copies.test.ts';
const LATE_WRITE_TESTS = 'hosting/local/saving/late-writes.test.ts';

export const RECOVERY_BUGS: readonly Bug[] = [
  {
    name: 'recovery-ignores-silent-members',
    title: 'Each side of a partition recovers into a cluster of its own',
    source: 'decision 13: over the network',
    edits: [
      {
        file: 'hosting/recovery/live-plan.ts',
        find: 'unknown.length === 0 || isMajority',
        replace: 'true',
      },
    ],
    caught: BY_SEEDS,
  },
  {
    name: 'recovery-takes-the-shortest-log',
    title: 'A recovery continues from a survivor that had fallen behind',
    source: 'decision 13: why that log',
    edits: [
      { file: 'store/offline/recovery/plan.ts', find: 'hasMore(b, a)', replace: 'hasMore(a, b)' },
    ],
    caught: BY_SEEDS,
  },
  {
    name: 'recovery-links-across-a-hole',
    title: 'A recovery continues an entry that a record in the hole has replaced',
    source: 'decision 13: damaged logs',
    edits: [
      {
        file: 'store/offline/salvage.ts',
        find: 'if (followsHole) this.#terms = [];',
        replace: '',
      },
    ],
    caught: {
      by: 'test',
      file: JOIN_TESTS,
      name: 'joined logs (after a start: false) > have no link across a hole',
    },
  },
  {
    name: 'snapshot-link-off-by-one',
    title: "A recovery continues another disk's snapshot with entries that never followed it",
    source: 'decision 13: damaged logs',
    edits: [
      {
        file: 'store/offline/recovery/join/entry-pool.ts',
        find: 'commitIndex >= this.base.index ?',
        replace: 'commitIndex >= this.base.index - 1 ?',
      },
    ],
    caught: {
      by: 'test',
      file: JOIN_TESTS,
      name: "a log in small segments > is not linked to another disk's snapshot",
    },
  },
  {
    name: 'damaged-header-keeps-the-chain',
    title:
      'A recovery takes the entries after an installed snapshot for a contradiction, and drops them',
    source: 'decision 13: damaged logs',
    edits: [{ file: 'store/offline/salvage.ts', find: 'chain.break();', replace: '' }],
    caught: {
      by: 'test',
      file: JOIN_TESTS,
      name: 'a log in small segments > continues after an installed snapshot',
    },
  },
  {
    name: 'one-sided-refusal-spoils-both',
    title: 'The newer disk counts as damaged beside an older one',
    source: 'decision 17',
    edits: [
      {
        file: 'store/offline/recovery/mutual-refusals.ts',
        find: 'refuses(folder, other) && refuses(other, folder)',
        replace: 'refuses(folder, other) || refuses(other, folder)',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/offline/recovery/survivors.test.ts',
      name: 'the plan of a recovery > judges two disks',
    },
  },
  {
    name: 'recovery-takes-the-oldest-memory',
    title:
      'Of the nodes that a stop has saved, a recovery takes the one that has applied the least',
    source: 'decision 13: saved memory',
    edits: [
      {
        file: 'store/offline/recovery/memory.ts',
        find: 'b.applied.index - a.applied.index',
        replace: 'a.applied.index - b.applied.index',
      },
    ],
    caught: {
      by: 'test',
      file: MEMORY_TESTS,
      name: 'saved memory > is used from the node that has applied the most',
    },
  },
  {
    name: 'unapplied-entries-count-as-saved',
    title: 'A recovery prefers saved memory to a log that continues it',
    source: 'decision 13: saved memory',
    edits: [
      {
        file: 'store/offline/recovery/memory.ts',
        find: '.best !== facts) continue;',
        replace: '.best === null) continue;',
      },
    ],
    caught: {
      by: 'test',
      file: MEMORY_TESTS,
      name: 'saved memory > gives way to a disk that has entries',
    },
  },
  {
    name: 'old-backups-belong-to-a-new-cluster',
    title: 'A new cluster is told to restore the keys of a deleted one with the same name',
    source: 'decision 13: saved memory',
    edits: [
      {
        file: 'hosting/local/folder/saved-files.ts',
        find: 'fileStamp(createdAt)',
        replace: 'fileStamp(0 * createdAt)',
      },
    ],
    caught: { by: 'test', file: MEMORY_TESTS, name: 'the folder .saved' },
  },
  {
    name: 'stop-advises-the-oldest-copy',
    title: 'A restart names the backup with the lowest revision',
    source: 'decision 13: saved memory',
    edits: [
      {
        file: 'hosting/local/saving/next-steps.ts',
        find: 'b.revision - a.revision',
        replace: 'a.revision - b.revision',
      },
    ],
    caught: { by: 'test', file: HOLD_TESTS, name: 'names the newest backup' },
  },
  {
    name: 'stop-saves-while-writes-continue',
    title: 'The saved memory lacks the writes that a node acknowledges until it stops',
    source: 'decision 13: saved memory',
    edits: [
      { file: 'hosting/local/saving/write-hold.ts', find: 'hang: true', replace: 'hang: false' },
    ],
    caught: { by: 'test', file: HOLD_TESTS, name: 'holds the writes of programs and of commands' },
  },
  {
    name: 'hold-ends-at-its-renewal',
    title: 'A node whose backup takes long acknowledges writes again while it is being saved',
    source: 'decision 13: saved memory',
    edits: [
      {
        file: 'hosting/local/saving/write-hold.ts',
        find: 'this.#push(member, true)',
        replace: 'this.#push(member, false)',
      },
    ],
    caught: { by: 'test', file: LATE_WRITE_TESTS, name: 'still holds writes' },
  },
  {
    name: 'saved-memory-lacks-a-late-write',
    title: 'The saved memory lacks a write that the disk had begun before the hold',
    source: 'decision 13: saved memory',
    edits: [
      {
        file: 'hosting/local/saving/node-backup.ts',
        find: 'status.appliedIndex === saved.status.appliedIndex',
        replace: 'status.appliedIndex >= saved.status.appliedIndex',
      },
    ],
    caught: { by: 'test', file: LATE_WRITE_TESTS, name: 'saves a node again' },
  },
  {
    name: 'joined-copies-beat-a-longer-memory',
    title: 'A recovery starts from joined copies, although a running member has more in memory',
    source: 'decision 13: over the network',
    edits: [
      {
        file: 'hosting/recovery/copied-disks.ts',
        find: 'isBetter ? plan : null',
        replace: 'isBetter || plan.isJoined ? plan : null',
      },
    ],
    caught: {
      by: 'test',
      file: 'hosting/recovery/copied-disks.test.ts',
      name: 'uses joined copies only if',
    },
  },
  {
    name: 'old-log-joins-recovered-cluster',
    title: 'A node gives up its data for a new cluster, although no operator has asked it to leave',
    source: 'decision 13: over the network',
    edits: [
      {
        file: 'store/node/recovery/node-recovery.ts',
        find: '!isLater || !isFree',
        replace: '!isLater',
      },
    ],
    caught: BY_SEEDS,
  },
];
