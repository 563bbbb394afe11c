/** `use` in a script, at the shell's prompt and in the console, on clusters without sockets. */

import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, it, onTestFinished, vi } from 'vitest';
import { pause } from '../../src/base/wait.ts';
import { runCli } from '../../src/cli/program.ts';
import { KvClient } from '../../src/client/kv-client.ts';
import type { ClusterDriver } from '../../src/cluster/driver.ts';
import { ClusterSession } from '../../src/commands/terminal/cluster-session.ts';
import type { CliIo, GlobalCliOptions } from '../../src/commands/terminal/io.ts';
import type { ClusterSwitcher } from '../../src/console/terminal/options.ts';
import { ShellSession } from '../../src/shell/shell-session.ts';
import { ConsoleBench, has } from '../support/console-bench.ts';
import { FakeDriver } from '../support/fake-driver.ts';
import { FakeStore, fakeBackend } from '../support/fake-kv.ts';
import { fakeClusterStatus } from '../support/fake-picture.ts';
import { FakeInput, FakeOutput } from '../support/screen.ts';

/** Its watches report nothing, and run until they are stopped. */
function createStore(): KvClient {
  const backend = fakeBackend(new FakeStore(), () => {});
  return new KvClient({
    ...backend,
    watch: async function* (_, options) {
      await pause(Number.POSITIVE_INFINITY, options?.signal);
      yield* [];
    },
  });
}

