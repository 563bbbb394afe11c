/** Commands that stop a local node first save the data that it has only in memory. */
import {
  closeSync,
  cpSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { ClusterError } from '../../src/base/cluster-error.ts';
import { RaftKvClient } from '../../src/cli/client-library.ts';
import type { TestCluster } from '../../src/cli/testing/testing-library.ts';
import { auditCluster } from '../../src/drivers/native/audit.ts';
import { cleanUpClusterAfterConsole } from '../../src/hosting/local/faults/guard-work.ts';
import { clusterFilePaths, writeClusterConfig } from '../../src/hosting/local/folder/directory.ts';
import { STORE_ENGINE } from '../../src/hosting/local/launch/engine.ts';
import { createClusterFolder, startCluster } from '../../src/hosting/local/launch/lifecycle.ts';
import { findCluster } from '../../src/hosting/local/processes/find-cluster.ts';
import { findNodeProcess } from '../../src/hosting/local/processes/processes.ts';
import { saveLastCopies } from '../../src/hosting/local/saving/last-copies.ts';
import { findFreePorts } from '../../src/hosting/system/ports.ts';
import { fakeClusterStatus, withNode } from '../support/fake-picture.ts';
import { removeLiveFolder } from '../support/live-folder.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { ids, testCluster, until } from './in-home.ts';
import { runCommand } from './run-command.ts';

type Folders = { readonly home: string; readonly dir: string };

const cli = ({ home }: Folders, line: string) =>
  runCommand(line.split(' '), { RAFTKV_HOME: home, XDG_CONFIG_HOME: home, XDG_STATE_HOME: home });
const deleteLog = ({ dir }: Folders, id: string) =>
  rmSync(join(clusterFilePaths.data(dir, id), 'wal', '00000001.log'));
const listBackups = ({ home }: Folders) =>
  readdirSync(join(home, '.saved')).map((name) => join(home, '.saved', name));

const readList = ({ dir }: Folders) =>
  JSON.parse(readFileSync(clusterFilePaths.savedMemory(dir), 'utf8'));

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

/** Types the lines that a command has printed. */
async function follow(cluster: Folders, text: string) {
  const lines = [...text.matchAll(/^ +raftkv-tui (.*)/gm)].map(([, line = '']) => line);
  for (const line of lines) {
    const result = await cli(cluster, line.startsWith('recover') ? `${line} --yes` : line);
    expect(result, line).toMatchObject({
      exit: 0,
      err: expect.not.stringContaining('has only revision'),
    });
  }
  return lines.map((line) => line.split(' ')[0]);
}

/** Looks as a stop would, and then gives the stop up. */
async function saveAndGiveUp({ dir }: Folders, nodes: readonly string[] | null = null) {
  const { finish, ...copies } = await saveLastCopies(dir, { nodes });
  return { ...copies, advice: await finish() };
}

it.each([
  ['stop', 0],
  ['fault restart n1', 1],
])('%s saves the only node, and prints the lines that bring its keys back', async (line, exit) => {
  const cluster = await nodeWithoutLog();
  const stopped = await cli(cluster, line);
  expect(stopped.exit).toBe(exit);
  const [file = 'no file', ...others] = listBackups(cluster);
  expect([statSync(file).mode & 0o777, others]).toEqual([0o600, []]);
  expect(await follow(cluster, stopped.err)).toEqual(['recover', 'start']);
  expect((await cli(cluster, 'get key')).out).toContain('last-copy');

  await cli(cluster, 'stop');
  expect((await cli(cluster, 'rm')).err).toContain('but not the copies in');
  expect(JSON.parse((await cli(cluster, 'rm --yes --json')).out).kept).toEqual([file]);
  expect(existsSync(file)).toBe(true);
});

it('saves it after its console was killed, and start then needs consent to deleted data folders', async () => {
  const cluster = await nodeWithoutLog();
  await cleanUpClusterAfterConsole(cluster.dir, 'console', true);
  expect(listBackups(cluster)).toHaveLength(1);
  rmSync(clusterFilePaths.data(cluster.dir, 'n1'), { recursive: true });
  for (const line of ['start --detach', 'fault restart n1']) {
    expect((await cli(cluster, line)).err, line).toContain('the store would start empty');
  }
  expect(await cli(cluster, 'start --detach --yes')).toMatchObject({
    exit: 0,
    out: expect.stringContaining('started empty'),
  });

  const [file = 'no file'] = listBackups(cluster);
  await cli(cluster, 'stop');
  const { err } = await cli(cluster, 'recover');
  expect(err).toContain('needs no recovery');
  expect(err).toContain(file);
  expect(JSON.parse((await cli(cluster, `restore ${file} 1 --yes --json`)).out).kept).toEqual([
    file,
  ]);
});

it('saves a paused node, and both doctor and a failed start lead to a recovery from that memory', async () => {
  const cluster = await nodeWithoutLog();
  await cli(cluster, 'fault pause n1');
  await cli(cluster, 'stop');
  const [file = 'no file'] = listBackups(cluster);
  expect((await cli(cluster, 'doctor')).out).toMatch(
    /-> raftkv-tui recover.*\n.*-> raftkv-tui start/,
  );

  for (const line of ['status', 'get key', 'why leader']) {
    const { err, out } = await cli(cluster, line);
    expect(out + err, line).not.toContain('raftkv-tui start');
    expect(out + err, line).toContain('raftkv-tui doctor');
  }
  await expect(RaftKvClient.local({ home: cluster.home })).rejects.toThrow('raftkv-tui doctor');
  expect((await cli(cluster, 'start 3 --detach')).err).toContain('raftkv-tui recover');
  expect(readList(cluster).copies).toMatchObject([{ file, appliedTime: expect.any(Number) }]);

  const { err } = await cli(cluster, 'start --detach --yes');
  expect(readList(cluster)).toMatchObject({ copies: [], earlierCopies: [{ file }] });
  expect(await cli(cluster, 'recover')).toMatchObject({
    exit: 2,
    err: expect.stringContaining(`Z in ${file}`),
  });
  expect(await follow(cluster, err)).toEqual(['recover', 'start']);
  expect((await cli(cluster, 'get key')).out).toBe('last-copy');
});

it('lets doctor advise recover for stopped nodes of which most have lost their logs', async () => {
  const cluster = await testCluster({ nodes: 3 });
  await cluster.stop();
  deleteLog(cluster, 'n1');
  expect((await cli(cluster, 'doctor')).out).not.toContain('-> raftkv-tui recover');

  deleteLog(cluster, 'n2');
  expect((await cli(cluster, 'doctor')).out).toMatch(
    /-> raftkv-tui recover.*\n.*-> raftkv-tui start/,
  );
});

it('does not restart the only node into an empty store', async () => {
  const cluster = await testCluster({ nodes: 1 });
  await cli(cluster, 'put key last-copy');
  removeLiveFolder(clusterFilePaths.data(cluster.dir, 'n1'));

  const { err, exit } = await cli(cluster, 'fault restart n1');

  expect([exit, err]).toEqual([1, expect.stringContaining('the store would start empty')]);
  expect((await findNodeProcess(cluster.dir, 'n1')).state).toBe('up');
});

it('needs no consent to start a cluster that has never served', async () => {
  const { home } = await testCluster({ nodes: 1 });
  const { dir } = await createClusterFolder({ home, name: 'new', count: 1 });
  writeFileSync(clusterFilePaths.config(dir, 'n1'), '{}');

  const { out } = await cli({ home, dir }, 'start --detach --cluster new');
  await cli({ home, dir }, 'stop --cluster new');

  expect(out).toContain('n1 leads');
});

it('needs consent before a line of sh kills the last copy', async () => {
  const cluster = await nodeWithoutLog();
  await until(async () => (await cli(cluster, 'status')).out.includes('halted'));

  const { err, exit } = await runCommand(['sh', '--quiet', '-c', 'kill n1'], {
    RAFTKV_HOME: cluster.home,
  });
  expect([exit, err]).toEqual([2, expect.stringMatching(/discards the memory of n1.*sh --yes/s)]);
  expect((await findNodeProcess(cluster.dir, 'n1')).state).toBe('up');
});

it('lets a script kill the last copy only with --yes, after which doctor and start advise a restore', async () => {
  const cluster = await nodeWithoutLog();
  await until(async () => (await cli(cluster, 'status')).out.includes('halted'));

  expect((await cli(cluster, 'fault kill n1')).err).toMatch(
    /discards the memory of n1.*add --yes/s,
  );
  const { exit, out } = await cli(cluster, 'fault kill n1 --json --yes');
  expect([exit, Object.keys(JSON.parse(out))]).toEqual([0, ['done', 'fault']]);

  const { out: advice } = await cli(cluster, 'doctor');
  expect(advice).toContain('-> raftkv-tui restore FILE 1 --replace');
  expect(advice).not.toContain('raftkv-tui recover');

  const { err: refusal } = await cli(cluster, 'start --detach');
  expect(refusal).toContain('No disk has any data left. Restore a backup');
  expect(refusal).not.toContain('Let recover choose');
});

it('lets doctor tell a cluster that was moved while it ran from one that has lost its files', async () => {
  const cluster = await testCluster({ nodes: 1 });
  const home = join(cluster.home, '.moved');
  const moved = { home, dir: join(home, 'default') };
  mkdirSync(home);
  renameSync(cluster.dir, moved.dir);

  try {
    await until(async () => (await cli(moved, 'status')).out.includes('halted'));
    const { out } = await cli(moved, 'doctor');
    expect(out).toContain("The cluster's folder was moved while n1 ran");
    expect(out).not.toMatch(/raftkv-tui recover|could not reload|would fail/);

    deleteLog(moved, 'n1');
    expect((await cli(moved, 'doctor')).out).toContain('-> raftkv-tui recover');
  } finally {
    renameSync(moved.dir, cluster.dir);
  }
});

it('lets doctor find a damaged log after a stop, as a start does', async () => {
  const cluster = await testCluster({ nodes: 1 });
  await cli(cluster, 'put key find-me');
  await cli(cluster, 'put later value');
  await cli(cluster, 'stop');
  const log = join(clusterFilePaths.data(cluster.dir, 'n1'), 'wal', '00000001.log');
  const bytes = readFileSync(log);
  bytes.write('?', bytes.indexOf('find-me'));
  writeFileSync(log, bytes);

  expect((await cli(cluster, 'doctor')).out).toContain('-> raftkv-tui recover');
  expect((await cli(cluster, 'start --detach')).err).toContain('raftkv-tui recover');
});

it('says which log doctor reads once that has taken long', async () => {
  const cluster = await embeddedCluster({ nodes: 1 });
  await cluster.stop();
  const status = { ...fakeClusterStatus(1), dir: cluster.dir };
  const stopped = withNode(status, 'n1', { state: 'down' });
  const client = await cluster.client();
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());

  const onProgress = vi.fn();
  const audit = auditCluster(client, stopped, 1_000, undefined, { onProgress });
  while (!(await Promise.race([audit, setImmediate(false)]))) vi.advanceTimersByTime(1_000);
  expect(onProgress.mock.calls).toEqual([['reading the log of n1']]);
});

