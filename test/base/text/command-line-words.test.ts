import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { splitCommandLine } from '../../../src/base/text/command-line-words.ts';
import { quoteConsoleShellWord, quoteWordIfNeeded } from '../../../src/base/text/quote.ts';
import { UsageError } from '../../../src/base/usage-error.ts';
import { anyCodePoint } from '../../support/code-points.ts';

const texts = (line: string): string[] => splitCommandLine(line).map((word) => word.text);
const columnOf = (line: string): number | null => {
  try {
    splitCommandLine(line);
  } catch (error) {
    if (error instanceof UsageError) return error.column;
    throw error;
  }
  return null;
};

describe('splitWords', () => {
  it.each([
    ['put k v', ['put', 'k', 'v']],
    ['  put \t k  v  ', ['put', 'k', 'v']],
    ['put k "a b"', ['put', 'k', 'a b']],
    ['put k \'a "b" \\n\'', ['put', 'k', 'a "b" \\n']],
    ['put k "\\x41\\u{1F600}\\n\\t\\\\\\""', ['put', 'k', 'A😀\n\t\\"']],
    ['put k "\\ud83d\\ude00"', ['put', 'k', '😀']],
    ['put k {"a": [1, "x } y"]}', ['put', 'k', '{"a": [1, "x } y"]}']],
    ['put k [1, 2, 3]', ['put', 'k', '[1, 2, 3]']],
    ['put k ""', ['put', 'k', '']],
    ["put k 'it\\'s'", ['put', 'k', "it's"]],
    ["put k 'it\\'s a dog\\'s life'", ['put', 'k', "it's a dog's life"]],
    ["put k 'the dogs\\' tails'", ['put', 'k', "the dogs' tails"]],
    ["put 'C:\\dir\\' 'x y'", ['put', 'C:\\dir\\', 'x y']],
    ["put k '\\'", ['put', 'k', '\\']],
    ['put k "caf\\xc3\\xa9"', ['put', 'k', 'café']],
    ['put k "\\xf0\\x9f\\x98\\x80\\xe9"', ['put', 'k', '😀é']],
    ['put k "caf\\xe9 \\xc3"', ['put', 'k', 'café Ã']],
    ['put C:\\temp x', ['put', 'C:\\temp', 'x']],
    ['put a:"b c"/d e', ['put', 'a:b c/d', 'e']],
    ['', []],
    ['   ', []],
  ])('splits %j', (line, expected) => {
    expect(texts(line)).toEqual(expected);
  });

  it.each([
    ['put k "abc', 6],
    ["put k 'abc", 6],
    ['put k {"a": 1', 6],
    ['put k "a\\q"', 8],
    ['put k "\\ud800"', 7],
    ['put k "\\u{110000}"', 7],
    ['put k [1}', 6],
  ])('tells the column of what is wrong in %j', (line, column) => {
    expect(columnOf(line)).toBe(column);
  });

  it('reads back every well-formed text that quote() wrote', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: anyCodePoint }), (text) => {
        expect(texts(quoteConsoleShellWord(text))).toEqual([text]);
        expect(texts(`put ${quoteWordIfNeeded(text)} v`)[1]).toBe(text);
      }),
    );
  });

  it('fails only with a usage error, whatever is typed', async () => {
    await fc.assert(
      fc.property(
        fc.string({
          unit: fc.constantFrom('a', ' ', '"', "'", '\\', '{', '}', '[', ']', 'x', 'u', '-', '😀'),
        }),
        (line) => {
          try {
            const words = splitCommandLine(line);
            for (const word of words) expect(word.start).toBeLessThan(word.end);
          } catch (error) {
            expect(error).toBeInstanceOf(UsageError);
          }
        },
      ),
    );
  });
});
