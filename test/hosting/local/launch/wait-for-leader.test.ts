import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { asLogIndex, asMillis, asNodeId, asTerm } from '../../../../src/base/brand.ts';
import {
  adviseComparison,
  describeApplyBacklog,
  findBestElectionCandidate,
  isServingLeader,
  ProgressDeadline,
  progressFingerprint,
  warnOfFewFiles,
} from '../../../../src/hosting/local/launch/wait-for-leader.ts';
import type { MemberStatus } from '../../../../src/protocol/status/status.ts';
import { fakeStatus } from '../../../support/fake-status.ts';

const n1 = asNodeId('n1');
const n2 = asNodeId('n2');
const n3 = asNodeId('n3');

// The bug: on a machine without processor time to spare, `start` gave up after 15 s although its
// nodes made progress.
describe('a deadline that moves with progress', () => {
  beforeEach(() => void vi.useFakeTimers({ toFake: ['performance'] }));
  afterEach(() => void vi.useRealTimers());

  it('expires only after the timeout has passed without progress', () => {
    const deadline = new ProgressDeadline(15_000);
    for (let percent = 0; percent < 10; percent += 1) {
      vi.advanceTimersByTime(14_999);
      deadline.update(`${percent} %`);
    }
    vi.advanceTimersByTime(14_999);
    deadline.update('9 %');
    expect(deadline.hasPassed).toBe(false);
    vi.advanceTimersByTime(1);
    expect(deadline.hasPassed).toBe(true);
  });
});

// The bug: `start` called a cluster ready whose new leader had yet to apply its log and answered
// nothing.
describe('a cluster that serves', () => {
  const base = {
    role: 'leader',
    term: 3,
    commitIndex: 5,
    appliedIndex: 5,
    tail: { first: 4, terms: [2, 3] },
  };

  it.each([
    [base, true],
    [{ ...base, appliedTerm: 3, tail: { first: 6, terms: [] } }, true],
    [{ ...base, appliedTerm: 2, appliedIndex: 4 }, false],
    [{ ...base, appliedIndex: 4 }, false],
    [{ ...base, appliedIndex: 3 }, false],
    [{ ...base, role: 'follower' }, false],
    [{ ...base, commitIndex: 0, appliedIndex: 0, tail: { first: 1, terms: [] } }, false],
  ])(
    'has a leader that has committed and applied an entry of its own term: %j',
    (given, serves) => {
      expect(isServingLeader(given as unknown as MemberStatus)).toBe(serves);
    },
  );
});

describe('the progress of a node', () => {
  const now = fakeStatus(n1);
  it.each([
    { lastIndex: asLogIndex(6) },
    { commitIndex: asLogIndex(6) },
    { appliedIndex: asLogIndex(6) },
    { links: [{ peer: n2, connected: true, rttMs: 1, queuedBytes: 0 }] },
  ])('is seen by %j', (change) => {
    expect(progressFingerprint({ ...now, ...change })).not.toBe(progressFingerprint(now));
  });

  it.each([
    { term: asTerm(2) },
    { role: 'pre-candidate' as const },
    { uptimeMs: asMillis(9_000) },
    { election: null },
  ])('is not seen by %j', (change) => {
    expect(progressFingerprint({ ...now, ...change })).toBe(progressFingerprint(now));
  });
});

describe('a node that applies its log', () => {
  it('reports a large backlog', () => {
    expect(describeApplyBacklog({ commitIndex: 171_000, appliedIndex: 20 } as MemberStatus)).toBe(
      'is applying its log, 180,000 entries left',
    );
    expect(
      describeApplyBacklog({ commitIndex: 171_000, appliedIndex: 165_000 } as MemberStatus),
    ).toBeNull();
    expect(describeApplyBacklog({ commitIndex: 3, appliedIndex: 3 } as MemberStatus)).toBeNull();
  });
});

describe('the first candidate of a fresh start', () => {
  const follower = (
    id: string,
    lastTerm: number,
    lastIndex: number,
    linked: number,
  ): MemberStatus =>
    ({
      id,
      role: 'follower',
      leader: null,
      lastTerm,
      lastIndex,
      appliedIndex: 0,
      links: Array.from({ length: linked }, () => ({ connected: true })),
    }) as unknown as MemberStatus;

  it('is the one whose log the others must accept, once it can reach them', () => {
    const one = follower('n1', 2, 9, 2);
    const other = follower('n2', 3, 4, 2);
    expect(findBestElectionCandidate([one, other], 3)).toBe('n2');
    expect(findBestElectionCandidate([one, { ...other, repairing: true }], 3)).toBe('n1');
    const behind = other;
    const ahead = { ...other, id: n3, appliedIndex: asLogIndex(other.appliedIndex + 1) };
    expect([
      findBestElectionCandidate([behind, ahead], 3),
      findBestElectionCandidate([ahead, behind], 3),
    ]).toEqual(['n3', 'n3']);

    expect(findBestElectionCandidate([one, follower('n2', 2, 9, 0)], 3)).toBe('n1');
    expect(findBestElectionCandidate([one, follower('n2', 3, 4, 0)], 3)).toBeNull();
  });

  it('is null while a majority is missing, a leader is known or an election is under way', () => {
    const one = follower('n1', 1, 1, 2);
    expect(findBestElectionCandidate([one], 3)).toBeNull();
    expect(findBestElectionCandidate([one, { ...one, id: n2, leader: n3 }], 3)).toBeNull();
    expect(findBestElectionCandidate([one, { ...one, id: n2, role: 'candidate' }], 3)).toBeNull();
    expect(findBestElectionCandidate([one, { ...one, id: n2, role: 'pre-candidate' }], 3)).toBe(
      'n1',
    );
    expect(findBestElectionCandidate([follower('n1', 0, 0, 0)], 1)).toBe('n1');
  });
});

it('warns of nodes whose open files allow few connections, but not of a limit that was chosen', () => {
  const node = (id: string, limit: number, source: 'files' | 'setting') => ({
    id: asNodeId(id),
    connections: { limit, source, used: 0, refused: 0, hasRefusedLately: false },
  });
  const fine = [node('n2', 80, 'files'), node('n3', 1, 'setting')];
  expect(warnOfFewFiles(fine)).toBeUndefined();
  expect(warnOfFewFiles([node('n1', 1, 'files'), ...fine])).toContain(
    'allows only 1 connection on n1. Raise it',
  );
});

const compare = (statuses: Parameters<typeof adviseComparison>[2], launched: readonly string[]) =>
  adviseComparison('/clusters/demo', 3, statuses, launched).join('\n');
const outdated = { halted: { cause: 'older-disk', detail: '' } } as const;

it('leads to doctor after a start that a minority has failed, and advises restarting only the nodes that the start stops', () => {
  const statuses = [fakeStatus(n1, outdated), fakeStatus(n2)];
  expect(compare(statuses, ['n2', 'n3'])).toMatch(
    /fault restart n2,n3 --cluster demo.*doctor --cluster demo/s,
  );
  expect(compare(statuses, [])).not.toContain('restart');
  expect(compare([fakeStatus(n2)], ['n2'])).toBe('');
});

it('offers another choice than recover only if a peer refuses the disks of the majority', () => {
  expect(
    compare(
      [fakeStatus(n1, { repairing: true }), fakeStatus(n2, { repairing: true })],
      ['n1', 'n2'],
    ),
  ).toBe('');
  expect(compare([fakeStatus(n1, outdated), fakeStatus(n2, outdated)], ['n1', 'n2'])).toMatch(
    /instead.*doctor --cluster demo/s,
  );
});
