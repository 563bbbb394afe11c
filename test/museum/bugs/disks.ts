import type { Aim, Bug } from '../bug.ts';

/** A follower that has the lost write halts when the leader contradicts it. */
const LOSES_A_WRITE =
  /holds everything committed|holds what is committed|all commit the same entry|intact disk does not halt/;

/**
 * One follower lags. The other gets the oldest copy of its folder, while the leader is down for
 * longer than an election takes.
 */
const RESTORE_IN_BARE_QUORUM: Aim = {
  folders: 'minority',
  nodes: 3,
  options: {
    faultKinds: ['isolate'],
    faults: 3,
    storm: null,
    lostDisks: 'none',
    aimsFaults: false,
    ailment: null,
  },
  suits: ({ firstStart }, schedule) => {
    const restore = schedule.find(({ when }) => when === 'bare-quorum');
    const isOldest = restore?.kind === 'restore-folder' && restore.keepsFlag && restore.age < 0.3;
    if (!isOldest || !firstStart.isConfirmed) return false;
    const [crash, cut] = schedule.filter(
      (fault) => fault !== restore && fault.kind !== 'copy-folder',
    );
    const isOtherCutOff = cut?.kind === 'isolate' && cut.node !== restore.node && cut.atMs > 1_500;
    return (
      isOtherCutOff && crash?.kind === 'crash' && crash.downMs > 1_500 && crash.downMs > cut.forMs
    );
  },
};

/** The verdict on a disk ends like the one on a second process. */
const VERDICT_EXPIRES: Bug['edits'] = [
  {
    file: 'store/node/guard/disk-guard.ts',
    find: 'if (isOutdated && !this.#overruled.has(peer))',
    replace: 'if (false)',
  },
  {
    file: 'store/node/guard/disk-guard.ts',
    find: "isSecondCopy ? { cause: 'second-copy',",
    replace: 'isSecondCopy || isOutdated ? { cause: refusal.cause,',
  },
];

/** Wrong folders, and disks that are full, slow or damaged. */
export const DISK_BUGS: readonly Bug[] = [
  {
    name: 'lives-not-told-apart',
    title: 'After a boot without the volumes, the empty cluster takes the real disks for outdated',
    source: 'release 0.4.0',
    edits: [
      {
        file: 'store/node/guard/cluster-life.ts',
        find: 'return this.#isSaved && life !== undefined && life !== this.#id;',
        replace: 'return false;',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /sets aside only data|intact disk does not halt/,
      folders: 'all',
      options: { faults: 4 },
    },
  },
  {
    name: 'first-start-image-votes',
    title:
      'A node that is restored to an image of its first start votes, although a running peer knows better',
    source: 'release 0.4.0',
    edits: [
      {
        file: 'store/net/peers/disk-judge.ts',
        find: "claim.isFirstStart === true && !isAtLeast(claim.last, known) ? 'older' : 'current'",
        replace: "'current'",
      },
    ],
    caught: {
      by: 'simulation',
      breaks: LOSES_A_WRITE,
      ...RESTORE_IN_BARE_QUORUM,
      options: { ...RESTORE_IN_BARE_QUORUM.options, syncMs: [10, 30] },
    },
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
    caught: {
      by: 'simulation',
      breaks: LOSES_A_WRITE,
      ...RESTORE_IN_BARE_QUORUM,
      options: { ...RESTORE_IN_BARE_QUORUM.options, syncMs: [0.05, 0.3] },
    },
  },
  {
    name: 'verdict-never-ends',
    title:
      'One folder from a rehearsal halts the intact nodes, and they stay halted when it is gone',
    source: 'release 0.4.0',
    edits: [
      {
        file: 'store/net/peers/disk-judge.ts',
        find: '!isServing && !refusesDisk(evidence, applicantOf(by))',
        replace: '!isServing',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /does not halt a node that can tell/,
      folders: 'rehearsal',
    },
  },
  {
    name: 'refused-disk-votes-later',
    title:
      'A restored disk is refused, and votes five seconds after the peer that refused it has begun to hang',
    source: 'release 0.5.0',
    edits: VERDICT_EXPIRES,
    caught: { by: 'simulation', breaks: /knows that its disk is old/, folders: 'one', nodes: 3 },
  },
  {
    name: 'old-majority-serves',
    title: 'Two restored disks serve their old data while the intact node reboots',
    source: 'release 0.5.0',
    edits: VERDICT_EXPIRES,
    caught: {
      by: 'simulation',
      breaks: /knows that its disk is old/,
      folders: 'majority',
      nodes: 3,
    },
  },
  {
    name: 'rehearsal-overwrites-intact-nodes',
    title:
      "After two disks were replaced, a rehearsal's folder is admitted, and its data replace those of an intact node",
    source: 'release 0.5.0',
    edits: [
      {
        file: 'store/net/peers/lineage.ts',
        find: 'return own.some(',
        replace: 'return false && own.some(',
      },
      {
        file: 'store/net/peers/disk-judge.ts',
        find: '(known.index === 0 || isAtLeast(',
        replace: '(true || isAtLeast(',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /commit|same state|no difference/,
      folders: 'rehearsal',
      nodes: 3,
    },
  },
  {
    name: 'lost-files-unnoticed',
    title: 'A node continues to acknowledge writes after its folder is gone',
    source: 'release 0.3.0',
    edits: [
      {
        file: 'store/node/guard/disk-guard.ts',
        find: 'if (halt !== null) this.#replica.halt(halt);',
        replace: '',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /notices that its files are gone/,
      folders: 'minority',
      options: { faults: 4 },
      suits: (_, schedule) => schedule.some(({ kind }) => kind === 'unmount-in-use'),
    },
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
    caught: {
      by: 'simulation',
      breaks: /a majority with room accepts writes/,
      hardship: 'full-disks',
    },
  },
  {
    name: 'damaged-snapshot-sent-forever',
    title:
      'A leader whose snapshot is damaged sends it again and again, although it has the data in memory',
    source: 'release 0.4.0',
    edits: [
      {
        file: 'store/replica/snapshot-sender.ts',
        find: 'this.#damaged = snapshot.last;',
        replace: '',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /with a damaged file fills a new disk/,
      hardship: 'rot-in-use',
    },
  },
  {
    name: 'elections-faster-than-disks',
    title:
      'Election timers expire while the votes are being stored, so nodes with slow disks never elect a leader',
    source: 'release 0.4.0',
    edits: [
      {
        file: 'store/raft/election-timer.ts',
        find: 'const failedTerms =',
        replace: 'if (writeMs >= 0) return;\n    const failedTerms =',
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
