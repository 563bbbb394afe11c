import type { Bug } from '../bug.ts';

/** A follower that has the lost write halts when the leader contradicts it. */
const LOSES_A_WRITE = /holds everything committed|holds what is committed|all commit the same entry|intact disk does not halt/;

/** Wrong folders, and disks that are full, slow or damaged. */
export const DISK_BUGS: readonly Bug[] = [
  {
    name: 'lives-not-told-apart',
    title: 'After a boot without the volumes, the empty cluster takes the real disks for outdated',
    source: 'release 0.4.0',
    edits: [
      {
        file: 'store/node/cluster-life.ts',
        find: 'return this.#isSaved && life !== undefined && life !== this.#id;',
        replace: 'return false;',
      },
    ],
    caught: { by: 'simulation', breaks: /sets aside only data|intact disk does not halt/, folders: true },
  },
  {
    name: 'first-start-image-votes',
    title: 'A node that is restored to an image of its first start votes, although a running peer knows better',
    source: 'release 0.4.0',
    edits: [
      {
        file: 'store/net/peers/disk-judge.ts',
        find: "claim.isFirstStart === true && !isAtLeast(claim.last, known) ? 'older' : 'current'",
        replace: "'current'",
      },
    ],
    caught: { by: 'simulation', breaks: LOSES_A_WRITE, folders: true },
  },
  {
    name: 'older-disk-admitted',
    title: 'A restored disk is admitted, and votes without the entries that it has acknowledged',
    source: 'release 0.3.0',
    edits: [
      {
        file: 'store/net/peers/disk-judge.ts',
        find: "return hasOvertaken || continues(known, claim) ? 'current' : 'older';",
        replace: "return 'current';",
      },
    ],
    caught: { by: 'simulation', breaks: LOSES_A_WRITE, folders: true },
  },
  {
    name: 'verdict-never-ends',
    title: 'One folder from a rehearsal halts the intact nodes, and they stay halted when it is gone',
    source: 'release 0.4.0',
    edits: [
      {
        file: 'store/node/suspension.ts',
        find: 'const before = this.reason;',
        replace: 'const before = this.reason;\n    if (before !== null) return;',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /once the wrong nodes are gone|healed nodes become equal|healed cluster makes progress/,
      folders: true,
    },
  },
  {
    name: 'lost-files-unnoticed',
    title: 'A node continues to acknowledge writes after its folder is gone',
    source: 'release 0.3.0',
    edits: [{ file: 'store/node/disk-guard.ts', find: 'if (halt !== null) this.#replica.halt(halt);', replace: '' }],
    caught: { by: 'simulation', breaks: /notices that its files are gone/, folders: true },
  },
  {
    name: 'full-leader-tries-once',
    title: 'A full leader offers its role to each voter once, and stays when they get room later',
    source: 'release 0.4.0',
    edits: [
      {
        file: 'store/replica/full-disk-handler.ts',
        find: 'const candidates = withRoom.length > 0 ? withRoom : withWholeLog;',
        replace: 'const candidates = voters;',
      },
      {
        file: 'store/replica/full-disk-handler.ts',
        find: 'if (candidates.every(({ id }) => this.#triedSuccessors.has(id))) this.#triedSuccessors.clear();',
        replace: '',
      },
    ],
    caught: { by: 'simulation', breaks: /a majority with room accepts writes/, hardship: 'full-disks' },
  },
  {
    name: 'damaged-snapshot-sent-forever',
    title: 'A leader whose snapshot is damaged sends it again and again, although it has the data in memory',
    source: 'release 0.4.0',
    edits: [{ file: 'store/replica/snapshot-sender.ts', find: 'this.#damaged = snapshot.last;', replace: '' }],
    caught: { by: 'simulation', breaks: /with a damaged file fills a new disk/, hardship: 'rot-in-use' },
  },
  {
    name: 'elections-faster-than-disks',
    title: 'Election timers expire while the votes are being stored, so nodes with slow disks never elect a leader',
    source: 'release 0.4.0',
    edits: [
      {
        file: 'store/raft/election-timer.ts',
        find: 'if (writeMs >= 2 * this.#electionMs) return;',
        replace: 'if (writeMs >= 0) return;',
      },
      {
        file: 'store/raft/state.ts',
        find: 'const isWriting = term !== this.#term || votedFor !== this.#votedFor;',
        replace: 'const isWriting = false;',
      },
    ],
    caught: { by: 'simulation', breaks: /slow disks elect a leader/, hardship: 'slow-disks' },
  },
  {
    name: 'full-learner-campaigns',
    title: 'A learner campaigns on a promotion that its full disk could not store',
    source: 'release 0.4.0',
    edits: [
      {
        file: 'store/raft/core.ts',
        find: 'if (!state.mayBeNeededAsLeader || state.lacksVote) {\n      state.timer.restart(state.now);',
        replace: 'if (false) {\n      state.timer.restart(state.now);',
      },
    ],
    caught: { by: 'simulation', breaks: /only nodes that may vote campaign/, changeMembers: true },
  },
];
