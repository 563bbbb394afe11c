import { expect, it } from 'vitest';
import { describeInterruption, wordsToStartProgram } from '../../../src/cli/explore/explore-command.ts';

it.each([
  [{ npm_execpath: '/usr/lib/npm-cli.js' }, '/project/cli.js', 'npx raftkv-tui'],
  [{}, '/project/node_modules/.bin/raftkv-tui', 'npx raftkv-tui'],
  [{}, '/usr/local/bin/raftkv-tui', 'raftkv-tui'],
])('repeats a run with a command that the shell finds: %o, %s', (env, script, expected) => {
  expect(wordsToStartProgram(env, script).join(' ')).toBe(expected);
});

it('claims no coverage when it is interrupted before a fault was tried', () => {
  expect(describeInterruption({ runs: 0, writes: [], tried: 0, missed: [] })).not.toContain('No failure');
  expect(describeInterruption({ runs: 2, writes: ['a', 'b'], tried: 1, missed: [] })).toContain('replies to 1 of 2 writes');
});
