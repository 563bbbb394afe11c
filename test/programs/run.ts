/**
 * `node test/programs/run.ts [--package FOLDER] [NAME…]` runs plain programs with the built client,
 * on three real nodes and on the heaps that Node has in small containers. With the folder of a
 * release, it shows what that release completes.
 */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { Worker } from 'node:worker_threads';
import { DISTANT_CLIENT, PROGRAMS } from './programs.ts';

/** A bound for what hangs, not for what is slow. */
const TIMEOUT_MS = 180_000;
const HEAPS = {
  512: { maxOldGenerationSizeMb: 256, maxYoungGenerationSizeMb: 3 },
  2048: { maxOldGenerationSizeMb: 1_024, maxYoungGenerationSizeMb: 12 },
};

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { package: { type: 'string', default: join(import.meta.dirname, '../..') } },
});
const folder = resolve(values.package);
const home = mkdtempSync(join(tmpdir(), 'raftkv-programs-'));
const env = { ...process.env, RAFTKV_HOME: home, XDG_CONFIG_HOME: home, XDG_STATE_HOME: home };

async function raftkv(...args: string[]): Promise<string> {
  const line = [join(folder, 'bin/raftkv-tui.js'), ...args];
  return (await promisify(execFile)(process.execPath, line, { env, timeout: TIMEOUT_MS })).stdout;
}

async function runProgram(name: string, nodePids: readonly number[]): Promise<void> {
  const thread = new Worker(new URL('run-one.ts', import.meta.url), {
    env: { ...env, ...PROGRAMS[name]?.variables },
    resourceLimits: HEAPS[PROGRAMS[name]?.containerMiB ?? 512],
    workerData: { folder, name, nodePids },
  });

  try {
    const [result] = await once(thread, 'message', { signal: AbortSignal.timeout(TIMEOUT_MS) });
    console.log(`${name}: ${result}`);
  } catch (error) {
    console.log(`FAILED ${name}: ${error}`);
    process.exitCode = 1;
  } finally {
    // Some programs leave calls unfinished, and one may have failed while the nodes were frozen.
    await thread.terminate();
    for (const pid of nodePids) process.kill(pid, 'SIGCONT');
  }
}

try {
  await raftkv('start', '3', '--detach', '--quiet');
  await raftkv('fault', 'link', `client:${DISTANT_CLIENT}`, 'all', '--delay', '400ms');
  const { nodes }: { nodes: { pid: number }[] } = JSON.parse(await raftkv('nodes', '--json'));
  const nodePids = nodes.map(({ pid }) => pid);

  const names = positionals.length > 0 ? positionals : Object.keys(PROGRAMS);
  for (const name of names) await runProgram(name, nodePids);
} finally {
  await raftkv('stop');
  rmSync(home, { recursive: true, force: true });
}
