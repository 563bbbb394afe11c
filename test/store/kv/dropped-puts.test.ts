import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { asRevision } from '../../../src/base/brand.ts';
import { singleKeyRange } from '../../../src/protocol/keys/key-order.ts';
import { isInRange } from '../../../src/protocol/keys/key-range.ts';
import { AppliedStore } from '../../support/applied-store.ts';

const KEYS = ['a', 'b', 'b\udcff', 'c'];
const RANGES = [...KEYS.map(singleKeyRange), { start: 'b', end: 'c' }, { start: 'b', end: null }];
const step = fc.tuple(fc.constantFrom('put', 'put', 'delete', 'restart'), fc.constantFrom(...KEYS));
const limits = fc.record({ changes: fc.nat(6), units: fc.constantFrom(1, 1e9) });

it('proves that a range is unchanged exactly if it is, also after restarts', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 20 }), limits, (steps, limit) => {
      const store = new AppliedStore();
      const keyByRevision = [''];
      for (const [type, key] of steps) {
        store.machine.limitHistory(limit);
        if (type === 'restart') store.restart();
        else store.apply({ type, key, value: 'v', request: null });
        keyByRevision[store.machine.revision] ??= key;
      }

      const { machine } = store;
      for (let from = 1; from <= machine.compactedBelow; from += 1) {
        const changed = keyByRevision.slice(from, machine.compactedBelow + 1);
        expect(RANGES.map((range) => machine.droppedPuts(range, from)?.length === 0)).toEqual(
          RANGES.map((range) => !changed.some((key) => isInRange(key, range))),
        );
      }
    }),
  );
});

it("proves nothing below a user's compaction, even if the history had already dropped that revision", () => {
  const store = new AppliedStore();
  store.machine.limitHistory({ changes: 1, units: 1e9 });
  for (const key of 'abbbbb') store.put([key], '');
  store.restart();
  store.apply({ type: 'compact', revision: asRevision(3), request: null });
  store.restart();
  expect([2, 3].map((from) => store.machine.droppedPuts(singleKeyRange('a'), from))).toEqual([
    null,
    [],
  ]);
});
