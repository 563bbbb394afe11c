import { execFileSync } from 'node:child_process';
import { globSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { expect, it } from 'vitest';

const ROOT = resolve(import.meta.dirname, '..');

it('has every test file in exactly one project of Vitest', () => {
  const listing = execFileSync(
    process.execPath,
    ['node_modules/vitest/vitest.mjs', 'list', '--filesOnly', '--json'],
    {
      cwd: ROOT,
      encoding: 'utf8',
      env: { PATH: process.env['PATH'], FULL_SEARCHES: '1', TEST_EXECUTABLE: '1' },
    },
  );
  const listed = JSON.parse(listing).map(({ file }: { file: string }) => relative(ROOT, file));

  // The files of test/toolchain are programs of users, which other test runners run.
  const files = globSync('test/**/*.test.{ts,tsx}', { cwd: ROOT, exclude: ['test/toolchain'] });
  expect(listed.toSorted()).toEqual(files.toSorted());
});
