import { expect, it } from 'vitest';
import { bisect, clamp } from '../../src/base/numbers.ts';

it('clamps a value to its bounds, and prefers the minimum if they cross', () => {
  expect([clamp(-1, 0, 5), clamp(3, 0, 5), clamp(9, 0, 5), clamp(3, 0, -2)]).toEqual([0, 3, 5, 0]);
});

it('bisects to the first index that is not before, or to the end', () => {
  const sorted = [1, 3, 3, 7];
  const find = (value: number): number =>
    bisect(0, sorted.length, (at) => (sorted[at] ?? 0) < value);
  expect([0, 1, 3, 4, 8].map(find)).toEqual([0, 0, 1, 3, 4]);
});
