/**
 * `node test/tour/tour.ts [PACKAGE]` takes a local cluster of the built package through its whole
 * life. It needs nothing but Node, so it also runs on Windows and under Wine.
 */
import assert from 'node:assert/strict';
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import { poll } from '../../src/base/wait.ts';
import type * as Library from '../../src/cli/client-library.ts';

const PACKAGE = resolve(process.argv[2] ?? join(import.meta.dirname, '../..'));
/** A bound for what hangs, not for what is slow. */
const TIMEOUT_MS = 120_000;
const WRITES_PER_FAULT = 20;

const { RaftKvClient }: typeof Library = await import(
  pathToFileURL(join(PACKAGE, 'dist/client.js')).href
);
const root = mkdtempSync(join(tmpdir(), 'raftkv-tour-'));
const home = join(root, '我的 clusters');
const dir = join(home, 'default');
const env = {
  ...process.env,
  RAFTKV_HOME: home,
  XDG_CONFIG_HOME: root,
  XDG_STATE_HOME: root,
  TERM: 'xterm',
};

interface Program {
  readonly child: ChildProcessWithoutNullStreams;
  readonly output: { out: string; err: string };
  readonly exited: Promise<number | null>;
}

interface Status {
  readonly leader: string | null;
  readonly nodes: readonly {
    readonly id: string;
    readonly pid: number | null;
    readonly state: string;
  }[];
}

const programs: Program[] = [];
const acknowledged: string[] = [];
let passed = 0;

function launch(args: readonly string[], nodeFlags: readonly string[] = []): Program {
  const child = spawn(
    process.execPath,
    [...nodeFlags, join(PACKAGE, 'bin/raftkv-tui.js'), ...args],
    {
      env,
      timeout: 2 * TIMEOUT_MS,
    },
  );

  const output = { out: '', err: '' };
  for (const name of ['out', 'err'] as const) {
    child[`std${name}`].setEncoding('utf8').on('data', (text: string) => {
      output[name] += text;
    });
  }

  const program = {
    child,
    output,
    exited: new Promise<number | null>((done) => child.on('close', done)),
  };

  programs.push(program);
  return program;
}

async function run(...args: readonly string[]): Promise<string> {
  const { exited, output } = launch(args);
  assert.equal(await exited, 0, `${args.join(' ')} failed:\n${output.out}${output.err}`);
  return output.out;
}

async function until<T>(
  what: string,
  probe: () => T | null | false | Promise<T | null | false>,
): Promise<T> {
  return (
    (await poll(probe, { timeoutMs: TIMEOUT_MS })) ?? assert.fail(`Timed out waiting for ${what}.`)
  );
}

async function readStatus(): Promise<Status> {
  // The exit code depends on the health of the cluster.
  const { exited, output } = launch(['status', '--json']);
  await exited;
  return JSON.parse(output.out || assert.fail(output.err));
}

const findLeader = (): Promise<string> =>
  until('a leader', async () => (await readStatus()).leader);

async function step(name: string, work: () => Promise<unknown>): Promise<void> {
  await work();
  passed += 1;
  console.log(`ok  ${name}`);
}

/** Writes one key after another until `work` has ended. */
async function whileWriting(work: () => Promise<unknown>): Promise<void> {
  const client = await RaftKvClient.local({ home, defaultDeadlineMs: TIMEOUT_MS });
  let isDone = false;
  const write = async (): Promise<void> => {
    while (!isDone) {
      const key = `tour/${acknowledged.length}`;
      await client.put(key, `值 ${key}`);
      acknowledged.push(key);
    }
  };

  try {
    await Promise.race([write(), work()]);
  } finally {
    isDone = true;
    client.close();
  }
}

