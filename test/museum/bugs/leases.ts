import type { Bug } from '../bug.ts';

const STALE = /^a read sees all|^no node votes while/;

/**
 * Reads without asking: what a leader may conclude from answers, and what those who answered owe
 * it.
 */
export const LEASE_BUGS: readonly Bug[] = [
  {
    name: 'lease-from-the-answer',
    title: 'A lease counts from when the answers came, not from when the majority was asked',
    source: '#16: dissertation §6.4.1',
    edits: [
      {
        file: 'store/raft/roles/leader.ts',
        find: 'this.#lease.onPromise(promise,',
        replace:
          'this.#lease.onRoundSent(promise.readRound, this.#state.now);\n    this.#lease.onPromise(promise,',
      },
    ],
    caught: { by: 'simulation', breaks: STALE, scenario: 'lease-late-answer' },
  },
  {
    name: 'lease-of-a-restarted-voter',
    title: 'A voter that was restarted forgets that it has just answered a leader',
    source: '#16: dissertation §6.4.1',
    edits: [
      {
        file: 'store/raft/roles/lease.ts',
        find: 'this.#until = this.#earlierUntil;',
        replace: 'this.#until = now;',
      },
    ],
    caught: { by: 'simulation', breaks: STALE, scenario: 'lease-restarted-voter' },
  },
  {
    name: 'lease-of-the-leaders-timeout',
    title: "A lease follows the leader's own election timeout, and not those that the voters told",
    source: 'dissertation §6.4.1',
    edits: [
      {
        file: 'store/raft/roles/lease.ts',
        find: 'Math.min(this.#leaseMs, this.#share * shortest)',
        replace: 'Math.max(this.#leaseMs, shortest * 0)',
      },
    ],
    caught: { by: 'simulation', breaks: STALE, scenario: 'lease-patient-leader' },
  },
  {
    name: 'lease-of-a-shorter-timeout',
    title: 'A voter that restarts with a shorter election timeout is bound for no longer than that',
    source: 'dissertation §6.4.1',
    edits: [
      {
        file: 'store/raft/roles/lease.ts',
        find: 'Math.max(boundMs, electionMs) : 0',
        replace: 'Math.max(boundMs * 0, electionMs) : 0',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/raft/leases.test.ts',
      name: 'a lease among members with different election timeouts > holds though',
    },
  },
  {
    name: 'lease-kept-on-transfer',
    title: 'A leader keeps its lease though it has told another to campaign',
    source: '#16: dissertation §3.10, §6.4.1',
    edits: [
      {
        file: 'store/raft/roles/leader.ts',
        find: '() => this.#lease.giveUp()',
        replace: '() => {}',
      },
    ],
    caught: { by: 'simulation', breaks: STALE, scenario: 'lease-transfer' },
  },
  {
    name: 'lease-ends-with-connection',
    title:
      'A voter whose leader seems to be gone votes at once, though that leader may still hold a lease',
    source: '#16: dissertation §6.4.1',
    edits: [
      {
        file: 'store/raft/roles/voting.ts',
        find: 'const isBoundToLeader = (state.leaderIsAlive || state.boundMs > 0) && !request.transfer;',
        replace: 'const isBoundToLeader = state.leaderIsAlive && !request.transfer;',
      },
      {
        file: 'store/raft/eligibility.ts',
        find: 'return isFitToLead(state) && state.boundMs === 0;',
        replace: 'return isFitToLead(state);',
      },
      {
        file: 'store/raft/roles/candidate.ts',
        find: "this.#stage !== 'vote' || state.boundMs === 0,",
        replace: "this.#stage !== 'vote' || state.boundMs >= 0,",
      },
      {
        file: 'store/raft/roles/follower.ts',
        find: 'state.timer.hurry(state.now, state.boundMs);',
        replace: 'state.timer.hurry(state.now);',
      },
    ],
    caught: { by: 'simulation', breaks: STALE, scenario: 'lease-binds-votes' },
  },
  {
    name: 'lease-before-own-term',
    title: 'A new leader reads by lease before an entry of its own term is committed',
    source: '#16: dissertation §6.4, step 1',
    edits: [
      {
        file: 'store/raft/roles/leader-reads.ts',
        find: 'if (log.termAt(commitIndex) !== term) {',
        replace: 'if (log.termAt(commitIndex) !== term && now < 0) {',
      },
    ],
    caught: { by: 'simulation', breaks: STALE, scenario: 'lease-new-leader' },
  },
  {
    name: 'etcd-range-unconfirmed',
    title: "A linearizable range of etcd's API is answered without a majority's confirmation",
    source: 'dissertation §6.4',
    edits: [
      {
        file: 'store/net/etcd-api/api.ts',
        find: 'if (!isLocal) await this.#leader.confirm(call);',
        replace: '',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/net/etcd-api/consistency.test.ts',
      name: 'a leader that no majority confirms',
    },
  },
];
