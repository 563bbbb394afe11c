/**
 * The program as a container or a service runs it: with another user, mounted secrets, and no home
 * folder.
 */

import { execFile, spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import {
  chmodSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { asRevision, asWallClockTime } from '../../src/base/brand.ts';
import { createTestHome } from '../../src/cli/testing/test-home.ts';
import { findCluster } from '../../src/hosting/local/processes/find-cluster.ts';
import { BackupEncoder } from '../../src/store/storage/snapshots/backup-format.ts';
import { needsRoot } from '../support/programs.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { runCommand } from './run-command.ts';

const ROOT = resolve(import.meta.dirname, '../..');
const PROGRAM = join(ROOT, 'bin/raftkv-tui.js');
const run = promisify(execFile);

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'raftkv-bare-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** A user that the system does not know. */
const AS_STRANGER = ['--map-user=54321', '--map-group=54321'];
const canBeStranger = spawnSync('unshare', [...AS_STRANGER, 'true']).status === 0;

it.each(['--version', 'config'])(
  'runs %s without a home folder',
  needsRoot(['unshare'], canBeStranger),
  async (command) => {
    const { HOME: _, XDG_CACHE_HOME: _cache, XDG_CONFIG_HOME: _config, ...env } = process.env;
    const { stdout, stderr } = await run(
      'unshare',
      [...AS_STRANGER, process.execPath, PROGRAM, command],
      { env },
    );
    expect({ hasOutput: stdout !== '', stderr }).toEqual({ hasOutput: true, stderr: '' });
  },
);

const AS_FIRST_PROCESS = ['--map-root-user', '--pid', '--kill-child'];
const canBeFirst = spawnSync('unshare', [...AS_FIRST_PROCESS, 'true']).status === 0;

it.for([
  ['SIGINT', 130],
  ['SIGTERM', 143],
  ['SIGHUP', 129],
] as const)(
  'ends a restore at %s as the first process of a container',
  needsRoot(['unshare'], canBeFirst),
  async ([signal, code]) => {
    const home = temporaryFolder();
    const words = [...AS_FIRST_PROCESS, process.execPath, PROGRAM, 'restore', '-', '--home', home];
    const parent = spawn('unshare', words, {
      detached: true,
      stdio: ['pipe', 'ignore', 'inherit'],
    });

    onTestFinished(() => void parent.kill('SIGKILL'));
    const exited = once(parent, 'exit');
    const revision = asRevision(1);
    const encoder = new BackupEncoder(revision, asWallClockTime(1));
    const kv = {
      key: 'k',
      value: randomBytes(400_000).toString('hex'),
      createRevision: revision,
      modRevision: revision,
      version: 1,
    };

    // This does not fit into the pipe, so the write ends only when the command reads.
    await new Promise((resolve) =>
      parent.stdin.write(Buffer.concat([encoder.begin(), encoder.add([kv])]), resolve),
    );

    const children = readFileSync(`/proc/${parent.pid}/task/${parent.pid}/children`, 'utf8');
    process.kill(Number.parseInt(children, 10), signal);
    expect(await exited).toEqual([code, null]);
  },
);

it('keeps no compiled code in a folder that other users can write', async () => {
  const cache = temporaryFolder();
  chmodSync(cache, 0o777);
  await run(process.execPath, [PROGRAM, '--version'], {
    env: { ...process.env, XDG_CACHE_HOME: cache },
  });
  expect(readdirSync(cache)).toEqual([]);
});

it('accepts a token file that is a link and open to its group, but not one that all users can read', async () => {
  const cluster = await embeddedCluster({ nodes: 1 });
  const url = (await findCluster({ home: cluster.home })).file.nodes[0]?.url ?? '';
  const folder = temporaryFolder();
  const token = join(folder, 'token');
  const link = join(folder, 'link');
  writeFileSync(token, cluster.token);
  chmodSync(token, 0o440);
  symlinkSync(token, link);
  const put = () => runCommand(['put', 'a', '1', '--url', url, '--token-file', link], {});
  expect(await put()).toMatchObject({ exit: 0, out: 'OK\n' });
  chmodSync(token, 0o644);
  const refused = await put();
  expect(refused.exit).not.toBe(0);
  expect(refused.err).toMatch(/open to other users\. Fix it with: chmod 600/);
});

it("starts nodes although NODE_OPTIONS names a loader in the user's project", async () => {
  const home = await createTestHome();
  onTestFinished(home.remove);
  const cwd = temporaryFolder();
  writeFileSync(join(cwd, 'loader.mjs'), '');
  const env = { ...process.env, NODE_OPTIONS: '--import ./loader.mjs', RAFTKV_HOME: home.path };
  const { stdout } = await run(process.execPath, [PROGRAM, 'start', '1', '--detach'], { cwd, env });
  expect(stdout).toContain('n1 leads');
});
