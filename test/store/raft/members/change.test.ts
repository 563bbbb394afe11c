import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import { computeNextMembership, leaveJoint } from '../../../../src/store/raft/members/change.ts';
import { ids, membersOf } from '../../../support/configurations.ts';

const A = asNodeId('a');
const X = asNodeId('x');
const Z = asNodeId('z');
const current = {
  ...membersOf('ab', '', 'xy'),
  joining: ids('xy'),
  addresses: { a: 'A', b: 'B', x: 'X', y: 'Y' },
};

describe('the next configuration', () => {
  it('drops a learner in one step, with its address, and keeps the others', () => {
    expect(computeNextMembership(current, { type: 'remove', id: X })).toEqual({
      ...membersOf('ab', '', 'y'),
      joining: ['y'],
      addresses: { a: 'A', b: 'B', y: 'Y' },
      removed: ['x'],
    });
  });

  it('promotes one learner, and no voter', () => {
    expect(computeNextMembership(current, { type: 'promote', id: X })).toMatchObject({
      ...membersOf('abx', 'ab', 'y'),
      joining: ['y'],
    });
    expect(computeNextMembership(current, { type: 'promote', id: A })).toMatchObject({
      reason: 'already-member',
    });
  });

  it('has nine members at most', () => {
    const add = { type: 'add', id: Z, url: 'Z', staysLearner: false } as const;
    expect(computeNextMembership(membersOf('abcdefgh'), add)).toMatchObject({ joining: ['z'] });
    expect(computeNextMembership(membersOf('abcdefgh', '', 'x'), add)).toMatchObject({
      reason: 'too-many-members',
    });
  });

  it('remembers the last 1,000 names that left', () => {
    const removed = Array.from({ length: 1_000 }, (_, i) => asNodeId(`n${i}`));
    expect(leaveJoint({ ...membersOf('b', 'ab'), removed }).removed).toEqual([
      ...removed.slice(1),
      'a',
    ]);
  });
});
