/** Nodes that are killed from outside, or that lack something to start again. */
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { clusterFilePaths } from '../../src/hosting/local/folder/directory.ts';
import { findCluster } from '../../src/hosting/local/processes/find-cluster.ts';
import { findNodeProcess } from '../../src/hosting/local/processes/processes.ts';
import { needs } from '../support/programs.ts';
import { testCluster } from './in-home.ts';
import { runCommand } from './run-command.ts';

it('names a node that keeps crashing, and fails a restart that does not succeed', async () => {
  const { home } = await testCluster({ nodes: 1 });
  const { dir, file } = await findCluster({ home });
  const run = (line: string) =>
    runCommand(line.split(' '), { RAFTKV_HOME: home, XDG_CONFIG_HOME: join(home, '.config') });
  for (let crash = 1; crash <= 3; crash += 1) {
    process.kill(
      (await findNodeProcess(dir, 'n1')).pid ?? expect.fail('n1 does not run'),
      'SIGKILL',
    );
    await expect
      .poll(async () => (await findNodeProcess(dir, 'n1')).state, { timeout: 10_000 })
      .toBe('down');
    expect(await run('fault restart n1 --yes')).toMatchObject({ exit: 0 });
  }
  expect((await run('doctor')).out).toContain('n1 keeps restarting: it has ended 3 times');

  await run('fault kill n1 --yes');
  const other = createServer((_, response) => response.end());
  onTestFinished(() => void other.close());
  await once(
    other.listen(Number(new URL(file.nodes[0]?.url ?? '').port), '127.0.0.1'),
    'listening',
  );
  expect(await run('fault restart n1 --yes')).toMatchObject({
    exit: 1,
    err: expect.stringMatching(/n1 cannot start: port \d+ is in use by another program/),
  });

  other.close();
  expect(await run('fault restart n1 --yes')).toMatchObject({ exit: 0 });
  expect((await run('doctor')).out).not.toContain('keeps restarting');
}, 90_000);

async function openCluster(options: Parameters<typeof testCluster>[0]) {
  const { home } = await testCluster(options);
  const { dir } = await findCluster({ home });
  onTestFinished(() => void vi.unstubAllEnvs());
  const run = (line: string) =>
    runCommand(line.split(' '), { RAFTKV_HOME: home, XDG_CONFIG_HOME: join(home, '.config') });
  return { dir, run };
}

it('does not stop a node whose program or configuration is unusable', async () => {
  const { dir, run } = await openCluster({ nodes: 3 });
  await run('transfer n2');
  const before = await findNodeProcess(dir, 'n1');
  const expectRefusals = async (cause: string): Promise<void> => {
    for (const line of ['fault restart n1', 'fault rot n1', 'refill n1', 'member update n1']) {
      const err = expect.stringMatching(`Nothing was changed.*${cause}`);
      expect(await run(`${line} --yes`), line).toMatchObject({ exit: 1, err });
      expect(await findNodeProcess(dir, 'n1'), line).toEqual(before);
    }
  };

  vi.stubEnv('RAFTKV_BUILD_n1', join(dir, 'moved'));
  await expectRefusals('main.js was moved or deleted');
  vi.unstubAllEnvs();
  writeFileSync(clusterFilePaths.config(dir, 'n1'), '{');
  await expectRefusals('node.json');
});

it.each(['undo', 'heal'])(
  'fails %s if the node does not start, and prints the line that starts it',
  async (command) => {
    const { dir, run } = await openCluster({ nodes: 1 });
    const file = clusterFilePaths.config(dir, 'n1');
    const config = readFileSync(file);
    await run('fault kill n1 --yes');
    writeFileSync(file, '{');
    const failed = await run(`fault ${command}`);
    expect(failed).toMatchObject({
      exit: 1,
      out: '',
      err: expect.stringMatching(/n1 cannot start: .*node\.json/),
    });

    expect(await run('fault heal')).toMatchObject({
      exit: 0,
      out: expect.stringMatching(/n1 is down.*fault restart n1/),
    });

    writeFileSync(file, config);
    expect(await run(/with: raftkv-tui (.*)/.exec(failed.err)?.[1] ?? '')).toMatchObject({
      exit: 0,
    });

    expect(await findNodeProcess(dir, 'n1')).toMatchObject({ state: 'up' });
  },
);

it('does not stop a member of etcd while etcd is not on the PATH', needs('etcd'), async () => {
  const { dir, run } = await openCluster({ nodes: 1, engine: 'etcd' });
  vi.stubEnv('PATH', dir);
  expect(await run('fault restart n1 --yes')).toMatchObject({
    exit: 1,
    err: expect.stringMatching(/Nothing was changed.*PATH/),
  });
  await run('fault kill n1 --yes');
  expect(await run('fault heal')).toMatchObject({
    exit: 1,
    err: expect.stringMatching(/PATH.*fault restart n1/s),
  });
});
