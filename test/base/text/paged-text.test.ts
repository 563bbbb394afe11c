import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { measureTextWidth } from '../../../src/base/text/cell-width.ts';
import {
  END,
  escapeLines,
  findPage,
  listRowsFrom,
  moveByRows,
  type Place,
  START,
  type TextRow,
  type Wrapped,
} from '../../../src/base/text/paged-text.ts';

const PIECES = ['a', 'word ', ' ', '拉萨', '，', '😀', 'e\u0301', '🇨🇭', '\0', '\x1b[2J', '\u202e'];

/** Some lines are longer than several blocks. */
const anyLine = fc
  .array(fc.tuple(fc.constantFrom(...PIECES), fc.constantFrom(1, 1, 2, 9, 130)), { maxLength: 6 })
  .map((runs) => runs.map(([piece, times]) => piece.repeat(times)).join(''));

const anyWrapped = fc
  .record({
    lines: fc.array(anyLine, { minLength: 1, maxLength: 5 }),
    wrapping: fc.constantFrom('value' as const, 'prose' as const),
    width: fc.integer({ min: 8, max: 50 }),
  })
  .map(({ lines, wrapping, width }) => ({ text: { lines: escapeLines(lines), wrapping }, width }));

const textOf = ({ text }: Wrapped, { line, offset, end }: TextRow): string =>
  text.lines[line]?.slice(offset, end) ?? '';

/** The rows of all pages, each once, in the order of the text. */
function turnPages(wrapped: Wrapped, from: Place, step: number): readonly TextRow[] {
  const seen = new Map<string, TextRow>();
  for (let top = from, known = -1; seen.size > known;) {
    known = seen.size;
    const page = findPage(wrapped, top, Math.abs(step));
    for (const row of page) seen.set(`${row.line} ${row.offset}`, row);
    top = moveByRows(wrapped, page[0] ?? START, step);
  }
  return [...seen.values()].sort((a, b) => a.line - b.line || a.offset - b.offset);
}

it('gives every line back, page by page, from either end', async () => {
  await fc.assert(
    fc.property(anyWrapped, fc.integer({ min: 1, max: 30 }), (wrapped, height) => {
      const rows = turnPages(wrapped, START, height);
      const lines = [...Map.groupBy(rows, ({ line }) => line).values()].map((own) =>
        own.map((row) => textOf(wrapped, row)).join(''),
      );

      expect(lines).toEqual(wrapped.text.lines);
      expect(turnPages(wrapped, END, -height)).toEqual(rows);
      expect(rows.filter((row) => /^\p{M}|\p{Cs}/u.test(textOf(wrapped, row)))).toEqual([]);
      expect(
        rows.filter((row) => row.indent + measureTextWidth(textOf(wrapped, row)) > wrapped.width),
      ).toEqual([]);
    }),
    { numRuns: 40 },
  );
});

it('reads only the lines near a page', () => {
  const read = new Set<string | symbol>();
  const lines = new Proxy(Array<string>(100_000).fill('line'), {
    get: (all, name) => read.add(name) && Reflect.get(all, name),
  });

  const wrapped: Wrapped = { text: { lines, wrapping: 'value' }, width: 80 };
  expect(findPage(wrapped, END, 20)[0]?.line).toBe(99_980);
  expect(read.size).toBeLessThan(30);
});

it.each([
  ['value', 'some words to wrap here', ['some words to wrap ', 'here']],
  ['value', `  "url": "${'x'.repeat(15)}"`, [`  "url": "${'x'.repeat(10)}`, '  xxxxx"']],
  ['value', `${'拉'.repeat(10)}。`, ['拉'.repeat(9), '拉。']],
  ['prose', '  put    set a key to a value', ['  put    set a key ', '         to a value']],
  ['value', `\tab\t${'x'.repeat(9)}`, ['\tab\t', `${' '.repeat(8)}${'x'.repeat(9)}`]],
  ['list', 'x'.repeat(30), ['x'.repeat(30)]],
] as const)('wraps a line of %s: %s', (wrapping, line, expected) => {
  const wrapped = { text: { lines: [line], wrapping }, width: 20 };
  const rows = listRowsFrom(wrapped, START, 9);
  expect(rows.map((row) => ' '.repeat(row.indent) + textOf(wrapped, row))).toEqual(expected);
});
