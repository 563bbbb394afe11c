import { expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm } from '../../../src/base/brand.ts';
import { plainText } from '../../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../../src/console/drawing/theme.ts';
import { whyWritesStop } from '../../../src/console/state/outage.ts';
import {
  addPhase,
  findOpenOutage,
  listOutages,
  type Phase,
} from '../../../src/console/state/phases.ts';
import { drawTimeline } from '../../../src/console/widgets/timeline.ts';
import {
  fakeClusterStatus,
  fakeEvent,
  fakeFault,
  withNode,
  withoutStatus,
} from '../../support/fake-picture.ts';

const healthy = fakeClusterStatus(3);
const killed = {
  ...withNode(healthy, 'n1', { state: 'down' }),
  leader: null,
  faults: [fakeFault(1, 'kill n1', { since: 30_200 })],
};
const elected = {
  ...withNode(killed, 'n2', {}, { role: 'leader', term: asTerm(2) }),
  leader: asNodeId('n2'),
};
const phases = (
  [
    [0, healthy],
    [5_000, healthy],
    [30_200, killed],
    [32_100, elected],
  ] as const
).reduce<readonly Phase[]>((all, [at, status]) => addPhase(all, status, at), []);
const writes = new Map(Array.from({ length: 59 }, (_, second) => [second, 50]));
const draw = (cursor: number | null, end = 44_500): readonly string[] =>
  drawTimeline(
    { phases, writes, failures: [[31_100, 'unknown']], end, cursor },
    69,
    4,
    UTF8_GLYPHS,
  ).map((row) => plainText(row).trimEnd());

it('draws writes, leaders and faults on one axis, with the gap of an outage', () => {
  expect(draw(null)).toEqual([
    ` writes ${'▆'.repeat(30)}━━╌━━${'▆'.repeat(25)}`,
    ` leader  n1 · term 1${' '.repeat(18)}none n2 · term 2`,
    ` faults ${' '.repeat(30)}▲ kill n1 ${'╌'.repeat(20)}`,
    `        -29 s${' '.repeat(17)}no writes for 1.9 s${' '.repeat(16)}now`,
  ]);
});

it('keeps a blank between the labels of leaders, however short their time', () => {
  for (let killedAt = 500; killedAt <= 8_000; killedAt += 500) {
    for (const gapMs of [2_000, 2_500]) {
      const electedAt = killedAt + gapMs;
      const short = addPhase(
        addPhase(addPhase([], healthy, 0), killed, killedAt),
        elected,
        electedAt,
      );
      const timeline = { phases: short, writes, failures: [], end: electedAt + 500, cursor: null };
      const [, leaders = []] = drawTimeline(timeline, 69, 4, UTF8_GLYPHS);
      expect(plainText(leaders)).not.toMatch(/\Snone|none\S/);
    }
  }
});

it('marks a burst as off scale, instead of flattening the other seconds', () => {
  const burst = new Map([...writes, [20, 2_000]]);
  const [row = []] = drawTimeline(
    { phases, writes: burst, failures: [], end: 29_500, cursor: null },
    39,
    4,
    UTF8_GLYPHS,
  );
  expect(plainText(row)).toBe(` writes ${'▆'.repeat(10)}↑↑${'▆'.repeat(18)}`);
});

it('colours the bars of the seconds with slow commits', () => {
  const slowSeconds = new Set([20, 21]);
  const timeline = { phases, writes, slowSeconds, failures: [], end: 29_500, cursor: null };
  const [row = []] = drawTimeline(timeline, 39, 4, UTF8_GLYPHS);
  expect(row.slice(1).map(({ style, text }) => [style, text.length])).toEqual([
    ['good', 10],
    ['warn', 4],
    ['good', 16],
  ]);
});

it('leaves the seconds blank that a suspended console has missed', () => {
  const [row = []] = drawTimeline(
    { phases, writes, failures: [], end: 68_500, cursor: null },
    39,
    4,
    UTF8_GLYPHS,
  );
  expect(plainText(row)).toBe(` writes ${'▆'.repeat(10)}${' '.repeat(20)}`);
});

