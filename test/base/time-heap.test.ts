import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { TimeHeap, type TimeOrderedHeapItem } from '../../src/base/time-heap.ts';

describe('a heap of timed items', () => {
  it('gives the earliest first, and of those the lowest', async () => {
    const steps = fc.array(fc.option(fc.record({ at: fc.nat(9), order: fc.nat(9) }), { freq: 3 }), {
      maxLength: 60,
    });

    await fc.assert(
      fc.property(steps, (items) => {
        const heap = new TimeHeap();
        let sorted: readonly TimeOrderedHeapItem[] = [];
        for (const item of items) {
          if (item === null) heap.pop();
          else heap.push(item);
          sorted =
            item === null
              ? sorted.slice(1)
              : [...sorted, item].toSorted((a, b) => a.at - b.at || a.order - b.order);
          expect(heap.first).toEqual(sorted[0]);
        }
      }),
      { numRuns: 300 },
    );
  });
});