/** `state` is the one in which the fault must leave the process of the old leader. */
async function surviveFault(
  state: string,
  faultOn: (leader: string) => readonly string[],
): Promise<void> {
  const old = await findLeader();
  await run('fault', ...faultOn(old), '--yes');
  const wanted = acknowledged.length + WRITES_PER_FAULT;
  await until('writes during the fault', () => acknowledged.length >= wanted);
  const { leader, nodes } = await readStatus();
  assert.notEqual(leader, old);
  assert.equal(nodes.find(({ id }) => id === old)?.state, state);
  await run('fault', 'heal');
}

function partitionAround(leader: string): readonly string[] {
  const [partner, ...majority] = ['n1', 'n2', 'n3', 'n4', 'n5'].filter((id) => id !== leader);
  return ['partition', `${leader},${partner}`, '/', majority.join()];
}

async function refuseSecondOwner(): Promise<void> {
  await until('n1 to lock its data', () => existsSync(join(dir, 'n1/data/wal')));
  const { exited, output } = launch(['node', '--config', join(dir, 'n1/node.json')]);
  assert.notEqual(await exited, 0);
  assert.match(output.out + output.err, /lock is held by/);
}

async function checkWrites(): Promise<void> {
  const client = await RaftKvClient.local({ home, defaultDeadlineMs: TIMEOUT_MS });
  try {
    const stored = new Map<string, unknown>();
    for await (const { key, value } of client.entries('tour/')) stored.set(key, value);
    assert.deepEqual(
      acknowledged.filter((key) => stored.get(key) !== `值 ${key}`),
      [],
    );
  } finally {
    client.close();
  }
}

async function removeBesideConsole(): Promise<void> {
  const { child, exited, output } = launch(
    ['attach', '--write'],
    ['--import', new URL('pipes-as-terminal.mjs', import.meta.url).href],
  );

  const shown = (text: string): Promise<boolean> =>
    until(`"${text}" in the console`, () => {
      assert.equal(child.exitCode, null, output.err);
      return stripVTControlCharacters(output.out).includes(text);
    });

  await shown('5/5 up');
  // With its first fault, the console starts a guard, which is one more process that could hold the
  // folder.
  child.stdin.write(':pause n5\r');
  await until('n5 to pause', async () => (await readStatus()).nodes.at(-1)?.state === 'paused');

  // A node must be found without this file too.
  rmSync(join(dir, 'n1/pid.json'));
  assert.match(await run('stop'), /stopped n1, n2, n3, n4, n5/);
  for (const id of ['n1', 'n5']) {
    assert.match(readFileSync(join(dir, id, 'node.log'), 'utf8'), /"stopping"/);
  }

  await run('rm', '--yes');
  assert.deepEqual(readdirSync(home), []);
  assert.equal(child.exitCode, null, output.err);

  // Ctrl-C quits when it is pressed twice, and a first one may only close the prompt.
  child.stdin.write('\x03\x03\x03');
  assert.equal(await exited, 0, output.err);
}

try {
  await step('five nodes start', () => run('start', '5', '--detach'));
  await step('a second node is refused on the same folder', refuseSecondOwner);
  await whileWriting(async () => {
    await step('writes continue during a kill', () =>
      surviveFault('down', (leader) => ['kill', leader]),
    );
    await step('writes continue during a pause', () =>
      surviveFault('paused', (leader) => ['pause', leader]),
    );
    await step('writes continue during a partition', () => surviveFault('up', partitionAround));
    await step('all nodes are killed', () => run('fault', 'kill', 'all', '--yes'));
  });
  await step('the cluster starts again', async () =>
    assert.match(await run('start', '--detach'), /resumed: 5 nodes/),
  );
  await step(`all ${acknowledged.length} acknowledged writes are there`, checkWrites);
  await step('the cluster is removed beside an attached console', removeBesideConsole);
  rmSync(root, { recursive: true, maxRetries: 5 });
  console.log(`${passed} passed, 0 failed`);
} catch (error) {
  console.error(error);
  for (const { child } of programs) child.kill();
  await launch(['stop']).exited;
  console.log(`The files of the tour are in ${root}.\n${passed} passed, 1 failed`);
  process.exit(1);
}
