import type { Bug } from '../bug.ts';

/** The log on the disk and what is read back from it. */
export const STORAGE_BUGS: readonly Bug[] = [
  {
    name: 'never-synced',
    title: 'What is written is never synced',
    source: 'the seed project: Persister.cpp',
    edits: [
      {
        file: 'store/storage/wal/segment-writer.ts',
        find: 'file.writeDurably(bytes, this.#end, written)',
        replace: 'file.write(bytes, this.#end, written)',
      },
      {
        file: 'store/storage/open-log-store.ts',
        find: 'file.sync(synced)',
        replace: 'synced(null)',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /are synced before the log acknowledges/,
    },
  },
  {
    name: 'log-acks-early',
    title: 'The log calls back when the bytes are written, before the sync',
    source: 'Jepsen NATS 2.12.1',
    edits: [
      {
        file: 'store/storage/wal/segment-writer.ts',
        find: 'file.writeDurably(bytes, this.#end, written)',
        replace: 'file.write(bytes, this.#end, (error) => (written(error), file.sync(() => {})))',
      },
    ],
    caught: { by: 'simulation', breaks: /^entries are synced/ },
  },
  {
    name: 'sync-retried',
    title: 'A failed sync is simply tried again',
    source: '#42: fsyncgate; Rebello et al., ATC 2020',
    edits: [
      {
        file: 'store/storage/disk.ts',
        find: 'if (error === null) file.sync(done);',
        replace:
          'if (error === null) file.sync((failed) => (failed === null ? done(null) : file.sync(done)));',
      },
    ],
    caught: {
      by: 'simulation',
      breaks:
        /^what the disk acknowledged|^term and vote|^a vote is|^entries are|^only rot damages|^\/data/,
      options: { faultKinds: ['sync-error', 'power-loss'], faults: 16 },
    },
  },
  {
    name: 'rot-taken-for-torn',
    title: 'Any bad record at the end of the log is cut off as an unfinished write',
    source: 'LogCabin; PAR (FAST 2018); Jepsen NATS 2.12.1',
    edits: [
      {
        file: 'store/storage/wal/scan.ts',
        find: 'if (!isLast || batch <= durable) {',
        replace:
          'if (isLast) return this.#cut(findEndOfNonZeroBytes(bytes));\n    if (batch <= durable) {',
      },
    ],
    caught: { by: 'simulation', breaks: /^what the disk acknowledged|^entries are/ },
  },
  {
    name: 'vote-in-one-copy',
    title:
      'The two copies of the vote are written in turn, so that one rotten sector revives the vote before',
    source: 'LogCabin: metadata1 and metadata2',
    edits: [
      {
        file: 'store/storage/hard-state.ts',
        find: 'runInSequence(this.#files.map(copy), done);',
        replace:
          'runInSequence(this.#files.filter((_, i) => i === this.#sequence % 2).map(copy), done);',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^term and vote are there|^a vote is on disk|^\/data/,
      options: { faultKinds: ['bit-rot', 'campaign'] },
    },
  },
  {
    name: 'directory-not-synced',
    title: "A new segment's name is not made durable",
    source: 'ALICE (OSDI 2014)',
    edits: [
      {
        file: 'store/storage/wal/segment-file.ts',
        find: '\n  yield (done) => disk.syncDir(walDir, done);',
        replace: '',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^entries are synced/,
      options: { faultKinds: ['power-loss'], faults: 8, segmentBytes: 2_048 },
    },
  },
  {
    name: 'two-processes-one-directory',
    title: 'Two processes run on one data directory',
    source: '#43: rule; found again and again with lock files',
    edits: [
      {
        file: 'store/storage/lock.ts',
        find: "'description' in folder) throw heldBy(folder, dir, purpose);",
        replace:
          "'description' in folder) return { release: async () => {}, coversContainers: true };",
      },
    ],
    caught: {
      by: 'test',
      file: 'store/storage/lock.test.ts',
      name: 'the lock of a directory > is held by one',
    },
  },
  {
    name: 'unreadable-taken-for-empty',
    title: 'A segment of the log that cannot be read at a start counts as an empty one',
    source: 'PAR (FAST 2018): latent errors',
    edits: [
      {
        file: 'store/storage/wal/read-segments.ts',
        find: 'disk.read(file, done)',
        replace:
          'disk.read(file, (error, bytes) => done(null, error === null ? bytes : Buffer.alloc(0)))',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^only rot damages a log|^\/data|^what the disk acknowledged/,
      options: { faults: 4, segmentBytes: 2_048 },
      suits: (_, schedule) => schedule.filter(({ kind }) => kind === 'read-error').length >= 4,
    },
  },
  {
    name: 'rename-error-ignored',
    title: 'A new segment counts though it could not be given its name',
    source: 'Rebello et al., ATC 2020',
    edits: [
      {
        file: 'store/storage/wal/segment-file.ts',
        find: '.tmp`, path, done);',
        replace: '.tmp`, path, () => done(null));',
      },
    ],
    caught: {
      by: 'simulation',
      breaks:
        /^only rot damages a log|^\/data|^what the disk acknowledged|^a node with an intact disk does not halt/,
      options: {
        faultKinds: ['crash'],
        faults: 6,
        segmentBytes: 1_024,
        snapshotEntries: 1_000_000,
      },
      suits: (_, schedule) => schedule.filter(({ kind }) => kind === 'rename-error').length >= 4,
    },
  },
  {
    name: 'log-line-ends-the-node',
    title: 'A log line that a full disk refuses ends the node, and so one node after the other',
    source: 'Node.js documentation: an error without a listener',
    edits: [
      {
        file: 'store/node/log/node-log.ts',
        find: "if (stream.listenerCount('error') === 0) stream.on('error', () => {});",
        replace: '',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/node/log/node-log.test.ts',
      name: 'the log of a node > costs a node lines at most',
    },
  },
];
