import { expect, it } from 'vitest';
import { quoteForPowerShell } from '../../../src/base/text/quote.ts';
import { evaluateAsWindows } from '../../support/as-windows.ts';

it.each([
  ['C:\\Users\\ann', 'C:\\Users\\ann'],
  ['C:\\我的 clusters', "'C:\\我的 clusters'"],
  ["ann's ‘key’", "'ann''s ‘‘key’’'"],
  ['n1,n2', "'n1,n2'"],
  ['@all', "'@all'"],
  ['$(exit)', "'$(exit)'"],
  ['', "''"],
  ['a\n$b"', '"a`u{a}`$b`""'],
])('PowerShell gets %j as %s', (word, quoted) => {
  expect(quoteForPowerShell(word)).toBe(quoted);
});

it('on Windows, advice is written for PowerShell, and scripts remain POSIX', () => {
  const lines = evaluateAsWindows(`
    const { formatLine } = await import('./base/text/advised-line.ts');
    const { quoteForScript } = await import('./base/text/quote.ts');
    const { USER_SHELL } = await import('./base/text/user-shell.ts');
    return {
      advice: formatLine('argv', 'get', ['-a.b'], { home: "ann's" }),
      variables: USER_SHELL.runWith({ A: 'plain', B: 'a b' }, 'etcdctl'),
      script: quoteForScript("ann's"),
    };`);

  expect(lines).toEqual({
    advice: "raftkv-tui get --home 'ann''s' '--' '-a.b'",
    variables: "$env:A = 'plain'; $env:B = 'a b'; etcdctl",
    script: "'ann'\\''s'",
  });
});

it('on Windows, advises PowerShell to unset a variable and to act on each change of a key', () => {
  const advice = evaluateAsWindows(`
    const { findSettingWarning } = await import('./cli/config-warnings.ts');
    const { translateRedisEtcdArgv } = await import('./cli/foreign-argv.ts');
    return {
      unset: await findSettingWarning({ io: { env: { RAFTKV_HOME: 'a' } } }, 'home', 'b', ''),
      watch: await Promise.resolve(['watch', 'k', '--', 'echo']).then(translateRedisEtcdArgv).catch((error) => error.next),
    };`);
  expect(advice).toEqual({
    unset: expect.stringMatching(/: \$env:RAFTKV_HOME = \$null$/),
    watch: 'use a pipe: raftkv-tui watch k | ForEach-Object { COMMAND }',
  });
});
