import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { commandLineOf, listProcesses } from '../../src/hosting/system/process-table.ts';
import { needsBuild } from '../support/needs-build.ts';
import { testCluster, until } from './in-home.ts';
import { runCommand } from './run-command.ts';

needsBuild();

const LIBRARY = new URL('../../dist/testing.js', import.meta.url).href;

async function processesOf(home: string): Promise<readonly string[]> {
  const lines = await Promise.all((await listProcesses()).map(({ pid }) => commandLineOf(pid)));
  return lines.filter((line) => line.includes(home));
}

it('breaks, heals and removes one cluster beside another', async () => {
  const [cluster, other] = await Promise.all([testCluster(), testCluster({ nodes: 1 })]);
  const kv = await cluster.client({ defaultDeadlineMs: 20_000 });
  await kv.put('k', 'v');
  const leader = await cluster.leader();
  await cluster.fault(`kill ${leader}`);
  expect(await cluster.leader()).not.toBe(leader);
  await expect(cluster.fault('kil n1')).rejects.toThrow(/exit code 2.*kill/s);
  await cluster.heal();
  expect((await kv.get('k', { consistency: 'stale', node: asNodeId(leader) })).kv?.value).toBe('v');
  expect((await cluster.run('get k')).text).toContain('v');
  expect(cluster.attachCommand).toContain(cluster.home);
  expect((await runCommand(['get', 'k'], { RAFTKV_HOME: cluster.home })).out).toBe('v');
  await cluster.close();
  expect(existsSync(cluster.home)).toBe(false);
  await expect(kv.get('k')).rejects.toThrow('closed');
  await expect(cluster.heal()).rejects.toThrow('closed');
  expect((await (await other.client()).get('k')).kv).toBeNull();
});

// After a short fault, all nodes still name the leader, although it may be about to step down.
it('is healed only once the leader has heard from its followers again', async () => {
  const cluster = await testCluster({ nodes: 2, heartbeatMs: 500, electionMs: 5_000 });
  const kv = await cluster.client();
  const leader = asNodeId(await cluster.leader());
  const silenceMs = async () =>
    (await kv.status(leader)).peers?.[0]?.heardAgoMs ?? expect.fail('The leader has no follower.');
  await cluster.fault(`isolate ${leader}`);
  await until(async () => (await silenceMs()) > 550);
  const healedAt = performance.now();
  await cluster.heal();
  expect(await silenceMs()).toBeLessThan(performance.now() - healedAt);
});

it('stops and starts under an open client, with its data', async () => {
  const cluster = await testCluster({ nodes: 1 });
  const kv = await cluster.client();
  await kv.put('k', 'v');
  await expect(Reflect.apply(cluster.stop, cluster, ['n1'])).rejects.toThrow("fault('kill n1')");
  await expect(Reflect.apply(cluster.fault, cluster, ['kill', 'n1'])).rejects.toThrow(
    'too many arguments',
  );

  await cluster.stop();
  await expect(kv.get('k', { deadlineMs: 100 })).rejects.toMatchObject({ kind: 'NO_QUORUM' });
  await cluster.start();
  expect((await kv.get('k')).kv?.value).toBe('v');
  await expect(cluster.fault('power-loss n1')).rejects.toThrow('does not work on this cluster');
});

it('refuses an option that it would drop', async () => {
  const options = { nodes: 1, count: 5 };
  await expect(testCluster(options)).rejects.toThrow("no field 'count'");
});

it('leaves no process and no file when the test runner is killed', async () => {
  const script = `
    const cluster = await (await import('${LIBRARY}')).startCluster({ nodes: 1 });
    await cluster.fault('pause n1 --for 10m');
    console.log(cluster.home);
    process.stdin.resume();`;

  const runner = spawn(process.execPath, ['--input-type=module', '-e', script], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });

  onTestFinished(() => void runner.kill('SIGKILL'));
  const [home] = await once(createInterface(runner.stdout), 'line');
  expect(await processesOf(home)).toContainEqual(expect.stringContaining('node --config'));
  runner.kill('SIGKILL');
  await until(async () => ((await processesOf(home)).length === 0 ? true : null), 100);
  expect(existsSync(home)).toBe(false);
});

it('starts nodes whatever the loaders, the debugger and the working directory of the test are', async () => {
  const script = `
    import { mkdtempSync, rmdirSync } from 'node:fs';
    import { tmpdir } from 'node:os';
    import { startCluster } from '${LIBRARY}';
    process.env.NODE_OPTIONS = '--import ./no-such-loader.js --inspect-brk=127.0.0.1:0';
    process.chdir(mkdtempSync(tmpdir() + '/raftkv-gone-'));
    rmdirSync(process.cwd());
    const cluster = await startCluster({ nodes: 1 });
    await cluster.fault('pause n1 --for 1s');
    console.log((await (await cluster.client()).put('k', 'v', { deadlineMs: 30_000 })).revision);
    await cluster.close();`;

  expect(
    (await promisify(execFile)(process.execPath, ['--input-type=module', '-e', script])).stdout,
  ).toBe('1\n');
});

it('refuses to start while process.nextTick is fake, instead of hanging', async () => {
  // vitest does not fake it in a child process, so this only adds the mark of fake timers.
  Object.assign(process.nextTick, { clock: {} });
  const starting = testCluster();
  Reflect.deleteProperty(process.nextTick, 'clock');
  await expect(starting).rejects.toThrow('toFake');
});
