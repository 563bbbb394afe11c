/** A node that is killed from outside, and whose port another program takes. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { findCluster } from '../../src/ops/cluster/files/find-cluster.ts';
import { findNodeProcess } from '../../src/ops/cluster/processes/processes.ts';
import { testCluster } from './in-home.ts';
import { runCommand } from './run-command.ts';

it('names a node that keeps crashing, and fails a restart that does not succeed', async () => {
  const { home } = await testCluster({ nodes: 1 });
  const { dir, file } = await findCluster({ home });
  const run = (line: string) => runCommand(line.split(' '), { RAFTKV_HOME: home, XDG_CONFIG_HOME: join(home, '.config') });
  for (let crash = 1; crash <= 3; crash += 1) {
    process.kill((await findNodeProcess(dir, 'n1')).pid ?? expect.fail('n1 does not run'), 'SIGKILL');
    await expect.poll(async () => (await findNodeProcess(dir, 'n1')).state, { timeout: 10_000 }).toBe('down');
    expect(await run('fault restart n1 --yes')).toMatchObject({ exit: 0 });
  }
  expect((await run('doctor')).out).toContain('n1 keeps restarting: it has ended 3 times');

  await run('fault kill n1 --yes');
  const other = createServer((_, response) => response.end());
  onTestFinished(() => void other.close());
  await once(other.listen(Number(new URL(file.nodes[0]?.url ?? '').port), '127.0.0.1'), 'listening');
  expect(await run('fault restart n1 --yes')).toMatchObject({
    exit: 1,
    err: expect.stringMatching(/n1 cannot start: .*EADDRINUSE/),
  });

  other.close();
  expect(await run('fault restart n1 --yes')).toMatchObject({ exit: 0 });
  expect((await run('doctor')).out).not.toContain('keeps restarting');
}, 90_000);
