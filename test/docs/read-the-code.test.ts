/** The files, functions and tests that docs/read-the-code.md names exist. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ROOT, readPage } from './pages.ts';

const PAGE = readPage('docs/read-the-code.md');

const findAll = (text: string, pattern: RegExp): readonly string[] =>
  [...text.matchAll(pattern)].map(([, found = '']) => found);

/** The heading of each table of files names their folder. */
const TEN_FILES = [...PAGE.matchAll(/^\| in `(src\/[\w/]+)` \|.*\n((?:\|.*\n)+)/gm)].flatMap(
  ([, folder = '', rows = '']) =>
    findAll(rows, /^\| ((?:[\w/]+\.ts(?:, )?)+) \|/gm)
      .flatMap((cell) => cell.split(', '))
      .map((name) => folder + name),
);
const FILES = [...new Set([...TEN_FILES, ...findAll(PAGE, /`((?:src|test)\/[\w/.-]+\.\w+)`/g)])];

/** A call or a comment does not count, since it may stay behind when a function moves. */
function isDeclared(name: string, file: string): boolean {
  // Parameters that are wrapped end on a line with the indentation of the member.
  const signature = String.raw`\((?:.*|\n(?: {4}.*\n)+ {2})\).* \{$`;
  const member = `  (?:override |get |readonly )*${name}(?:${signature}|: )`;
  return new RegExp(`^(?:${member}|(?:export )?(?:function|class|interface) ${name}\\b)`, 'm').test(
    readPage(file),
  );
}

it('names only files that exist', () => {
  expect(TEN_FILES).toHaveLength(10);
  expect(FILES.filter((file) => !existsSync(join(ROOT, file)))).toEqual([]);
});

it('names each function together with the file that declares it', () => {
  const places = [...PAGE.matchAll(/((?:`#?\w+`(?:, | and )?)+) in `(src\/[^`]+)`/g)].flatMap(
    ([, names = '', file = '']) => findAll(names, /`(#?\w+)`/g).map((name) => ({ name, file })),
  );
  expect(places.length).toBeGreaterThan(40);
  expect(places.filter(({ name, file }) => !isDeclared(name, file))).toEqual([]);
});

it('uses only names that occur in those files', () => {
  const sources = FILES.filter((file) => file.startsWith('src/')).map(readPage);
  const words = new Set(sources.flatMap((text) => findAll(text, /(#?\w+)/g)));
  const names = findAll(PAGE, /`(#?[\w.]+)`/g).flatMap((name) => name.split('.'));
  expect(names.filter((name) => !words.has(name))).toEqual([]);
});

it('quotes only tests that exist', () => {
  const tests = FILES.filter((file) => file.endsWith('.test.ts')).map(readPage);
  const titles = tests.flatMap((text) => findAll(text, /(?:\bit|\))\(\s*'(.+)',/g));
  const quoted = [...findAll(PAGE, /"([^"]+)"/g), ...findAll(PAGE, / -t '(.+)'/g)];
  expect(quoted.length).toBeGreaterThan(20);
  expect(quoted.filter((part) => !titles.some((title) => title.includes(part)))).toEqual([]);
});
