import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import {
  adoptDisk,
  type Evidence,
  isEarlierImage,
  isLeftBehind,
  judgeApplicant,
  judgeDisk,
  type KnownDisk,
  mayInstall,
  weighRefusal,
} from '../../../../src/store/net/peers/disk-judge.ts';
import { MAX_RUNS } from '../../../../src/store/net/peers/disk-messages.ts';
import { applicantOf, claimOf, type Facts, HERE, run, THERE } from './claims.ts';

/** Disk A in its second run, which has acknowledged entry 20 in term 3. It has replaced disk Z. */
const KNOWN: KnownDisk = {
  ...adoptDisk(undefined, applicantOf(claimOf()), { term: 3, index: 20 }),
  formerDisks: ['Z'],
};
const FIRST = run(1, 0, 0);
const SECOND = run(2, 3, 10);
const HALF_FILLED: Facts = { disk: 'B', runs: [FIRST], last: { term: 3, index: 2 } };

it.each<[string, Facts, string]>([
  ['the same run', {}, 'current'],
  ['a log that a later leader has shortened', { last: { term: 4, index: 5 } }, 'current'],
  ['a restart', { runs: [FIRST, SECOND, run(3, 3, 20)] }, 'current'],
  ['more restarts than the history holds', { runs: [run(40, 3, 20)] }, 'current'],
  ['an empty disk', { disk: 'B', state: 'empty', last: { term: 0, index: 0 } }, 'current'],
  ['a new disk that is being filled', { ...HALF_FILLED, state: 'repairing' }, 'current'],
  ["a learner's new disk that is being filled", { ...HALF_FILLED, isVoter: false }, 'current'],
  [
    'an image of that disk, started again',
    { ...HALF_FILLED, isVoter: false, runs: [FIRST, run(2, 3, 2)] },
    'older',
  ],
  ["a voter's unknown disk that is whole without the known entries", HALF_FILLED, 'older'],
  ['a new disk that was filled', { disk: 'B' }, 'current'],
  [
    'a new disk that was filled by a snapshot',
    { disk: 'B', lastEntry: null, committed: { term: 3, index: 20 } },
    'current',
  ],
  [
    'a former disk that this node never saw',
    { disk: 'Y', last: { term: 9, index: 10 }, lastEntry: { term: 3, index: 10 } },
    'older',
  ],
  ['data that have lost their history', { disk: 'B', beganEmpty: false }, 'current'],
  [
    'a disk that a serving majority has continued',
    { runs: [FIRST], committed: { term: 4, index: 30 }, isServing: true },
    'current',
  ],
  [
    'a folder of a rehearsal with later terms',
    { runs: [FIRST], committed: { term: 4, index: 30 }, isServing: false },
    'older',
  ],
  [
    'an image of the first start',
    { state: 'empty', isFirstStart: true, last: { term: 0, index: 0 } },
    'older',
  ],
  [
    'a machine that still believes to serve',
    { last: { term: 3, index: 19 }, isServing: true },
    'older',
  ],
  ['a machine restored with its memory', { last: { term: 3, index: 19 } }, 'older'],
  ['a disk restored to the middle of the run', { runs: [FIRST, SECOND, run(3, 3, 19)] }, 'older'],
  [
    'such a disk in a later term',
    { runs: [FIRST, SECOND, run(3, 3, 19)], last: { term: 9, index: 19 } },
    'older',
  ],
  ['a copy from before the run', { runs: [FIRST, { ...SECOND, id: 'other' }] }, 'older'],
  [
    'that copy after restarts',
    { runs: [FIRST, { ...SECOND, id: 'other' }, run(3, 3, 20)] },
    'older',
  ],
  ['an earlier run', { runs: [FIRST] }, 'older'],
  ['a disk that was replaced', { disk: 'Z' }, 'older'],
  ['an unknown disk of an earlier term', { disk: 'Y', last: { term: 2, index: 50 } }, 'older'],
  [
    'a disk restored to before the upgrade',
    { disk: 'B', beganEmpty: false, last: { term: 3, index: 19 } },
    'older',
  ],
])('judges %s', (_, claim, verdict) => {
  expect(judgeDisk(KNOWN, applicantOf(claimOf(claim)), HERE)).toBe(verdict);
});

it.each<[string, Facts, boolean]>([
  ['an image of the known run', {}, true],
  [
    'an image that was started twice',
    { runs: [FIRST, { ...SECOND, id: 'x' }, run(3, 3, 10)], last: { term: 3, index: 10 } },
    true,
  ],
  ['a copy that has stored entries of its own', { runs: [FIRST, { ...SECOND, id: 'x' }] }, false],
  [
    'a copy that has committed in a later term',
    { runs: [FIRST, SECOND, run(3, 3, 20)], committed: { term: 4, index: 19 } },
    false,
  ],
  ['a disk without a known run', { runs: [run(7, 3, 20)] }, false],
])('tells whether %s is an earlier state of the known disk', (_, claim, expected) => {
  expect(isEarlierImage(KNOWN, claimOf(claim))).toBe(expected);
});

it('refuses an older release only at an address that its member has left', () => {
  const moved = adoptDisk(KNOWN, applicantOf(claimOf({ url: THERE })), KNOWN);
  const judge = (url: string, memberUrl: string) =>
    judgeDisk(moved, { claim: null, url, ip: '' }, memberUrl);
  expect([judge(HERE, THERE), judge(THERE, THERE), judge(HERE, HERE)]).toEqual([
    'older',
    'current',
    'current',
  ]);
});

