import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { textToBytes } from '../../../src/base/byte-text.ts';
import { decodeBase64Text, encodeBase64Text } from '../../../src/ops/etcd/byte-text.ts';

describe('keys and values as text', () => {
  it('come back as the same bytes, whatever they are', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
        const base64 = Buffer.from(bytes).toString('base64');
        expect(encodeBase64Text(decodeBase64Text(base64))).toBe(base64);
      }),
      { seed: 7, numRuns: 500 },
    );
  });

  it('are plain text where they are UTF-8, also beside other bytes', () => {
    expect(decodeBase64Text(Buffer.from('añ😀').toString('base64'))).toBe('añ😀');
    const mixed = Buffer.concat([Buffer.from('k8s'), Buffer.from([0, 0xff]), Buffer.from('é')]);
    expect(decodeBase64Text(mixed.toString('base64'))).toBe('k8s\0\udcffé');
    expect(textToBytes('k8s\0\udcffé')).toEqual(mixed);
  });
});
