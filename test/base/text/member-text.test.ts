import { expect, it } from 'vitest';
import { describeMemberChange } from '../../../src/base/text/member-text.ts';

const lists = (voters: string, outgoing = '', learners = '') => {
  const ids = (digits: string): string[] => [...digits].map((digit) => `n${digit}`);
  return { voters: ids(voters), outgoing: ids(outgoing), learners: ids(learners) };
};

it.each([
  [lists('12'), lists('12', '', '3'), 'added learner n3: voters n1 n2; learner n3'],
  [lists('12', '', '3'), lists('123', '12'), 'members: joint, adding n3: old n1 n2; new n1 n2 n3'],
  [lists('123', '12'), lists('123'), 'added voter n3: voters n1 n2 n3'],
  [lists('23', '123'), lists('23'), 'removed n1: voters n2 n3'],
  [lists('12', '', '3'), lists('1'), 'removed n2 n3: voter n1'],
  [lists('12'), lists('12'), null],
])('describes a member change, also if a step was missed: %#', (before, after, text) => {
  expect(describeMemberChange(before, after)).toBe(text);
});
