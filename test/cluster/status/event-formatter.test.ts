import { expect, it } from 'vitest';
import { asNodeId, asTerm } from '../../../src/base/brand.ts';
import { stateReason } from '../../../src/base/text/election-reason.ts';
import { EventFormatter } from '../../../src/cluster/status/event-formatter.ts';

it('names the term that a node has led, and does not call a new term leaderless', () => {
  const words = new EventFormatter();
  const node = asNodeId('n1');
  const learn = (term: number): string | undefined =>
    words.describe(
      node,
      0,
      {
        type: 'role',
        role: 'follower',
        term: asTerm(term),
        leader: null,
        ...stateReason({ kind: 'newer-term', peer: asNodeId('n2'), term }),
      },
      3,
    )?.text;

  words.describe(
    node,
    0,
    { type: 'role', role: 'leader', term: asTerm(7), leader: node, reason: '' },
    3,
  );

  expect(learn(8)).toBe('steps down as leader of term 7 (it learned of term 8 from n2)');
  expect(learn(9)).toBe('enters term 9 (it learned of term 9 from n2)');
});
