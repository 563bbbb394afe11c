import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readPage } from '../docs/pages.ts';
import { freshHome } from '../process/in-home.ts';
import { cli } from './fake-io.ts';

const home = freshHome();

it('writes the files of the package, and not the source', async () => {
  const dir = join(home.path, 'new/folder');
  expect(JSON.parse((await cli(['unpack', dir, '--json'])).out)).toMatchObject({ dir });
  expect(readFileSync(join(dir, 'README.zh-CN.md'), 'utf8')).toBe(readPage('README.zh-CN.md'));
  expect(statSync(join(dir, 'bin/raftkv-tui.js')).mode & 0o100).toBe(0o100);
  expect(readdirSync(dir)).not.toContain('src');
});

it.each([[[]], [['README.md']]])('refuses an existing folder with the files %j', async (names) => {
  const dir = join(home.path, 'mine');
  mkdirSync(dir);
  for (const name of names) writeFileSync(join(dir, name), 'mine');
  expect(await cli(['unpack', dir])).toMatchObject({
    exit: 2,
    err: expect.stringContaining('already exists'),
  });
  expect(readdirSync(dir).map((name) => readFileSync(join(dir, name), 'utf8'))).toEqual(
    names.map(() => 'mine'),
  );
});
