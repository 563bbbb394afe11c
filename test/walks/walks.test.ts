import { expect, it } from 'vitest';
import { searchSize } from '../support/search-size.ts';
import { STARTS, walk } from './walk.ts';

it('begins in the middle of each kind of member change', () => {
  for (const starts of STARTS) expect(starts.length, starts[0]?.kind.name).toBeGreaterThan(3);
});

it('finds no violation in random walks on the core, and each ends with progress', () => {
  for (let seed = 1; seed <= searchSize(10_000, 300); seed += 1) expect(walk(seed)).toBeNull();
}, 180_000);

it.each([
  [1_486_417, 'a new node must keep asking a leader that is not in its files'],
  [1_883_179, 'a leader must not leave while the only other voter repairs its log'],
])('holds in walk %i, in which %s', (seed) => {
  expect(walk(seed)).toBeNull();
});
