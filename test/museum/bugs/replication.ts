import type { Bug } from '../bug.ts';

/** Logs, commitment and what is applied. */
export const REPLICATION_BUGS: readonly Bug[] = [
  {
    name: 'commit-by-counting-old-term',
    title: 'An entry of an older term is committed by counting its copies',
    source: '#1: Raft figure 8, logcabin#44',
    edits: [
      {
        file: 'store/raft/roles/leader.ts',
        find: 'if (reached <= commitIndex || log.termAt(reached) !== state.term) return;',
        replace: 'if (reached <= commitIndex) return;',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^a leader commits only with an entry of its own term/,
      scenario: 'figure-8',
    },
  },
  {
    name: 'commit-past-verified',
    title: 'A follower commits past what the append in hand verified',
    source: '#2: copycat#265, ra#508, scylladb#9965',
    edits: [
      {
        file: 'store/raft/roles/follower.ts',
        find: 'Math.min(request.commit, covered)',
        replace: 'Math.min(request.commit, state.log.lastIndex)',
      },
    ],
    caught: {
      by: 'simulation',
      breaks:
        /^all commit the same|^a leader of a later term|holds everything committed|agrees with what is committed/,
    },
  },
  {
    name: 'commit-told-early',
    title: 'A leader tells its followers that all it sends is committed',
    source: '#2: copycat#265',
    edits: [
      {
        file: 'store/raft/roles/leader.ts',
        find: 'const { commitIndex: commit, id, log, outbox, term } = this.#state;',
        replace:
          'const { lastIndex: commit } = this.#state.log;\n    const { id, log, outbox, term } = this.#state;',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^what a node sends as committed/,
      scenario: 'figure-7',
    },
  },
  {
    name: 'mismatch-acknowledged',
    title: 'A follower whose log does not match acknowledges what it has',
    source: 'Raft §5.3, the consistency check',
    edits: [
      {
        file: 'store/raft/roles/follower.ts',
        find: 'this.#reply(request, null, log.lastUpTo(',
        replace: 'this.#reply(request, log.lastIndex, log.lastUpTo(',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^entries are on the disk|^a follower acknowledges only/,
    },
  },
  {
    name: 'stale-suffix-kept',
    title: 'A conflicting entry is overwritten in place and the old suffix stays',
    source: 'the seed project: raft.cpp:92',
    edits: [
      {
        file: 'store/raft/roles/follower.ts',
        find: 'state.truncate(conflict);',
        replace:
          'suffix = state.log.slice(logIndexAfter(conflict, entries.length - firstNew), lastIndex);\n      state.truncate(conflict);',
      },
      {
        file: 'store/raft/roles/follower.ts',
        find: 'const { lastIndex } = state.log;',
        replace:
          'const { lastIndex } = state.log;\n    let suffix: ReturnType<typeof state.log.slice> = [];',
      },
      {
        file: 'store/raft/roles/follower.ts',
        find: 'if (entry !== undefined) state.append(entry);\n    }',
        replace:
          'if (entry !== undefined) state.append(entry);\n    }\n    for (const entry of suffix) state.append(entry);',
      },
      {
        file: 'store/raft/log/log.ts',
        find: "assert(entry.term >= lastTerm, 'terms in a log never fall', () => [lastTerm, entry.term]);",
        replace: 'void lastTerm;',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^the same index and term|holds everything committed|^all commit the same|^terms/,
    },
  },
  {
    name: 'higher-term-in-acks-ignored',
    title: 'A leader does not look at the term of an acknowledgement',
    source: '#6: one rule for every message (Raft §5.1)',
    edits: [
      {
        file: 'store/raft/core.ts',
        find: 'if (message.term > state.term && !isGrantedPreVote) {',
        replace:
          "if (message.term > state.term && !isGrantedPreVote && message.type !== 'append-reply') {",
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^a read sees all|^a healed cluster|^healed nodes|^a cluster with one/,
      scenario: 'repair-remembered-match',
    },
  },
  {
    name: 'acks-of-older-terms-count',
    title: 'A leader takes an acknowledgement that was meant for its earlier reign',
    source: '#7: CCF#5674, zeebe#5360',
    edits: [
      {
        file: 'store/raft/core.ts',
        find: "if (message.type !== 'vote-reply' || !message.preVote) return;",
        replace:
          "if (message.type !== 'append-reply' && (message.type !== 'vote-reply' || !message.preVote)) return;",
      },
    ],
    caught: {
      by: 'simulation',
      breaks:
        /^a majority of the voters commits|^all commit the same|holds everything committed|^a read sees all|^a leader of a later term|^a healed|^healed/,
      scenario: 'stale-acknowledgement',
    },
  },
  {
    name: 'sync-vouches-for-another',
    title: 'The completion of an old write vouches for the entry that replaced what it wrote',
    source: '#8: etcd-io/raft async_storage_writes_append_aba_race',
    edits: [
      {
        file: 'store/raft/durability.ts',
        find: 'for (const each of this.#pendingWrites) if (each.through > lastValid) each.through = lastValid;',
        replace: '',
      },
    ],
    caught: {
      by: 'simulation',
      breaks:
        /^only what is in the log is durable|^what a node counts as durable|^entries are on the disk|^what the disk/,
      scenario: 'aba-append-race',
    },
  },
  {
    name: 'replacement-not-written',
    title:
      'Truncated entries come back after a restart, since what replaced them was never written',
    source: '#9: rabbitmq/ra#644',
    edits: [
      {
        file: 'store/raft/durability.ts',
        find: 'if (this.#handedIndex > lastValid) this.#handedIndex = lastValid;',
        replace: '',
      },
    ],
    caught: { by: 'simulation', breaks: /./ },
  },
  {
    name: 'leader-counts-itself-early',
    title: 'A leader counts its own copy before its disk has it',
    source: '#10: etcd#14370',
    edits: [
      {
        file: 'store/raft/roles/leader.ts',
        find: '? durability.durableIndex\n',
        replace: '? log.lastIndex\n',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^a majority of the voters commits/,
      scenario: 'heartbeat-before-disk',
    },
  },
  {
    name: 'single-node-acks-early',
    title: 'A single node answers before its write is synced',
    source: '#10: etcd#14370',
    edits: [
      {
        file: 'store/raft/roles/leader.ts',
        find: '? durability.durableIndex\n',
        replace: '? (state.isAlone ? log.lastIndex : durability.durableIndex)\n',
      },
      {
        file: 'store/raft/roles/leader.ts',
        find: 'this.#followers.followMembership();\n    this.#reads.startRound(',
        replace:
          'this.#followers.followMembership();\n    if (this.#state.isAlone) this.#advanceCommit();\n    this.#reads.startRound(',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^a majority of the voters commits/,
      nodes: 1,
      options: {
        faultKinds: ['power-loss', 'slow-disk'],
        faults: 12,
        memberChanges: 0,
        syncMs: [10, 40],
        thinkMs: [3, 25],
      },
      suits: ({ clients }) => clients < 8,
    },
  },
  {
    name: 'follower-acks-early',
    title: 'A follower acknowledges entries before they are synced',
    source: '#3 and Jepsen NATS 2.12.1',
    edits: [
      {
        file: 'store/raft/roles/follower.ts',
        find: 'if (waitsForDisk) outbox.sendAfterPersist(reply);\n    else outbox.send(reply);',
        replace: 'void waitsForDisk;\n    outbox.send(reply);',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^entries are on the disk/,
      options: { faultKinds: ['power-loss'], faults: 8, storm: null, syncMs: [10, 40] },
      suits: ({ thinkMs }) => thinkMs[1] <= 25,
    },
  },
  {
    name: 'acks-counted-per-round',
    title: 'Acknowledgements of different rounds never add up',
    source: 'the seed project: raft.cpp:894',
    edits: [
      {
        file: 'store/raft/roles/leader.ts',
        find: '(this.#followers.get(id)?.matchIndex ?? asLogIndex(0)),\n',
        replace:
          '(this.#followers.get(id)?.heardAt === state.now ? (this.#followers.get(id)?.matchIndex ?? asLogIndex(0)) : asLogIndex(0)),\n',
      },
    ],
    caught: { by: 'simulation', breaks: /^a healed cluster|^healed nodes|^a cluster with one/ },
  },
  {
    name: 'no-entry-of-its-own',
    title: 'A new leader appends no entry of its own term, and cannot tell what is committed',
    source: 'the seed project; Raft §8',
    edits: [
      {
        file: 'store/raft/roles/leader.ts',
        find: "this.#append({ kind: 'noop', data: '', time: log.lastTime });",
        replace: 'void log;',
      },
    ],
    caught: { by: 'simulation', breaks: /^a healed cluster|^healed nodes|^a cluster with one/ },
  },
  {
    name: 'match-index-falls',
    title: 'A late answer takes matchIndex back',
    source: '#34: Raft §5.3, logcabin#160',
    edits: [
      {
        file: 'store/raft/roles/progress.ts',
        find: 'if (hasIncreased) this.#matchIndex = matched;',
        replace: 'this.#matchIndex = matched;',
      },
    ],
    caught: { by: 'simulation', breaks: /^matchIndex never decreases/ },
  },
  {
    name: 'late-refusal-believed',
    title: 'A late refusal takes nextIndex back behind what is known to match',
    source: '#34: Raft §5.3',
    edits: [
      {
        file: 'store/raft/roles/progress.ts',
        find: 'if (agree < this.#matchIndex) {',
        replace: 'if (agree < 0) {',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^matchIndex </,
      options: { faultKinds: ['echo', 'reordering', 'loss', 'duplication'] },
    },
  },
  {
    name: 'late-refusal-taken-for-a-lost-disk',
    title: 'A refusal that comes late makes a leader forget what was acknowledged meanwhile',
    source: '#34: Raft §5.3',
    edits: [
      {
        file: 'store/raft/roles/progress.ts',
        find: 'if (readRound <= this.#doubt.readRound) return this.#readRoundSent <= this.#doubt.readRound;',
        replace: '',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^matchIndex never decreases/,
      options: { faultKinds: ['echo', 'reordering', 'loss', 'duplication'] },
    },
  },
  {
    name: 'round-of-an-old-reign-answered',
    title: 'Who is told of a newer term gets its own round back, and may lead that term by now',
    source: 'found by the simulator when refusals began to count by rounds',
    edits: [
      {
        file: 'store/raft/core.ts',
        find: 'state.sendTerm(message.from);',
        replace: 'state.sendTerm(message.from, message.readRound);',
      },
      {
        file: 'store/raft/state.ts',
        find: 'sendTerm(to: NodeId): void {',
        replace: 'sendTerm(to: NodeId, readRound = 0): void {',
      },
      { file: 'store/raft/state.ts', find: 'readRound: 0,', replace: 'readRound,' },
    ],
    caught: {
      by: 'test',
      file: 'store/raft/snapshots.test.ts',
      name: 'a follower that is sent a snapshot > tells an old leader of the newer term',
    },
  },
  {
    name: 'lost-disk-not-believed',
    title:
      'A follower with an empty disk waits until the log is compacted past what its leader remembers of it',
    source: 'seen in our own benchmarks',
    edits: [
      {
        file: 'store/raft/roles/progress.ts',
        find: 'if (readRound <= this.#doubt.readRound) return this.#readRoundSent <= this.#doubt.readRound;',
        replace: 'return false;',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/raft/snapshots.test.ts',
      name: 'a leader whose log begins after a snapshot > sends it to a follower that has lost its disk',
    },
  },
  {
    name: 'lost-probe-never-repeated',
    title: 'When the one append of a probe is lost, nothing moves the follower on',
    source: 'etcd-io/raft heartbeat_resp_recovers_from_probing',
    edits: [
      {
        file: 'store/raft/roles/progress.ts',
        find: "if (this.#state !== 'replicate') {\n      this.#state = 'replicate';",
        replace:
          "if (this.#state === 'snapshot' || (this.#state === 'probe' && (hasIncreased || !this.#isProbeInFlight))) {\n      this.#state = 'replicate';",
      },
    ],
    caught: { by: 'simulation', breaks: /^a healed cluster|^healed nodes|^a cluster with one/ },
  },
  {
    name: 'slow-follower-stops-all',
    title: 'A leader sends nothing new while any follower owes it an answer',
    source: '#36: openraft#1810',
    edits: [
      {
        file: 'store/raft/roles/leader.ts',
        find: 'while (canSendEntries(this.#state, progress, this.#throttle)) {',
        replace:
          'const isBusy = (each: Progress): boolean => each !== progress && each.status(this.#state.now).inflight > 0;\n      while (![...this.#followers.byId.values()].some(isBusy) && canSendEntries(this.#state, progress, this.#throttle)) {',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^a cluster with one|^a leader that a majority hears|^a healed/,
    },
  },
  {
    name: 'hung-disk-leads-on',
    title: 'A leader whose disk hangs goes on sending heartbeats',
    source: '#21: hashicorp/raft#503, #683',
    edits: [
      {
        file: 'store/raft/roles/leader.ts',
        find: 'if (state.storageStalled) {',
        replace: 'if (state.storageStalled && now < 0) {',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^a cluster with one|^a leader that a majority hears|^a healed/,
      scenario: 'storage-stall',
    },
  },
  {
    name: 'hung-disk-campaigns',
    title: 'A node that cannot write stands for election, again and again',
    source: '#22: hashicorp/raft#614',
    edits: [
      {
        file: 'store/raft/roles/follower.ts',
        find: 'if (mayStandForElection(state)) {',
        replace: 'if (state.now >= 0) {',
      },
      {
        file: 'store/raft/roles/candidate.ts',
        find: 'if (!mayStandForElection(state)) {',
        replace: 'if (state.now < 0) {',
      },
    ],
    caught: { by: 'scenario', name: 'storage-stall' },
  },
  {
    name: 'follower-reads-what-it-has',
    title: 'a follower answers linearizable reads from its own commit index and asks nobody',
    source: 'dissertation §6.4',
    edits: [
      {
        file: 'store/raft/roles/follower-reads.ts',
        find: "outbox.send({ type: 'read-index-request', from, to, term, read });",
        replace:
          'this.answered({ from: to, index: this.#state.commitIndex, read } as ReadIndexReply);',
      },
    ],
    caught: { by: 'simulation', breaks: /^a read sees all/ },
  },
  {
    name: 'follower-read-before-applied',
    title:
      'a follower answers a read when the leader has named the index, not when it has applied that far',
    source: 'dissertation §6.4, step 4',
    edits: [
      {
        file: 'store/replica/pending-replies.ts',
        find: 'if (read.index <= appliedIndex) read.done({ ok: true });',
        replace: 'if (read.index >= 0 || appliedIndex > 0) read.done({ ok: true });',
      },
    ],
    caught: { by: 'simulation', breaks: /^a read sees all/ },
  },
  {
    name: 'question-asked-twice',
    title:
      'a follower numbers its questions from nought in each life, so that an answer to an earlier life is believed',
    source: 'etcd#20418',
    edits: [
      {
        file: 'store/raft/state.ts',
        find: "options.random.fork('reads').integer(0, 2 ** 32) * 2 ** 16;",
        replace: '0;',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/raft/roles/follower-reads.test.ts',
      name: 'questions for an index are named anew in each life',
    },
  },
  {
    name: 'alone-commits-early',
    title: 'A node that is alone commits what its disk has not confirmed',
    source: 'etcd#14370',
    edits: [
      {
        file: 'store/raft/roles/leader.ts',
        find: '? durability.durableIndex\n',
        replace: '? (state.isAlone ? log.lastIndex : durability.durableIndex)\n',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^a majority of the voters commits/,
      nodes: 1,
      options: {
        faultKinds: ['power-loss', 'slow-disk'],
        faults: 12,
        memberChanges: 0,
        syncMs: [10, 40],
        thinkMs: [3, 25],
      },
      suits: ({ clients }) => clients < 8,
    },
  },
];
