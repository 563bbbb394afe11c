import {
  existsSync,
  lutimesSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { removeUnusedCode } from '../../src/cli/unused-code.ts';

const SCRIPT = 'program-opt-raftkv-tui-dist-program-main-js';
const MODULES = 'v24.24.0-x64-964aae3f-1000';
const CODE = `v24.24.0,x64,5645255,1993564,1799025080766.6,${'a1'.repeat(32)} ls\ncode`;

const daysAgo = (days: number): Date => new Date(Date.now() - days * 24 * 3_600_000);

let home = '';
let cache = '';
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'raftkv-unused-'));
  cache = join(home, 'compiled');
  mkdirSync(cache);
});
afterEach(() => rmSync(home, { recursive: true }));

function write(path: string, { text = CODE, readDays = 31, writtenDays = 31 } = {}): string {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  utimesSync(path, daysAgo(readDays), daysAgo(writtenDays));
  return path;
}

it.each([SCRIPT, `${SCRIPT}.4711`, `${MODULES}/4121aee8`])(
  'removes %s only if it was neither read nor written for 30 days',
  (name) => {
    const isKept = [{ readDays: 29 }, { writtenDays: 29 }, {}].map((ages) => {
      const file = write(join(cache, name), ages);
      removeUnusedCode(cache);
      return existsSync(file);
    });

    expect(isKept).toEqual([true, true, false]);
  },
);

it.each([
  ['another name', 'notes.txt', CODE],
  ['a copy of the user', `${SCRIPT}.bak`, CODE],
  ['other contents', SCRIPT, 'notes'],
  ['a folder with the name of a script', `${SCRIPT}/${SCRIPT}`, CODE],
  ['another folder', 'mine/4121aee8', CODE],
  ['another name among the modules', `${MODULES}/notes.txt`, CODE],
])('keeps an old file: %s', (_, name, text) => {
  const file = write(join(cache, name), { text });
  removeUnusedCode(cache);
  expect(existsSync(file)).toBe(true);
});

it('follows and removes no link', () => {
  const target = write(join(home, 'other/4121aee8'));
  symlinkSync(target, join(cache, SCRIPT));
  lutimesSync(join(cache, SCRIPT), daysAgo(31), daysAgo(31));
  symlinkSync(dirname(target), join(cache, MODULES));

  removeUnusedCode(cache);
  expect(existsSync(target)).toBe(true);
  expect(readdirSync(cache)).toHaveLength(2);
});

it('removes nothing from a folder that the user has put in the place of its own', () => {
  const file = write(join(home, 'shared', MODULES, '4121aee8'));
  removeUnusedCode(join(home, 'shared'));
  expect(existsSync(file)).toBe(true);
});
