/** The programs of examples/, while leaders are killed. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, it, onTestFinished } from 'vitest';
import { searchSize } from '../support/search-size.ts';
import { testCluster } from './in-home.ts';

const EXAMPLES = resolve(import.meta.dirname, '../../examples');
const KILLS = searchSize(10, 1);

it('loses no count, no turn and no configuration when one leader after the other is killed', async () => {
  const cluster = await testCluster();
  const client = await cluster.client();
  const run = (program: string): ChildProcess => {
    const env = {
      ...process.env,
      RAFTKV_HOME: cluster.home,
      XDG_CONFIG_HOME: join(cluster.home, '.config'),
    };
    const child = spawn(process.execPath, [join(EXAMPLES, program)], {
      env,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    onTestFinished(() => void child.kill('SIGKILL'));
    return child;
  };

  await client.put('config', '0');
  const follower = run('config-watcher.mjs');
  const followed: string[] = [];
  const lines = createInterface({ input: follower.stdout ?? expect.fail('it has no output') });
  const last = new Promise<void>((done) => {
    lines.on('line', (line) => {
      followed.push(line);
      if (line === String(KILLS)) done();
    });
  });
  await once(lines, 'line');

  const counters = [run('counter.mjs'), run('counter.mjs')].map((child) => once(child, 'exit'));
  const holders = [run('fenced-job.mjs'), run('fenced-job.mjs')].map((child) =>
    once(child, 'exit'),
  );
  for (let kill = 1; kill <= KILLS; kill += 1) {
    await cluster.fault('kill leader');
    await client.put('config', String(kill), { deadlineMs: 20_000 });
    await cluster.heal();
  }

  expect(await Promise.all([...counters, ...holders])).toEqual(
    Array.from({ length: 4 }, () => [0, null]),
  );
  expect((await client.get('visits')).kv?.value).toBe('200');
  expect((await client.get('pages')).kv?.value).toBe('20');
  await last;
  expect(followed).toEqual(Array.from({ length: KILLS + 1 }, (_, value) => String(value)));
});