it('carries the cursor of time travel, scrolls back to it, and shows nothing after it', () => {
  expect(draw(20_000)[3]).toContain('▲ -24 s');
  expect(draw(31_000, 600_000)[0]).toMatch(/▆━━▼$/);
});

it('knows since when writes are stopped', () => {
  expect(
    [10_000, 31_000, 40_000].map(
      (at) => findOpenOutage(phases.filter((phase) => phase.at <= at))?.from,
    ),
  ).toEqual([undefined, 30_200, undefined]);
  expect(findOpenOutage(addPhase([], killed, 0))?.from).toBeNull();
});

it('says why writes stop, and nothing while the leader may be a node that has not answered', () => {
  expect(whyWritesStop(healthy)).toBeNull();
  expect(whyWritesStop(killed)).toMatch(/^no leader/);
  expect(whyWritesStop(withNode(killed, 'n2', { state: 'down' }))).toMatch(/^1 of 3 nodes/);
  expect(whyWritesStop({ ...withoutStatus(healthy, 'n1'), leader: null })).toBeNull();
  const leaderless = ['n2', 'n3'].reduce(
    (status, id) => withNode(status, id, {}, { leader: null }),
    withoutStatus(healthy, 'n1'),
  );
  expect(whyWritesStop({ ...leaderless, leader: null })).toMatch(/^no leader/);
});

it('dates a phase back to the fault that began it', () => {
  const faults = [fakeFault(1, 'isolate n1', { since: 9_600 })];
  expect(addPhase(addPhase([], healthy, 0), { ...healthy, faults }, 10_000).at(-1)).toMatchObject({
    at: 9_600,
    reason: expect.stringContaining('n1 leads'),
  });
});

it('knows of an outage that fell between two statuses, but invents none for a transfer', () => {
  const raft = {
    type: 'role',
    role: 'leader',
    term: asTerm(2),
    leader: asNodeId('n2'),
    reason: '',
  } as const;

  const evidence = {
    events: [fakeEvent(1, 'won term 2', { time: 6_200, raft })],
    previousAt: 5_000,
  };

  const outagesOf = (status: typeof healthy) =>
    listOutages(addPhase(addPhase([], healthy, 0), status, 9_000, evidence));
  const late = { ...elected, faults: [fakeFault(1, 'kill n1', { since: 5_400 })] };
  expect(outagesOf(late)).toMatchObject([{ from: 5_400, to: 6_200 }]);
  expect(outagesOf(withNode(late, 'n1', { state: 'up' }, { role: 'follower' }))).toEqual([]);
});

it("counts the wait for a new leader's first commit as part of the outage", () => {
  const log = {
    lastTerm: asTerm(2),
    lastIndex: asLogIndex(2),
    tail: { first: asLogIndex(1), terms: [1, 2].map(asTerm) },
  };
  const reasonAt = (commit: number) =>
    whyWritesStop(withNode(elected, 'n2', {}, { ...log, commitIndex: asLogIndex(commit) }));
  expect([reasonAt(1), reasonAt(2)]).toEqual(['the new leader n2 has not committed yet', null]);
});

it('does not draw seconds that the console has missed as idle', () => {
  const some = new Map([0, 1, 8, 9].map((second) => [second, 0]));
  const [row = []] = drawTimeline(
    { phases, writes: some, failures: [], end: 9_999, cursor: null },
    29,
    4,
    UTF8_GLYPHS,
  );
  expect(plainText(row)).toBe(` writes ····${' '.repeat(12)}····`);
});

it('dates an outage from the kill, however late the console sees the one or the other', () => {
  const faults = [fakeFault(1, 'kill n1', { since: 5_000 })];
  const unexplained = { ...killed, faults: [] };
  const unnoticed = { ...healthy, faults };
  for (const seen of [unexplained, unnoticed, { ...killed, faults }]) {
    const late = addPhase(
      addPhase(addPhase([], healthy, 0), seen, 7_300),
      { ...elected, faults },
      7_400,
    );
    expect(listOutages(late)).toMatchObject([{ from: 5_000, to: 7_400 }]);
  }
});
