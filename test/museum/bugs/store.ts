import type { Bug } from '../bug.ts';

/** Reads, sessions, the state machine and what clients are told. */
export const STORE_BUGS: readonly Bug[] = [
  {
    name: 'read-before-own-entry',
    title: 'A new leader answers reads before an entry of its own term is committed',
    source: '#14: dissertation §6.4, step 1',
    edits: [
      {
        file: 'store/raft/roles/leader-reads.ts',
        find: 'if (log.termAt(commitIndex) !== term) {',
        replace: 'if (log.termAt(commitIndex) !== term && now < 0) {',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^a read sees all|^a read index is an entry/,
      scenario: 'read-before-own-term',
    },
  },
  {
    name: 'read-round-reused',
    title: 'A read joins a round that was sent before it came',
    source: '#15: etcd#20418',
    edits: [
      {
        file: 'store/raft/roles/read-index-rounds.ts',
        find: 'return false;\n    this.#round += 1;',
        replace: 'return false;\n    if (this.#rounds.length === 0) this.#round += 1;',
      },
    ],
    caught: { by: 'simulation', breaks: /^a read sees all/, scenario: 'read-rounds' },
  },
  {
    name: 'read-asks-nobody',
    title: 'A leader answers reads from its own belief that it leads',
    source: 'etcd#741',
    edits: [
      {
        file: 'store/raft/roles/leader-reads.ts',
        find: 'this.#reads.confirm(confirmed,',
        replace: 'void confirmed;\n    this.#reads.confirm(own,',
      },
    ],
    caught: { by: 'simulation', breaks: /^a read sees all/, scenario: 'read-rounds' },
  },
  {
    name: 'lease-by-own-clock',
    title:
      'A leader answers reads for an election timeout after it last heard a majority, by its own clock',
    source: '#16: lease reads under clock skew and pauses',
    edits: [
      {
        file: 'store/raft/roles/leader-reads.ts',
        find: 'this.#reads.confirm(confirmed,',
        replace:
          'const { electionMs, now } = this.#state;\n    const heardAt = highestQuorumValue(membership.current, (peer) => (peer === id ? now : (peers.get(peer)?.heardAt ?? 0)));\n    this.#reads.confirm(now - heardAt < electionMs ? own : confirmed,',
      },
    ],
    caught: { by: 'simulation', breaks: /^a read sees all/, scenario: 'check-quorum' },
  },
  {
    name: 'read-answers-when-it-fails',
    title: 'A read that no majority confirmed is answered from the local state',
    source: '#17: etcd#13464',
    edits: [
      {
        file: 'store/replica/pending-replies.ts',
        find: "this.#takeRead(ticket)?.done({ ok: false, error: 'NO_QUORUM' });",
        replace: 'this.#takeRead(ticket)?.done({ ok: true });',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^a read sees all/,
      options: {
        faultKinds: ['isolate', 'partition'],
        faults: 10,
        attemptMs: 1_500,
        storm: null,
        readsAnywhere: 1,
      },
    },
  },
  {
    name: 'read-before-applied',
    title: 'A granted read does not wait until its index is applied',
    source: '#18: redisraft#18 and #30',
    edits: [
      {
        file: 'store/replica/pending-replies.ts',
        find: 'if (read.index <= appliedIndex) read.done',
        replace: 'if (read.index <= appliedIndex + 1e9) read.done',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/replica/pending-replies.test.ts',
      name: 'replies owed to reads > waits until everything up to the granted index',
    },
  },
  {
    name: 'applied-without-state',
    title: 'After a restart the applied index is believed, though the state is gone',
    source: '#11: etcd#13766, the postmortem of v3.5',
    edits: [
      {
        file: 'store/raft/ready-assembler.ts',
        find: 'this.#deliveredIndex = state.snapshot?.last.index ?? asLogIndex(0);',
        replace: 'this.#deliveredIndex = state.commitIndex;',
      },
      {
        file: 'store/replica/applied-state.ts',
        find: 'this.#index = snapshot?.snapshot.last.index ?? asLogIndex(0);',
        replace: 'this.#index = commitHint;',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^the same applied index|^a read|^the answer is|^a write comes after/,
    },
  },
  {
    name: 'leader-taken-for-right',
    title: 'Where states differ the leader is taken for right, though a majority has another state',
    source: 'etcd#14828, etcd#14849',
    edits: [
      {
        file: 'store/replica/state-exchange.ts',
        find: 'const verdict = this.#comparison.verdict(',
        replace:
          "const isLeader = 'role' in this.#core.status() && Object(this.#core.status()).role === 'leader';\n    const verdict = isLeader ? null : this.#comparison.verdict(",
      },
    ],
    caught: {
      by: 'test',
      file: 'store/replica/state-comparison.test.ts',
      name: 'a replica whose state differs from the majority > steps down when it leads',
    },
  },
  {
    name: 'retry-applied-twice',
    title: 'A repeated request is applied again',
    source: '#12: dissertation §6.3',
    edits: [
      {
        file: 'store/kv/session-table.ts',
        find: 'if (earlier !== undefined) return earlier;',
        replace: 'void earlier;',
      },
      // Like a leader of release 0.5.0, this one appends the retries of inherited writes.
      { file: 'store/replica/call-queue.ts', find: 'this.#inheritWrites();', replace: 'void 0;' },
    ],
    caught: { by: 'simulation', breaks: /^the answer is what the log says/ },
  },
  {
    name: 'session-aged-by-the-clock',
    title: 'Applying an entry looks at the clock of the node',
    source: '#37: state machines that differ',
    edits: [
      {
        file: 'store/kv/session-table.ts',
        find: 'session.usedAt = index;',
        replace: 'session.usedAt = Math.round(performance.now() * 1_000);',
      },
    ],
    caught: { by: 'simulation', breaks: /^the same applied index/ },
  },
  {
    name: 'replaced-is-refused',
    title: 'A proposal that another leader replaced is reported as a definite failure at once',
    source: '#44: what a truncated entry proves',
    edits: [
      {
        file: 'store/raft/replaced-proposals.ts',
        find: 'this.#open.push({ index, term });',
        replace: 'this.#onProposalDropped({ index, term });',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^what was definitely refused|^a write takes effect|linearizable/,
      scenario: 'replaced-proposals',
    },
  },
  {
    name: 'lost-lead-is-refused',
    title: 'When the lead is lost, what waits is reported as a definite failure',
    source: '#44: Jepsen, indeterminate outcomes',
    edits: [
      {
        file: 'store/replica/client-calls.ts',
        find: "this.pending.abandon({ proposals: 'UNKNOWN_OUTCOME', reads: 'NO_QUORUM' });",
        replace: "this.pending.abandon({ proposals: 'NOT_LEADER', reads: 'NO_QUORUM' });",
      },
    ],
    caught: { by: 'simulation', breaks: /^what was definitely refused|linearizable/ },
  },
  {
    name: 'timeout-is-refused',
    title: 'A proposal that ran out of time is reported as a definite failure',
    source: '#44: Jepsen, indeterminate outcomes',
    edits: [
      {
        file: 'store/replica/pending-replies.ts',
        find: "for (const { done } of late) done({ ok: false, error: 'UNKNOWN_OUTCOME' });",
        replace: "for (const { done } of late) done({ ok: false, error: 'NO_QUORUM' });",
      },
    ],
    // The client's own deadline nearly always ends the call before this answer arrives, so few
    // seeds see it.
    caught: {
      by: 'test',
      file: 'store/replica/pending-replies.test.ts',
      name: 'replies owed to proposals > calls it unknown at the deadline, and answers once',
    },
  },
  {
    name: 'newest-sequence-alone',
    title: 'A session knows its newest write alone, and takes one that was overtaken for forgotten',
    source: 'dissertation §6.3: concurrent requests',
    edits: [
      {
        file: 'store/kv/session-table.ts',
        find: 'if (sequence <= session.forgotten) return EXPIRED;',
        replace:
          'if (sequence <= session.forgotten || (!session.replies.get(sequence) && [...session.replies.keys()].some((other) => other > sequence))) return EXPIRED;',
      },
    ],
    caught: { by: 'simulation', breaks: /^the answer is what the log says/ },
  },
];
