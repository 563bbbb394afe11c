import { expect, it } from 'vitest';
import { searchSize } from '../support/search-size.ts';
import { STARTS, walk } from './walk.ts';

it('begins in the middle of each kind of member change', () => {
  for (const starts of STARTS) expect(starts.length, starts[0]?.kind.name).toBeGreaterThan(3);
});

it('finds no violation in random walks on the core, and each ends with progress', () => {
  for (let seed = 1; seed <= searchSize(10_000, 2_000); seed += 1) expect(walk(seed)).toBeNull();
}, 180_000);
