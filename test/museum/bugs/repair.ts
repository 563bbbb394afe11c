/**
 * Mistakes in what a node does whose log lost entries to damage (docs/decisions/0005-repair.md).
 */
import type { Bug } from '../bug.ts';

const LOST =
  /^a (?:new leader holds|leader of a later term holds)|^all commit the same|^what is committed is on|leader agrees with what/;

export const REPAIR_BUGS: readonly Bug[] = [
  {
    name: 'damage-cut-away',
    title:
      'A damaged log is cut at the damage, and the node goes on as if it had never been longer',
    source: 'PAR (FAST 2018); Jepsen NATS 2.12.1',
    edits: [
      {
        file: 'store/storage/recovery.ts',
        find: 'return { ...found, term: next, votedFor: null, repairFrom: policy.acceptLoss ? null : next };',
        replace: 'return { ...found, repairFrom: null };',
      },
    ],
    caught: { by: 'simulation', breaks: /^a repair begins in a new term/ },
  },
  {
    name: 'repair-votes',
    title: 'A node that repairs its log votes',
    source: 'PAR (FAST 2018)',
    edits: [
      {
        file: 'store/raft/roles/voting.ts',
        find: "if (state.lacksVoteFor(request.last) || request.term < (state.repairFrom ?? 0)) {\n    return 'repairing';\n  }",
        replace: '',
      },
    ],
    caught: { by: 'simulation', breaks: LOST, scenario: 'repair-no-vote' },
  },
  {
    name: 'repair-campaigns',
    title: 'A node that repairs its log stands for election',
    source: 'PAR (FAST 2018)',
    edits: [
      { file: 'store/raft/eligibility.ts', find: '    !state.lacksVote &&\n', replace: '' },
      {
        file: 'store/raft/core.ts',
        find: 'mayBeNeededAsLeader || state.lacksVote)',
        replace: 'mayBeNeededAsLeader)',
      },
      {
        file: 'store/raft/roles/candidate.ts',
        find: 'state.mayBeNeededAsLeader && !state.lacksVote',
        replace: 'state.mayBeNeededAsLeader',
      },
      {
        file: 'store/raft/roles/candidate.ts',
        find: "result === 'won' && lacksVote",
        replace: "result === 'won' && lacksVote && term < 0",
      },
    ],
    caught: { by: 'simulation', breaks: LOST, scenario: 'repair-no-vote' },
  },
  {
    name: 'repair-ends-at-first-entry',
    title: 'A repair ends with the first entry that a leader sends',
    source: 'PAR (FAST 2018)',
    edits: [
      {
        file: 'store/raft/state.ts',
        find: '!hasRecoveredCommittedEntries(this, since)',
        replace: '(!hasRecoveredCommittedEntries(this, since) && this.leader === null)',
      },
    ],
    caught: { by: 'scenario', name: 'repair-not-yet' },
  },
  {
    name: 'repair-ends-before-the-disk',
    title: 'A repair ends before what was repaired is on the disk',
    source: 'our own rule',
    edits: [
      {
        file: 'store/raft/log-repair.ts',
        find: 'asLogIndex(Math.min(commitIndex, durability.durableIndex))',
        replace: 'commitIndex',
      },
    ],
    caught: { by: 'scenario', name: 'repair-not-yet' },
  },
  {
    name: 'repair-ends-uncommitted',
    title: 'A repair ends with an entry of a new term that is not committed',
    source: 'our own rule',
    edits: [
      {
        file: 'store/raft/log-repair.ts',
        find: 'asLogIndex(Math.min(commitIndex, durability.durableIndex))',
        replace: 'durability.durableIndex',
      },
    ],
    caught: { by: 'scenario', name: 'repair-transfer' },
  },
  {
    name: 'repair-in-the-old-term',
    title:
      'A repair begins in the term that the node was in, so that its leader counts entries that are gone',
    source: 'our own rule',
    edits: [
      {
        file: 'store/storage/recovery.ts',
        find: 'const next = nextTerm(asTerm(Math.max(found.term, highest)));',
        replace: 'const next = asTerm(Math.max(found.term, highest));',
      },
    ],
    caught: { by: 'simulation', breaks: /^a repair begins in a new term/ },
  },
  {
    name: 'repair-forgotten',
    title: 'A repair is forgotten at the next restart',
    source: 'our own rule',
    edits: [
      {
        file: 'store/storage/hard-state.ts',
        find: 'repairFrom: repairFrom === 0 ? null : asTerm(repairFrom),',
        replace: 'repairFrom: null,',
      },
    ],
    caught: { by: 'simulation', breaks: /^a repair begins in a new term|^term and vote are there/ },
  },
  {
    name: 'empty-disk-votes',
    title: 'A node that comes back with an empty disk votes at once',
    source: 'etcd, --initial-cluster-state; PAR (FAST 2018)',
    edits: [
      {
        file: 'store/raft/state.ts',
        find: 'isNewCluster || !this.isEmpty || this.isAlone;',
        replace: 'true;',
      },
    ],
    caught: { by: 'simulation', breaks: LOST },
  },
  {
    name: 'empty-disk-asks-one',
    title: 'A node with an empty disk takes the term of the first member that answers',
    source: 'our own rule',
    edits: [
      {
        file: 'store/raft/empty-disk.ts',
        find: 'if (hellos.answers.length > 0 && this.#unanswered(configuration).length === 0) {',
        replace:
          'if (hellos.answers.some(({ term }) => term > 0)) return this.#beginRepair(hello.term);\n    if (hellos.answers.length > 0 && this.#unanswered(configuration).length === 0) {',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/raft/empty-disk.test.ts',
      name: 'a node with an empty disk',
    },
  },
  {
    name: 'empty-disk-takes-entries',
    title: 'A node with an empty disk takes entries before all others have answered',
    source: 'our own rule',
    edits: [
      {
        file: 'store/raft/core.ts',
        find: 'if (state.emptyDisk.isHeldBack) return;',
        replace: "if (state.emptyDisk.isHeldBack && message.type === 'vote-request') return;",
      },
    ],
    caught: {
      by: 'test',
      file: 'store/raft/empty-disk.test.ts',
      name: 'a node with an empty disk',
    },
  },
  {
    name: 'empty-disk-votes-before-it-is-filled',
    title: 'A node with an empty disk has its vote as soon as all others have answered',
    source: 'our own rule',
    edits: [
      {
        file: 'store/raft/empty-disk.ts',
        find: 'if (this.#hasSeenNoEntries) return asLogIndex(0);',
        replace: 'return asLogIndex(0);',
      },
    ],
    caught: { by: 'simulation', breaks: LOST },
  },
  {
    name: 'one-witness-of-three',
    title: 'A node that repairs trusts witnesses that do not meet every majority',
    source: 'our own rule',
    edits: [
      {
        file: 'store/raft/empty-disk.ts',
        find: 'meetsEveryMajority(this.#configurationOf(witnesses), witnesses)',
        replace: 'witnesses.length > 0',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/raft/empty-disk-storms.test.ts',
      name: 'Nodes that come back with an empty disk',
    },
  },
  {
    name: 'empty-disk-asks-once',
    title: 'A cluster is taken for new when each member had no entry at some time',
    source: 'our own rule',
    edits: [
      {
        file: 'store/raft/empty-disk.ts',
        find: 'if (processes === this.#processesWithoutEntries)',
        replace: 'if (processes !== null)',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/raft/empty-disk.test.ts',
      name: 'a node with an empty disk',
    },
  },
  {
    name: 'damaged-cluster-taken-for-new',
    title: 'A cluster is taken for new when damage has left no member with an entry',
    source: 'our own rule',
    edits: [{ file: 'store/raft/empty-disk.ts', find: " || disk === 'repairing'", replace: '' }],
    caught: {
      by: 'test',
      file: 'store/raft/empty-disk.test.ts',
      name: 'a cluster in which damage has left no entry',
    },
  },
];
