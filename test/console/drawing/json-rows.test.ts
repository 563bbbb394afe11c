import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { bytesToText } from '../../../src/base/byte-text.ts';
import { summarizeValue, valueRows } from '../../../src/console/drawing/json-rows.ts';

const textsOf = (value: string, width: number): readonly string[] =>
  valueRows(value, width).rows.map((row) => row.map(({ text }) => text).join(''));

describe('a value that is not UTF-8', () => {
  const png = bytesToText(Buffer.from('\x89PNG\r\n\x1a\n\0IHDR\xff\0\0\x01', 'latin1'));

  it('is shown as its type, its size and a dump of its bytes', () => {
    expect(summarizeValue(png, 40)).toBe('(PNG image, 17 B)');
    expect(textsOf(png, 80)).toEqual([
      'PNG image, 17 B',
      '0000  89 50 4e 47 0d 0a 1a 0a 00 49 48 44 52 ff 00 00  .PNG.....IHDR...',
      `0010  01${' '.repeat(46)} .`,
    ]);
    expect(textsOf(png, 40)).toHaveLength(4);
    expect(valueRows(png, 40)).toMatchObject({ kind: 'bytes', cut: false });
  });

  it('takes bounded work', () => {
    const large = valueRows(bytesToText(Buffer.alloc(1_048_576, 0xff)), 80);
    expect([large.rows.length, large.cut]).toEqual([500, true]);
  });
});

describe('a value that is JSON', () => {
  it('keeps its numbers, escapes, order and repeated names', () => {
    const value = '{"b":12345678901234567890,"2":1.0,"1":[1e400,-0,{ }],"b":"\\u00e9 ,:"}';
    expect(textsOf(value, 80)).toEqual([
      '{',
      '  "b": 12345678901234567890,',
      '  "2": 1.0,',
      '  "1": [',
      '    1e400,',
      '    -0,',
      '    {}',
      '  ],',
      '  "b": "\\u00e9 ,:"',
      '}',
    ]);
  });

  it('is indented as JSON.stringify does it', () => {
    const values = fc.array(fc.jsonValue({ stringUnit: 'grapheme-ascii', maxDepth: 3 }), {
      maxLength: 4,
    });
    fc.assert(
      fc.property(
        values,
        (value) =>
          void expect(textsOf(JSON.stringify(value), 500).join('\n')).toBe(
            JSON.stringify(value, null, 2),
          ),
      ),
    );
  });
});

it('shows a carriage return at the end of a line', () => {
  expect(textsOf('a\r\nb', 80)).not.toEqual(textsOf('a\nb', 80));
});
