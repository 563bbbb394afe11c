/** Mistakes in changes of the members (docs/decisions/0012-membership.md). */
import type { Bug } from '../bug.ts';

export const MEMBERSHIP_BUGS: readonly Bug[] = [
  {
    name: 'commit-by-new-voters-alone',
    title: 'In a joint configuration, the new voters alone commit an entry',
    source: 'Raft §6',
    edits: [
      {
        file: 'protocol/raft/quorum.ts',
        find: 'asLogIndex(highestQuorumValue(configuration, match))',
        replace: 'asLogIndex(majorityValue(configuration.voters, match))',
      },
    ],
    caught: { by: 'simulation', breaks: /new voters commits/, changeMembers: true },
  },
  {
    name: 'elected-by-new-voters-alone',
    title: 'In a joint configuration, the new voters alone elect a leader',
    source: 'Raft §6',
    edits: [
      {
        file: 'protocol/raft/quorum.ts',
        find: 'if (configuration.outgoing.length === 0) return incoming;',
        replace: 'if (configuration.outgoing.length >= 0) return incoming;',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /new voters elects/,
      changeMembers: true,
      options: { faults: 6 },
      suits: (_, schedule) =>
        schedule.some(({ kind, when }) => when === 'joint-configuration' && kind === 'split'),
    },
  },
  {
    name: 'change-before-own-commit',
    title: 'A new leader changes the members before an entry of its own term is committed',
    source: '#23: Ongaro on raft-dev, 2015',
    edits: [
      {
        file: 'store/raft/roles/membership-changer.ts',
        find: 'return log.termAt(commitIndex) === term;',
        replace: 'return log.termAt(commitIndex) !== null || term > 0;',
      },
    ],
    caught: { by: 'simulation', breaks: /commits in its own term/ },
  },
  {
    name: 'two-changes-at-once',
    title: 'A change begins while another one is not committed',
    source: '#23: Raft §6',
    edits: [
      {
        file: 'store/raft/roles/membership-changer.ts',
        find: 'if (this.#isUnderWay)',
        replace: 'if (this.#isUnderWay && this.#state.now < 0)',
      },
    ],
    caught: { by: 'simulation', breaks: /one step at a time/, changeMembers: true },
  },
  {
    name: 'configuration-not-rolled-back',
    title: 'A configuration stays in force when its entry is truncated',
    source: '#24: Raft §6',
    edits: [
      {
        file: 'store/raft/log/membership-history.ts',
        find: 'while (this.#history.length > 1 && this.#newest().from >= from) this.#history.pop();',
        replace: 'void from;',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /newest configuration in its log/,
      changeMembers: true,
      options: { faults: 6 },
      suits: (_, schedule) =>
        schedule.some(({ kind, when }) => when === 'uncommitted-configuration' && kind === 'split'),
    },
  },
  {
    name: 'joint-left-half-done',
    title: 'A new leader does not complete the joint configuration of the one before it',
    source: 'Raft §6',
    edits: [
      {
        file: 'store/raft/roles/membership-changer.ts',
        find: 'if (!this.#mayChange || membership.since > this.#state.commitIndex) return false;',
        replace:
          'if (!this.#mayChange || membership.since > this.#state.commitIndex) return false;\n    if (this.#state.log.termAt(membership.since) !== this.#state.term) return false;',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /completes its change/,
      changeMembers: true,
      options: { faults: 6 },
      suits: (_, schedule) =>
        schedule.some(({ kind, when }) => when === 'joint-configuration' && kind === 'crash'),
    },
  },
  {
    name: 'removed-leader-stays',
    title: 'A leader goes on leading after its own removal is committed',
    source: '#26: dissertation §4.2.2',
    edits: [
      {
        file: 'store/raft/roles/membership-changer.ts',
        find: 'if (!current.voters.includes(id)) return !this.#handsOver();',
        replace: 'if (!current.voters.includes(id)) return false;',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /steps down when its removal|completes its change/,
      changeMembers: true,
      options: { faults: 6 },
      suits: (_, schedule) => schedule.some(({ kind }) => kind === 'lost-handover'),
    },
  },
  {
    name: 'leaving-voter-never-stands',
    title:
      'A node that is not in its newest configuration never stands, though no other has the entry that removes it',
    source: 'dissertation §4.2.2',
    edits: [
      {
        file: 'store/raft/state.ts',
        find: 'this.isVoter ||\n      this.membership.wasVoterSince(this.#commitIndex, this.id)\n',
        replace: 'this.isVoter\n',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /makes progress/,
      nodes: 2,
      changeMembers: true,
      options: { faults: 6 },
    },
  },
  {
    name: 'former-member-returns',
    title:
      'The name of a removed member is given to a node with an empty disk, which may vote twice',
    source: '#27: a wiped node that joins under its old id',
    edits: [
      {
        file: 'store/raft/members/change.ts',
        find: 'if (current.removed?.includes(id) === true)',
        replace: 'if (current.removed?.includes(id) === null)',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /name of a former member/,
      changeMembers: true,
      options: { faults: 6 },
      suits: (_, schedule) => schedule.some(({ kind }) => kind === 'reuse-name'),
    },
  },
  {
    name: 'repairing-voter-takes-any-log',
    title: 'A node that lost its disk votes for a log that is shorter than the whole ones',
    source: 'our own rule',
    edits: [
      {
        file: 'store/raft/answers.ts',
        find: 'isLogAtLeastAsUpToDate(last, lastEntryOf(answer))',
        replace: 'answer.lastIndex + last.index >= 0',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /holds everything committed/,
      nodes: 3,
      suits: (_, schedule) =>
        schedule.some(({ kind, when }) => when === 'bare-quorum' && kind === 'new-disk'),
    },
  },
];
