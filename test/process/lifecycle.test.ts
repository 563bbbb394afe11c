import { chmod, cp, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { openLocalCluster } from '../../src/drivers/native/open-driver.ts';
import { clusterFilePaths } from '../../src/hosting/local/folder/directory.ts';
import {
  createClusterFolder,
  removeCluster,
  startCluster,
  stopCluster,
} from '../../src/hosting/local/launch/lifecycle.ts';
import {
  findCluster,
  findMemberProcesses,
} from '../../src/hosting/local/processes/find-cluster.ts';
import {
  findNodeProcess,
  killNode,
  stopNode,
} from '../../src/hosting/local/processes/processes.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { freshHome, ids, leaderOf, until } from './in-home.ts';

function occupy(port: number): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.on('error', () => {}).resume());
    server.once('error', reject);
    server.listen({ port, host: '127.0.0.1' }, () => resolve(server));
  });
}

describe('a new local cluster', () => {
  const home = freshHome();

  it('starts, serves, stops, and has its data when it starts again', async () => {
    const steps: string[] = [];
    const { file, launched, created, leader } = await startCluster(
      { home: home.path, count: 2 },
      ({ type }) => steps.push(type),
    );
    expect({ launched, created }).toEqual({ launched: ['n1', 'n2'], created: true });
    expect(steps).toEqual(['created', 'spawned', 'spawned', 'leader']);
    expect(launched).toContain(leader);
    const client = await home.client();
    const { revision } = await client.put('city', 'Oslo');
    client.close();
    expect(await stopCluster({ home: home.path })).toEqual(['n1', 'n2']);
    expect(await stopCluster({ home: home.path })).toEqual([]);

    const again = await startCluster({ home: home.path, count: 2 });
    expect(again.created).toBe(false);
    expect(again.file.nodes).toEqual(file.nodes);
    const { kv } = await (await home.client()).get('city');
    expect(kv).toMatchObject({ value: 'Oslo', modRevision: revision });
  });

  // The bug: when one node could not be spawned, the others went on running without an owner.
  it('leaves no node behind when no majority can be started, and reports every reason', async () => {
    const { dir, file } = await createClusterFolder({ home: home.path, count: 3 });
    await mkdir(clusterFilePaths.log(dir, 'n2'), { recursive: true });
    await rm(clusterFilePaths.node(dir, 'n3'), { recursive: true });
    await expect(startCluster({ home: home.path, count: 3 })).rejects.toThrow(
      /needs 2 of its 3 nodes.*n2 cannot start.*n3 cannot start/s,
    );
    expect((await findMemberProcesses(dir, file)).map(({ state }) => state)).toEqual([
      'down',
      'down',
      'down',
    ]);
  });

  it('is stopped again when its start is interrupted, at any moment', async () => {
    for (const moment of ['created', 'spawned']) {
      const interrupt = new AbortController();
      const name = `at-${moment}`;
      const started = startCluster(
        { home: home.path, name, count: 3, signal: interrupt.signal },
        ({ type }) => {
          if (type === moment) interrupt.abort();
        },
      );
      await expect(started).rejects.toThrow(/abort/);
      const { dir, file } = await findCluster({ home: home.path, name });
      expect((await findMemberProcesses(dir, file)).map(({ state }) => state)).toEqual([
        'down',
        'down',
        'down',
      ]);
    }
  });

  it('is found by its data when the program that started it was killed before it recorded the processes', async () => {
    const { dir, file } = await startCluster({ home: home.path, count: 2 });
    for (const id of ['n1', 'n2']) await rm(clusterFilePaths.process(dir, id));
    await expect(removeCluster({ home: home.path })).rejects.toThrow(
      /'default' still has running nodes: n1, n2/,
    );
    expect((await startCluster({ home: home.path, count: 2 })).launched).toEqual([]);
    expect(await stopCluster({ home: home.path })).toEqual(['n1', 'n2']);
    expect((await findMemberProcesses(dir, file)).map(({ state }) => state)).toEqual([
      'down',
      'down',
    ]);
  });

  it('keeps its number of nodes, and says what to do for another', async () => {
    await createClusterFolder({ home: home.path, count: 1 });
    await expect(startCluster({ home: home.path, count: 3 })).rejects.toThrow(
      /has 1 node, not 3.*raftkv-tui start 1/s,
    );
    await expect(startCluster({ home: home.path, count: 10 })).rejects.toThrow(/1 node, not 10/);
    await expect(startCluster({ home: home.path, name: 'other', count: 10 })).rejects.toThrow(
      /1 to 9/,
    );
  });

  it('is launched once by two starts at the same time, and a later start launches only the nodes that are down', async () => {
    const [one, other] = await Promise.all([
      startCluster({ home: home.path, count: 2 }),
      startCluster({ home: home.path, count: 2 }),
    ]);
    expect([...one.launched, ...other.launched].sort()).toEqual(['n1', 'n2']);
    expect([one.created, other.created].filter(Boolean)).toHaveLength(1);
    const running = await findMemberProcesses(one.dir, one.file);
    expect(new Set(running.map(({ pid }) => pid)).size).toBe(2);
    expect(running.every(({ state }) => state === 'up')).toBe(true);

    const { dir, file } = one;
    await killNode(dir, 'n2');
    expect((await startCluster({ home: home.path, count: 2 })).launched).toEqual(['n2']);
    const after = await findMemberProcesses(dir, file);
    expect(after[0]?.pid).toBe(running[0]?.pid);
    expect(after[1]?.pid).not.toBe(running[1]?.pid);
    expect((await startCluster({ home: home.path, count: 2 })).launched).toEqual([]);
  });

  it('quotes the log of a node that exits, and leaves nothing running', async () => {
    const { dir, file } = await createClusterFolder({ home: home.path, count: 2 });
    await chmod(clusterFilePaths.token(dir, 'peer'), 0o644);
    await expect(startCluster({ home: home.path, count: 2 })).rejects.toThrow(
      /n\d exited while the cluster was starting.*peer/s,
    );
    expect((await findMemberProcesses(dir, file)).map(({ state }) => state)).toEqual([
      'down',
      'down',
    ]);
  });

  it('keeps every secret out of command lines and environments', async () => {
    const { dir } = await startCluster({ home: home.path, count: 1 });
    const { pid } = await findNodeProcess(dir, 'n1');
    const secrets = await Promise.all(
      (['client', 'admin', 'peer'] as const).map((role) =>
        readFile(clusterFilePaths.token(dir, role), 'utf8'),
      ),
    );
    if (process.platform !== 'linux') return;
    const visible = `${await readFile(`/proc/${pid}/cmdline`, 'utf8')}${await readFile(`/proc/${pid}/environ`, 'utf8')}${await readFile(clusterFilePaths.log(dir, 'n1'), 'utf8')}`;
    for (const secret of secrets) expect(visible).not.toContain(secret.trim());
  });

  it.runIf(RUNS_FULL_SEARCHES)(
    'tells clients the new address of a node whose port was taken while the cluster was down',
    async () => {
      const { file } = await startCluster({ home: home.path, count: 2 });
      const operator = await openLocalCluster('default', { home: home.path, watch: false });

      // From the first change on the log has the addresses.
      await operator.act({
        type: 'add-member',
        node: null,
        address: null,
        out: null,
        staysLearner: false,
        force: false,
      });

      await operator.close();
      await stopCluster({ home: home.path });
      const taken = createServer((socket) => socket.on('error', () => {}).resume());
      home.atEnd(() => void taken.close());
      await new Promise<void>((done) => taken.listen(file.nodes[1]?.port, '127.0.0.1', done));
      const { file: moved } = await startCluster({ home: home.path, count: 3 });
      const url = moved.nodes[1]?.url;
      expect(url).not.toBe(file.nodes[1]?.url);
      const client = await home.client();
      const leader = await leaderOf(client, ids(3));
      await until(async () =>
        (await client.members(leader)).find(({ id }) => id === 'n2')?.url === url ? true : null,
      );
    },
  );
});

