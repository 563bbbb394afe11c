/** Commands that stop a local node first save the data that it has only in memory. */
import {
  closeSync,
  cpSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ClusterError } from '../../src/base/cluster-error.ts';
import { cleanUpClusterAfterConsole } from '../../src/ops/cluster/faults/guard-work.ts';
import { clusterFilePaths } from '../../src/ops/cluster/files/directory.ts';
import { STORE_ENGINE } from '../../src/ops/cluster/launch/engine.ts';
import { startCluster } from '../../src/ops/cluster/launch/lifecycle.ts';
import { saveLastCopies } from '../../src/ops/cluster/saving/last-copies.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { testCluster, until } from './in-home.ts';
import { runCommand } from './run-command.ts';

type Folders = { readonly home: string; readonly dir: string };

const cli = ({ home }: Folders, line: string) =>
  runCommand(line.split(' '), { RAFTKV_HOME: home, XDG_CONFIG_HOME: home, XDG_STATE_HOME: home });
const deleteLog = ({ dir }: Folders, id: string) => rmSync(join(clusterFilePaths.data(dir, id), 'wal', '00000001.log'));
const listBackups = ({ home }: Folders) => readdirSync(join(home, '.saved')).map((name) => join(home, '.saved', name));

/** Writes a file with the name that the backup will get. */
function occupyFirstPlace({ home }: Folders, secondPlace: string) {
  const stamp = vi.spyOn(Date.prototype, 'toISOString').mockReturnValue('now');
  vi.stubEnv('TMPDIR', secondPlace);
  onTestFinished(() => {
    stamp.mockRestore();
    vi.unstubAllEnvs();
  });
  const taken = join(home, '.saved', 'default-n1-now.backup');
  mkdirSync(dirname(taken));
  writeFileSync(taken, 'mine');
  return taken;
}

async function nodeWithoutLog() {
  const cluster = await testCluster({ nodes: 1 });
  await cli(cluster, 'put key last-copy');
  deleteLog(cluster, 'n1');
  return cluster;
}

it.each([
  ['stop', 0],
  ['fault restart n1', 1],
])('%s saves the only node, and prints the lines that bring its keys back', async (line, exit) => {
  const cluster = await nodeWithoutLog();
  const stopped = await cli(cluster, line);
  expect(stopped.exit).toBe(exit);
  expect(listBackups(cluster).map((file) => statSync(file).mode & 0o777)).toEqual([0o600]);
  for (const [, advised = ''] of stopped.err.matchAll(/^ +raftkv-tui ((?:restore|start) .*)/gm))
    expect(await cli(cluster, advised)).toMatchObject({ exit: 0 });
  expect((await cli(cluster, 'get key')).out).toContain('last-copy');
  expect(listBackups(cluster).filter((path) => existsSync(join(path, 'default', 'n1', 'data')))).toHaveLength(1);
});

it('saves it after its console was killed, and start then warns of deleted data folders', async () => {
  const cluster = await nodeWithoutLog();
  await cleanUpClusterAfterConsole(cluster.dir, 'console', true);
  expect(listBackups(cluster)).toHaveLength(1);
  rmSync(clusterFilePaths.data(cluster.dir, 'n1'), { recursive: true });
  expect(await cli(cluster, 'start --detach')).toMatchObject({
    exit: 0,
    out: expect.stringContaining('started empty'),
    err: expect.stringContaining('the store is empty'),
  });
});

it('saves a paused node, and names the file again when a start or a recovery fails', async () => {
  const cluster = await nodeWithoutLog();
  await cli(cluster, 'fault pause n1');
  await cli(cluster, 'stop');
  const [file = 'no file'] = listBackups(cluster);
  const { err } = await cli(cluster, 'start --detach');
  expect(err).toContain(file);
  expect(err).toContain('`raftkv-tui recover --cluster default');
  expect((await cli(cluster, 'recover')).err).toContain(file);
});

/** Stops the only node after its data folder was replaced by a copy that lacks the second write. */
async function stopWithOlderCopy({ isPaused }: { isPaused: boolean }) {
  const cluster = await testCluster({ nodes: 1 });
  const data = clusterFilePaths.data(cluster.dir, 'n1');
  const copy = join(cluster.home, '.copy');
  await cli(cluster, 'put key older');
  await cli(cluster, 'fault pause n1');
  cpSync(data, copy, { recursive: true, filter: (path) => !path.includes('.node.lock') });
  await cli(cluster, 'fault resume n1');
  await cli(cluster, 'put key newer');
  await cli(cluster, 'fault pause n1');
  rmSync(data, { recursive: true });
  cpSync(copy, data, { recursive: true });
  if (isPaused) expect((await cli(cluster, 'doctor')).out).not.toContain('EADDRINUSE');
  else await cli(cluster, 'fault resume n1');
  if (!isPaused) await until(async () => (await cli(cluster, 'status')).out.includes('Data files of n1'));
  await cli(cluster, 'stop');
  return cluster;
}

