import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { growArrayBuffer } from '../../../../src/store/kv/memory/growing.ts';

const MOST = 2 ** 24;
const MAX_STEP = 2 ** 21;

describe('memory that grows', () => {
  it('keeps what is in it and is zero beyond, from small to large', async () => {
    const sevens = Buffer.alloc(MOST, 7);
    const zeros = Buffer.alloc(MAX_STEP);
    await fc.assert(
      fc.property(
        fc.array(fc.integer({ min: 1, max: MAX_STEP }), { minLength: 1, maxLength: 6 }),
        (steps) => {
          let memory: ArrayBufferLike = new ArrayBuffer(8);
          let filled = 8;
          new Uint8Array(memory).fill(7);
          for (const more of steps) {
            memory = growArrayBuffer(memory, filled + more, MOST);
            const bytes = Buffer.from(memory, 0, filled + more);
            expect(bytes.subarray(0, filled).equals(sevens.subarray(0, filled))).toBe(true);
            expect(bytes.subarray(filled).equals(zeros.subarray(0, more))).toBe(true);
            bytes.fill(7, filled);
            filled += more;
          }
        },
      ),
      { numRuns: 20 },
    );
  });

  it('stays where it is once it is large', () => {
    const large = growArrayBuffer(new ArrayBuffer(8), 2 ** 21, MOST);
    const view = new Int32Array(large, 0, 2);
    const larger = growArrayBuffer(large, 2 ** 22, MOST);
    new Int32Array(larger)[1] = 5;
    expect([larger === large, larger.byteLength, view[1]]).toEqual([true, 2 ** 22, 5]);
    expect(() => growArrayBuffer(larger, MOST + 1, MOST)).toThrow(RangeError);
  });
});
