import { expect, it } from 'vitest';
import { insertSetups, isAsShown, parseExamples, parseTours } from './examples.ts';
import { readPage } from './pages.ts';
import { SETUPS } from './setups.ts';

const FENCE = '```';

it('reads files and commands in the order of the page, and skips other blocks', () => {
  const page = [
    `${FENCE}js title="a.mjs"`,
    'one();',
    FENCE,
    `${FENCE}sh`,
    '$ skipped',
    FENCE,
    `  ${FENCE}console`,
    '  $ first \\',
    '    continued',
    '  $ second   # exit code 3',
    '  (nil)',
    `  ${FENCE}`,
  ].join('\n');

  expect(parseExamples(page)).toMatchObject([
    { name: 'a.mjs', text: 'one();\n' },
    { line: 'first \\\n  continued', exitCode: 0, output: [] },
    { line: 'second   # exit code 3', exitCode: 3, output: ['(nil)'] },
  ]);
});

it('inserts each setup before the next command that matches, or at the end', () => {
  const examples = parseExamples(`${FENCE}console\n$ put\n$ get a\n$ get b\n${FENCE}`);
  const setups = ['get', 'get', null].map((before, at) => ({ before, lines: [`setup ${at}`] }));
  const lines = ['put', 'setup 0', 'get a', 'setup 1', 'get b', 'setup 2'];
  expect(insertSetups(examples, setups)).toMatchObject(lines.map((line) => ({ line })));
  expect(() => insertSetups(examples, [{ before: 'del', lines: [] }])).toThrow(
    'No command begins with "del"',
  );
});

it.each(Object.entries(SETUPS))('finds the place of every setup of %s', (page, setups) => {
  expect(() => insertSetups(parseExamples(readPage(page)), setups)).not.toThrow();
});

it('reads the steps of a tour', () => {
  const page =
    '<!-- tour -->\n| type | see |\n|---|---|\n| `:get x` `Enter` | It is `"1"`. |\n\n| `other` | `table` |\n';
  expect(parseTours(page)).toEqual([[{ inputs: [':get x', 'Enter'], texts: ['"1"'] }]]);
});

it.each([
  ['', 'a  b', 'a\tb\n', true],
  ['', 'a', 'a\nb', false],
  ['', '', 'warning', false],
  ['', 'a.c (1)', 'abc (1)', false],
  ['', 'rev 1', 'rev 2', false],
  ['', 'a … d', 'a b c d', true],
  ['', 'a …', 'a b\nc', false],
  ['', 'a\n…\nd', 'a\nb\nc\nd', true],
  ['', 'a\n…', 'a', true],
  ['numbers vary', 'n1 after 1.25 s', 'n3 after 980 ms', true],
  ['numbers vary', 'n1 leads', 'n3 follows', false],
  ['numbers vary', 'a\nb', 'b\na', false],
  ['numbers and order vary', 'n1 leader\nn2 follower', 'n1 follower\nn2 leader', true],
  ['numbers and order vary', 'n1 leader\nn2 follower', 'n1 leader\nn2 leader', false],
  ['numbers and order vary', 'n1 leader', 'n1 leader\nn2 leader', false],
])('with "%s", compares %j with the output %j: %s', (varies, shown, printed, expected) => {
  const [command] = parseExamples(
    `<!-- ${varies} -->\n${FENCE}console\n$ command\n${shown}\n${FENCE}`,
  );
  expect(command !== undefined && 'line' in command && isAsShown(printed, command)).toBe(expected);
});
