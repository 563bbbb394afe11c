import { expect, it } from 'vitest';
import { asLogIndex } from '../../../src/base/brand.ts';
import { LagTimer } from '../../../src/store/replica/lag-timer.ts';

function turn(
  timer: LagTimer,
  ms: number,
  leaderCommitIndex: number,
  log: number,
  applied = log,
  isLeader = false,
): string {
  const heard = { hasHeardLeader: leaderCommitIndex > 0, heardForMs: ms, leaderCommitIndex };
  timer.afterTurn(heard, { commitIndex: asLogIndex(log), isLeader }, asLogIndex(applied));
  if (timer.isLagging) return 'lagging';
  return timer.isCatchingUp ? 'starting' : 'ready';
}

it('ends the start when the first commit index is applied, whatever has come since', () => {
  const timer = new LagTimer();
  const states = [turn(timer, 0, 0, 3), turn(timer, 50, 10, 10, 9), turn(timer, 100, 20, 10)];
  expect(states).toEqual(['starting', 'starting', 'ready']);
});

it.each([
  [4_900, 'ready'],
  [5_100, 'lagging'],
])(
  'reports a follower that advances %d ms behind its leader as %s at all times',
  (behindMs, state) => {
    const timer = new LagTimer();
    const times = Array.from({ length: 400 }, (_, beat) => 50 * beat);
    const states = times.map((ms) => turn(timer, ms, 1 + ms, 1 + Math.max(0, ms - behindMs)));
    expect(new Set(states.slice(110))).toEqual(new Set([state]));
  },
);

it('keeps a follower ready while it applies a large delete', () => {
  const timer = new LagTimer();
  expect([turn(timer, 0, 1, 1), turn(timer, 50, 2, 2, 1), turn(timer, 60_000, 9, 9, 1)]).toEqual([
    'ready',
    'ready',
    'ready',
  ]);
});

it.each([
  ['the node leads', 9, true],
  ['a new leader has committed less', 2, false],
])('forgets the commit index of a former leader when %s', (_, commit, isLeader) => {
  const timer = new LagTimer();
  const states = [
    turn(timer, 0, 9, 2),
    turn(timer, 5_000, 9, 2),
    turn(timer, 5_050, commit, 2, 2, isLeader),
  ];
  expect(states).toEqual(['starting', 'lagging', 'ready']);
});
