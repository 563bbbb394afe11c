import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { openCodeCache } from '../../src/cli/code-cache.ts';
import { needsRoot } from '../support/programs.ts';

let home = '';
const open = (): string | null => openCodeCache(home, ['cache', 'code']);

beforeEach(() => {
  home = realpathSync(mkdtempSync(join(tmpdir(), 'raftkv-cache-')));
});
afterEach(() => rmSync(home, { recursive: true }));

it.each([
  ['', 0o777],
  ['cache', 0o770],
  ['cache/code', 0o755],
  ['cache/code', 0o1777],
])('stops using the cache when the folder "%s" is opened to others', (folder, mode) => {
  expect(open()).toBe(join(home, 'cache/code'));
  chmodSync(join(home, folder), mode);
  expect(open()).toBeNull();
});

it('does not follow a link into a folder that others can write', () => {
  mkdirSync(join(home, 'shared/mine'), { recursive: true, mode: 0o700 });
  chmodSync(join(home, 'shared'), 0o777);
  symlinkSync('shared/mine', join(home, 'cache'));
  expect(open()).toBeNull();
});

it("creates nothing in another user's home, which sudo may leave in HOME", needsRoot(), () => {
  chownSync(home, 54_321, 54_321);
  expect([open(), existsSync(join(home, 'cache'))]).toEqual([null, false]);
});

it.each(['missing', 'missing/', 'missing/.cache'])(
  'does not create a home that is missing for the base %s',
  (base) => {
    vi.stubEnv('HOME', join(home, 'missing'));
    onTestFinished(() => void vi.unstubAllEnvs());

    expect(openCodeCache(join(home, base), ['code'])).toBeNull();
    expect(existsSync(join(home, 'missing'))).toBe(false);
  },
);

it('creates a missing base and its parents as private folders', () => {
  expect(openCodeCache(join(home, 'new/cache'), ['code'])).toBe(join(home, 'new/cache/code'));

  const modes = ['new', 'new/cache'].map((name) => statSync(join(home, name)).mode & 0o777);
  expect(modes).toEqual([0o700, 0o700]);
});

it('creates no base in a folder that others can write', () => {
  chmodSync(home, 0o777);

  expect(openCodeCache(join(home, 'cache'), ['code'])).toBeNull();
  expect(existsSync(join(home, 'cache'))).toBe(false);
});
