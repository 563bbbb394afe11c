import { describe, expect, it } from 'vitest';
import { textToBytes } from '../../src/base/byte-text.ts';
import { decodeWireKeyValue, encodeWireValue } from '../../src/client/values.ts';

const stored = (value: string | Uint8Array): Uint8Array => {
  const sent = encodeWireValue(value);
  const kv = { key: 'k', createRevision: 1, modRevision: 1, version: 1, value: '', ...sent };
  return new Uint8Array(
    textToBytes(
      decodeWireKeyValue(kv as Parameters<typeof decodeWireKeyValue>[0])?.value ?? 'none',
    ),
  );
};

describe('values on the wire', () => {
  it.each([
    ['text', new TextEncoder().encode('grün 🌱')],
    ['no bytes', new Uint8Array()],
    ['one byte', Uint8Array.of(0xff)],
    ['a surrogate in UTF-8', Uint8Array.of(0xed, 0xa0, 0x80)],
    ['a replacement character beside what is invalid', Uint8Array.of(0xef, 0xbf, 0xbd, 0x80)],
    ['every byte', Uint8Array.from({ length: 256 }, (_, byte) => byte)],
  ])('brings back %s', (_, bytes) => {
    expect(stored(bytes)).toEqual(bytes);
  });

  it('sends bytes that are text as text, which every release understands', () => {
    expect(encodeWireValue(new TextEncoder().encode('ann'))).toEqual({ value: 'ann' });
  });

  it('leaves a string that stands for no bytes to the check of the parameters', () => {
    expect(encodeWireValue('a\ud800')).toEqual({ value: 'a\ud800' });
  });
});
