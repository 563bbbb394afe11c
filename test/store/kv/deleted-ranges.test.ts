import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { createSeededRandom } from '../../../src/base/random.ts';
import { singleKeyRange } from '../../../src/protocol/keys/key-order.ts';
import { DeletedRanges } from '../../../src/store/kv/deleted-ranges.ts';

it('misses no deletion, however few ranges it may keep', async () => {
  const key = fc.string({
    unit: fc.constantFrom('a', 'b', '\0', 'é', '\udcc3', '\udcff'.repeat(300), '€'.repeat(90)),
    minLength: 1,
    maxLength: 3,
  });

  await fc.assert(
    fc.property(fc.array(key, { minLength: 40 }), fc.constantFrom(2, 8, 32), (keys, maxRanges) => {
      const ranges = new DeletedRanges(0, maxRanges);
      for (const [at, key] of keys.entries()) ranges.add(singleKeyRange(key), at + 1);
      expect(
        keys.filter((key, at) => !ranges.mayHaveDeletion(singleKeyRange(key), at + 1)),
      ).toEqual([]);
      expect(ranges.after(0).length).toBeLessThanOrEqual(maxRanges);
    }),
  );
});

it('keeps quiet prefixes apart from busy ones, also from those with shorter keys', () => {
  const random = createSeededRandom(1);
  const ranges = new DeletedRanges(0);
  ranges.add(singleKeyRange('/registry/nodes/old'), 1);
  for (let at = 2; at < 10_000; at += 1) {
    const name = random.integer(0, 2 ** 30).toString(36);
    for (const key of [`t${name}`, `/registry/events/${at}`, `/registry/pods/${name}`]) {
      ranges.add(singleKeyRange(key), at);
    }
  }

  const mayHave = (kind: string, from: number) =>
    ranges.mayHaveDeletion({ start: `/registry/${kind}/`, end: `/registry/${kind}0` }, from);
  expect([
    mayHave('nodes', 1),
    mayHave('nodes', 2),
    mayHave('jobs', 1),
    mayHave('pods', 2),
  ]).toEqual([true, false, false, true]);
});
