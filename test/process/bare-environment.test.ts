/** The program as a container or a service runs it: with another user, mounted secrets, and no home folder. */
import { execFile, spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { freshHome, testCluster } from './in-home.ts';

const ROOT = resolve(import.meta.dirname, '../..');
const PROGRAM = join(ROOT, 'bin/raftkv-tui.js');
const run = promisify(execFile);
const home = freshHome();

/** A user that the system does not know. */
const AS_STRANGER = ['--map-user=54321', '--map-group=54321'];
const canBeStranger = spawnSync('unshare', [...AS_STRANGER, 'true']).status === 0;

it.runIf(canBeStranger).each(['--version', 'config'])('runs %s without a home folder', async (command) => {
  const { HOME: _, XDG_CACHE_HOME: _cache, XDG_CONFIG_HOME: _config, ...env } = process.env;
  const { stdout, stderr } = await run('unshare', [...AS_STRANGER, process.execPath, PROGRAM, command], { env });
  expect({ hasOutput: stdout !== '', stderr }).toEqual({ hasOutput: true, stderr: '' });
});

it('keeps no compiled code in a folder that other users can write', async () => {
  const cache = join(home.path, '.cache');
  mkdirSync(cache, { recursive: true });
  chmodSync(cache, 0o777);
  await run(process.execPath, [PROGRAM, '--version'], { env: { ...process.env, XDG_CACHE_HOME: cache } });
  expect(readdirSync(cache)).toEqual([]);
});

it('accepts a token file that is a link and open to its group, but not one that all users can read', async () => {
  const cluster = await testCluster({ nodes: 1 });
  const [token, link] = [join(home.path, '.token'), join(home.path, '.link')];
  writeFileSync(token, cluster.token);
  chmodSync(token, 0o440);
  symlinkSync(token, link);
  const put = () => run(process.execPath, [PROGRAM, 'put', 'a', '1', '--url', cluster.endpoints[0] ?? '', '--token-file', link]);
  expect((await put()).stdout).toBe('OK\n');
  chmodSync(token, 0o644);
  await expect(put()).rejects.toThrow(/open to other users\. Fix it with: chmod 600/);
});

it("starts nodes although NODE_OPTIONS names a loader in the user's project", async () => {
  const cwd = join(home.path, '.project');
  mkdirSync(cwd, { recursive: true });
  writeFileSync(join(cwd, 'loader.mjs'), '');
  const env = { ...process.env, NODE_OPTIONS: '--import ./loader.mjs', RAFTKV_HOME: home.path };
  const { stdout } = await run(process.execPath, [PROGRAM, 'start', '1', '--detach'], { cwd, env });
  expect(stdout).toContain('n1 leads');
});
