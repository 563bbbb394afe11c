import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { bytesToText } from '../../../../src/base/byte-text.ts';
import {
  decodeLease,
  encodeLease,
  encodeRange,
} from '../../../../src/drivers/etcd/keys/key-codec.ts';

const bytes = (minLength: number) =>
  fc
    .array(fc.constantFrom(0, 1, 0x61, 0x7f, 0x80, 0xbf, 0xc0, 0xc2, 0xff), {
      minLength,
      maxLength: 3,
    })
    .map(Buffer.from);

it('selects exactly the keys of a prefix and its bounds, whatever their bytes', async () => {
  const selection = fc.record({
    prefix: bytes(0),
    start: bytes(0),
    end: fc.option(bytes(0)),
    tail: bytes(0),
    other: bytes(1),
  });

  await fc.assert(
    fc.property(selection, ({ prefix, start, end, tail, other }) => {
      const range = encodeRange({
        prefix: bytesToText(prefix),
        start: bytesToText(start),
        end: end && bytesToText(end),
      });

      const { key: from, range_end: to = Buffer.alloc(0) } = range;
      expect(Math.min(from.length, to.length)).toBeGreaterThan(0);
      for (const key of [Buffer.concat([prefix, tail]), other].filter(({ length }) => length > 0)) {
        const isWanted =
          key.subarray(0, prefix.length).equals(prefix) &&
          key.compare(start) >= 0 &&
          (!end || key.compare(end) < 0);
        expect(key.compare(from) >= 0 && (to.equals(Buffer.of(0)) || key.compare(to) < 0)).toBe(
          isWanted,
        );
      }
    }),
    { numRuns: 2_000 },
  );
});

it('keeps all 64 bits of a lease id, and shows it as etcdctl does', () => {
  expect(String(decodeLease(0x694d_7a3f_0c11_e50bn))).toBe('694d7a3f0c11e50b');
  for (const id of [1n, 0x1234n, 2n ** 63n - 1n, -5n]) {
    expect(encodeLease(decodeLease(id))).toBe(id);
  }
});
