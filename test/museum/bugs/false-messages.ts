import type { Bug } from '../bug.ts';

/** A node says or relies on something that is not true of its disk or its log. */
export const FALSE_MESSAGE_BUGS: readonly Bug[] = [
  {
    name: 'heartbeat-acks-unsynced',
    title: 'The reply to a heartbeat acknowledges entries that are still being written',
    source: 'Raft figure 2, persistent state',
    edits: [
      {
        file: 'store/raft/roles/follower.ts',
        find: 'mayReplyBeforeSync || durability.lacksRoom',
        replace: 'durability.lacksRoom',
      },
    ],
    caught: { by: 'simulation', breaks: /^entries are on the disk/ },
  },
  {
    name: 'full-disk-acks',
    title: 'A follower acknowledges the entries for which its disk has no room',
    source: 'Raft figure 2, persistent state',
    edits: [
      {
        file: 'store/raft/roles/follower.ts',
        find: 'mayReplyBeforeSync || durability.lacksRoom',
        replace: 'mayReplyBeforeSync',
      },
    ],
    caught: { by: 'simulation', breaks: /^entries are on the disk/, hardship: 'full-disks' },
  },
  {
    name: 'durable-when-handed-out',
    title: 'One completed write makes a node count all pending ones as durable',
    source: 'dissertation §10.2.1',
    edits: [
      {
        file: 'store/raft/durability.ts',
        find: 'this.#durableIndex = oldest.through;',
        replace: 'this.#durableIndex = this.#handedIndex;',
      },
    ],
    caught: { by: 'simulation', breaks: /^what a node counts as durable/ },
  },
  {
    name: 'received-snapshot-unsynced',
    title: 'A follower replaces its log by a snapshot that it has not synced',
    source: 'Raft §7',
    edits: [
      {
        file: 'store/storage/snapshots/incoming-file.ts',
        find: 'file.sync((error) => file.close(() => done(error)))',
        replace: 'file.close(done)',
      },
    ],
    caught: { by: 'simulation', breaks: /^a snapshot is synced|^what a node counts as durable/ },
  },
  {
    name: 'lease-promise-before-durable',
    title: 'A voter promises to withhold its vote before a restart would remember that',
    source: 'dissertation §6.4.1',
    edits: [
      {
        file: 'store/raft/roles/follower.ts',
        find: 'else outbox.sendAfterPersist(promise);',
        replace: 'else outbox.send(promise);',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^a promise to withhold a vote/,
      suits: ({ leases }) => leases !== null,
    },
  },
  {
    name: 'witness-before-durable',
    title: 'A member tells a repairing node of a term that it has not stored',
    source: 'docs/decisions/0005-repair.md',
    edits: [
      {
        file: 'store/raft/hello-exchange.ts',
        find: 'outbox.sendAfterPersist(hello);',
        replace: 'outbox.send(hello);',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^a term is on disk before a repairing/,
      suits: ({ lostDisks }) => lostDisks !== 'none',
    },
  },
  {
    name: 'report-ahead-of-the-disk',
    title: 'A node reports its commit index to its peers, although its disk has less',
    source: 'docs/decisions/0017-one-disk.md',
    edits: [
      {
        file: 'store/node/guard/disk-guard.ts',
        find: '...durable,\n      state,',
        replace: '...durable,\n      index: this.#replica.log.commitIndex,\n      state,',
      },
    ],
    caught: { by: 'simulation', breaks: /^a disk report names only/ },
  },
  {
    name: 'candidate-overstates-its-log',
    title: 'A candidate names its current term as that of its last entry',
    source: 'Raft §5.4.1',
    edits: [
      {
        file: 'store/raft/roles/candidate.ts',
        find: 'last: { index, term },',
        replace: 'last: { index, term: index === 0 || preVote ? term : state.term },',
      },
    ],
    caught: { by: 'simulation', breaks: /^a candidate names the last entry/ },
  },
  {
    name: 'previous-entry-in-the-wrong-term',
    title: 'A leader names its current term as that of the previous entry',
    source: 'Raft §5.3',
    edits: [
      {
        file: 'store/raft/roles/leader.ts',
        find: 'const previous = { index, term: previousTerm };',
        replace: 'const previous = { index, term: index === 0 ? previousTerm : term };',
      },
    ],
    caught: { by: 'simulation', breaks: /^a leader sends the entries of its log/ },
  },
  {
    name: 'read-index-of-an-old-term',
    title: "A leader names the entry before its commit index for a follower's read",
    source: 'dissertation §6.4',
    edits: [
      {
        file: 'store/raft/roles/leader-reads.ts',
        find: 'read: reader.read,\n          index,',
        replace: 'read: reader.read,\n          index: index && index - 1,',
      },
    ],
    caught: { by: 'simulation', breaks: /^a read index is an entry/ },
  },
  {
    name: 'verdict-not-stored',
    title: 'A node keeps the verdict that its disk is old only in memory',
    source: 'docs/decisions/0017-one-disk.md',
    edits: [
      {
        file: 'store/node/guard/disk-guard.ts',
        find: 'halt,\n      outdated: this.#outdated,',
        replace: 'halt,',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^a node that knows that its disk is old stores/,
      folders: 'majority',
      nodes: 3,
      options: { faultKinds: ['crash'], faults: 12 },
    },
  },
  {
    name: 'ack-outlives-a-refused-write',
    title:
      'A follower acknowledges entries that arrive just before it learns that its disk is full',
    source: 'release 0.6.0',
    edits: [
      {
        file: 'store/raft/durability.ts',
        find: 'this.onRefused(this.#durableIndex);',
        replace: '',
      },
    ],
    caught: { by: 'simulation', breaks: /^entries are on the disk/, isOrdinary: true },
  },
];
