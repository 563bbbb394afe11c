import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { splitCommandLine } from '../../src/base/text/command-line-words.ts';
import { splitCommands } from '../../src/shell/command-reader.ts';
import { fitPasteToCommand, listCommands, toSingleLine } from '../../src/shell/pasted-text.ts';
import { anyCodePoint } from '../support/code-points.ts';

const pieces = fc.constantFrom('\n', '\r\n', '\t', '\x1b', '"', "'", '\\', '漢', '{', ' ');
const text = fc.string({ unit: fc.oneof(pieces, fc.string({ unit: anyCodePoint, maxLength: 2 })) });

it('makes one exact value of lines that are pasted as an argument, also when it is recalled from the history', async () => {
  await fc.assert(
    fc.property(text, fc.constantFrom('"', "'", ''), (rest, quote) => {
      const value = `name: app\nport${rest}`;
      const line = `put k ${quote}${fitPasteToCommand(`put k ${quote}`, value)}${quote}`;
      expect(splitCommands(line)).toEqual([line]);
      for (const each of [line, toSingleLine(line) ?? '']) {
        expect(splitCommandLine(each).map((word) => word.text)).toEqual(['put', 'k', value]);
      }
    }),
  );
});

it('has no single line for a refused command', () => {
  expect(toSingleLine("put k 'Note\nit's\nfull")).toBeNull();
});

it.each([
  "O'Brien\nD'Arcy",
  "O'Brien\nSmith",
  "O'Brien and D'Arcy",
  '5" nail\n7" nail',
  "'Tis\nit's\nfull",
])('keeps the quotes of %j', (value) => {
  expect(
    splitCommandLine(`put k ${fitPasteToCommand('put k ', value)}`).map((word) => word.text),
  ).toEqual(['put', 'k', value]);
});

it.each(['"a\nb" --ttl 5s', '{\n"name": "O\'Brien"\n}', "'a b'"])(
  'does not quote %j again',
  (pasted) => {
    expect(fitPasteToCommand('put k ', pasted)).toBe(pasted);
  },
);

it('does not count comments as commands', () => {
  expect(listCommands('# a\nget a\n# b\nget b', 10)).toEqual([
    expect.stringContaining('these 2 commands'),
    '  1  get a',
    '  2  get b',
  ]);
});
