/**
 * `node test/programs/run.ts [--package FOLDER] [NAME…]` runs plain programs with the built client,
 * on three real nodes and on the heaps that Node has in small containers. With the folder of a
 * release, it shows what that release completes.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { DISTANT_CLIENT, PROGRAMS } from './programs.ts';

/** A bound for what hangs, not for what is slow. */
const TIMEOUT_MS = 180_000;
const HEAP_FLAGS = {
  512: ['--max-old-space-size=256', '--max-semi-space-size=1'],
  2048: ['--max-old-space-size=1024', '--max-semi-space-size=4'],
};

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { package: { type: 'string', default: join(import.meta.dirname, '../..') } },
});
const folder = resolve(values.package);
const home = mkdtempSync(join(tmpdir(), 'raftkv-programs-'));
const env = { ...process.env, RAFTKV_HOME: home, XDG_CONFIG_HOME: home, XDG_STATE_HOME: home };

async function node(...args: string[]): Promise<string> {
  const options = { env, timeout: TIMEOUT_MS };
  return (await promisify(execFile)(process.execPath, args, options)).stdout.trim();
}

const raftkv = (...args: string[]) => node(join(folder, 'bin/raftkv-tui.js'), ...args);

async function runProgram(name: string, nodePids: readonly string[]): Promise<void> {
  const flags = HEAP_FLAGS[PROGRAMS[name]?.containerMiB ?? 512];
  const script = join(import.meta.dirname, 'run-one.ts');
  try {
    console.log(`${name}: ${await node(...flags, script, folder, name, ...nodePids)}`);
  } catch (error) {
    const { killed, stderr } = error as { killed: boolean; stderr: string };
    const cause = /^(\w*Error\b|FATAL ERROR).*/m.exec(stderr)?.[0] ?? stderr;
    console.log(`FAILED ${name}: ${killed ? 'it did not end' : cause}`);
    process.exitCode = 1;

    for (const pid of nodePids) process.kill(Number(pid), 'SIGCONT');
  }
}

try {
  await raftkv('start', '3', '--detach', '--quiet');
  await raftkv('fault', 'link', `client:${DISTANT_CLIENT}`, 'all', '--delay', '400ms');
  const { nodes }: { nodes: { pid: number }[] } = JSON.parse(await raftkv('nodes', '--json'));
  const nodePids = nodes.map(({ pid }) => String(pid));

  const names = positionals.length > 0 ? positionals : Object.keys(PROGRAMS);
  for (const name of names) await runProgram(name, nodePids);
} finally {
  await raftkv('stop');
  rmSync(home, { recursive: true, force: true });
}