// Embedded nodes write the data that these starts find.
describe('a local cluster that has run before', () => {
  it('serves with a majority, and reports why the other nodes do not run', async () => {
    const cluster = await embeddedCluster();
    const { home } = cluster;
    const { dir, file } = await findCluster({ home });
    const client = await cluster.client();
    await client.put('city', 'Oslo');
    await cluster.stop();
    await rm(clusterFilePaths.node(dir, 'n2'), { recursive: true });
    expect(await startCluster({ home, count: 3 })).toMatchObject({
      launched: ['n1', 'n3'],
      problems: [{ node: 'n2', reason: expect.stringMatching(/cannot start: .*n2 is missing/) }],
    });

    expect((await findMemberProcesses(dir, file)).map(({ state }) => state)).toEqual([
      'up',
      'down',
      'up',
    ]);

    expect((await client.get('city')).kv?.value).toBe('Oslo');
    await mkdir(clusterFilePaths.node(dir, 'n2'), { mode: 0o700 });
    const reason = expect.stringMatching(/n2 is empty\. Mount its disk/);
    expect(await startCluster({ home, count: 3 })).toMatchObject({
      launched: [],
      problems: [{ node: 'n2', reason }],
    });

    await mkdir(clusterFilePaths.data(dir, 'n2'), { mode: 0o700 });
    expect(await startCluster({ home, count: 3 })).toMatchObject({
      launched: ['n2'],
      problems: [],
    });
  });

  it('names a node whose data is damaged or foreign, and serves without it', async () => {
    const cluster = await embeddedCluster();
    const other = await embeddedCluster({ nodes: 1 });
    const { home, dir } = cluster;
    await Promise.all([cluster.stop(), other.stop()]);
    await cluster.startNode('n2');
    const data = clusterFilePaths.data(dir, 'n1');
    for (const copy of ['meta-a', 'meta-b']) await writeFile(`${data}/${copy}`, '');
    const damaged = await startCluster({ home, count: 3 });
    expect(damaged.problems).toEqual([
      {
        node: 'n1',
        cause: 'refused-data',
        reason: expect.stringMatching(/exited .*both copies of the term/),
      },
    ]);

    // Beside a majority that already serves, the start would wait only a second for n1.
    await stopNode(dir, 'n3');
    await cluster.stopNode('n2');
    await cluster.startNode('n2');
    await rm(data, { recursive: true });
    await cp(clusterFilePaths.data(other.dir, 'n1'), data, { recursive: true });
    const foreign = await startCluster({ home, count: 3 });
    expect(foreign.problems).toEqual([
      { node: 'n1', reason: expect.stringMatching(/exited .*belongs to node n1 of cluster/) },
    ]);
  });

  it('starts, stops and is removed after a power failure has emptied what was not synced', async () => {
    const cluster = await embeddedCluster({ nodes: 1 });
    const { home, dir } = cluster;
    await cluster.stop();
    for (const path of [
      clusterFilePaths.process(dir, 'n1'),
      clusterFilePaths.faults(dir),
      clusterFilePaths.plan(dir),
    ]) {
      await writeFile(path, '', { mode: 0o600 });
    }

    expect(await startCluster({ home, count: 1 })).toMatchObject({
      launched: ['n1'],
      problems: [],
    });

    await writeFile(clusterFilePaths.faults(dir), '{"nextId":', { mode: 0o600 });
    await stopCluster({ home });
    await removeCluster({ home });
  });

  it('moves away from a port that another program has taken, unless running nodes rely on it', async () => {
    const cluster = await embeddedCluster();
    const { home } = cluster;
    const { file } = await findCluster({ home });
    const port = file.nodes[1]?.port ?? 0;
    await cluster.stopNode('n2');
    const stranger = await occupy(port);
    onTestFinished(() => void stranger.close());
    expect(await startCluster({ home, count: 3 })).toMatchObject({
      launched: [],
      problems: [
        {
          node: 'n2',
          reason: expect.stringContaining(`port ${port} is in use by another program`),
        },
      ],
    });

    await cluster.stop();
    const moved = await startCluster({ home, count: 3 });
    expect(moved.file.nodes[1]?.port).not.toBe(port);
    expect(moved.file.nodes[0]).toEqual(file.nodes[0]);
    await expect(startCluster({ home, name: 'fixed', count: 1, basePort: port })).rejects.toThrow(
      /in use|exited/,
    );
  });
});
