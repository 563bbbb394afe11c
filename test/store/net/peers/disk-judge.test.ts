import fc from 'fast-check';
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
import { type DiskClaim, MAX_RUNS } from '../../../../src/store/net/peers/disk-messages.ts';
import { applicantOf, claimOf, HERE, run, THERE } from './claims.ts';

/** Disk A in its second run, which has acknowledged entry 20 in term 3. It has replaced disk Z. */
const KNOWN: KnownDisk = { ...adoptDisk(undefined, applicantOf(claimOf()), { term: 3, index: 20 }), formerDisks: ['Z'] };
const [FIRST, SECOND] = [run(1, 0, 0), run(2, 3, 10)];

it.each<[string, Partial<DiskClaim>, string]>([
  ['the same run', {}, 'current'],
  ['a log that a later leader has shortened', { last: { term: 4, index: 5 } }, 'current'],
  ['a restart', { runs: [FIRST, SECOND, run(3, 3, 20)] }, 'current'],
  ['more restarts than the history holds', { runs: [run(40, 3, 20)] }, 'current'],
  ['an empty disk', { disk: 'B', state: 'empty', last: { term: 0, index: 0 } }, 'current'],
  ['a new disk that is being filled', { disk: 'B', last: { term: 3, index: 2 } }, 'current'],
  ['a new disk that was filled', { disk: 'B', isServing: false, lastEntry: { term: 3, index: 20, time: 0 } }, 'current'],
  ['a former disk that this node never saw', { disk: 'Y', isServing: false, last: { term: 9, index: 10 } }, 'older'],
  ['data that have lost their history', { disk: 'B', beganEmpty: false }, 'current'],
  [
    'a disk that a serving majority has continued',
    { runs: [FIRST], committed: { term: 4, index: 30 }, isServing: true },
    'current',
  ],
  ['a folder of a rehearsal with later terms', { runs: [FIRST], committed: { term: 4, index: 30 }, isServing: false }, 'older'],
  ['an image of the first start', { state: 'empty', isFirstStart: true, last: { term: 0, index: 0 } }, 'older'],
  ['a machine that still believes to serve', { last: { term: 3, index: 19 }, isServing: true }, 'older'],
  ['a machine restored with its memory', { last: { term: 3, index: 19 } }, 'older'],
  ['a disk restored to the middle of the run', { runs: [FIRST, SECOND, run(3, 3, 19)] }, 'older'],
  ['such a disk in a later term', { runs: [FIRST, SECOND, run(3, 3, 19)], last: { term: 9, index: 19 } }, 'older'],
  ['a copy from before the run', { runs: [FIRST, { ...SECOND, id: 'other' }] }, 'older'],
  ['that copy after restarts', { runs: [FIRST, { ...SECOND, id: 'other' }, run(3, 3, 20)] }, 'older'],
  ['an earlier run', { runs: [FIRST] }, 'older'],
  ['a disk that was replaced', { disk: 'Z' }, 'older'],
  ['an unknown disk of an earlier term', { disk: 'Y', last: { term: 2, index: 50 } }, 'older'],
  ['a disk restored to before the upgrade', { disk: 'B', beganEmpty: false, last: { term: 3, index: 19 } }, 'older'],
])('judges %s', (_, claim, verdict) => {
  expect(judgeDisk(KNOWN, applicantOf(claimOf(claim)), HERE)).toBe(verdict);
});

it.each<[string, Partial<DiskClaim>, boolean]>([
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
  const judge = (url: string, memberUrl: string) => judgeDisk(moved, { claim: null, url, ip: '' }, memberUrl);
  expect([judge(HERE, THERE), judge(THERE, THERE), judge(HERE, HERE)]).toEqual(['older', 'current', 'current']);
});

it('never refuses a disk that only went forward, whichever of its steps the judge has seen', () => {
  const step = fc.record({ does: fc.constantFrom('append', 'elect', 'restart', 'wipe', 'downgrade'), isSeen: fc.boolean() });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
      let claim = claimOf();
      let known: KnownDisk | undefined;
      for (const [at, { does, isSeen }] of steps.entries()) {
        const { term, index } = claim.last;
        if (does === 'append') claim = { ...claim, last: { term, index: index + 5 } };
        if (does === 'elect') claim = { ...claim, last: { term: term + 1, index: Math.max(0, index - 3) } };
        if (does === 'wipe') claim = { ...claim, disk: `disk ${at}`, runs: [run(1, 0, 0)], last: { term, index: 0 } };
        if (does === 'restart' || does === 'downgrade') {
          if (does === 'downgrade' && isSeen) known = adoptDisk(known, { claim: null, url: HERE, ip: '' }, claim.last);
          const next = run((claim.runs.at(-1)?.number ?? 0) + 1, term, index);
          claim = { ...claim, runs: [...claim.runs, next].slice(-MAX_RUNS) };
        }
        expect(judgeDisk(known, applicantOf(claim), HERE)).toBe('current');
        if (isSeen) known = adoptDisk(known, applicantOf(claim), claim.last);
      }
    }),
  );
});

const EVIDENCE: Evidence = { peer: asNodeId('n3'), known: undefined, memberUrl: HERE, holder: null, lineage: [[3, 5, 20, 1]] };
const REHEARSED = claimOf({ lineage: [[3, 5, 60, 2]] });

it('refuses another history without having seen the member, and gives way only if that history serves', () => {
  expect(judgeApplicant(EVIDENCE, applicantOf(REHEARSED), false)?.hint).toContain('another history');
  expect([false, true].map((isServing) => isLeftBehind(EVIDENCE, { ...REHEARSED, isServing }))).toEqual([false, true]);
});

it.each([
  ['an older disk', { cause: 'older-disk' }, false, true],
  ['a second copy', { cause: 'second-copy' }, false, false],
  ['a second copy that is also older', { cause: 'second-copy', isOlder: true }, false, true],
  ['a node that serves', { cause: 'older-disk' }, true, false],
  ['a node that another history refuses', { cause: 'older-disk', by: REHEARSED }, false, false],
] as const)('decides whether %s takes its disk for outdated', (_, refusal, isServing, isOutdated) => {
  expect(weighRefusal(EVIDENCE, { by: claimOf(), ...refusal }, isServing)).toMatchObject({ isOutdated });
});

it('takes a snapshot only from an older release, or from a sender that has reported the entries which it replaces', () => {
  const senders = [undefined, [[3, 5, 20, 1]], [[3, 5, 19, 1]], REHEARSED.lineage] as const;
  expect(senders.map((lineage) => mayInstall(EVIDENCE.lineage, lineage, 50))).toEqual([true, true, false, false]);
});
