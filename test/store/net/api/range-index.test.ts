import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { compareKeys, singleKeyRange } from '../../../../src/protocol/keys/key-order.ts';
import { isInRange, type KeyRangeBounds } from '../../../../src/protocol/keys/key-range.ts';
import { RangeIndex } from '../../../../src/store/net/api/range-index.ts';

it('a range index visits exactly the ranges that have a key, each once', async () => {
  const key = fc.nat(40).map(String);
  const range = fc.oneof(key.map(singleKeyRange), fc.record({ start: key, end: fc.option(key) }));
  const step = fc.record({
    added: range,
    removed: fc.nat(60),
    keys: fc.uniqueArray(key, { maxLength: 4 }),
  });

  await fc.assert(
    fc.property(fc.array(step, { minLength: 40 }), (steps) => {
      const index = new RangeIndex<KeyRangeBounds>();
      const all: KeyRangeBounds[] = [];
      for (const { added, removed, keys } of steps) {
        index.add(added);
        all.push(added);
        for (const each of all.splice(removed, 1)) index.delete(each);
        const visited: number[] = [];
        index.search(keys.toSorted(compareKeys), (item) => visited.push(all.indexOf(item)));
        expect(visited.sort((a, b) => a - b)).toEqual(
          all.flatMap((item, at) => (keys.some((each) => isInRange(each, item)) ? at : [])),
        );
      }
    }),
  );
});