it('saves a paused node whose files were replaced, and a start from the older copy says how to get the keys back', async () => {
  const cluster = await stopWithOlderCopy({ isPaused: true });
  const started = await cli(cluster, 'start --detach');
  expect(started).toMatchObject({
    exit: 0,
    err: expect.stringMatching(/revision 2 .* but the store has only revision 1.*any writes made since/s),
  });
  for (const [, advised = ''] of started.err.matchAll(/^ +raftkv-tui (.*)/gm))
    expect(await cli(cluster, advised)).toMatchObject({ exit: 0, err: expect.not.stringContaining('has only revision') });
  expect((await cli(cluster, 'get key')).out).toBe('newer');
});

it('warns before a recovery that would keep less than a stop has saved', async () => {
  const cluster = await stopWithOlderCopy({ isPaused: false });
  for (const name of ['meta-a', 'meta-b']) rmSync(join(clusterFilePaths.data(cluster.dir, 'n1'), name));
  const { err, exit } = await cli(cluster, 'recover');
  expect(err).toMatch(/but the recovered store would have only revision 1.*restore \S+ 1 .*--replace/s);
  expect(exit).toBe(2);
});

it('saves a node that serves from memory while its log is damaged', async () => {
  const cluster = await testCluster({ nodes: 1 });
  await cli(cluster, 'put key last-copy');
  await cli(cluster, `put filler ${'x'.repeat(200)}`);
  const log = join(clusterFilePaths.data(cluster.dir, 'n1'), 'wal', '00000001.log');
  const file = openSync(log, 'r+');
  writeSync(file, '?', readFileSync(log).indexOf('last-copy'));
  closeSync(file);
  await until(async () => (await cli(cluster, 'status')).out.includes('damaged file'));
  const { err } = await cli(cluster, 'stop');
  for (const [, advised = ''] of err.matchAll(/^ +raftkv-tui (.*)/gm)) await cli(cluster, advised);
  expect((await cli(cluster, 'get key')).out).toBe('last-copy');
});

it('saves a node that loses its log during a start that fails', async () => {
  const cluster = await testCluster({ nodes: 1 });
  await cli(cluster, 'put key last-copy');
  await cli(cluster, 'stop');
  const waitForLeader: typeof STORE_ENGINE.waitForLeader = async (...given) => {
    await STORE_ENGINE.waitForLeader(...given);
    deleteLog(cluster, 'n1');
    throw new ClusterError('No leader was elected.');
  };
  const error = await startCluster({ home: cluster.home, engine: { ...STORE_ENGINE, waitForLeader } }).catch((caught) => caught);
  const [file = 'no file'] = listBackups(cluster);
  expect(error.message).toContain(file);
  expect((await cli(cluster, `backup --verify ${file}`)).out).toContain('1 key');
});

it('warns a script of a node that it cannot save, and stops it', async () => {
  const cluster = await nodeWithoutLog();
  occupyFirstPlace(cluster, join(cluster.home, '.saved'));
  expect(await cli(cluster, 'stop')).toMatchObject({
    exit: 0,
    out: 'stopped n1 of default\n',
    err: expect.stringContaining('could not be saved'),
  });
});

it('saves nothing while a majority serves, and never advises a restore over an intact disk', async () => {
  const cluster = await embeddedCluster();
  const leader = await cluster.leader();
  const [first = '', second = ''] = cluster.ids.filter((id) => id !== leader);
  deleteLog(cluster, first);
  expect((await saveLastCopies(cluster.dir, null)).saved).toEqual([]);
  deleteLog(cluster, second);
  expect((await saveLastCopies(cluster.dir, [leader])).saved).toEqual([]);
  const { notes, saved } = await saveLastCopies(cluster.dir, null);
  expect(saved.map(({ node }) => node)).toEqual([first, second]);
  expect(notes.join('\n')).toMatch(/restore \S+ 3 .*--cluster default-2/);
  expect(notes.join('\n')).not.toMatch(/--yes|--replace/);
});

it('overwrites no file, and tries a second place before it gives up', async () => {
  const cluster = await embeddedCluster({ nodes: 1 });
  deleteLog(cluster, 'n1');
  const taken = occupyFirstPlace(cluster, cluster.dir);
  const [{ file = '' } = {}] = (await saveLastCopies(cluster.dir, null)).saved;
  expect(dirname(file)).toBe(cluster.dir);
  expect((await saveLastCopies(cluster.dir, null)).failures).toEqual([expect.stringMatching(/EEXIST.*EEXIST/)]);
  expect([readFileSync(taken, 'utf8'), existsSync(file)]).toEqual(['mine', true]);
});
