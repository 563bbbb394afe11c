/** `simulate` on several threads: the same as on one. */
import { execFile } from 'node:child_process';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it, onTestFinished } from 'vitest';
import { PtyScreen } from '../support/pty-screen.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { freshHome } from './in-home.ts';

const home = freshHome();
const PROGRAM = join(resolve(import.meta.dirname, '../..'), 'bin', 'raftkv-tui.js');

async function totals(...args: string[]): Promise<unknown> {
  const { stdout } = await promisify(execFile)(process.execPath, [
    PROGRAM,
    'simulate',
    ...args,
    '--json',
  ]);
  const { elapsedMs, jobs, ...same }: Record<string, unknown> = JSON.parse(stdout);
  expect(elapsedMs).toEqual(expect.any(Number));
  expect(jobs).toEqual(expect.any(Number));
  return same;
}

describe('simulate --jobs', () => {
  it.runIf(RUNS_FULL_SEARCHES)('reports the same figures with any number of threads', async () => {
    const count = 5;
    const seeds = ['--seed', '19', '--seeds', String(count), '--seconds', '1'];
    const alone = await totals(...seeds, '--jobs', '1');
    expect(alone).toMatchObject({ verdict: 'kept', seeds: count });
    expect(await totals(...seeds, '--jobs', '3')).toEqual(alone);
  });

  it('reports the finished seeds after Ctrl-C', async () => {
    // A terminal shows progress as soon as a seed is done, and a pipe only after three seconds.
    const screen = new PtyScreen(
      'simulate --seed 1 --seeds 1000000 --seconds 2 --jobs 2'.split(' '),
      home.path,
      200,
      100,
    );

    onTestFinished(() => screen.close());
    await screen.until((text) => /[1-9]\d* seeds?\b/.test(text), 60_000);
    screen.keys('\x03');
    expect(await screen.exited).toBe(130);
    const out = await screen.until((text) => text.includes('verdict'));
    expect(out).toMatch(/^seeds +[1-9]/m);
    expect(out).toMatch(/^verdict +no invariant was violated$/m);
  });
});
