import { expect, it } from 'vitest';
import {
  checkFormatMark,
  encodeFormatMark,
  FormatMark,
} from '../../../src/store/storage/format-mark.ts';

it.each([5, 6])('takes the mark of format %i with any one flipped bit for its own', (format) => {
  const refused = [];
  for (let bit = 0; bit < 8 * encodeFormatMark(format).length; bit += 1) {
    const bytes = encodeFormatMark(format);
    bytes.writeUInt8(bytes.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3);
    if (checkFormatMark(bytes, 'format.json') !== null) refused.push(bit);
  }
  expect(refused).toEqual([]);
});

it.each(['{"format":9}\n', '{"format":7,"release":"0.7.0"}\n', 'format = 8', ''])(
  'refuses the mark %j',
  (text) => {
    expect(checkFormatMark(Buffer.from(text), 'format.json')).toBeInstanceOf(Error);
  },
);

it.each([
  ['', [0, 5, 6, 5, 6], [5, 6]],
  ['{"format":5}\n', [5, 6], [6]],
  ['{"format":6,"release":"0.6.0"}\n', [5, 6], []],
  ['{"format":4,"release":"0.6.0"}\n', [0, 5], [6]],
])('raises the mark %j one write at a time, and never lowers it', (found, needed, expected) => {
  const written: number[] = [];
  const running: ((error: null) => void)[] = [];
  const mark = new FormatMark(Buffer.from(found), (bytes, done) => {
    written.push(JSON.parse(bytes.toString()).format);
    expect(running.push(done)).toBe(1);
  });
  const answered: number[] = [];
  for (const format of needed) mark.raise(format, () => answered.push(format));
  while (running.length > 0) running.pop()?.(null);
  expect([written, answered.length]).toEqual([expected, needed.length]);
});
