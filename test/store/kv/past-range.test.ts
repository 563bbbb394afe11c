import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { PackedChanges } from '../../../src/store/kv/memory/packed-changes.ts';
import { VersionedKeyStore } from '../../../src/store/kv/versions.ts';
import { ALL_KEYS, AppliedStore } from '../../support/applied-store.ts';

const keyOf = (number: number): string => String(number).padStart(5, '0');
const keysOf = (from: number, count: number): string[] =>
  Array.from({ length: count }, (_, i) => keyOf(from + i));

describe('a page at an old revision', () => {
  it('equals the page read at that revision, across long runs of keys created and deleted since', async () => {
    const write = fc.record({
      deletes: fc.boolean(),
      from: fc.nat(1_500),
      count: fc.constantFrom(1, 5, 64, 65, 400),
    });

    const query = fc.record({
      start: fc.nat(500).map(keyOf),
      end: fc.option(fc.nat(2_000).map(keyOf)),
      limit: fc.constantFrom(0, 3),
      reverse: fc.boolean(),
      keysOnly: fc.boolean(),
    });

    await fc.assert(
      fc.property(fc.array(write, { minLength: 25, maxLength: 30 }), query, (writes, fields) => {
        const store = new AppliedStore();
        const query = { ...ALL_KEYS, ...fields };
        const pages = writes.map(({ deletes, from, count }) => {
          if (deletes) {
            store.transact({
              success: [{ type: 'delete', start: keyOf(from), end: keyOf(from + count) }],
            });
          } else {
            store.put(keysOf(from, count), `${store.index}`);
          }
          return store.machine.range(query);
        });

        for (const page of pages) {
          expect(JSON.stringify(store.machine.rangeAt(query, page.revision))).toBe(
            JSON.stringify(page),
          );
        }
      }),
      { numRuns: 40 },
    );
  });

  it('does not follow each of its keys through all later versions', () => {
    const store = new AppliedStore();
    store.put(keysOf(0, 100), 'old');
    const page = store.machine.range(ALL_KEYS);
    for (let round = 0; round < 100; round += 1) store.put(keysOf(0, 100), 'new');
    using steps = vi.spyOn(PackedChanges.prototype, 'earlierAt');
    expect(store.machine.rangeAt(ALL_KEYS, page.revision)).toEqual(page);
    expect(steps.mock.calls.length).toBeLessThan(1_000);
  });

  it.each([false, true])('does not visit the changes of other keys (reverse: %s)', (reverse) => {
    const store = new AppliedStore();
    store.put(['!', 'z'], 'old');
    const { revision } = store.machine;
    for (let from = 0; from < 10_000; from += 100) store.put(keysOf(from, 100), 'new');
    using keys = vi.spyOn(VersionedKeyStore.prototype, 'get');
    using changes = vi.spyOn(PackedChanges.prototype, 'get');
    expect(store.machine.rangeAt({ ...ALL_KEYS, reverse }, revision)).toMatchObject({
      count: 2,
      kvs: { length: 2 },
    });
    expect(keys.mock.calls.length + changes.mock.calls.length).toBeLessThan(200);
  });
});
