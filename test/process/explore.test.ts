/** `raftkv-tui explore` with a program in Python that uses Debian's etcd client. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const ROOT = join(import.meta.dirname, '../..');
/** Debian's packages are installed for this interpreter. */
const PYTHON = '/usr/bin/python3';
const hasClient = spawnSync(PYTHON, ['-c', 'import etcd3']).status === 0;

function explore(...args: string[]): { readonly status: number | null; readonly json: unknown } {
  const env = { ...process.env, ...(process.env['TEST_BUNDLES'] === undefined && { RAFTKV_FROM_SOURCE: '1' }) };
  const { status, stdout } = spawnSync(process.execPath, ['bin/raftkv-tui.js', 'explore', '--json', ...args], { cwd: ROOT, env });
  return { status, json: JSON.parse(String(stdout)) };
}

it.runIf(hasClient)('finds the lost reply that makes a Python program count twice', { timeout: 180_000 }, () => {
  expect(explore('--', PYTHON, 'examples/explore-counter.py')).toMatchObject({
    status: 5,
    json: {
      verdict: 'failed',
      writes: ['txn visits by anonymous'],
      failure: { write: 1, writes: { length: 2 }, failed: { output: expect.stringContaining('visits: 2') } },
    },
  });
});

it('does not pass a command that makes no write', { timeout: 120_000 }, () => {
  expect(explore('--', 'true')).toMatchObject({ status: 1, json: { verdict: 'unusable', runs: 1, writes: [] } });
});
