/** The programs that people write first, as docs/client.md prints them, while leaders are killed. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { openLocalCluster } from '../../src/ops/cluster/open-driver.ts';
import { freshHome, leaderOf } from './in-home.ts';

const home = freshHome();
const ROOT = resolve(import.meta.dirname, '../..');
const KILLS = 10;
const NODES = ['n1', 'n2', 'n3'].map(asNodeId);

/** Writes the programs of the page into a folder in which `raftkv-tui` is installed. */
async function writePrograms(): Promise<string> {
  const folder = join(home.path, '.programs');
  await mkdir(join(folder, 'node_modules'), { recursive: true });
  await symlink(ROOT, join(folder, 'node_modules/raftkv-tui'));
  const page = await readFile(join(ROOT, 'docs/client.md'), 'utf8');
  for (const [, name = '', text = ''] of page.matchAll(/```js\n\/\/ (\w+\.mjs)\n(.*?)```/gs)) {
    expect(text.trim().split('\n').length, `lines of ${name}`).toBeLessThan(20);
    await writeFile(join(folder, name), text);
  }
  return folder;
}

it('loses no count, no turn and no configuration when one leader after the other is killed', async () => {
  await home.start({ count: 3 });
  const client = await home.client();
  const folder = await writePrograms();
  const run = (program: string): ChildProcess => {
    const env = { ...process.env, RAFTKV_HOME: home.path, XDG_CONFIG_HOME: join(home.path, '.config') };
    const child = spawn(process.execPath, [join(folder, program)], { env, stdio: ['ignore', 'pipe', 'inherit'] });
    home.atEnd(() => void child.kill('SIGKILL'));
    return child;
  };

  await client.put('config', '0');
  const follower = run('configuration.mjs');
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
  const holders = [run('lock.mjs'), run('lock.mjs')].map((child) => once(child, 'exit'));
  const driver = await openLocalCluster('default', { home: home.path, watch: false });
  home.atEnd(() => driver.close());
  for (let kill = 1; kill <= KILLS; kill += 1) {
    const leader = await leaderOf(client, NODES);
    await driver.act({ type: 'kill', nodes: [leader], forMs: null });
    await client.put('config', String(kill), { deadlineMs: 20_000 });
    await driver.act({ type: 'restart', nodes: [leader] });
  }

  expect(await Promise.all([...counters, ...holders])).toEqual(Array.from({ length: 4 }, () => [0, null]));
  expect((await client.get('visits')).kv?.value).toBe('200');
  expect((await client.get('pages')).kv?.value).toBe('20');
  await last;
  expect(followed).toEqual(Array.from({ length: KILLS + 1 }, (_, value) => String(value)));
});
