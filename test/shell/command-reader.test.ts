import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { splitCommandLine } from '../../src/base/text/command-line-words.ts';
import { CommandReader, readCommands, splitCommands } from '../../src/shell/command-reader.ts';

it('splits commands only at line ends outside of quotes, JSON and comments', () => {
  const commands = [
    `# Ann's "keys`,
    'put a {\n "b": "}\\"",\n# c\n}',
    "put name/1 O'Brien",
    'put nail 5"',
    "put name/2 D'Arcy",
    'put env A="one\ntwo"',
    `put parts 'one\n'"it's"'\nthree' --ttl 5s`,
    'put prose "one\nput the kettle on "',
    "put dogs 'one\nthe dogs\\' tails\ntype \\'yes\\'\nend'",
    `put 'C:\\' "one\ntwo"`,
    "put drive 'C:\\'",
    'get a',
  ];
  expect(splitCommands(`${commands.join('\r\n\n')}\n`)).toEqual(commands);
});

it.each([
  ["put k 'Note\nIf it's full\ndel k\n'", 'text follows the closing', false],
  ['put k "C:\\dir\ndel k\n"\nget k', 'invalid escape', false],
  ['put k {\n"a": [1}\ndel k', 'a } comes before the ]', false],
  ['put k "one\ndel k', 'a quote is never closed', true],
  ['put k [\ndel k', 'a bracket is never closed', true],
])('refuses %j together with the rest of the text', (text, message, isOpen) => {
  expect(readCommands(`get a\n${text}`)).toMatchObject({
    commands: [
      { text: 'get a', refusal: null },
      { text, refusal: { message: expect.stringContaining(message) } },
    ],
    isOpen,
  });
});

it('ends a command with every line that can be split into words', async () => {
  const unit = fc.constantFrom('a', ' ', '"', "'", '\\', '=', '{', '}', '[', ']');
  await fc.assert(
    fc.property(fc.string({ unit, maxLength: 12 }), (line) => {
      try {
        splitCommandLine(line);
      } catch {
        fc.pre(false);
      }
      expect(new CommandReader().read(line)).toMatchObject({ text: line, refusal: null });
    }),
    { numRuns: 500 },
  );
});

it.each([
  ['"', '"'],
  ["'", "'"],
  ['[', ']'],
])('reads 1 MiB in 30,000 lines after %s in linear time', (opening, closing) => {
  const measureMicros = (lines: number): number => {
    const text = `put k ${opening}${`${'x'.repeat(33)}\n`.repeat(lines)}${closing}`;
    const start = process.cpuUsage();
    expect(splitCommands(text)).toHaveLength(1);
    const { user, system } = process.cpuUsage(start);
    return user + system;
  };

  // Ten times the lines would take a hundred times as long if each line read the earlier ones.
  const short = Array.from({ length: 10 }, () => measureMicros(3_000));
  expect(measureMicros(30_000)).toBeLessThan(4 * short.reduce((sum, each) => sum + each));
});