/** The clusters one and two, and `silent`, which cannot be opened. */
function createClusters() {
  const home = mkdtempSync(join(tmpdir(), 'raftkv-use-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  for (const name of ['one', 'silent', 'two']) mkdirSync(join(home, name));

  const stores = new Map<string, KvClient>();
  const kvOf = (name: string): KvClient => stores.getOrInsertComputed(name, createStore);
  const open = new Set<ClusterDriver>();
  const endedFaults: string[] = [];
  const connect = (name: string, isOwner = false): ClusterDriver => {
    const fake = new FakeDriver({ ...fakeClusterStatus(3), name, dir: join(home, name) });
    fake.isOwner = isOwner;
    const driver: ClusterDriver = {
      ...fake,
      kv: kvOf(name),
      status: () => fake.status(),
      ownFaults: { owner: 'console', end: async () => endedFaults.push(name) },
      close: async () => void open.delete(driver),
    };
    open.add(driver);
    return driver;
  };

  const input = new FakeInput();
  const output = new FakeOutput(100, 30);
  const io = {
    out: output,
    err: output,
    input,
    env: { RAFTKV_HOME: home, XDG_CONFIG_HOME: home, XDG_STATE_HOME: home },
    open: async ({ cluster }: GlobalCliOptions) => {
      if (cluster === 'silent') throw new Error('no node answers');
      return connect(cluster);
    },
  } as unknown as CliIo;
  const globals: GlobalCliOptions = {
    ...{ home, cluster: 'one', urls: [], tokenFile: null, caFile: null, clusterFlags: {} },
    ...{ json: false, color: false, quiet: false, yes: false },
  };

  const openSession = (isOwner = false): ClusterSession =>
    new ClusterSession({ io, globals }, connect('one', isOwner), {
      watch: true,
      prepare: async () => {},
    });
  const keysOf = async (name: string): Promise<readonly string[]> =>
    (await kvOf(name).range({})).kvs.map(({ key }) => key);
  return { home, io, input, output, globals, open, endedFaults, openSession, keysOf };
}

async function runScript(text: string, ...flags: readonly string[]) {
  const clusters = createClusters();
  const input = Readable.from([Buffer.from(text)]) as NodeJS.ReadStream;
  const exit = await runCli(['sh', '--cluster', 'one', ...flags], { ...clusters.io, input });
  return { ...clusters, exit };
}

it('switches a script, whose revert then knows no change of the cluster before', async () => {
  const { exit, keysOf, open } = await runScript('put a 1\nuse two\nput b 2\nuse one\nrevert\n');
  expect(exit).not.toBe(0);
  expect([await keysOf('one'), await keysOf('two'), open.size]).toEqual([['a'], ['b'], 0]);
});

it.each(['use silent', 'use tow', 'use', 'use two three', '2 use two', '-w json USE tow'])(
  'stops a script at %s, even with --keep-going',
  async (line) => {
    const { exit, keysOf, output } = await runScript(`${line}\nput a 1\n`, '--keep-going');
    expect(exit).not.toBe(0);
    expect([await keysOf('one'), await keysOf('two')]).toEqual([[], []]);
    await output.until(has('stopped at line 1, because the cluster was not switched'));
  },
);

it('gives what is typed ahead in the shell to the next cluster, or drops it', async () => {
  const { home, io, input, output, globals, openSession, keysOf } = createClusters();
  const session = openSession();
  const ended = new ShellSession(io, globals, session.driver, join(home, 'history'), {
    session,
  }).run();
  input.write('use two\rput a 1\ruse silent\rput b 2\rput c 3\r');
  await output.until(
    has('2 more lines did not run, because the cluster was not switched', 'two n1*>'),
  );
  expect([await keysOf('one'), await keysOf('two')]).toEqual([[], ['a']]);

  input.write('\x04');
  await ended;
  await session.close();
});

async function openConsole({ isOwner = false, canSwitch = true } = {}) {
  const clusters = createClusters();
  const session = clusters.openSession(isOwner);
  const switcher: ClusterSwitcher = {
    use: async (name, signal) => {
      const warnings = await session.use(name, signal);
      return { driver: session.driver, starter: session.starter, warnings, writable: false };
    },
    onLeave: (cleanup) => session.onLeave(cleanup),
  };
  const bench = new ConsoleBench(session.driver, 100, 30, {
    isColonRequired: true,
    clusters: session.clusters,
    ...(canSwitch && { switcher }),
  });
  onTestFinished(async () => {
    bench.clock.forward(2_000);
    bench.input.write('\x03'.repeat(6));
    await bench.ended;
    await session.close();
    expect(clusters.open.size).toBe(0);
  });

  await bench.output.until(has(' one '));
  const type = (keys: string, ...wanted: readonly string[]) =>
    bench.type(keys, has(...wanted), 2_000);
  return { ...clusters, type, bench };
}

it('opens the next cluster read-only and fresh, and runs the lines that follow there', async () => {
  const { type, keysOf, open } = await openConsole();
  await type(':put a 1\r', 'OK');
  expect(await type(':use two\r', 'Using two. Read-only')).not.toContain('put a 1');
  expect(await type(':put', 'two n1> put')).not.toContain('put a 1');

  await type('\x15\x1b[200~use one\nuse two\nwrite on\nput b 2\x1b[201~\rput c 3\r', 'put c 3');
  await vi.waitFor(async () => expect(await keysOf('two')).toEqual(['b', 'c']), 20_000);
  expect([await keysOf('one'), open.size]).toEqual([['a'], 1]);
});

it.each([
  ['typed ahead', '8use silent\rput a 1\rput b 2\r'],
  ['pasted', ':\x1b[200~use silent\nput a 1\x1b[201~\rput b 2\r'],
  ['after a use that is skipped', ':\x1b[200~gte a\nuse two\x1b[201~\rput b 2\r'],
])('drops the lines that are %s if the cluster stays', async (_, keys) => {
  const { type, keysOf } = await openConsole();
  await type(keys, '2 more lines did not run, because the cluster was not switched');
  await type('put later 1\r', 'OK');
  expect([await keysOf('one'), await keysOf('two')]).toEqual([['later'], []]);
});

it('asks before it ends a fault, keeps the nodes that it has started, and asks about them at q', async () => {
  const { type, open, endedFaults } = await openConsole({ isOwner: true });
  await type(':kill n3\r', '1 fault');
  await type(':use two\r', 'one: use two: ends the fault kill n3');
  await type('n', 'Cancelled');
  await type(':use two\r', 'y/N');
  await type('y', 'Using two');
  expect([endedFaults, open.size]).toEqual([['one'], 2]);
  await type('q', '3 nodes of one stop');
});

it('is refused while a command runs', async () => {
  const { type, bench } = await openConsole();
  await type('8watch a\r', 'running');
  await type('use two\r', 'watch is still running');
  await bench.type('\x03', (text) => !text.includes('Ctrl-C stops it'));
});

it('is refused by a console that keeps its cluster', async () => {
  const { type } = await openConsole({ canSwitch: false });
  await type(':use two\r', 'keep their cluster');
});

it('lists the clusters without a name, and completes their names', async () => {
  const { type } = await openConsole();
  await type(':use\r', 'CLUSTERS', 'this console');
  await type('G\r', 'Using two');
  await type(':use o\t', 'use one');
});