/**
 * A member beside the log of its leader. It follows the rules of Raft, and those for empty disks in
 * docs/decisions/0005-repair.md.
 */
class Member {
  #disk = 'A';
  #runs = [FIRST];
  #state: NonNullable<Facts['state']> = 'whole';
  #term = 1;
  #index = 1;
  #commit = 1;
  /** The index from which a new disk has all that its predecessor had. */
  #filledAt = 0;
  /** The term of each entry in the leader's log, after the one at index 0. */
  #terms = [0, 1];
  #leaderCommit = 1;
  readonly #isVoter: boolean;

  constructor(isVoter: boolean) {
    this.#isVoter = isVoter;
  }

  get #leaderTerm(): number {
    return this.#terms.at(-1) ?? 0;
  }

  write(): void {
    this.#terms.push(...Array(5).fill(this.#leaderTerm));
  }

  commit(): void {
    this.#leaderCommit = this.#terms.length - 1;
  }

  elect(): void {
    const term = this.#leaderTerm + 1;
    this.#terms.length = Math.max(this.#leaderCommit + 1, this.#terms.length - 3);
    this.#index = Math.min(this.#index, this.#terms.length - 1);
    this.#terms.push(term);
    this.#filledAt = Math.min(this.#filledAt, this.#terms.length - 1);
    if (this.#state !== 'empty') this.#term = term;
  }

  receive(): void {
    if (this.#state === 'empty') {
      this.#state = this.#isVoter ? 'repairing' : 'whole';
      this.#filledAt = this.#terms.length - 1;
    }
    this.#term = this.#leaderTerm;
    this.#index = Math.min(this.#index + 7, this.#terms.length - 1);
    this.#commit = Math.min(this.#index, this.#leaderCommit);
    if (this.#commit >= this.#filledAt) this.#state = 'whole';
  }

  /**
   * A learner that starts again on a half-filled disk looks like an image of that disk, which is
   * refused on purpose.
   */
  restart(): void {
    if (this.#state === 'empty' || (!this.#isVoter && this.#commit < this.#filledAt)) return;
    this.#runs = [
      ...this.#runs,
      run((this.#runs.at(-1)?.number ?? 0) + 1, this.#term, this.#index),
    ].slice(-MAX_RUNS);
  }

  wipe(): void {
    this.#disk += '+';
    this.#runs = [FIRST];
    this.#state = 'empty';
    this.#term = 0;
    this.#index = 0;
    this.#commit = 0;
  }

  get claim() {
    const entryAt = (index: number) => ({ term: this.#terms[index] ?? 0, index });
    return claimOf({
      disk: this.#disk,
      runs: this.#runs,
      state: this.#state,
      isVoter: this.#isVoter,
      last: { term: this.#term, index: this.#index },
      lastEntry: this.#index === 0 ? null : entryAt(this.#index),
      committed: entryAt(this.#commit),
    });
  }
}

it.each([
  ['a voter', true],
  ['a learner', false],
])(
  'never refuses a disk that only went forward, whichever of its steps the judge has seen: %s',
  async (_, isVoter) => {
    const does = fc.constantFrom(
      'write',
      'commit',
      'elect',
      'receive',
      'receive',
      'restart',
      'wipe',
    );

    const step = fc.record({ does, isSeen: fc.boolean() });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
        const member = new Member(isVoter);
        let known: KnownDisk | undefined;
        for (const { does, isSeen } of steps) {
          member[does]();
          const { claim } = member;
          expect(judgeDisk(known, applicantOf(claim), HERE)).toBe('current');
          if (isSeen && claim.state !== 'empty') {
            known = adoptDisk(known, applicantOf(claim), claim.last);
          }
        }
      }),
    );
  },
);

const EVIDENCE: Evidence = {
  peer: asNodeId('n3'),
  known: undefined,
  memberUrl: HERE,
  holder: null,
  lineage: [[3, 5, 20, 1]],
};
const REHEARSED = claimOf({ lineage: [[3, 5, 60, 2]] });

it('refuses another history without having seen the member, and gives way only if that history serves', () => {
  expect(judgeApplicant(EVIDENCE, applicantOf(REHEARSED), false)?.hint).toContain(
    'another history',
  );
  expect(
    [false, true].map((isServing) => isLeftBehind(EVIDENCE, { ...REHEARSED, isServing })),
  ).toEqual([false, true]);
});

it.each([
  ['an older disk', { cause: 'older-disk' }, false, true],
  ['a second copy', { cause: 'second-copy' }, false, false],
  ['a second copy that is also older', { cause: 'second-copy', isOlder: true }, false, true],
  ['a node that serves', { cause: 'older-disk' }, true, false],
  ['a node that another history refuses', { cause: 'older-disk', by: REHEARSED }, false, false],
] as const)(
  'decides whether %s takes its disk for outdated',
  (_, refusal, isServing, isOutdated) => {
    expect(weighRefusal(EVIDENCE, { by: claimOf(), ...refusal }, isServing)).toMatchObject({
      isOutdated,
    });
  },
);

it('takes a snapshot only from an older release, or from a sender that has reported the entries which it replaces', () => {
  const senders = [undefined, [[3, 5, 20, 1]], [[3, 5, 19, 1]], REHEARSED.lineage] as const;
  expect(senders.map((lineage) => mayInstall(EVIDENCE.lineage, lineage, 50))).toEqual([
    true,
    true,
    false,
    false,
  ]);
});
