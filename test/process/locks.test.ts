/**
 * Locks and values of any bytes as people use them: in pipes, around programs, and with owners that
 * are killed.
 */

import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { RaftKvClient } from '../../src/cli/client-library.ts';
import { inspectOsProcess, trySignal } from '../../src/hosting/system/process-table.ts';
import { EtcdNodes, tokenOf } from '../store/net/etcd-api/nodes.ts';
import { PtyScreen } from '../support/pty-screen.ts';
import { EmbeddedCluster } from './embedded-cluster.ts';
import { runCommand } from './run-command.ts';

const PROGRAM = resolve(import.meta.dirname, '../../bin/raftkv-tui.js');

let cluster: EmbeddedCluster;
let kv: RaftKvClient;
beforeAll(async () => {
  cluster = await EmbeddedCluster.start({ nodes: 1 });
  kv = await cluster.client();
  // Opens the connection that all tests share.
  await kv.get('jobs');
});
afterAll(() => cluster.close());

const environment = () => ({
  RAFTKV_HOME: cluster.home,
  XDG_CONFIG_HOME: join(cluster.home, '.config'),
});

function launch(...args: readonly string[]): ChildProcessWithoutNullStreams {
  const env = { ...process.env, ...environment() };
  const child = spawn(process.execPath, [PROGRAM, ...args], { env, cwd: cluster.home });
  onTestFinished(() => void child.kill('SIGKILL'));
  return child;
}

async function run(
  args: readonly string[],
  input: Uint8Array | string = '',
): Promise<{ exit: number; out: Buffer }> {
  const child = launch(...args);
  child.stdin.end(input);
  const ended = once(child, 'close');
  const out = await buffer(child.stdout);
  const [exit] = await ended;
  return { exit: Number(exit), out };
}

/** For commands that need no pipe or signal of their own. */
const exitOf = async (...args: readonly string[]): Promise<number> =>
  (await runCommand(args, environment())).exit;

describe('the program', () => {
  it('gives back every byte of a file that was put through a pipe', async () => {
    const file = Buffer.from(Array.from({ length: 100_000 }, (_, i) => (i * 7 + (i >> 8)) & 0xff));
    expect((await run(['put', 'file', '-'], file)).exit).toBe(0);
    const { exit, out } = await run(['get', 'file']);
    expect([exit, Buffer.compare(out, file)]).toEqual([0, 0]);
  });

  it('hands a lock on when its owner is killed, with a greater token', async () => {
    const tokenFile = join(cluster.home, 'token');
    const job = ['sh', '-c', 'echo $RAFTKV_LOCK_TOKEN >"$0"; exit 7', tokenFile];
    const owner = launch('lock', 'jobs', '--ttl', '2s');
    const [held = ''] = await once(owner.stdout, 'data');
    const [key, token] = String(held).trim().split('\t');
    expect(key).toMatch(/^jobs\/[0-9a-f]+$/);
    expect(await exitOf('lock', 'jobs', '--deadline', '300ms', '--', ...job)).toBe(4);
    owner.kill('SIGKILL');
    expect(await exitOf('lock', 'jobs', '--', ...job)).toBe(7);
    expect(Number(readFileSync(tokenFile, 'utf8'))).toBeGreaterThan(Number(token));
  });
});

describe('with --deadline, while no node runs', () => {
  it.each([
    ['lock', 'job'],
    ['claim', 'job', 'value'],
  ])('%s waits for the cluster', async (...words) => {
    await using nodes = await new EtcdNodes().start(1);
    const command = [
      ...words,
      '--url',
      nodes.urlOf(0),
      '--token-file',
      join(nodes.folder, 'client.token'),
    ];

    nodes.write('wrong.token', tokenOf('wrong'));
    expect(
      await exitOf(
        ...command.with(-1, join(nodes.folder, 'wrong.token')),
        '--deadline',
        '1h',
        '--',
        'true',
      ),
    ).toBe(1);

    await nodes.stopNode(0);
    expect(await exitOf(...command, '--', 'true')).toBe(1);
    expect(await exitOf(...command, '--deadline', '100ms', '--', 'true')).toBe(1);
    const waiter = launch(...command, '--deadline', '1m', '--', 'sh', '-c', 'exit 7');
    const closed = once(waiter, 'close');
    expect(String(await once(waiter.stderr, 'data'))).toContain('Waiting');
    await nodes.startNode(0);
    expect((await closed)[0]).toBe(7);
  });

  it('lock waits for a local cluster too', async () => {
    const flags = ['--cluster', 'stopped'];
    onTestFinished(async () => void (await run(['stop', ...flags])));
    await run(['start', '1', '--detach', ...flags]);
    await run(['stop', ...flags]);
    expect(await exitOf('lock', 'job', ...flags, '--deadline', '100ms', '--', 'true')).toBe(4);
    const waiter = launch('lock', 'job', ...flags, '--deadline', '1m', '--', 'sh', '-c', 'exit 7');
    const closed = once(waiter, 'close');
    expect(String(await once(waiter.stderr, 'data'))).toContain('Waiting');
    await run(['start', '--detach', ...flags]);
    expect((await closed)[0]).toBe(7);
  });
});

