import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  BlockAllocator,
  blockBytesOf,
  blockSizeClass,
  MEMORY_BLOCK_OWNER_ID_BYTES,
} from '../../../../src/store/kv/memory/block-allocator.ts';

describe('the rows of blocks', () => {
  it('have ascending sizes, each with little more room than its content needs', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 4_000_000 }), (bytes) => {
        const row = blockSizeClass(bytes);
        const size = blockBytesOf(row);
        expect(size).toBeGreaterThanOrEqual(bytes);
        expect(size - bytes).toBeLessThanOrEqual(Math.max(7, bytes / 32));
        expect([blockSizeClass(size), blockSizeClass(size + 1)]).toEqual([row, row + 1]);
      }),
      { numRuns: 2_000 },
    );
  });
});

type Step =
  | { readonly type: 'add'; readonly bytes: number }
  | { readonly type: 'remove'; readonly which: number };
const step = fc.oneof<fc.WeightedArbitrary<Step>[]>(
  {
    weight: 5,
    arbitrary: fc.record({
      type: fc.constant('add' as const),
      bytes: fc.constantFrom(8, 40, 41, 300, 301, 40_000, 200_000),
    }),
  },
  { weight: 3, arbitrary: fc.record({ type: fc.constant('remove' as const), which: fc.nat() }) },
);

describe('blocks', () => {
  it('keep their content while others are added and removed, and leave no holes', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
        const places = new Map<number, { row: number; place: number; fill: number }>();
        const blocks = new BlockAllocator((owner, place) => {
          const moved = places.get(owner);
          if (moved !== undefined) moved.place = place;
        });

        let owner = 0;
        for (const each of steps) {
          if (each.type === 'add') {
            owner += 1;
            const row = blockSizeClass(each.bytes);
            const place = blocks.add(row, owner);
            const at = blocks.offset(row, place);
            blocks
              .page(row, place)
              .bytes.fill(owner & 0xff, at + MEMORY_BLOCK_OWNER_ID_BYTES, at + blockBytesOf(row));
            places.set(owner, { row, place, fill: owner & 0xff });
          } else if (places.size > 0) {
            const gone = [...places.keys()][each.which % places.size] ?? 0;
            const { row, place } = places.get(gone) ?? { row: 0, place: 0 };
            places.delete(gone);
            blocks.remove(row, place);
          }
        }

        for (const [id, { row, place, fill }] of places) {
          const at = blocks.offset(row, place);
          const block = blocks.page(row, place).bytes.subarray(at, at + blockBytesOf(row));
          expect(block.readUInt32LE(0)).toBe(id);
          expect(block.subarray(MEMORY_BLOCK_OWNER_ID_BYTES).every((byte) => byte === fill)).toBe(
            true,
          );
        }

        const rows = Map.groupBy(places.values(), ({ row }) => row);
        for (const found of rows.values()) {
          expect(found.map(({ place }) => place).toSorted((a, b) => a - b)).toEqual(
            found.map((_, i) => i),
          );
        }
      }),
      { numRuns: 300 },
    );
  });

  it('move only if they stay, when many are removed at once', () => {
    const moves: [owner: number, place: number][] = [];
    const blocks = new BlockAllocator((owner, place) => moves.push([owner, place]));
    const row = blockSizeClass(300);
    for (let owner = 0; owner < 100; owner += 1) blocks.add(row, owner);
    blocks.inBulk(() => {
      for (let place = 1; place < 100; place += 1) if (place !== 2) blocks.remove(row, place);
    });
    expect(moves).toEqual([[2, 1]]);
    expect(blocks.add(row, 100)).toBe(2);
  });

  it('give their pages back', () => {
    const blocks = new BlockAllocator(() => {});
    const row = blockSizeClass(300);
    for (let i = 0; i < 10_000; i += 1) blocks.add(row, i);
    const full = blocks.pageBytes;
    expect(full).toBeLessThan(10_000 * blockBytesOf(row) + 128 * 1_024);
    for (let i = 9_999; i >= 1_000; i -= 1) blocks.remove(row, 0);
    expect(blocks.pageBytes).toBeLessThan(full / 5);
    for (let i = 999; i >= 0; i -= 1) blocks.remove(row, i);
    expect(blocks.pageBytes).toBe(0);
  });
});
