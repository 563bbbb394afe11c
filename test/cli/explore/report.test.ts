import { expect, it } from 'vitest';
import { wordsToStartProgram } from '../../../src/cli/explore/report.ts';

it.each([
  [{ npm_execpath: '/usr/lib/npm-cli.js' }, '/project/cli.js', 'npx raftkv-tui'],
  [{}, '/project/node_modules/.bin/raftkv-tui', 'npx raftkv-tui'],
  [{}, '/usr/local/bin/raftkv-tui', 'raftkv-tui'],
])('repeats a run with a command that the shell finds: %o, %s', (env, script, expected) => {
  expect(wordsToStartProgram(env, script).join(' ')).toBe(expected);
});
