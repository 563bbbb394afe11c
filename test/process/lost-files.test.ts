/** What commands do and advise when files of a running local cluster are deleted. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { HAS_PROC } from '../../src/base/platform.ts';
import { findNodeProcess } from '../../src/hosting/local/processes/processes.ts';
import { inspectOsProcess, trySignal } from '../../src/hosting/system/process-table.ts';
import { needs } from '../support/programs.ts';
import { freshHome, until } from './in-home.ts';
import { type CommandRun, runCommand } from './run-command.ts';

const home = freshHome();
const at = (path = ''): string => join(home.path, 'default', path);
const remove = (path = ''): Promise<void> => rm(at(path), { recursive: true, maxRetries: 5 });
const run = (line: string): Promise<CommandRun> =>
  runCommand(line.split(' '), { RAFTKV_HOME: home.path });
const isRunning = async (pid = 0): Promise<boolean> =>
  ((await inspectOsProcess(pid))?.state ?? 'ended') !== 'ended';
const refusal = (text: string): object => ({ exit: 1, err: expect.stringContaining(text) });

/** Resolves with the ids of the processes. */
async function start(count: number, flags = ''): Promise<readonly number[]> {
  expect(await run(`start ${count} --detach${flags}`)).toMatchObject({ exit: 0 });
  const found = await Promise.all(
    Array.from({ length: count }, (_, index) => findNodeProcess(at(), `n${index + 1}`)),
  );
  const pids = found.map(({ pid }) => pid ?? expect.fail('A node has no process.'));
  for (const pid of pids) {
    home.atEnd(async () => void ((await isRunning(pid)) && trySignal(pid, 'SIGKILL')));
  }
  return pids;
}

describe.runIf(HAS_PROC)('a node whose folder was deleted', () => {
  it('survives a refused restart, and is refilled as advised', async () => {
    const [, old] = await start(3);
    await remove('n2');
    expect(await run('fault restart n2')).toMatchObject(refusal('refill n2 --yes'));
    expect(await isRunning(old)).toBe(true);
    await until(async () => (await run('start --detach')).out.includes('2 of 3 nodes serve'));
    const { out } = await run('doctor');
    expect(out).toContain('refill n2 --yes');
    expect(out).not.toMatch(/Another program|correct that file/);
    expect(await run('refill n2 --yes')).toMatchObject({ exit: 0 });
    expect(await isRunning(old)).toBe(false);
    expect(await findNodeProcess(at(), 'n2')).toMatchObject({ state: 'up' });
  });

  it('is stopped only through its own cluster, and no other process in that folder is', async () => {
    const [pid] = await start(1);
    const shell = spawn('sleep', ['90'], { cwd: at('n1') });
    const exited = once(shell, 'exit');
    home.atEnd(async () => void (shell.kill() && (await exited)));
    await remove('n1');
    await cp(at(), join(home.path, 'copy'), {
      recursive: true,
      filter: (path) => !path.includes('lock'),
    });

    expect((await run('stop --cluster copy')).out).toContain('no node of copy was running');
    expect(await run('rm --yes')).toMatchObject(refusal('still has running nodes: n1'));
    expect((await run('stop')).out).toContain('stopped n1');
    await until(async () => !(await isRunning(pid)));
    expect(await isRunning(shell.pid)).toBe(true);
  });
});

it('start names a node that has halted', async () => {
  await start(3);
  await remove('n1/data');
  await until(async () => (await run('status')).out.includes('Data files of n1'));
  expect((await run('start --detach')).out).toMatch(
    /2 of 3 nodes serve.*\n {2}n1 .*does not serve.*doctor/,
  );
});

it('a restart writes a missing node.json again, as doctor says', async () => {
  await start(1);
  await remove('n1/node.json');
  expect((await run('doctor')).out).toContain('fault restart n1');
  expect(await run('fault restart n1')).toMatchObject({ exit: 0 });
});

describe('etcd', needs('etcd'), () => {
  it('does not claim to have started a member without its data, and advises its removal', async () => {
    await start(3, ' --engine etcd');
    // The peers know a member once it has published its address, which it does before it serves.
    await until(async () => (await run('doctor')).exit === 0);
    await remove('n1/data');
    expect(await run('fault restart n1')).toMatchObject(refusal('member remove n1'));
    expect((await run('start --detach')).out).toContain('2 of 3 nodes serve');
    const { out } = await run('doctor');
    expect(out).toContain('member remove n1');
    expect(out).not.toContain('restart');
    await remove('n1');
    expect(await run('member remove n1 --yes')).toMatchObject({ exit: 0 });
  });

  it('ends the members of a deleted cluster, but not those of its successor', async () => {
    const [old] = await start(1, ' --engine etcd');
    await remove();
    const [successor] = await start(1, ' --engine etcd');
    await expect.poll(() => isRunning(old), { timeout: 10_000 }).toBe(false);
    expect(await isRunning(successor)).toBe(true);
  });
});
