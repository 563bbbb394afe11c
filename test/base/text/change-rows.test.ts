import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { bytesToText } from '../../../src/base/byte-text.ts';
import { escapeForTerminal } from '../../../src/base/safe.ts';
import { findChangeStyle } from '../../../src/base/text/change-marks.ts';
import { describeChange, describeChanges } from '../../../src/base/text/change-rows.ts';

const rowsOf = (before: string | null | undefined, after: string | null): readonly string[] =>
  describeChange({ key: 'k', before, after });
const documentOf = (count: number, word = 'line'): string =>
  Array.from({ length: count }, (_, i) => `${word} ${i + 1}\n`).join('');

it.each([
  ['a', 'b', '~ k  "a" -> "b"', 'warn'],
  ['a', 'a\n', '~ k  "a" -> "a\\n"', 'warn'],
  [null, '', '+ k  ""', 'good'],
  ['a', null, '- k  "a"', 'bad'],
  ['a', 'a', '= k  "a"', null],
  [undefined, 'b', '~ k  (not known) -> "b"', 'warn'],
  ['a', bytesToText(Buffer.of(0xff)), '~ k  "a" -> (binary data, 1 B: ff)', 'warn'],
])('gives the change from %j to %j one row', (before, after, row, style) => {
  expect(rowsOf(before, after)).toEqual([row]);
  expect(findChangeStyle(row)).toBe(style);
});

it('puts values below each other if they do not fit into one row', () => {
  const [before, after] = ['a'.repeat(50), 'b'.repeat(50)] as const;
  expect(rowsOf(before, after)).toEqual(['~ k', `  - "${before}"`, `  + "${after}"`]);
});

it('shows the changed lines of a document with their context and their place', () => {
  const before = documentOf(40);
  const after = before.replace('line 1\n', '').replace('line 30', 'line 30 ');
  expect(rowsOf(before, after)).toEqual([
    '~ k',
    '  - line 1',
    ...[2, 3, 4].map((line) => `    line ${line}`),
    '  @ line 26',
    ...[27, 28, 29].map((line) => `    line ${line}`),
    '  - line 30',
    '  + line 30\\x20',
    ...[31, 32, 33].map((line) => `    line ${line}`),
  ]);
});

it('compares JSON by its indented lines', () => {
  const json = (port: number): string => JSON.stringify({ host: 'h'.repeat(40), port });
  expect(rowsOf(json(1), json(2))).toContain('  +   "port": 2');
});

it('shows the part of a long line that differs', () => {
  const rows = rowsOf(`${'x'.repeat(9_000)}old`, `${'x'.repeat(9_000)}new`);
  expect(rows).toEqual(['~ k', `  - ...${'x'.repeat(40)}old`, `  + ...${'x'.repeat(40)}new`]);
});

it('summarises what is too large to read or to compare', () => {
  expect(rowsOf(null, documentOf(100)).slice(-2)).toEqual(['  + line 6', '  @ 94 more lines']);
  for (const after of [documentOf(600, 'other'), documentOf(1_200)]) {
    expect(rowsOf(documentOf(600), after).slice(1)).toEqual([expect.stringContaining('too many')]);
  }

  const large = { key: 'k', before: 'a'.repeat(2 ** 20), after: 'b'.repeat(2 ** 20) };
  const rows = describeChanges([...Array(9).fill(large), { key: 'k', before: 'a', after: 'b' }]);
  expect(rows.map(({ length }) => length)).toEqual([3, 3, 3, 3, 3, 3, 3, 3, 1, 1]);
});

it('keeps a Secret hidden on either side', () => {
  const secret = (data: string): string =>
    `{"kind":"Secret","apiVersion":"v1","metadata":{"name":"db"},"data":"${data}"}`;
  const values = [null, 'a\nb', secret('hidden1'), secret('hidden2')];
  for (const other of values) {
    const text = [rowsOf(secret('hidden1'), other), rowsOf(other, secret('hidden1'))].join();
    expect(text).toContain('Secret db');
    expect(text).not.toContain('hidden');
  }
});