it('offers no second cluster after a harmless restart, and the next stop ends the list', async () => {
  const cluster = await testCluster({ nodes: 1 });
  await cli(cluster, 'put key kept');
  const vote = openSync(join(clusterFilePaths.data(cluster.dir, 'n1'), 'meta-a'), 'r+');
  writeSync(vote, '?', 20);
  closeSync(vote);
  await until(async () => (await cli(cluster, 'status')).out.includes('damaged file'));

  const { err, out } = await cli(cluster, 'fault restart n1 --yes');
  expect(out + err).toContain('its memory was saved');
  expect(out + err).not.toMatch(/restore|doctor/);

  expect((await cli(cluster, 'stop')).err).toBe('');
  expect((await cli(cluster, 'status')).out).toContain('Start it with');
});

it('names a saved file only as a backup once the cluster has served again', async () => {
  const cluster = await stopWithOlderCopy({ isPaused: false });
  await cli(cluster, 'start --detach --yes');
  await cli(cluster, 'stop');
  rmSync(clusterFilePaths.data(cluster.dir, 'n1'), { recursive: true });
  expect(await cli(cluster, 'recover --yes')).toMatchObject({
    exit: 1,
    err: expect.stringContaining(`may be out of date: ${listBackups(cluster)[0]}`),
  });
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
  if (!isPaused) {
    await until(async () => (await cli(cluster, 'status')).out.includes('Data files of n1'));
  }

  await cli(cluster, 'stop');
  return cluster;
}

it('does not start from an older copy without consent, and advises the recovery that keeps all keys', async () => {
  const cluster = await stopWithOlderCopy({ isPaused: false });
  const refused = await cli(cluster, 'start --detach');
  expect(refused.exit).toBe(2);
  expect(await follow(cluster, refused.err)).toEqual(['recover', 'start']);
  expect((await cli(cluster, 'get key')).out).toBe('newer');
});

it('saves a paused node whose files were replaced, and a start from the older copy says how to get the keys back', async () => {
  const cluster = await stopWithOlderCopy({ isPaused: true });
  const started = await cli(cluster, 'start --detach --yes');
  expect(started).toMatchObject({
    exit: 0,
    err: expect.stringMatching(
      /revision 2 .* but the store has only revision 1.*any writes made since/s,
    ),
  });
  await cli(cluster, 'stop');
  expect((await cli(cluster, 'start --detach')).exit).toBe(0);
  await follow(cluster, started.err);
  expect((await cli(cluster, 'get key')).out).toBe('newer');
});

it('warns before a recovery that would keep less than a backup for which release 0.11.0 has left no list', async () => {
  const cluster = await stopWithOlderCopy({ isPaused: false });
  rmSync(clusterFilePaths.savedMemory(cluster.dir));
  for (const name of ['meta-a', 'meta-b']) {
    rmSync(join(clusterFilePaths.data(cluster.dir, 'n1'), name));
  }
  const { err, exit } = await cli(cluster, 'recover');
  expect(err).toMatch(
    /but the recovered store would have only revision 1.*restore \S+ 1 .*--replace/s,
  );
  expect(exit).toBe(2);
});

it('leaves a node that serves from memory as it was if the stop is given up, and otherwise loses none of its keys', async () => {
  const cluster = await testCluster({ nodes: 1 });
  await cli(cluster, 'put key last-copy');
  await cli(cluster, `put filler ${'x'.repeat(200)}`);
  await cli(cluster, 'fault lose-reply client:deaf --share 1');
  const log = join(clusterFilePaths.data(cluster.dir, 'n1'), 'wal', '00000001.log');
  // The watch of the files would halt the node for a change in the end of the log that it has last
  // sampled.
  await awaitNextFileCheck(cluster);
  const file = openSync(log, 'r+');
  writeSync(file, '?', readFileSync(log).indexOf('last-copy'));
  closeSync(file);
  await until(async () => (await cli(cluster, 'status')).out.includes('damaged file'));

  const { finish } = await saveLastCopies(cluster.dir, { nodes: null });
  expect((await cli(cluster, 'put during 1 --deadline 500ms')).exit).not.toBe(0);
  await finish();
  expect(readList(cluster)).toMatchObject({ copies: [], earlierCopies: [{ keys: 2 }] });
  const hearing = await cluster.client();
  const deaf = await cluster.client({ clientName: 'deaf' });
  await hearing.put('later', 'acknowledged');
  await expect(deaf.put('unheard', '1', { deadlineMs: 500 })).rejects.toMatchObject({
    kind: 'UNKNOWN_OUTCOME',
  });

  await follow(cluster, (await cli(cluster, 'stop')).err);
  expect([(await cli(cluster, 'get key')).out, (await cli(cluster, 'get later')).out]).toEqual([
    'last-copy',
    'acknowledged',
  ]);
});

/**
 * The watch looks at least once a second, so by the end of a later check it has sampled the present
 * end of the log.
 */
async function awaitNextFileCheck(cluster: TestCluster) {
  const client = await cluster.client();
  const since = Date.now();
  await until(
    async () => ((await client.status(asNodeId('n1'))).fileCheck?.checkedAt ?? 0) > since + 1_500,
  );
}

it('pauses a node again if the stop is given up', async () => {
  const cluster = await nodeWithoutLog();
  await cli(cluster, 'fault pause n1');
  expect((await saveAndGiveUp(cluster)).saved).toHaveLength(1);
  expect((await findNodeProcess(cluster.dir, 'n1')).state).toBe('paused');
});

it('waits for a halted node that is busy, and says so if a node never answers', async () => {
  const cluster = await testCluster({ nodes: 1 });
  const log = join(clusterFilePaths.data(cluster.dir, 'n1'), 'wal', '00000001.log');
  const older = readFileSync(log);
  await cli(cluster, 'put key last-copy');
  writeFileSync(log, older);
  await until(async () => (await cli(cluster, 'status')).out.includes('Data files of n1'));

  expect(await cli(cluster, 'fault stall n1 2s')).toMatchObject({ exit: 0 });
  expect(await saveAndGiveUp(cluster)).toMatchObject({ saved: [{ keys: 1 }], failures: [] });

  const { file } = await findCluster({ home: cluster.home });
  const [unusedPort] = await findFreePorts(1);
  const nodes = file.nodes.map((node) => ({ ...node, url: `ws://127.0.0.1:${unusedPort}` }));
  await writeClusterConfig(cluster.dir, { ...file, nodes });
  expect(await cli(cluster, 'stop --yes')).toMatchObject({
    exit: 0,
    err: expect.stringContaining('n1 has not answered for 10 s'),
  });
});

it('needs consent to drop entries that no saved node has applied', async () => {
  const cluster = await testCluster({ nodes: 3 });
  const leader = asNodeId(await cluster.leader());
  const client = await cluster.client();
  const { lastIndex } = await client.status(leader);
  await cli(cluster, 'fault disk all --hang');
  void client.put('pending', '1').catch(() => {});
  for (const id of ids(3)) await until(async () => (await client.status(id)).lastIndex > lastIndex);
  for (const id of ids(3)) deleteLog(cluster, id);
  await until(async () => (await client.status(leader)).halted !== undefined);
  expect(await cli(cluster, 'stop')).toMatchObject({
    exit: 2,
    err: expect.stringContaining('that n1, n2 and n3 had not applied'),
  });
  expect((await findNodeProcess(cluster.dir, leader)).state).toBe('up');
  expect((await cli(cluster, 'stop --yes')).exit).toBe(0);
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

  const error = await startCluster({
    home: cluster.home,
    engine: { ...STORE_ENGINE, waitForLeader },
  }).catch((caught) => caught);

  const [file = 'no file'] = listBackups(cluster);
  expect(error.message).toContain(file);
  expect((await cli(cluster, `backup --verify ${file}`)).out).toContain('1 key');
});

it('stops a node that it cannot save only with --yes', async () => {
  const cluster = await nodeWithoutLog();
  occupyFirstPlace(cluster, join(cluster.home, '.saved'));
  expect(await cli(cluster, 'stop')).toMatchObject({ exit: 2, out: '' });
  expect(await cli(cluster, 'stop --yes')).toMatchObject({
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
  expect((await saveAndGiveUp(cluster)).saved).toEqual([]);
  deleteLog(cluster, second);
  expect((await saveAndGiveUp(cluster, [leader])).saved).toEqual([]);
  const { advice, saved } = await saveAndGiveUp(cluster);
  expect(saved.map(({ node }) => node)).toEqual([first, second]);
  expect(advice.join('\n')).toMatch(/restore \S+ 3 .*--cluster default-2/);
  expect(advice.join('\n')).not.toMatch(/--yes|--replace/);
});

it('overwrites no file, and tries a second place before it gives up', async () => {
  const cluster = await embeddedCluster({ nodes: 1 });
  deleteLog(cluster, 'n1');
  const taken = occupyFirstPlace(cluster, cluster.dir);
  const [{ file = '' } = {}] = (await saveAndGiveUp(cluster)).saved;
  expect(dirname(file)).toBe(cluster.dir);
  expect((await saveAndGiveUp(cluster)).failures).toEqual([
    expect.stringMatching(/exists already.*exists already/),
  ]);
  expect([readFileSync(taken, 'utf8'), existsSync(file)]).toEqual(['mine', true]);
});
