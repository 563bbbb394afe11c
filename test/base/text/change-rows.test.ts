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
