import { expect, it } from 'vitest';
import { checkFormatMark, encodeFormatMark } from '../../../src/store/storage/format-mark.ts';

it.each([5, 6])('takes the mark of format %i with any one flipped bit for its own', (format) => {
  const refused = [];
  for (let bit = 0; bit < 8 * encodeFormatMark(format).length; bit += 1) {
    const bytes = encodeFormatMark(format);
    bytes.writeUInt8(bytes.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3);
    if (checkFormatMark(bytes, 'format.json') !== null) refused.push(bit);
  }
  expect(refused).toEqual([]);
});

it.each(['{"format":9}\n', '{"format":8,"release":"0.17.0"}\n', 'format = 8', ''])(
  'refuses the mark %j',
  (text) => {
    expect(checkFormatMark(Buffer.from(text), 'format.json')).toBeInstanceOf(Error);
  },
);