it('keeps control characters as text, and lets no value pass for the row of a key', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'a \t\r\n\x1b\u202e+-~"') });
  await fc.assert(
    fc.property(text, fc.option(text), text, (key, before, after) => {
      const rows = describeChange({ key, before, after });
      expect(rows.map(escapeForTerminal)).toEqual(rows);
      expect(rows.filter((row) => !row.startsWith('  '))).toHaveLength(1);
    }),
  );
});

it.each([
  ['two words', 'two\xa0words', String.raw`"two words" -> "two\xa0words"`],
  ['admin', '\u0430dmin', String.raw`"admin" -> "\u{430}dmin"`],
  ['caf\xe9', 'cafe\u0301', String.raw`"caf\xe9" -> "cafe\u{301}"`],
  ['北京 a-b', '北京 a\u2013b', String.raw`"北京 a-b" -> "北京 a\u{2013}b"`],
  ['a b', 'a\tb', String.raw`"a b" -> "a\tb"`],
  ['在北京', '在上海', '"在北京" -> "在上海"'],
  ['data', 'база', '"data" -> "база"'],
])('escapes only what a reader could not see between %j and %j', (before, after, shown) => {
  expect(rowsOf(before, after)).toEqual([`~ k  ${shown}`]);
});

it('compares the stored lines, although their escaped forms are equal', () => {
  expect(rowsOf('P=\\x1b[1m\nsame\nport=1', 'P=\x1b[1m\nsame\nport=2').slice(1)).toEqual([
    String.raw`  - P=\\x1b[1m`,
    String.raw`  + P=\x1b[1m`,
    '    same',
    '  - port=1',
    '  + port=2',
  ]);
});

it('finds the line that looks alike among several changed ones', () => {
  expect(rowsOf('a\n你好 世界', 'a\nnew\n你好\xa0世界')).toContain(String.raw`  + 你好\xa0世界`);
});

it('never shows a removed and an added line alike', async () => {
  const units = [
    'a',
    '\u0430',
    ' ',
    '\xa0',
    '\t',
    '\\t',
    '\\x20',
    '\x1b',
    '\\x1b',
    '\\',
    '\r',
    '\\r',
    '人',
    '\u2f08',
  ];
  const line = fc.string({ unit: fc.constantFrom(...units), maxLength: 3 });
  const appearanceOf = (row: string): string =>
    row.slice(4).normalize('NFKC').replaceAll('\u0430', 'a').trimEnd();
  await fc.assert(
    fc.property(line, line, (before, after) => {
      fc.pre(before !== after);
      const [, , old = '', next = ''] = rowsOf(`first\n${before}\nlast`, `first\n${after}\nlast`);
      expect(appearanceOf(old)).not.toBe(appearanceOf(next));
    }),
    { numRuns: 500 },
  );
});

it.each([['opt=1;'], ['f']])('shows each differing part of a long line of %s', (filler) => {
  const line = (level: string, host: string): string => `${level}${filler.repeat(400)}${host}`;
  const rows = rowsOf(line('log', 'prod'), line('debug', 'staging')).slice(1);
  expect(rows).toEqual(
    [
      /^ {2}- log.*\.{3}$/,
      /^ {2}- \.{3}.*prod$/,
      /^ {2}\+ debug.*\.{3}$/,
      /^ {2}\+ \.{3}.*staging$/,
    ].map((row) => expect.stringMatching(row)),
  );
});

it('says that more differs than it shows of a line', () => {
  expect(rowsOf('a'.repeat(300), 'b'.repeat(300))[2]).toBe(
    `  + ${'b'.repeat(200)}... (100 more that differ)`,
  );
});

it('says where two binary values of the same size differ', () => {
  const bytes = (last: number): string => bytesToText(Buffer.from([...Array(20).fill(0xff), last]));
  expect(rowsOf(bytes(1), bytes(2))[1]).toBe('  @ The first difference is at offset 20.');
});
