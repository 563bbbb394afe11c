import { chmod, cp, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:net';
import { describe, expect, it } from 'vitest';
import { clusterFilePaths } from '../../src/ops/cluster/files/directory.ts';
import { findCluster, findMemberProcesses } from '../../src/ops/cluster/files/find-cluster.ts';
import { createClusterFolder, listClusters, removeCluster, startCluster } from '../../src/ops/cluster/launch/lifecycle.ts';
import { findNodeProcess, killNode } from '../../src/ops/cluster/processes/processes.ts';
import { freshHome } from './in-home.ts';

const home = freshHome();

function occupy(port: number): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.on('error', () => {}).resume());
    server.once('error', reject);
    server.listen({ port, host: '127.0.0.1' }, () => resolve(server));
  });
}

describe('a local cluster', () => {
  it('starts, serves, stops, and has its data when it starts again', async () => {
    const steps: string[] = [];
    const { file, launched, created, leader } = await startCluster({ home: home.path, count: 3 }, ({ type }) => steps.push(type));
    expect({ launched, created }).toEqual({ launched: ['n1', 'n2', 'n3'], created: true });
    expect(steps).toEqual(['created', 'spawned', 'spawned', 'spawned', 'leader']);
    expect(launched).toContain(leader);
    const client = await home.client();
    const { revision } = await client.put('city', 'Oslo');
    client.close();
    expect(await home.stop()).toEqual(['n1', 'n2', 'n3']);
    expect(await home.stop()).toEqual([]);

    const again = await home.start();
    expect(again.created).toBe(false);
    expect(again.file.nodes).toEqual(file.nodes);
    const { kv } = await (await home.client()).get('city');
    expect(kv).toMatchObject({ value: 'Oslo', modRevision: revision });
  });

  it('serves with a majority, and says of the others why they do not run', async () => {
    const { dir, file } = await home.start();
    await (await home.client()).put('city', 'Oslo');
    await home.filled();
    await home.stop();
    await rm(clusterFilePaths.node(dir, 'n2'), { recursive: true });
    expect(await home.start()).toMatchObject({
      launched: ['n1', 'n3'],
      problems: [{ node: 'n2', reason: expect.stringMatching(/cannot start: .*n2 is missing/) }],
    });
    expect((await findMemberProcesses(dir, file)).map(({ state }) => state)).toEqual(['up', 'down', 'up']);
    expect((await (await home.client()).get('city')).kv?.value).toBe('Oslo');
    await mkdir(clusterFilePaths.node(dir, 'n2'), { mode: 0o700 });
    const reason = expect.stringMatching(/n2 is empty\. Mount its disk/);
    expect(await home.start()).toMatchObject({ launched: [], problems: [{ node: 'n2', reason }] });
    await mkdir(clusterFilePaths.data(dir, 'n2'), { mode: 0o700 });
    expect(await home.start()).toMatchObject({ launched: ['n2'], problems: [] });
  });

  it('names a node whose data is damaged or foreign, and serves without it', async () => {
    const { dir } = await home.start();
    const other = await home.start({ name: 'other' });
    await Promise.all([home.filled(), home.filled('other')]);
    await Promise.all([home.stop(), home.stop('other')]);
    for (const copy of ['meta-a', 'meta-b']) await writeFile(`${clusterFilePaths.data(dir, 'n3')}/${copy}`, '');
    await rm(clusterFilePaths.data(other.dir, 'n1'), { recursive: true });
    await cp(clusterFilePaths.data(dir, 'n1'), clusterFilePaths.data(other.dir, 'n1'), { recursive: true });
    const [damaged, foreign] = [await home.start(), await home.start({ name: 'other' })];
    expect(damaged.problems).toEqual([{ node: 'n3', reason: expect.stringMatching(/ended .*both copies of the term/) }]);
    expect(foreign.problems).toEqual([{ node: 'n1', reason: expect.stringMatching(/ended .*belongs to node n1 of cluster/) }]);
  });

  // The bug: when one node could not be spawned, the others went on running without an owner.
  it('leaves no node behind when no majority can be started, and tells every reason', async () => {
    const { dir, file } = await createClusterFolder({ home: home.path, count: 3 });
    await mkdir(clusterFilePaths.log(dir, 'n2'), { recursive: true });
    await rm(clusterFilePaths.node(dir, 'n3'), { recursive: true });
    await expect(home.start()).rejects.toThrow(/needs 2 of its 3 nodes.*n2 cannot start.*n3 cannot start/s);
    expect((await findMemberProcesses(dir, file)).map(({ state }) => state)).toEqual(['down', 'down', 'down']);
  });

  it('is stopped again when its start is interrupted, at any moment', async () => {
    for (const moment of ['created', 'spawned']) {
      const interrupt = new AbortController();
      const name = `at-${moment}`;
      const started = startCluster({ home: home.path, name, count: 3, signal: interrupt.signal }, ({ type }) => {
        if (type === moment) interrupt.abort();
      });
      await expect(started).rejects.toThrow(/abort/);
      const { dir, file } = await findCluster({ home: home.path, name });
      expect((await findMemberProcesses(dir, file)).map(({ state }) => state)).toEqual(['down', 'down', 'down']);
    }
  });

  it('is found by its data when the program that started it was killed before it could note the processes', async () => {
    const { dir, file } = await home.start({ count: 2 });
    for (const id of ['n1', 'n2']) await rm(clusterFilePaths.process(dir, id));
    await expect(removeCluster({ home: home.path })).rejects.toThrow(/n1, n2 of 'default' still run/);
    expect((await home.start({ count: 2 })).launched).toEqual([]);
    expect(await home.stop()).toEqual(['n1', 'n2']);
    expect((await findMemberProcesses(dir, file)).map(({ state }) => state)).toEqual(['down', 'down']);
  });

  it('starts, stops and is removed after a power failure has emptied what was not synced', async () => {
    const { dir } = await home.start({ count: 2 });
    await home.stop();
    for (const path of [
      clusterFilePaths.process(dir, 'n1'),
      clusterFilePaths.process(dir, 'n2'),
      clusterFilePaths.faults(dir),
      clusterFilePaths.plan(dir),
    ]) {
      await writeFile(path, '', { mode: 0o600 });
    }
    expect(await home.start({ count: 2 })).toMatchObject({ launched: ['n1', 'n2'], problems: [] });
    await writeFile(clusterFilePaths.faults(dir), '{"nextId":', { mode: 0o600 });
    await home.stop();
    await removeCluster({ home: home.path });
  });

  it('is listed and removed, but not while it runs', async () => {
    await home.start({ name: 'one', count: 1 });
    await createClusterFolder({ home: home.path, name: 'two', count: 2 });
    const listed = await listClusters(home.path);
    expect(listed.map(({ name, nodes }) => [name, nodes.map(({ state }) => state)])).toEqual([
      ['one', ['up']],
      ['two', ['down', 'down']],
    ]);
    await expect(removeCluster({ home: home.path, name: 'one' })).rejects.toThrow(/Stop them first/);
    await home.stop('one');
    await removeCluster({ home: home.path, name: 'one' });
    await removeCluster({ home: home.path, name: 'two' });
    expect(await listClusters(home.path)).toEqual([]);
    await expect(home.stop('one')).rejects.toThrow(/no cluster 'one'/);
  });

  it('keeps its number of nodes, and says what to do for another', async () => {
    await home.start({ count: 1 });
    await expect(home.start({ count: 3 })).rejects.toThrow(/has 1 nodes, not 3.*raftkv-tui start 1/s);
    await expect(home.start({ count: 10 })).rejects.toThrow(/1 nodes, not 10/);
    await expect(home.start({ name: 'other', count: 10 })).rejects.toThrow(/1 to 9/);
  });

  it('is launched once by two starts at the same time', async () => {
    const [one, other] = await Promise.all([home.start(), home.start()]);
    expect([...one.launched, ...other.launched].sort()).toEqual(['n1', 'n2', 'n3']);
    expect([one.created, other.created].filter(Boolean)).toHaveLength(1);
    const running = await findMemberProcesses(one.dir, one.file);
    expect(new Set(running.map(({ pid }) => pid)).size).toBe(3);
    expect(running.every(({ state }) => state === 'up')).toBe(true);
  });

  it('gets back only the nodes that are missing', async () => {
    const { dir, file } = await home.start();
    const before = await findMemberProcesses(dir, file);
    await killNode(dir, 'n2');
    expect((await home.start()).launched).toEqual(['n2']);
    const after = await findMemberProcesses(dir, file);
    expect([after[0]?.pid, after[2]?.pid]).toEqual([before[0]?.pid, before[2]?.pid]);
    expect(after[1]?.pid).not.toBe(before[1]?.pid);
    expect((await home.start()).launched).toEqual([]);
  });

  it('moves away from a port that a stranger has taken, unless others rely on it', async () => {
    const { dir, file } = await home.start();
    const port = file.nodes[1]?.port ?? 0;
    await killNode(dir, 'n2');
    const stranger = await occupy(port);
    home.atEnd(() => void stranger.close());
    expect(await home.start()).toMatchObject({
      launched: [],
      problems: [{ node: 'n2', reason: expect.stringContaining(`port ${port} is in use by another program`) }],
    });
    await home.stop();
    const moved = await home.start();
    expect(moved.file.nodes[1]?.port).not.toBe(port);
    expect(moved.file.nodes[0]).toEqual(file.nodes[0]);
    await expect(home.start({ name: 'fixed', count: 1, basePort: port })).rejects.toThrow(/in use|ended/);
  });

  it('says with the words of its log why a node ended, and leaves nothing running', async () => {
    const { dir, file } = await createClusterFolder({ home: home.path, count: 3 });
    await chmod(clusterFilePaths.token(dir, 'peer'), 0o644);
    await expect(home.start()).rejects.toThrow(/n\d ended while the cluster was starting.*peer/s);
    expect((await findMemberProcesses(dir, file)).map(({ state }) => state)).toEqual(['down', 'down', 'down']);
  });

  it('keeps every secret out of command lines and environments', async () => {
    const { dir } = await home.start({ count: 1 });
    const { pid } = await findNodeProcess(dir, 'n1');
    const secrets = await Promise.all(
      (['client', 'admin', 'peer'] as const).map((role) => readFile(clusterFilePaths.token(dir, role), 'utf8')),
    );
    if (process.platform !== 'linux') return;
    const visible = `${await readFile(`/proc/${pid}/cmdline`, 'utf8')}${await readFile(`/proc/${pid}/environ`, 'utf8')}${await readFile(clusterFilePaths.log(dir, 'n1'), 'utf8')}`;
    for (const secret of secrets) expect(visible).not.toContain(secret.trim());
  });
});
