import { expect, it } from 'vitest';
import { asNodeId, asTerm } from '../../../../src/base/brand.ts';
import { LessonFacts } from '../../../../src/lab/lesson/facts.ts';
import { FIRST_ELECTION_LESSON } from '../../../../src/lab/lesson/lessons/first-election.ts';
import { fakeClusterStatus, fakeEvent } from '../../../support/fake-picture.ts';

it.each([
  ['n2 seems to be gone', 'soon', 'saw the connection close'],
  ['no word from n2 for 600 ms', 'timeout', 'election timeout expired'],
])('judges a slow election by its reason: %s', (reason, choice, text) => {
  const facts = new LessonFacts(fakeClusterStatus, () => 'n2');
  const term = asTerm(2);
  facts.addDone({ statement: 'kill $first', lines: [], from: 0, to: 900 });
  facts.addEvent(
    fakeEvent(1, '', { time: 1_000, raft: { type: 'election', term, preVote: true, reason } }),
  );

  facts.addEvent(
    fakeEvent(2, '', {
      time: 1_388,
      raft: { type: 'role', role: 'leader', term, leader: asNodeId('n1'), reason: '' },
    }),
  );

  const comparisons = FIRST_ELECTION_LESSON.parts
    .flatMap(({ steps }) => steps)
    .filter((step) => step.type === 'compare');

  expect(comparisons.find(({ of }) => of === 'death')?.outcome(facts)).toMatchObject({
    choice,
    text: { en: expect.stringContaining(text) },
  });
});
