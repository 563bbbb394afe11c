import type { Bug } from '../bug.ts';

/** Terms, votes and who may lead. */
export const ELECTION_BUGS: readonly Bug[] = [
  {
    name: 'vote-before-durable',
    title: 'A vote is told before it is on the disk',
    source: '#3: hashicorp/raft#661',
    edits: [
      {
        file: 'store/raft/roles/voting.ts',
        find: 'if (granted && !preVote) outbox.sendAfterPersist(reply);\n  else outbox.send(reply);',
        replace: 'outbox.send(reply);',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^a vote is on disk|^one vote per term|^one leader per term/,
    },
  },
  {
    name: 'candidacy-before-durable',
    title: 'A candidate asks for votes before its own is on the disk',
    source: '#3: hashicorp/raft#661',
    edits: [
      {
        file: 'store/raft/roles/candidate.ts',
        find: 'else state.outbox.sendAfterPersist(request);',
        replace: 'else state.outbox.send(request);',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^one vote per term|^one leader per term|^a vote is on disk/,
      scenario: 'storage-stall',
    },
  },
  {
    name: 'own-vote-before-durable',
    title: 'A candidate counts its own vote before it is on the disk',
    source: '#3: PySyncObj#202',
    edits: [
      {
        file: 'store/raft/roles/candidate.ts',
        find: 'if (preVote) this.#count(state.id, true);',
        replace: 'this.#count(state.id, true);',
      },
      {
        file: 'store/raft/roles/candidate.ts',
        find: 'else state.outbox.sendAfterPersist(request);',
        replace: 'else state.outbox.send(request);',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^one vote per term|^one leader per term|^a vote is on disk/,
      scenario: 'storage-stall',
    },
  },
  {
    name: 'term-and-vote-apart',
    title: 'The term is written and answered for, the vote after it',
    source: '#3: seaweedfs/raft#9',
    edits: [
      {
        file: 'store/storage/wal/write-ahead-log.ts',
        find: 'const write = (next: ErrorFirstCallback): void =>\n      this.#options.hardState.write(hardState, this.#lastBatch, next);',
        replace: `const files = this.#options.hardState;
    const write = (next: ErrorFirstCallback): void =>
      files.write({ ...hardState, votedFor: null }, this.#lastBatch, (error) => {
        next(error);
        files.write(hardState, this.#lastBatch, () => {});
      });`,
      },
    ],
    caught: { by: 'simulation', breaks: /^term and vote are synced/ },
  },
  {
    name: 'term-adopted-not-written',
    title: 'A higher term is adopted and not made durable when the vote stays as it was',
    source: 'the seed project: raft.cpp:851',
    edits: [
      {
        file: 'store/raft/durability.ts',
        find: 'a.term === b.term &&\n    a.votedFor === b.votedFor',
        replace: 'a.votedFor === b.votedFor',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^entries are on the disk|^a vote is on disk|^\/data|the recovered term covers/,
    },
  },
  {
    name: 'term-from-the-log',
    title: 'After a restart the term is that of the last entry and the vote is forgotten',
    source: '#35: zeebe#19290',
    edits: [
      {
        file: 'store/storage/open-log-store.ts',
        find: 'hardState: newest.hardState,',
        replace:
          'hardState: { ...newest.hardState, term: entries.length === 0 ? newest.hardState.term : lastScannedLogEntryId(scanned).term, votedFor: null },',
      },
    ],
    caught: { by: 'simulation', breaks: /^term and vote are there/ },
  },
  {
    name: 'vote-kept-over-terms',
    title: 'A newer term does not take the old vote back',
    source: '#4: Raft figure 2, rules for all servers',
    edits: [
      {
        file: 'store/raft/state.ts',
        find: 'this.#term = newer;\n    this.#votedFor = null;',
        replace: 'this.#term = newer;',
      },
    ],
    caught: { by: 'simulation', breaks: /^one vote a term/ },
  },
  {
    name: 'vote-without-log-check',
    title: 'Whoever names a newer term gets the vote, whatever his log holds',
    source: '#4: openraft#1220',
    edits: [
      {
        file: 'store/raft/roles/voting.ts',
        find: "if (!state.log.isCovered(request.last)) return 'log-behind';",
        replace: '',
      },
    ],
    caught: {
      by: 'simulation',
      breaks:
        /holds everything committed|^all commit the same|^a leader of a later term|agrees with what is committed|^what is committed is never truncated/,
    },
  },
  {
    name: 'log-length-alone',
    title: 'Logs are compared by length alone, not by the term of the last entry first',
    source: 'Raft §5.4.1, as often got wrong',
    edits: [
      {
        file: 'store/raft/log/log.ts',
        find: 'return one.term > other.term || (one.term === other.term && one.index >= other.index);',
        replace: 'return one.index >= other.index || one.term > other.term + 1_000_000;',
      },
    ],
    caught: {
      by: 'simulation',
      breaks:
        /holds everything committed|^all commit the same|^a leader of a later term|agrees with what is committed|^what is committed is never truncated/,
      scenario: 'figure-8-safe',
    },
  },
  {
    name: 'votes-of-older-terms-count',
    title: 'A grant of an older term counts in the election of a newer one',
    source: '#5: nebula#685',
    edits: [
      {
        file: 'store/raft/core.ts',
        find: "if (message.type !== 'vote-reply' || !message.preVote) return;",
        replace: "if (message.type !== 'vote-reply') return;",
      },
      {
        file: 'store/raft/roles/candidate.ts',
        find: 'if (reply.granted && reply.term !== electionTerm) return;',
        replace: '',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^a majority of the voters elects|^one leader per term|^one leader a term/,
      scenario: 'stale-vote-replies',
    },
  },
  {
    name: 'votes-twice',
    title: 'A voter grants every candidate of the term',
    source: 'Raft §5.2, first-come-first-served',
    edits: [
      {
        file: 'store/raft/roles/voting.ts',
        find: 'if (state.votedFor !== null) return state.votedFor !== request.from;',
        replace: '',
      },
      {
        file: 'store/raft/state.ts',
        find: 'assert(this.#votedFor === null || this.#votedFor === candidate,',
        replace: 'assert(candidate !== undefined,',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^one vote per term|^one leader per term|^one leader a term/,
    },
  },
  {
    name: 'half-is-a-majority',
    title: 'Half of an even number of voters elects a leader',
    source: 'Raft §5.2, as often got wrong',
    edits: [
      {
        file: 'protocol/raft/quorum.ts',
        find: 'const majority = (voters.length >> 1) + 1;',
        replace: 'const majority = (voters.length + 1) >> 1;',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^a majority of the voters elects/,
      nodes: 4,
      options: { faultKinds: ['partition', 'campaign'] },
    },
  },
  {
    name: 'newer-term-not-told',
    title: 'An old leader is not told of the newer term, and a node in it is never led again',
    source: '#20: etcd-io/raft, the answer to a message of a lower term',
    edits: [
      {
        file: 'store/raft/core.ts',
        find: "if (message.type === 'append-request' || message.type === 'install-snapshot') {\n        state.sendTerm(message.from);\n      }",
        replace: '',
      },
    ],
    caught: { by: 'simulation', breaks: /^a healed cluster|^healed nodes/, scenario: 'transfer' },
  },
  {
    name: 'single-node-waits-for-votes',
    title: 'A node that is alone waits for somebody else to vote',
    source: 'the seed project: the lead is taken in a reply only',
    edits: [
      {
        file: 'store/raft/roles/candidate.ts',
        find: 'if (preVote) this.#count(state.id, true);',
        replace: 'if (preVote) this.#granted.add(state.id);',
      },
    ],
    caught: { by: 'simulation', breaks: /^a healed cluster/, nodes: 1 },
  },
  {
    name: 'no-pre-vote',
    title: 'Whoever misses the leader raises the term at once',
    source: '#19: Cloudflare, November 2020',
    edits: [
      {
        file: 'store/raft/roles/follower.ts',
        find: "state.become.campaign('pre-vote', describeMissingLeader(state));",
        replace: "state.become.campaign('vote', describeMissingLeader(state));",
      },
      {
        file: 'store/raft/roles/candidate.ts',
        find: "state.become.campaign('pre-vote', {\n      kind: this.role",
        replace: "state.become.campaign('vote', {\n      kind: this.role",
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^healed nodes|^a leader that a majority hears|^a cluster with one/,
      scenario: 'pre-vote',
    },
  },
  {
    name: 'no-check-quorum',
    title: 'A leader that hears no majority goes on leading',
    source: '#19: etcd-io/raft CheckQuorum',
    edits: [
      {
        file: 'store/raft/roles/leader.ts',
        find: 'now >= this.#quorumCheckAt && !this.#hearsQuorum()',
        replace: 'now >= this.#quorumCheckAt && !this.#hearsQuorum() && now < 0',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^a cluster with one|^a leader that a majority hears|^a healed/,
      scenario: 'check-quorum',
    },
  },
  {
    name: 'no-stickiness',
    title: 'Voters who hear their leader vote for others all the same',
    source: '#19: dissertation §4.2.3',
    edits: [
      {
        file: 'store/raft/roles/voting.ts',
        find: 'const isBoundToLeader = (state.leaderIsAlive || state.boundMs > 0) && !request.transfer;',
        replace: 'const isBoundToLeader = false;',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^a leader that a majority hears|^a cluster with one/,
      scenario: 'leader-lives',
    },
  },
  {
    name: 'another-member-list',
    title: 'A node whose member list contradicts that of the others is let in',
    source: 'Raft §6',
    edits: [
      {
        file: 'store/raft/member-list.ts',
        find: 'if (a.since !== b.since) return false;',
        replace: 'if (a.since >= 0) return false;',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/raft/members/admission.test.ts',
      name: 'refuses a member whose list contradicts',
    },
  },
  {
    name: 'transfer-without-end',
    title: 'A leader that hands over to a node which never takes the lead refuses writes for ever',
    source: 'dissertation §3.10',
    edits: [
      {
        file: 'store/raft/roles/leadership-transfer.ts',
        find: 'this.#giveUpAt = asMillis(now + electionMs);',
        replace: 'this.#giveUpAt = asMillis(now + 1e9 * electionMs);',
      },
    ],
    caught: { by: 'simulation', breaks: /^a cluster with one faulty part makes progress/ },
  },
  {
    name: 'timeouts-without-chance',
    title:
      'All nodes have the same election timeout, so that their votes are split again and again',
    source: 'Raft §5.2: timeouts are random',
    edits: [
      {
        file: 'store/raft/election-timer.ts',
        find: 'asMillis(this.#random.integer(fromMs, Math.max(fromMs + 1, toMs)))',
        replace: 'asMillis(Math.max(fromMs, toMs))',
      },
    ],
    // Latencies that vary much would break the tie instead.
    caught: {
      by: 'simulation',
      breaks: /a healed cluster makes progress/,
      nodes: 5,
      seconds: 3,
      options: { latencyMs: [10, 12] },
    },
  },
  {
    name: 'vote-compares-committed-entries',
    title: 'A voter asks only that the candidate has the entries that it knows to be committed',
    source: 'Raft \u00a75.4.1',
    edits: [
      {
        file: 'store/raft/roles/voting.ts',
        find: "if (!state.log.isCovered(request.last)) return 'log-behind';",
        replace: "if (request.last.index < state.commitIndex) return 'log-behind';",
      },
    ],
    caught: {
      by: 'simulation',
      breaks:
        /holds everything committed|^all commit the same|^a leader of a later term|agrees with what is committed|^what is committed is never truncated/,
    },
  },
];
