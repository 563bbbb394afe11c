import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { bytesToText, isNonUtf8ByteText, textToBytes } from '../../src/base/byte-text.ts';
import { anyBytes } from '../store/kv/command-arbitraries.ts';
import { anyText } from '../store/kv/text-arbitraries.ts';

const isValidUtf8 = (bytes: Uint8Array): boolean => {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes);
    return true;
  } catch {
    return false;
  }
};

describe('bytes as a string', () => {
  it('are the same bytes again, whatever they are', async () => {
    await fc.assert(
      fc.property(anyBytes, (bytes) => {
        const text = bytesToText(bytes);
        expect([...textToBytes(text)]).toEqual([...bytes]);
        expect(isNonUtf8ByteText(text)).toBe(!isValidUtf8(bytes));
      }),
      { numRuns: 3_000 },
    );
  });

  it('are the text that they encode', async () => {
    await fc.assert(
      fc.property(anyText, (text) => {
        expect(bytesToText(Buffer.from(text))).toBe(text);
        expect(textToBytes(text)).toEqual(Buffer.from(text));
      }),
    );
  });

  it('are one surrogate for each byte outside of valid UTF-8', () => {
    expect(bytesToText(Uint8Array.of(0x61, 0xff, 0xc3, 0xa9, 0xc3))).toBe('a\udcffé\udcc3');
    expect(bytesToText(Uint8Array.of(0xed, 0xa0, 0x80))).toBe('\udced\udca0\udc80');
    expect(bytesToText(Uint8Array.of(0xef, 0xbf, 0xbd, 0xff))).toBe('\ufffd\udcff');
  });

  it('read a part of a larger buffer', () => {
    expect(bytesToText(Uint8Array.of(0x61, 0xff, 0x62, 0x63).subarray(1, 3))).toBe('\udcffb');
  });
});
