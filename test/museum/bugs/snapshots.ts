/**
 * Mistakes with snapshots: what they hold, when they count, and what becomes of the log
 * (docs/decisions/0006-snapshots.md).
 */
import type { Bug } from '../bug.ts';

const OTHER_STATE =
  /^the same applied index is the same state|^what was ever committed|^a write takes effect at most once/;
const OTHER_LOG =
  /^all commit the same|^the same index and term|^a (?:new leader|leader of a later term) holds|^the leader agrees/;

export const SNAPSHOT_BUGS: readonly Bug[] = [
  {
    name: 'snapshot-goes-back',
    title: 'A snapshot that is older than the state is installed',
    source: 'etcd#18055; openraft 0.7.3',
    edits: [
      {
        file: 'store/raft/core.ts',
        find: '!(this.#role instanceof RaftFollower) || last.index <= state.commitIndex',
        replace: '!(this.#role instanceof RaftFollower)',
      },
      {
        file: 'store/raft/core.ts',
        find: 'if (state.log.holds(last)) {',
        replace: 'if (last.index > state.commitIndex && state.log.holds(last)) {',
      },
    ],
    caught: {
      by: 'simulation',
      breaks:
        /^a snapshot never takes the state back|^only what|^compaction does not pass|back in time/,
      options: {
        faultKinds: ['duplication', 'isolate', 'slow-disk'],
        storm: 'echo',
        snapshotEntries: 5,
        logTail: 0,
        limits: { heldEntries: 0, snapshotPieceBytes: 65_536 },
      },
    },
  },
  {
    name: 'snapshot-keeps-tail',
    title: 'After an install the log keeps entries that do not belong to the snapshot',
    source: 'openraft#559',
    edits: [
      {
        file: 'store/raft/core.ts',
        find: 'if (state.log.holds(last)) {',
        replace: 'if (state.log.lastIndex >= last.index) {',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: OTHER_LOG,
      options: { faultKinds: ['isolate', 'partition'], faults: 12, snapshotEntries: 5, logTail: 0 },
      suits: ({ clients, limits }) => clients > 8 && limits.heldEntries === 0,
    },
  },
  {
    name: 'snapshot-boot-keeps-tail',
    title: 'A start keeps the log behind a snapshot without comparing its term',
    source: 'openraft#753',
    edits: [
      {
        file: 'store/storage/recovery.ts',
        find: 'entries.packed.termAt(position) === last.term\n',
        replace: 'entries.packed.termAt(position) > 0\n',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/storage/snapshot-start.test.ts',
      name: 'a start with a snapshot > begins the log anew when another',
    },
  },
  {
    name: 'snapshot-gap',
    title: 'A log that begins beyond the snapshot is used',
    source: 'redisraft#43',
    edits: [
      {
        file: 'store/storage/recovery.ts',
        find: 'if (scanned instanceof StorageError || scanned.offset.index <= reaches) return scanned;',
        replace: 'if (scanned instanceof StorageError || reaches >= 0) return scanned;',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/storage/snapshot-recovery.test.ts',
      name: 'a start > repairs from nothing, or refuses when it is alone, if no snapshot reaches to the log',
    },
  },
  {
    name: 'snapshot-unsynced',
    title: 'A snapshot has its name before it is on the disk',
    source: 'redisraft#654',
    edits: [
      {
        file: 'store/storage/snapshots/snapshot-file.ts',
        find: '\n      (next: ErrorFirstCallback) => this.#file.sync(next),',
        replace: '',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/storage/snapshots/snapshot-file-store.test.ts',
      name: 'a snapshot on the disk > is either complete or absent',
    },
  },
  {
    name: 'snapshot-without-sessions',
    title: 'A snapshot does not hold the sessions, and the hash is not compared',
    source: 'dissertation §6.3',
    edits: [
      {
        file: 'store/kv/snapshot.ts',
        find: '#sessionsDone = false;',
        replace: '#sessionsDone = true;',
      },
      {
        file: 'store/kv/snapshot.ts',
        find: 'size !== keys || this.#parts.sessions.size !== sessions',
        replace: 'size !== keys',
      },
      { file: 'store/kv/snapshot.ts', find: 'actual !== declared', replace: 'declared < 0' },
    ],
    caught: { by: 'simulation', breaks: OTHER_STATE },
  },
  {
    name: 'snapshot-torn-cut',
    title: 'A snapshot reads the newest state, not the state at its revision',
    source: 'dissertation §5.1.3',
    edits: [
      {
        file: 'store/kv/versions.ts',
        find: 'if (present !== null && present.modRevision <= pin.revision) return present;',
        replace: 'if (present !== null) return present;',
      },
    ],
    caught: {
      by: 'simulation',
      breaks:
        /^only rot damages a snapshot|the state does not match the snapshot|^the same applied/,
    },
  },
  {
    name: 'snapshot-configuration-stays',
    title: 'After an install the old configuration is still in force',
    source: 'openraft#1808',
    edits: [
      {
        file: 'store/raft/state.ts',
        find: '    this.membership.restore(snapshot);\n',
        replace: '',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/raft/snapshots.test.ts',
      name: 'a log that begins after a snapshot > an installed snapshot brings its configuration',
    },
  },
  {
    name: 'compacted-entries-return',
    title: 'Entries that have left the log are taken for new ones',
    source: 'willemt/raft#118',
    edits: [
      {
        file: 'store/raft/roles/follower.ts',
        find: 'const request = this.#withoutCompactedEntries(received);',
        replace: 'const request = received;',
      },
      {
        file: 'store/raft/log/log.ts',
        find: '(entry) => !this.agreesWith(entry)',
        replace: '(entry) => !this.holds(entry)',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/raft/snapshots.test.ts',
      name: 'skips the entries of a late append that it has compacted',
    },
  },
  {
    name: 'log-removed-too-early',
    title:
      'The log behind the newest snapshot goes at once, so that the older one is worth nothing',
    source: 'the rule of two snapshots (decisions/0006)',
    edits: [
      {
        file: 'store/storage/snapshots/snapshot-file-store.ts',
        find: "retained.length < LIMITS.snapshotsKept ? 0 : Number((retained[0] ?? '')",
        replace: "Number((retained.at(-1) ?? '')",
      },
    ],
    caught: {
      by: 'test',
      file: 'store/storage/snapshots/snapshot-file-store.test.ts',
      name: 'a snapshot on the disk > is removed once two newer ones exist',
    },
  },
  {
    name: 'snapshot-index-apart',
    title: 'A snapshot is named after what is committed, and holds the state of what is applied',
    source: '#11: etcd#13766, the postmortem of v3.5',
    edits: [
      {
        file: 'store/replica/snapshotter.ts',
        find: 'const head = log.snapshotHead(appliedIndex);',
        replace: 'const head = log.snapshotHead(log.commitIndex);',
      },
    ],
    caught: { by: 'simulation', breaks: OTHER_STATE },
  },
  {
    name: 'snapshot-key-as-value',
    title: 'A restored key has its own name for a value',
    source: 'the seed project: skipList.h:299',
    edits: [
      {
        file: 'store/kv/snapshot.ts',
        find: 'versions.restore(key, record, chunk);',
        replace:
          'versions.restore(key, { ...record, valueAt: record.valueAt - key.length, valueBytes: key.length }, chunk);',
      },
    ],
    caught: { by: 'simulation', breaks: /the state does not match the snapshot/ },
  },
  {
    name: 'snapshot-unchecked',
    title: 'Nobody compares the checksums in a snapshot',
    source: '#31: redisraft#654',
    edits: [
      {
        file: 'store/storage/snapshots/snapshot-format.ts',
        find: "if (chain !== bytes.readUInt32LE(4)) this.#fail('a frame is damaged');",
        replace: '',
      },
      {
        file: 'store/storage/snapshots/snapshot-format.ts',
        find: "if (hash !== this.#hash.digest('hex')) this.#fail('the hash of the snapshot is wrong');",
        replace: '',
      },
      { file: 'store/kv/snapshot.ts', find: 'actual !== declared', replace: 'declared < 0' },
    ],
    caught: {
      by: 'test',
      file: 'store/storage/snapshots/snapshot-file-store.test.ts',
      name: 'a snapshot on the disk > is refused when a byte is changed',
    },
  },
  {
    name: 'snapshot-name-not-durable',
    title: 'The log goes when the name of the snapshot that stands for it is not durable',
    source: 'ALICE (OSDI 2014)',
    edits: [
      {
        file: 'store/storage/snapshots/snapshot-file-store.ts',
        find: '(next: ErrorFirstCallback) => this.#disk.syncDir(this.#dir, next),\n    ];',
        replace: '];',
      },
      {
        file: 'store/storage/snapshots/snapshot-file-store.ts',
        find: 'runInSequence([...steps, (next) => this.#disk.syncDir(this.#dir, next)], (error) => {',
        replace: 'runInSequence(steps, (error) => {',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^what the disk acknowledged|^only rot damages|^term and vote|^\/data/,
      options: { faultKinds: ['power-loss'], faults: 8, snapshotEntries: 5, segmentBytes: 1_024 },
    },
  },
  {
    name: 'interrupted-snapshot-waits',
    title: 'A follower that lost the first pieces of a snapshot is sent the rest for ever',
    source: '#32: logcabin#174',
    edits: [
      {
        file: 'store/raft/roles/progress.ts',
        find: 'next < sending.acknowledged && next === 0',
        replace: 'next < sending.acknowledged && next < 0',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/raft/snapshots.test.ts',
      name: 'a leader whose log begins after a snapshot > begins anew for a follower',
    },
  },
  {
    name: 'log-taken-from-a-straggler',
    title:
      'A leader that takes a snapshot forgets what a follower has not got yet, which then needs another snapshot, and so on',
    source: 'seen in the code when a follower with an empty disk came back to a million keys',
    edits: [
      {
        file: 'store/raft/roles/follower-table.ts',
        find: 'const has = progress.snapshot?.last.index ?? progress.matchIndex;',
        replace: 'const has = progress.snapshot?.last.index ?? upTo;',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/raft/snapshots.test.ts',
      name: 'a leader whose log begins after a snapshot > keeps what a follower has not got yet that answers, so that it needs no snapshot',
    },
  },
  {
    name: 'vote-without-a-log',
    title:
      'A node whose whole log is in a snapshot compares votes with index 0, and votes for anyone',
    source: 'dissertation §5.1',
    edits: [
      {
        file: 'store/raft/log/log.ts',
        find: 'return isLogAtLeastAsUpToDate(other, this.last);',
        replace:
          'return isLogAtLeastAsUpToDate(other, this.lastIndex === this.#offset.index ? BEFORE_FIRST_LOG_ENTRY : this.last);',
      },
    ],
    caught: { by: 'simulation', breaks: OTHER_LOG },
  },
  {
    name: 'snapshot-sessions-reordered',
    title:
      'A restored snapshot has the sessions in another order, so that replicas forget different ones',
    source: 'dissertation §6.3: sessions expire alike',
    edits: [
      {
        file: 'store/kv/session-table.ts',
        find: 'const ids = [...this.#sessions.keys()];',
        replace: 'const ids = [...this.#sessions.keys()].sort((a, b) => a - b);',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: OTHER_STATE,
      suits: ({ clients, memberLimits, snapshotEntries }) =>
        memberLimits.sessionLimits.sessions < clients && clients < 8 && snapshotEntries <= 40,
    },
  },
  {
    name: 'snapshot-waits-for-an-idle-disk',
    title:
      'A snapshot waits until the disk has every applied entry, which a steady writer prevents',
    source: 'release 0.5.0',
    edits: [
      {
        file: 'store/replica/snapshotter.ts',
        find: 'if (!this.#isTaking) this.#pinIfDue',
        replace: 'if (!this.#isTaking && appliedIndex <= log.durableIndex) this.#pinIfDue',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /a snapshot that is due is taken/,
      hardship: 'steady-writer',
    },
  },
];
