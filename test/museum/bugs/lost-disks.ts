/**
 * Mistakes where a lost disk meets a change of the members, or a long round trip
 * (docs/decisions/0005-repair.md).
 */
import type { Bug, Catcher, Edit } from '../bug.ts';

const byTest = (name: string): Catcher => ({
  by: 'test',
  file: 'store/raft/members/lost-disks.test.ts',
  name,
});

const LEAVING_NOT_ASKED: Edit = {
  file: 'store/raft/answers.ts',
  find: 'return removed.filter((id) =>',
  replace: 'return removed.filter((id) => !id &&',
};
const REMOVED_GETS_VOTES: Edit = {
  file: 'store/raft/roles/voting.ts',
  find: 'if (state.membership.current.removed?.includes(request.from) === true) return;',
  replace: '',
};

const WITNESS_OF_ANY_TERM: Edit = {
  file: 'store/raft/empty-disk.ts',
  find: 'term >= (repairFrom ?? 0) && (answers?.round ?? 0) >= this.#repairRound',
  replace: 'term >= 0',
};
const TERM_NOT_RAISED: Edit = {
  file: 'store/raft/empty-disk.ts',
  find: 'if (repairFrom === null) return;',
  replace: 'if (repairFrom !== 0) return;',
};

export const LOST_DISK_BUGS: readonly Bug[] = [
  {
    name: 'leaving-member-forgotten',
    title:
      'A node with an empty disk takes no account of a member that is being removed, and votes twice in a term',
    source: 'our own rule',
    edits: [LEAVING_NOT_ASKED, REMOVED_GETS_VOTES, WITNESS_OF_ANY_TERM, TERM_NOT_RAISED],
    caught: { by: 'walks', breaks: /^one vote per term|^one leader/ },
  },
  {
    name: 'leaving-member-not-asked',
    title:
      'A node with an empty disk does not ask a member of whose removal some voter does not know',
    source: 'our own rule',
    edits: [LEAVING_NOT_ASKED],
    caught: byTest(
      'a node with an empty disk, while a member is removed > waits for the leaving member',
    ),
  },
  {
    name: 'removed-member-gets-votes',
    title: 'A voter supports a node whose removal is in its log',
    source: 'our own rule',
    edits: [REMOVED_GETS_VOTES],
    caught: byTest('a node with an empty disk, while a member is removed > can rely on the voters'),
  },
  {
    name: 'removed-leader-keeps-its-lease',
    title: 'A leader that removes itself reads by its lease, while the last voter elects itself',
    source: 'our own rule',
    edits: [
      {
        file: 'store/raft/roles/leader.ts',
        find: 'this.#state.isVoter && this.#lease.holds',
        replace: 'this.#lease.holds',
      },
      {
        file: 'store/raft/state.ts',
        find: 'this.isAlone && this.membership.since <= this.#commitIndex\n      ?',
        replace: 'this.isAlone\n      ?',
      },
    ],
    caught: { by: 'walks', breaks: /^no read is stale/ },
  },
  {
    name: 'abandoned-change-remembered',
    title: 'A node with an empty disk keeps waiting for the members of a change that is in no log',
    source: 'our own rule',
    edits: [
      {
        file: 'store/raft/empty-disk.ts',
        find: 'return newestConfiguration(answers) ?? membership',
        replace:
          'this.#heard = newestConfiguration(answers) ?? this.#heard;\n    return this.#heard ?? membership',
      },
      {
        file: 'store/raft/empty-disk.ts',
        find: '  #isRepairUnwritten = false;',
        replace: '  #isRepairUnwritten = false;\n  #heard = null;',
      },
    ],
    caught: { by: 'walks', breaks: /makes progress/ },
  },
  {
    name: 'distant-disk-never-filled',
    title: 'A leader believes in a lost disk only if the rejection answers its newest read round',
    source: 'our own rule',
    edits: [
      {
        file: 'store/raft/roles/progress.ts',
        find: 'if (readRound <= this.#doubt.readRound) return this.#readRoundSent <= this.#doubt.readRound;',
        replace:
          'if (readRound <= this.#doubt.readRound || readRound < this.#readRoundSent) return true;',
      },
    ],
    caught: { by: 'simulation', breaks: /^a healed cluster|^healed nodes/, distant: true },
  },
  {
    name: 'empty-disks-refuse-each-other',
    title:
      'Two nodes with empty disks keep the member lists with which they were started, and refuse each other',
    source: 'found by the simulator',
    edits: [
      {
        file: 'store/raft/state.ts',
        find: 'if (this.emptyDisk.contacts.ids.length === 0) return own;',
        replace: 'return own;',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/raft/answers.test.ts',
      name: 'a node with an empty disk > reports the newest committed list',
    },
  },
  {
    name: 'witness-of-an-old-term',
    title:
      'A voter counts as a witness while it can still acknowledge entries of a leader that was not asked',
    source: 'our own rule',
    edits: [WITNESS_OF_ANY_TERM],
    caught: byTest('a node with an empty disk, while a member is removed > elects no log'),
  },
  {
    name: 'first-start-of-any-process',
    title:
      'A leader confirms a first start to a later process of the learner than the one that asked',
    source: 'our own rule',
    edits: [
      {
        file: 'store/raft/hello-exchange.ts',
        find: 'if (this.#lastHellos.get(learner)?.incarnation === incarnation)',
        replace: '',
      },
    ],
    caught: byTest('a leader > confirms a first start'),
  },
  {
    name: 'votes-before-handshakes',
    title: 'A starting node votes before a distant peer can refuse its outdated disk',
    source: 'decision 17: a peer recognises an outdated disk in the handshake',
    edits: [
      {
        file: 'store/net/peers/peer-transport.ts',
        find: 'this.#votes.receive(message);',
        replace: 'this.#options.onMessage(message);',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/net/peers/peer-transport.test.ts',
      name: 'two members > hold votes back',
    },
  },
];
