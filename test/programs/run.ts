/**
 * `node test/programs/run.ts [NAME…]` runs plain programs with the built client, on three real nodes
 * and on the heaps that Node has in containers.
 */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { Worker } from 'node:worker_threads';
import { DELAYS_MS, PROGRAMS } from './programs.ts';

/** A bound for what hangs, not for what is slow. */
const TIMEOUT_MS = 180_000;
/** Node's default for the young generation is 3/64 of the old one, up to this size. */
const MAX_YOUNG_MIB = 96;

const { positionals } = parseArgs({ allowPositionals: true });
const folder = join(import.meta.dirname, '../..');
const home = mkdtempSync(join(tmpdir(), 'raftkv-programs-'));
const env = { ...process.env, RAFTKV_HOME: home, XDG_CONFIG_HOME: home, XDG_STATE_HOME: home };

async function raftkv(...args: string[]): Promise<string> {
  const line = [join(folder, 'bin/raftkv-tui.js'), ...args];
  return (await promisify(execFile)(process.execPath, line, { env, timeout: TIMEOUT_MS })).stdout;
}

async function runProgram(name: string, nodePids: readonly number[]): Promise<void> {
  const heapMiB = PROGRAMS[name]?.heapMiB ?? 256;
  const thread = new Worker(new URL('run-one.ts', import.meta.url), {
    env,
    resourceLimits: {
      maxOldGenerationSizeMb: heapMiB,
      maxYoungGenerationSizeMb: Math.min(MAX_YOUNG_MIB, (3 * heapMiB) / 64),
    },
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
  for (const [name, ms] of Object.entries(DELAYS_MS)) {
    await raftkv('fault', 'link', `client:${name}`, 'all', '--delay', `${ms}ms`);
  }

  const { nodes }: { nodes: { pid: number }[] } = JSON.parse(await raftkv('nodes', '--json'));
  const nodePids = nodes.map(({ pid }) => pid);

  const names = positionals.length > 0 ? positionals : Object.keys(PROGRAMS);
  for (const name of names) await runProgram(name, nodePids);
} finally {
  await raftkv('stop');
  rmSync(home, { recursive: true, force: true });
}
