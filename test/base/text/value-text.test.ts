import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { bytesToText } from '../../../src/base/byte-text.ts';
import { layOutChange, layOutValue, summarizeValue } from '../../../src/base/text/value-text.ts';

const textsOf = (value: string, width: number): readonly string[] =>
  layOutValue(value, width).lines;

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
    expect(layOutValue(png, 40).kind).toBe('bytes');
  });

  it('has a line for its last bytes at the limit of 1 MiB', () => {
    const large = bytesToText(Buffer.alloc(1_048_576, 0xff).fill('end', 1_048_573));
    expect(textsOf(large, 80).at(-1)).toMatch(/^ffff0 ff .* 65 6e 64 {2}\.{13}end$/);
  });
});

describe('a value that is JSON', () => {
  it('has the same lines whether or not it is stored without spaces', async () => {
    await fc.assert(
      fc.property(fc.array(fc.jsonValue({ maxDepth: 4 })), (items) => {
        expect(textsOf(JSON.stringify(items), 80)).toEqual(
          textsOf(JSON.stringify(items, null, 1), 80),
        );
      }),
      { seed: 1 },
    );
  });

  it('keeps its numbers, order and repeated names', () => {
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
      '  "b": "é ,:"',
      '}',
    ]);
  });

  it('is indented as JSON.stringify does it', async () => {
    const values = fc.array(fc.jsonValue({ stringUnit: 'grapheme-ascii', maxDepth: 3 }), {
      maxLength: 4,
    });

    await fc.assert(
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

it.each([
  ['nested too deeply', `${'['.repeat(40)}1${']'.repeat(40)}`],
  ['too many lines', `[${'1,'.repeat(300_000)}1]`],
])('shows JSON as it is stored, and says why: %s', (reason, json) => {
  const { lines, notes } = layOutValue(json, 80);
  expect(lines.length === 1 && lines[0] === json).toBe(true);
  expect(notes).toEqual([expect.stringContaining(reason)]);
});

it('does not count the brackets in a string as nesting', () => {
  expect(textsOf(JSON.stringify([`"${'['.repeat(40)}`]), 80)).toHaveLength(3);
});

it('decodes the escapes in a summary, and leaves enough for the list to mark its cut', () => {
  const summary = summarizeValue(`["${'\\u00e9'.repeat(1_000)}"]`, 40);
  expect(summary.slice(0, 41)).toBe(`["${'é'.repeat(39)}`);
});

it('says so if a change is invisible after indenting and decoding', () => {
  expect(layOutChange('{"a":"\\u00e9"}', '{"a": "é"}', 80).notes).toEqual([
    expect.stringContaining('only in spacing or escapes'),
  ]);
  expect(layOutChange('{"a":1}', '{"a":1}', 80).notes).toBeUndefined();
});

it('shows a carriage return at the end of a line', () => {
  expect(textsOf('a\r\nb', 80)).not.toEqual(textsOf('a\nb', 80));
});
