import { expect, it } from 'vitest';
import { YoungGeneration } from '../../../../src/store/node/process/young-generation.ts';

const MIB = 2 ** 20;

function after(...sizesInMib: readonly number[]): YoungGeneration {
  const young = new YoungGeneration();
  for (const size of sizesInMib) young.measure(size * MIB);
  return young;
}

it.each([
  ['nothing while it has its largest size', [8, 32], 0],
  ['what a collection has taken from it', [8, 32, 1], 31],
  ['less as it grows again', [32, 1, 16], 16],
  ['at most a quarter of the limit', [128, 1], 39],
])('reserves %s', (_, sizes, reserved) => {
  expect(after(...sizes).reserveBytes(160 * MIB)).toBe(reserved * MIB);
});

it('is collected once before each doubling that would not fit', () => {
  const young = after(8, 16);
  expect([30, 10, 10].map((free) => young.mustShrink(free * MIB))).toEqual([false, true, false]);
  young.measure(MIB);
  expect(young.mustShrink(0)).toBe(false);
  young.measure(16 * MIB);
  expect(young.mustShrink(10 * MIB)).toBe(true);
});
