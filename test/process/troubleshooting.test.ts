/**
 * Causes each failure that the page on troubleshooting quotes, and compares the quotation with what
 * the program prints.
 */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { chmod, cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { type ErrorData, type ErrorKind, RpcError } from '../../src/base/errors.ts';
import { acquireDirectoryLock } from '../../src/store/storage/lock.ts';
import { createStoppedClusters } from '../cli/completion-home.ts';
import { cli } from '../cli/fake-io.ts';
import { fakeCluster } from '../commands/fake-cluster.ts';
import { linePattern } from '../docs/examples.ts';
import { ROOT, readPage } from '../docs/pages.ts';
import { runCommand } from './run-command.ts';

const PAGE = readPage('docs/start/troubleshooting.md');
const QUOTATIONS = [...PAGE.matchAll(/^### (.*)\n\n```text\n(.*)\n```/gm)].map(
  ([, heading = '', text = '']) => [heading, text] as const,
);
const PROGRAM = join(ROOT, 'bin/raftkv-tui.js');

/** Holds the port of the node n1, and closes every connection. */
const portHolder = createServer((socket) => socket.destroy());
let folder = '';

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'raftkv-troubleshooting-'));
  await createStoppedClusters(join(folder, 'home'));
  await once(portHolder.listen(0, '127.0.0.1'), 'listening');
  const { port } = portHolder.address() as AddressInfo;
  expect(
    (await cli(['init', '--node', `n1=127.0.0.1:${port}`, '--out', join(folder, 'prod')])).exit,
  ).toBe(0);
});
afterAll(async () => {
  portHolder.close();
  await rm(folder, { recursive: true, force: true });
});

/** Resolves with both output streams in one text. */
function runNode(
  ...args: readonly string[]
): Promise<{ readonly printed: string; readonly exitCode: unknown }> {
  const env = { ...process.env, RAFTKV_HOME: join(folder, 'home'), XDG_CONFIG_HOME: folder };
  return new Promise((resolve) => {
    execFile(
      process.execPath,
      args,
      { cwd: folder, env, timeout: 60_000 },
      (error, stdout, stderr) => resolve({ printed: stdout + stderr, exitCode: error?.code ?? 0 }),
    );
  });
}

const run = async (line: string): Promise<string> =>
  (await runNode(PROGRAM, ...line.split(' '))).printed;

/** For commands that do not depend on the working directory. */
async function runHere(line: string): Promise<string> {
  const { out, err } = await runCommand(line.split(' '), {
    RAFTKV_HOME: join(folder, 'home'),
    XDG_CONFIG_HOME: folder,
  });
  return out + err;
}

/** Runs the launcher apart from the build and from any newer Node. */
async function runLauncherAlone(...options: readonly string[]): Promise<string> {
  const launcher = join(folder, 'alone/bin/raftkv-tui.mjs');
  await cp(PROGRAM, launcher);
  return (await runNode(...options, launcher)).printed;
}

/** Starts a copy of n1 after `damage`, and returns the reason that it logs. */
async function startDamaged(
  exitCode: number,
  damage: (dir: string) => Promise<unknown>,
): Promise<string> {
  const dir = await mkdtemp(join(folder, 'node-'));
  await cp(join(folder, 'prod/n1'), dir, { recursive: true });
  await damage(dir);
  const result = await runNode(PROGRAM, 'node', '--config', join(dir, 'node.json'));
  expect(result.exitCode).toBe(exitCode);
  const lines = result.printed
    .split('\n')
    .filter((line) => line.includes('"message":"cannot start"'));
  return lines.map((line) => JSON.parse(line).error).join('\n');
}

const replaceInConfig =
  (old: string, replacement: string) =>
  async (dir: string): Promise<void> => {
    const file = join(dir, 'node.json');
    await writeFile(file, (await readFile(file, 'utf8')).replace(old, replacement));
  };

async function refusedWith(kind: ErrorKind, data: ErrorData = {}): Promise<string> {
  const cluster = fakeCluster();
  cluster.failWith = new RpcError(kind, data);
  return (await cli(['put', 'k', 'v'], { cluster })).err;
}

const CAUSES: Readonly<Record<string, () => Promise<string>>> = {
  'Node is too old': () =>
    runLauncherAlone(
      '--import',
      'data:text/javascript,Object.defineProperty(process.versions,"node",{value:"20.0.0"})',
    ),
  'The program is not built': () => runLauncherAlone(),
  'There is no cluster': () => run('get k --home no-such-folder'),
  'The cluster has another size': () => runHere('start 3 --detach'),
  'The cluster is stopped': () => runHere('get k'),
  'The configuration is wrong': () => startDamaged(78, replaceInConfig('dataDir', 'dataDri')),
  'The configuration is not JSON': () => startDamaged(78, replaceInConfig('{', '{,')),
  'A variable is missing': () =>
    startDamaged(78, replaceInConfig('"data"', `"\${NO_SUCH_VARIABLE}"`)),
  'A file cannot be read': () => startDamaged(78, (dir) => rm(join(dir, 'node.json'))),
  'A secret is open to others': () =>
    startDamaged(78, (dir) => chmod(join(dir, 'peer.token'), 0o644)),
  'The port is taken': () => startDamaged(1, async () => {}),
  'The data folder is in use': () =>
    startDamaged(1, async (dir) => {
      const lock = await acquireDirectoryLock(join(dir, 'data'), 'node');
      onTestFinished(() => lock.release());
    }),
  'The data belong to a newer release': () =>
    startDamaged(74, (dir) => writeFile(join(dir, 'data/format.json'), '{"format":99}')),
  'No node can be reached': () => run('get k --cluster ./prod'),
  'No leader answers': () => refusedWith('NO_QUORUM'),
  'The outcome is unknown': () => refusedWith('UNKNOWN_OUTCOME'),
  'The token is refused': () => refusedWith('UNAUTHENTICATED'),
  'The store is full': () => refusedWith('STORAGE_FULL', { reason: 'over-limit' }),
  'The disk is full': () => refusedWith('STORAGE_FULL'),
  'A revision is gone': () => refusedWith('COMPACTED'),
};

it('has a cause for every quotation', () => {
  expect(QUOTATIONS.map(([heading]) => heading)).toEqual(Object.keys(CAUSES));
  expect(PAGE.match(/```text/g)).toHaveLength(QUOTATIONS.length);
});

it.each(QUOTATIONS)('quotes the message of "%s"', async (heading, text) => {
  expect(await CAUSES[heading]?.()).toMatch(new RegExp(linePattern(text, false)));
});