describe.runIf(process.platform === 'linux')('a command under a lock', () => {
  const WORKER = "sh -c 'echo $$; exec sleep 60'";
  const isRunning = async (pid: number): Promise<boolean> =>
    (await inspectOsProcess(pid))?.state === 'running';

  async function startJob(script: string, ...flags: readonly string[]) {
    const holder = launch('lock', 'tree', '--ttl', '1h', ...flags, '--', 'sh', '-c', script);
    const exited = once(holder, 'exit');
    const worker = Number(await once(createInterface(holder.stdout), 'line'));
    onTestFinished(async () => void ((await isRunning(worker)) && trySignal(worker, 'SIGKILL')));
    return { holder, worker, exited };
  }

  it.each([
    ['SIGTERM', 'a child', `${WORKER}; true`],
    ['SIGQUIT', 'a background job, which ignores it', `${WORKER} & wait`],
    ['SIGUSR2', 'an orphan in another session', `(setsid ${WORKER} &); sleep 60`],
    ['SIGHUP', 'a child without environment', `env -i ${WORKER}; true`],
  ] as const)(
    'has ended after %s, with %s, when the next holder begins',
    async (signal, _, script) => {
      const { holder, worker, exited } = await startJob(script);
      holder.kill(signal);
      await using _next = await kv.lock('tree');
      expect(await isRunning(worker)).toBe(false);
      await exited;
    },
  );

  it('is killed when the lock is lost, although it ignores SIGTERM', async () => {
    const { worker, exited } = await startJob(`trap '' TERM; ${WORKER}; true`);
    await kv.deleteRange({ prefix: 'tree/' });
    expect(await exited).toEqual([4, null]);
    expect(await isRunning(worker)).toBe(false);
  });

  it('holds the lock for its background jobs', async () => {
    const { holder, worker, exited } = await startJob(`${WORKER} & exit 7`);
    expect(String(await once(holder.stderr, 'data'))).toMatch(
      new RegExp(`pid ${worker}  (sh|sleep)\n.*--leave-background`),
    );
    const mark = join(cluster.home, 'ran');
    expect(
      await runCommand(['lock', 'tree', '--try', '--', 'touch', mark], environment()),
    ).toMatchObject({ exit: 4, out: '' });
    expect(existsSync(mark)).toBe(false);
    process.kill(worker);
    expect(await exited).toEqual([7, null]);
  });

  it('leaves its background jobs running with --leave-background, and frees the lock', async () => {
    const { worker, exited } = await startJob(`${WORKER} & exit 7`, '--leave-background');
    expect(await exited).toEqual([7, null]);
    expect(await isRunning(worker)).toBe(true);
    expect(await exitOf('lock', 'tree', '--try', '--', 'true')).toBe(0);
  });

  it('ends its background jobs when the lock is lost, also with --leave-background', async () => {
    const { worker, exited } = await startJob(`${WORKER} & wait`, '--leave-background');
    await kv.deleteRange({ prefix: 'tree/' });
    expect(await exited).toEqual([4, null]);
    expect(await isRunning(worker)).toBe(false);
  });

  it('may leave a daemon behind', async () => {
    const { worker, exited } = await startJob(`setsid ${WORKER} &`);
    expect(await exited).toEqual([0, null]);
    expect(await isRunning(worker)).toBe(true);
  });

  it('releases the lock when it cannot start', async () => {
    expect(await exitOf('lock', 'tree', '--ttl', '1h', '--', join(cluster.home, 'missing'))).toBe(
      2,
    );
    expect((await kv.range({ prefix: 'tree/' })).kvs).toEqual([]);
  });

  it('keeps its terminal, and may survive Ctrl-C', async () => {
    const script =
      'trap "echo caught" INT; echo ready; until read word </dev/tty; do :; done; exit $word';
    const screen = new PtyScreen(['lock', 'tree', '--', 'sh', '-c', script], cluster.home);
    onTestFinished(() => screen.close());
    await screen.until((text) => text.includes('ready'));
    await screen.press('\x03', (text) => text.includes('^C'));
    await screen.press('9\r', (text) => text.includes('caught'));
    expect(await screen.exited).toBe(9);
  });
});
