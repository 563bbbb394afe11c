import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { isInRange } from '../../../../src/protocol/keys/key-range.ts';
import { boundsOf } from '../../../../src/store/net/etcd-api/key-bounds.ts';

const CHARACTERS = [
  '\0',
  'a',
  '\x7f',
  '\x80',
  '¿',
  'À',
  '\u07ff',
  '\u0800',
  '\ud7ff',
  '\ue000',
  '\ufffd',
  '\uffff',
  '\u{10000}',
  '\u{10ffff}',
];
const BYTES = [
  0, 0x80, 0x90, 0xa0, 0xbd, 0xbf, 0xc0, 0xc2, 0xe0, 0xed, 0xef, 0xf0, 0xf4, 0xf5, 0xff,
];
const key = fc
  .array(fc.constantFrom(...CHARACTERS), { minLength: 1, maxLength: 2 })
  .map((parts) => parts.join(''));
const part = fc.constantFrom(
  ...CHARACTERS.map((it) => Buffer.from(it)),
  ...BYTES.map((it) => Buffer.of(it)),
);
const bound = (minLength: number) =>
  fc.array(part, { minLength, maxLength: 3 }).map((parts) => Buffer.concat(parts));

it('selects the keys whose bytes are within the bounds', async () => {
  await fc.assert(
    fc.property(
      fc.array(key, { minLength: 20, maxLength: 20 }),
      bound(1),
      bound(0),
      (keys, start, end) => {
        const bounds = boundsOf(start, end);
        const isWithin = (it: Buffer): boolean =>
          end.length === 0
            ? it.equals(start)
            : it.compare(start) >= 0 && (end.equals(Buffer.of(0)) || it.compare(end) < 0);
        expect(keys.filter((it) => isInRange(it, bounds))).toEqual(
          keys.filter((it) => isWithin(Buffer.from(it))),
        );
      },
    ),
    { numRuns: 2_000 },
  );
});
