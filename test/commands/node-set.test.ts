import { describe, expect, it } from 'vitest';
import { asNodeId, asTerm } from '../../src/base/brand.ts';
import { UsageError } from '../../src/base/usage-error.ts';
import {
  type NodeSelectionContext,
  parseNodeSet,
  parsePartitionGroups,
  parseSingleNodeId,
} from '../../src/commands/node-set.ts';
import { fakeClusterStatus, withNode } from '../support/fake-picture.ts';
import { clusterStatusOf } from './fake-cluster.ts';

const scope: NodeSelectionContext = {
  status: clusterStatusOf(5, { leader: 'n2' }),
  marked: [],
  cursor: null,
  random: () => 0,
};

describe('parseNodeSet', () => {
  it('takes all nodes for followers if none answers', () => {
    const status = clusterStatusOf(3, { leader: null });
    expect(parseNodeSet('followers', { ...scope, status, isForFault: true })).toEqual([
      'n1',
      'n2',
      'n3',
    ]);
  });

  it.each([
    ['has stepped down', { term: asTerm(1), votedFor: asNodeId('n1') }, ['n2', 'n3']],
    ['has campaigned since', { term: asTerm(2), votedFor: asNodeId('n1') }, ['n2', 'n3']],
    ['has learned of a later term', { term: asTerm(2), votedFor: null }, ['n2', 'n3']],
    ['had voted for the leader n2', { term: asTerm(1), votedFor: asNodeId('n2') }, ['n1', 'n3']],
  ])(
    'does not take the only node that answers for all followers, if it %s',
    (_, own, followers) => {
      let status = withNode(
        fakeClusterStatus(3),
        'n1',
        {},
        { ...own, role: 'pre-candidate', leader: null },
      );

      for (const id of ['n2', 'n3']) status = withNode(status, id, { state: 'paused' }, null);
      expect(
        parseNodeSet('followers', {
          ...scope,
          status: { ...status, leader: null },
          isForFault: true,
        }),
      ).toEqual(followers);
    },
  );

  it.each([
    ['n2', ['n2']],
    ['2', ['n2']],
    ['n3,n1,n3', ['n1', 'n3']],
    ['n1, 4', ['n1', 'n4']],
    ['n4 n5', ['n4', 'n5']],
    ['leader', ['n2']],
    ['followers', ['n1', 'n3', 'n4', 'n5']],
    ['!leader', ['n1', 'n3', 'n4', 'n5']],
    ['!n1,n1', ['n1', 'n2', 'n3', 'n4', 'n5']],
    ['all', ['n1', 'n2', 'n3', 'n4', 'n5']],
    ['minority', ['n4', 'n5']],
    ['majority', ['n1', 'n2', 'n3']],
    ['random', ['n1']],
  ])('%s', (text, expected) => {
    expect(parseNodeSet(text, scope)).toEqual(expected);
  });

  it('never puts the leader into the minority', () => {
    expect(
      parseNodeSet('minority', { ...scope, status: clusterStatusOf(5, { leader: 'n5' }) }),
    ).toEqual(['n3', 'n4']);
  });

  it('draws only nodes that are up, also at the end of the range', () => {
    const status = clusterStatusOf(3, { states: { n1: 'down' } });
    expect(parseNodeSet('random', { ...scope, status, random: () => 0 })).toEqual(['n2']);
    expect(parseNodeSet('random', { ...scope, status, random: () => 0.999999 })).toEqual(['n3']);
  });

  it('means the marked nodes, else the one under the cursor', () => {
    expect(
      parseNodeSet('marked', { ...scope, marked: [asNodeId('n3')], cursor: asNodeId('n1') }),
    ).toEqual(['n3']);
    expect(parseNodeSet('marked', { ...scope, cursor: asNodeId('n1') })).toEqual(['n1']);
  });

  it.each(['n9', '', 'n1,', 'marked', '!all', 'nobody'])('refuses %j', (text) => {
    expect(() => parseNodeSet(text, scope)).toThrow(UsageError);
  });

  it('says so when nobody leads', () => {
    expect(() =>
      parseNodeSet('leader', { ...scope, status: clusterStatusOf(3, { leader: null }) }),
    ).toThrow('there is no leader now');
  });

  it('wants one node where one is meant', () => {
    expect(parseSingleNodeId('leader', scope)).toBe('n2');
    expect(() => parseSingleNodeId('n1,n2', scope)).toThrow('names several nodes');
  });
});

describe('parseGroups', () => {
  it.each([
    [
      'n1,n2 / n3,n4,n5',
      [
        ['n1', 'n2'],
        ['n3', 'n4', 'n5'],
      ],
    ],
    [
      'n1,n2|n3,n4,n5',
      [
        ['n1', 'n2'],
        ['n3', 'n4', 'n5'],
      ],
    ],
    [
      'n1 n2 / n3 n4 n5',
      [
        ['n1', 'n2'],
        ['n3', 'n4', 'n5'],
      ],
    ],
    ['leader', [['n2'], ['n1', 'n3', 'n4', 'n5']]],
    ['n1 / n2', [['n1'], ['n2'], ['n3', 'n4', 'n5']]],
    [
      'n1,n2,n3 / n3,n4,n5',
      [
        ['n1', 'n2', 'n3'],
        ['n3', 'n4', 'n5'],
      ],
    ],
    [
      'bridge leader',
      [
        ['n1', 'n2', 'n3'],
        ['n2', 'n4', 'n5'],
      ],
    ],
    [
      'bridge',
      [
        ['n1', 'n2', 'n3'],
        ['n3', 'n4', 'n5'],
      ],
    ],
    [
      'ring',
      [
        ['n1', 'n2'],
        ['n2', 'n3'],
        ['n3', 'n4'],
        ['n4', 'n5'],
        ['n5', 'n1'],
      ],
    ],
  ])('%s', (text, expected) => {
    expect(parsePartitionGroups(text, scope)).toEqual(expected);
  });

  it.each([
    'n1 / n1',
    'n1,n2 / n1,n2,n3',
    'all',
    'n1 /',
    '/',
    'ring n1',
    'bridge n1 n2',
    'bridge all',
  ])('refuses %j', (text) => {
    expect(() => parsePartitionGroups(text, scope)).toThrow(UsageError);
  });
});
