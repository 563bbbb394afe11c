/**
 * `raftkv-tui explore` with a program in Python that uses Debian's etcd client, and the examples of
 * `explore`.
 */

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { needs } from '../support/programs.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { runCommand } from './run-command.ts';

const ROOT = join(import.meta.dirname, '../..');
/** Debian's packages are installed for this interpreter. */
const PYTHON = '/usr/bin/python3';

async function explore(
  ...args: string[]
): Promise<{ readonly status: number; readonly json: unknown }> {
  const { exit, out } = await runCommand(['explore', '--json', ...args], {});
  return { status: exit, json: JSON.parse(out) };
}

it('finds the lost reply that makes a Python program count twice', {
  ...needs('python3-etcd3'),
  timeout: 180_000,
}, async () => {
  expect(await explore('--', PYTHON, join(ROOT, 'examples/explore-counter.py'))).toMatchObject({
    status: 5,
    json: {
      verdict: 'failed',
      writes: ['txn visits by anonymous'],
      failure: {
        write: 1,
        writes: { length: 2 },
        failed: { output: expect.stringContaining('visits: 2') },
      },
    },
  });
});

it("finds the watch of the guide's service that hangs", {
  ...needs('python3-etcd3gw', 'etcdctl'),
  timeout: 180_000,
}, async () => {
  const driver = `sh '${join(ROOT, 'examples/explore-driver.sh')}'`;
  expect(
    await explore('--driver', driver, '--', PYTHON, join(ROOT, 'examples/explore-service.py')),
  ).toMatchObject({
    status: 5,
    json: {
      failure: {
        replay: expect.stringMatching(/^disconnect at watch/),
        failed: { step: 'driver' },
      },
    },
  });
});

// The right program of each example takes a whole search, so only the wrong one runs here.
it.runIf(RUNS_FULL_SEARCHES).each([
  ['cache', 'misses a change'],
  ['counter', 'counts twice'],
  ['fence', 'is not enough'],
])('finds the bug of examples/explore-%s.test.mjs', (name, title) => {
  const args = [
    '--test',
    '--test-reporter=tap',
    `--test-name-pattern=${title}`,
    `examples/explore-${name}.test.mjs`,
  ];

  const { stdout } = spawnSync(process.execPath, args, {
    cwd: ROOT,
    encoding: 'utf8',
    timeout: 80_000,
  });

  expect(stdout).toMatch(new RegExp(`^ok 1 - .*${title}$`, 'm'));
});

it('does not pass a command that makes no request', { timeout: 120_000 }, async () => {
  expect(await explore('--', 'true')).toMatchObject({
    status: 1,
    json: { verdict: 'unusable', runs: 1, writes: [] },
  });
});
