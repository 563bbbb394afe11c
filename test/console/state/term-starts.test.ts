import { expect, it } from 'vitest';
import { findTermStarts } from '../../../src/console/state/term-starts.ts';

const STARTS = [1, 900_001, 900_002, 2_400_000];

it('finds where each term begins with few reads, and reads only the new term later', async () => {
  let reads = 0;
  const read = async (index: number): Promise<{ index: number; term: number }> => {
    reads += 1;
    return { index, term: STARTS.findLastIndex((start) => start <= index) + 1 };
  };

  const known = await findTermStarts(read, [1, 2_000_000], []);
  expect(reads).toBeLessThan(45);
  reads = 0;
  const all = await findTermStarts(read, [1, 2_400_010], known);
  expect(all.map(({ index }) => index)).toEqual([
    1, 900_000, 900_001, 900_002, 2_399_999, 2_400_000, 2_400_010,
  ]);

  expect(reads).toBeLessThan(23);
});

it('keeps what it knows if a node does not answer', async () => {
  const known = [{ index: 5, term: 2 }];
  expect(await findTermStarts(async () => null, [1, 9], known)).toEqual(known);
});
