import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { LIMITS } from '../../../src/base/limits.ts';
import {
  canCompareAsUtf16,
  compareKeys,
  findKeyProblem,
  findValueProblem,
  prefixRangeEnd,
  smallestKeyAfter,
  utf8ByteLength,
} from '../../../src/protocol/keys/key-order.ts';
import { anyKey, anyText, byBytes } from '../../store/kv/text-arbitraries.ts';

describe('the order of keys', () => {
  it('is that of their UTF-8 bytes', async () => {
    await fc.assert(
      fc.property(anyText, anyText, anyText, (shared, a, b) => {
        expect(Math.sign(compareKeys(shared + a, shared + b))).toBe(
          byBytes(shared + a, shared + b),
        );
      }),
      { numRuns: 2_000 },
    );
  });

  it('puts U+FFFF before U+10000, where UTF-16 does not', () => {
    expect('\uffff' < '\u{10000}').toBe(false);
    expect(compareKeys('\uffff', '\u{10000}')).toBeLessThan(0);
    expect(compareKeys('\u{10000}', '\uffff')).toBeGreaterThan(0);
    expect(compareKeys('\ud7ff', '\u{10000}')).toBeLessThan(0);
  });

  it('agrees with < for every pair of which one sorts as UTF-16', async () => {
    await fc.assert(
      fc.property(anyText, anyText, (a, b) => {
        fc.pre(canCompareAsUtf16(a));
        expect(compareKeys(a, b) < 0).toBe(a < b);
        expect(compareKeys(b, a) < 0).toBe(b < a);
      }),
      { numRuns: 2_000 },
    );
  });

  it('has nothing between a key and the one after it', async () => {
    await fc.assert(
      fc.property(anyKey, anyText, (key, other) => {
        if (compareKeys(other, key) > 0) {
          expect(compareKeys(other, smallestKeyAfter(key))).toBeGreaterThanOrEqual(0);
        }
        expect(compareKeys(key, smallestKeyAfter(key))).toBeLessThan(0);
      }),
    );
  });
});

describe('prefixEnd', () => {
  it('is the tightest bound: keys with the prefix below it, others not between', async () => {
    await fc.assert(
      fc.property(anyText, anyText, (prefix, text) => {
        const end = prefixRangeEnd(prefix);
        for (const key of [text, prefix + text]) {
          const inside =
            compareKeys(key, prefix) >= 0 && (end === null || compareKeys(key, end) < 0);
          expect(inside).toBe(key.startsWith(prefix));
        }
      }),
      { numRuns: 2_000 },
    );
  });

  it('raises the last byte that can grow', () => {
    expect(prefixRangeEnd('¿')).toBe('\udcc2\udcc0');
    expect(prefixRangeEnd('a\udcff\udcff')).toBe('b');
    expect(prefixRangeEnd('\udcff')).toBeNull();
    expect(prefixRangeEnd('')).toBeNull();
  });
});

describe('what may be stored', () => {
  it('counts bytes as Node does', async () => {
    await fc.assert(
      fc.property(anyText, (text) => {
        expect(utf8ByteLength(text)).toBe(Buffer.byteLength(text));
      }),
    );
    expect(utf8ByteLength('\ud800')).toBe(3);
    expect(utf8ByteLength('\udc00\ud800x')).toBe(7);
  });

  it('takes keys of 1 to 1,024 bytes', () => {
    expect(findKeyProblem('')?.kind).toBe('INVALID_PARAMS');
    expect(findKeyProblem('k'.repeat(LIMITS.keyBytes))).toBeNull();
    expect(findKeyProblem('k'.repeat(LIMITS.keyBytes + 1))?.kind).toBe('TOO_LARGE');
    expect(findKeyProblem('é'.repeat(512))).toBeNull();
    expect(findKeyProblem(`${'é'.repeat(512)}k`)?.kind).toBe('TOO_LARGE');
    expect(findKeyProblem('😀'.repeat(256))).toBeNull();
    expect(findKeyProblem(`${'😀'.repeat(256)}k`)?.kind).toBe('TOO_LARGE');
  });

  it('takes values up to a mebibyte, empty ones too', () => {
    expect(findValueProblem('')).toBeNull();
    expect(findValueProblem('v'.repeat(LIMITS.valueBytes))).toBeNull();
    expect(findValueProblem('v'.repeat(LIMITS.valueBytes + 1))?.kind).toBe('TOO_LARGE');
    expect(findValueProblem('€'.repeat(349_525))).toBeNull();
    expect(findValueProblem('€'.repeat(349_526))?.kind).toBe('TOO_LARGE');
  });

  it('refuses half characters, which would collide on the disk', () => {
    for (const half of ['\ud800', '\udc00', 'a\ud83d', '\ude00a', '\udc00\ud800']) {
      expect(findKeyProblem(half)?.kind).toBe('INVALID_PARAMS');
      expect(findValueProblem(half)?.kind).toBe('INVALID_PARAMS');
    }
  });

  it('takes __proto__ and the like as keys', () => {
    for (const key of ['__proto__', 'constructor', 'toString']) {
      expect(findKeyProblem(key)).toBeNull();
    }
  });
});
