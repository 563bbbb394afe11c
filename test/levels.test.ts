/** Each level of the tests finds the files that it should run. */
import { globSync } from 'node:fs';
import { expect, it } from 'vitest';
import { ROOT, readPage } from './docs/pages.ts';

it('sizes long searches only in test files, since `npm run prove` looks for them nowhere else', () => {
  const [, selector = expect.fail('.ci/run has no such grep.')] =
    /grep -rlE '(.+?)' test/.exec(readPage('.ci/run')) ?? [];
  const helpers = globSync('test/**/*.{ts,tsx}', { cwd: ROOT }).filter(
    (path) => !/\.test\.tsx?$/.test(path),
  );
  expect(helpers.filter((path) => new RegExp(selector).test(readPage(path)))).toEqual([
    'test/support/search-size.ts',
  ]);
});
