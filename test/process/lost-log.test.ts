/** A node lives on when its log cannot be written. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { openSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { clusterFilePaths } from '../../src/hosting/local/folder/directory.ts';
import { programFile } from '../../src/hosting/system/program.ts';
import { createStoppedCluster } from './embedded-nodes.ts';
import { freshHome, until } from './in-home.ts';

const home = freshHome();
const PROGRAM = programFile();

/** Runs n1 with `output` as standard output and error, until it answers; then asks it to stop. */
async function exitCodeOf(
  output: number | 'pipe',
  spoil: (child: ChildProcess) => void = () => {},
): Promise<number | null> {
  const dir = await createStoppedCluster(home.path, 1);
  const config = clusterFilePaths.config(dir, 'n1');
  const child = spawn(process.execPath, [PROGRAM, 'node', '--config', config], {
    stdio: ['ignore', output, output],
  });

  onTestFinished(() => void child.kill('SIGKILL'));
  spoil(child);
  const client = await home.client();

  // It says that it leads, and that it serves, in its log.
  await until(() => client.put('city', 'Oslo', { deadlineMs: 1_000 }).catch(() => null));
  const exit = once(child, 'exit');
  child.kill('SIGTERM');
  const [code] = await exit;
  return code;
}

describe('a node whose log is lost', () => {
  it.runIf(process.platform === 'linux')('serves on a disk that is full', async () => {
    expect(await exitCodeOf(openSync('/dev/full', 'w'))).toBe(0);
  });

  it('serves when the reader of its output has gone', async () => {
    const hangUp = ({ stdout, stderr }: ChildProcess): void => {
      stdout?.destroy();
      stderr?.destroy();
    };
    expect(await exitCodeOf('pipe', hangUp)).toBe(0);
  });
});
