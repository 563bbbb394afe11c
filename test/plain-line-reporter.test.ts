import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

// The bug: a suite whose `beforeAll` failed was counted as no failure, and continuous integration goes by the count.
it('counts and names failed tests and failed hooks', () => {
  const root = mkdtempSync(join(tmpdir(), 'raftkv-reporter-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const source = `
    it('passes', () => {});
    it('fails', () => { throw new Error('wrong value'); });
    describe('a suite', () => { beforeAll(() => { throw new Error('no cluster'); }); it('never runs', () => {}); });`;
  writeFileSync(join(root, 'a.test.js'), source);
  const vitest = resolve(import.meta.dirname, '../node_modules/.bin/vitest');
  const reporter = resolve(import.meta.dirname, 'support/plain-line-reporter.ts');
  const { stdout } = spawnSync(process.execPath, [vitest, 'run', '--globals', '--reporter', reporter], {
    cwd: root,
    encoding: 'utf8',
  });
  expect(stdout.trim().split('\n')).toEqual([
    'FAILED a.test.js: no cluster',
    'FAILED a.test.js > fails: wrong value',
    '1 passed, 2 failed',
  ]);
});
