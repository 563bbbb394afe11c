import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import type { MembershipChangeAction } from '../../src/cluster/actions.ts';
import type { ClusterStatus } from '../../src/cluster/driver.ts';
import { predictActionConsequence } from '../../src/explain/consequence.ts';
import { fakeClusterStatus, withNode } from '../support/fake-picture.ts';

const remove = (node: string, force = false): MembershipChangeAction => ({
  type: 'remove-member',
  node: asNodeId(node),
  force,
});
const add: MembershipChangeAction = {
  type: 'add-member',
  node: null,
  address: null,
  out: null,
  staysLearner: false,
  force: false,
};
const oneDown = withNode(fakeClusterStatus(3), 'n3', { state: 'down' }, null);

describe('a change of the members', () => {
  it.each<readonly [string, ClusterStatus, MembershipChangeAction, 0 | 1, string]>([
    [
      'the fourth',
      fakeClusterStatus(3),
      add,
      0,
      'the new node joins without a vote until it has caught up; then 4 voters, quorum 3: tolerates 1 failure (unchanged)',
    ],
    [
      'the fifth',
      fakeClusterStatus(4),
      { ...add, node: asNodeId('n5') },
      0,
      /^n5 joins .* 5 voters, quorum 3: tolerates 2 failures \(currently 1\)$/,
    ],
    [
      'a learner',
      fakeClusterStatus(3),
      { ...add, staysLearner: true },
      0,
      'the new node joins as a permanent learner, without a vote',
    ],
    [
      'the leader',
      fakeClusterStatus(3),
      remove('n1'),
      0,
      'n1 leads and transfers leadership first; then 2 voters, quorum 2: tolerates no failure (currently 1)',
    ],
    [
      'the last but one',
      fakeClusterStatus(2),
      remove('n2'),
      0,
      'n2 leaves; then 1 voter, quorum 1: tolerates no failure (unchanged)',
    ],
    [
      'one that is down',
      oneDown,
      remove('n3'),
      0,
      'n3 leaves; then 2 voters, quorum 2: tolerates no failure (unchanged)',
    ],
    [
      'the fourth while one is down',
      oneDown,
      add,
      0,
      '4 voters, quorum 3: tolerates no failure (unchanged)',
    ],
    [
      'one too many',
      oneDown,
      remove('n2'),
      0,
      /only 1 of them works, so writes stop: .* refused without --force$/,
    ],
    [
      'one too many with force',
      oneDown,
      remove('n2', true),
      1,
      /only 1 of them works, so writes stop$/,
    ],
  ] as never)('%s: says what becomes of the quorum', (_name, status, action, level, text) => {
    const consequence = predictActionConsequence(status, action);
    expect(consequence.level).toBe(level);
    expect(consequence.text).toMatch(text);
  });
});
