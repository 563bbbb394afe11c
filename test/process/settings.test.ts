/** Flags and settings that do not take effect say so, and the lines that they advise work. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { cli } from '../cli/fake-io.ts';
import { ROOT } from '../docs/pages.ts';
import { needsBuild } from '../support/needs-build.ts';
import { embeddedCluster } from './embedded-cluster.ts';

needsBuild();

async function setUp() {
  const cluster = await embeddedCluster({ nodes: 1 });
  const env = { RAFTKV_HOME: cluster.home, XDG_CONFIG_HOME: cluster.home };
  return { cluster, run: (line: string) => cli(line.split(' '), { env, opensRealClusters: true }) };
}

it('refuses the flags that an existing cluster would ignore, but not those whose values hold', async () => {
  const { run } = await setUp();
  expect(
    await run('start --detach --quiet --history 50000 --snapshot-entries 100000'),
  ).toMatchObject({ exit: 0, err: '' });

  const { exit, err } = await run(
    'start --detach --quiet --quota 1KiB --operation-log --cluster default',
  );

  expect([exit, err]).toEqual([
    2,
    expect.stringContaining('leave out --quota and --operation-log'),
  ]);

  expect(err).toContain(
    ': raftkv-tui start 1 --detach --quiet --quota 1KiB --operation-log --cluster default-2\n',
  );

  expect((await run('start --detach --quiet --theme dark')).err).toBe(
    'warning: --theme has no effect together with --detach. This line does the same: raftkv-tui start --detach --quiet\n',
  );
});

it('fails ping and endpoint health on a stopped cluster, and nothing else', async () => {
  const { cluster, run } = await setUp();
  expect((await run('ping')).exit).toBe(0);
  await cluster.stop();
  await run('stop');
  const status = await run('status');
  for (const line of ['ping', 'endpoint health']) {
    expect(await run(line)).toEqual({ ...status, exit: 4 });
  }
  for (const line of ['status', 'info', 'endpoint status']) expect((await run(line)).exit).toBe(0);
  expect((await run('sh -c ping')).exit).toBe(4);
});

it('warns of a slow heartbeat in init and sync, until the advice is followed', async () => {
  const { cluster, run } = await setUp();
  const dir = join(cluster.home, '.prod');
  const nodes = [1, 2, 3].map((number) => `--node n${number}=127.0.0.1:700${number}`).join(' ');
  const { err } = await run(`init ${nodes} --out ${dir} --heartbeat-ms 1000`);
  const [, electionMs, sync = ''] =
    /^warning: heartbeatMs 1000 .*"electionMs": (\d+).*raftkv-tui (.*)/.exec(err) ?? [];
  expect(await run(sync)).toMatchObject({ exit: 0, err });
  const access = JSON.parse(readFileSync(join(dir, 'access.json'), 'utf8'));
  access.settings.electionMs = Number(electionMs);
  writeFileSync(join(dir, 'access.json'), JSON.stringify(access));
  expect(await run(sync)).toMatchObject({ exit: 0, err: '' });
  expect(JSON.parse(readFileSync(join(dir, 'n1/node.json'), 'utf8'))).toMatchObject({
    electionMs: 10_000,
  });
});

it('fails the example that watches a configuration when a restore ends its mirror', async () => {
  const { cluster, run } = await setUp();
  const backup = join(cluster.home, '.good.backup');
  await run(`backup ${backup}`);
  const env = { ...process.env, RAFTKV_HOME: cluster.home, XDG_CONFIG_HOME: cluster.home };
  const watcher = spawn(process.execPath, [join(ROOT, 'examples/config-watcher.mjs')], {
    env,
    stdio: ['ignore', 'pipe', 'ignore'],
  });

  onTestFinished(() => void watcher.kill('SIGKILL'));
  const exited = once(watcher, 'exit');
  await once(watcher.stdout, 'data');
  await cluster.stop();
  expect(await run(`restore ${backup} 1 --yes`)).toMatchObject({ exit: 0 });
  onTestFinished(async () => void (await run('stop')));
  expect(await run('start --detach')).toMatchObject({ exit: 0 });
  expect(await exited).toEqual([1, null]);
});
