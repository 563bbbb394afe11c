import { readFile } from 'node:fs/promises';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { asNodeId, type NodeId } from '../../src/base/brand.ts';
import type { TestCluster } from '../../src/cli/testing/testing-library.ts';
import type { ClusterEvent } from '../../src/cluster/driver.ts';
import { capabilitiesOf } from '../../src/cluster/driver.ts';
import type { NativeDriver } from '../../src/drivers/native/native-driver.ts';
import { connectByUrls, openLocalCluster } from '../../src/drivers/native/open-driver.ts';
import { clusterFilePaths } from '../../src/hosting/local/folder/directory.ts';
import { findCluster } from '../../src/hosting/local/processes/find-cluster.ts';
import { findNodeProcess, killNode } from '../../src/hosting/local/processes/processes.ts';
import { ids, leaderOf, sharedCluster, until } from './in-home.ts';
import { runCommand } from './run-command.ts';

const healedCluster = sharedCluster();
let cluster: TestCluster;
beforeEach(async () => {
  cluster = await healedCluster();
});

async function open(options: { readonly watch: boolean }): Promise<NativeDriver> {
  const driver = await openLocalCluster('default', { home: cluster.home, ...options });
  onTestFinished(() => driver.close());
  return driver;
}

async function stateOf(dir: string, node: NodeId): Promise<string> {
  return (await findNodeProcess(dir, node)).state;
}

describe('faults on processes', () => {
  it('a killed node stays down until its fault is undone', async () => {
    const { dir } = cluster;
    const driver = await open({ watch: false });
    const n2 = asNodeId('n2');
    const killed = await driver.act({ type: 'kill', nodes: [n2], forMs: null });
    expect(killed).toMatchObject({
      text: expect.stringMatching(/^killed n2 \(pid \d+\)$/),
      fault: expect.any(Number),
    });

    const id = killed.fault;
    expect(driver.status().nodes[1]).toMatchObject({ state: 'down', pid: null });
    expect(driver.status().faults).toMatchObject([
      { id, kind: 'kill', command: 'kill n2', nodes: ['n2'], owner: 'cli' },
    ]);

    await expect(driver.act({ type: 'kill', nodes: [n2], forMs: null })).rejects.toThrow(
      'n2 is down already.',
    );

    await expect(driver.act({ type: 'resume', nodes: [n2] })).rejects.toThrow(
      /n2 is down: there is nothing to resume/,
    );

    await expect(driver.act({ type: 'heal', fault: 700 })).rejects.toThrow(
      `There is no active fault 700; active faults: ${id}.`,
    );

    await expect(driver.act({ type: 'undo' })).resolves.toMatchObject({
      text: 'healed kill n2',
      fault: null,
    });

    expect(await stateOf(dir, n2)).toBe('up');
    expect(driver.status().faults).toEqual([]);
    await expect(driver.act({ type: 'undo' })).rejects.toThrow(/nothing to undo/);
    await leaderOf(await cluster.client(), ids(3));
  });

  it('the ledger follows a sequence of pause, kill and restart', async () => {
    const { dir } = cluster;
    const driver = await open({ watch: false });
    const nodes = [asNodeId('n1'), asNodeId('n3')];
    await driver.act({ type: 'pause', nodes, forMs: null });
    expect(await Promise.all(nodes.map((node) => stateOf(dir, node)))).toEqual([
      'paused',
      'paused',
    ]);

    await driver.act({ type: 'resume', nodes: [asNodeId('n1')] });
    expect(driver.status().faults).toMatchObject([{ kind: 'pause', command: 'pause n3' }]);
    await driver.act({ type: 'kill', nodes: [asNodeId('n3')], forMs: null });
    expect(driver.status().faults).toMatchObject([{ kind: 'kill', command: 'kill n3' }]);
    await driver.act({ type: 'restart', nodes });
    expect(driver.status().faults).toEqual([]);
    expect(driver.status().nodes.map(({ state }) => state)).toEqual(['up', 'up', 'up']);
    await leaderOf(await cluster.client(), ids(3));
  });

  it('a link that is changed in place is one fault, and undo restores its earlier settings', async () => {
    const { dir } = cluster;
    const driver = await open({ watch: false });
    const from = [asNodeId('n1')];
    const to = [asNodeId('n2')];
    const rest = {
      type: 'link',
      from,
      to,
      bothWays: false,
      drop: 0,
      duplicate: 0,
      forMs: null,
    } as const;

    await driver.act({ ...rest, delayMs: [10, 10] });
    await driver.act({ ...rest, delayMs: [20, 20], instead: true });
    await driver.act({ ...rest, delayMs: [30, 30], instead: true });
    const commands = (): readonly string[] => driver.status().faults.map(({ command }) => command);
    expect(commands()).toEqual(['link n1 n2 --delay 30ms']);
    expect(JSON.parse(await readFile(clusterFilePaths.plan(dir), 'utf8'))).toMatchObject({
      links: [{ delayMs: [30, 30] }],
    });

    await expect(driver.act({ type: 'undo' })).resolves.toMatchObject({
      text: 'undid link n1 n2 --delay 30ms: back to link n1 n2 --delay 20ms',
      fault: expect.any(Number),
    });

    expect(commands()).toEqual(['link n1 n2 --delay 20ms']);
    await driver.act({ type: 'undo' });
    expect(commands()).toEqual(['link n1 n2 --delay 10ms']);
    await driver.act({ type: 'undo' });
    expect(commands()).toEqual([]);
    await expect(driver.act({ type: 'undo' })).rejects.toThrow(/nothing to undo/);
  });

  it('stop ends paused nodes too, and all faults', async () => {
    const driver = await open({ watch: false });
    await driver.act({ type: 'pause', nodes: [asNodeId('n1')], forMs: null });
    await driver.act({ type: 'isolate', nodes: [asNodeId('n2')], forMs: null });
    await expect(driver.act({ type: 'stop' })).resolves.toMatchObject({
      text: 'stopped n1, n2, n3',
    });

    expect(driver.status()).toMatchObject({
      faults: [],
      nodes: [{ state: 'down' }, { state: 'down' }, { state: 'down' }],
    });

    await cluster.start();
    await leaderOf(await cluster.client(), ids(3));
  });
});

describe('faults on links', () => {
  it('isolate: the others elect another leader, and all agree again after heal', async () => {
    const client = await cluster.client();
    const old = await leaderOf(client, ids(3));
    const others = ids(3).filter((id) => id !== old);
    const driver = await open({ watch: false });
    await driver.act({ type: 'isolate', nodes: [old], forMs: null });
    const next = await leaderOf(client, others);
    expect(others).toContain(next);
    await client.put('during', 'the partition');
    await driver.act({ type: 'heal', fault: null });
    await leaderOf(client, ids(3));
    expect((await client.get('during')).kv?.value).toBe('the partition');
  });

  it('partition: the larger side continues and the smaller refuses, also after a restart in it', async () => {
    const client = await cluster.client();
    const leader = await leaderOf(client, ids(3));
    const majority = ids(3).filter((id) => id !== leader);
    const driver = await open({ watch: false });
    await driver.act({ type: 'partition', groups: [[leader], majority], forMs: null });
    const next = await leaderOf(client, majority);
    expect(majority).toContain(next);
    await client.put('partition', 'majority');
    await driver.act({ type: 'restart', nodes: [leader] });
    const stale = await until(async () =>
      client
        .get('partition', { consistency: 'stale', node: leader, deadlineMs: 2_000 })
        .catch(() => null),
    );

    expect(stale.kv).toBeNull();
    await driver.act({ type: 'heal', fault: null });
    await leaderOf(client, ids(3));
    await until(async () =>
      (await client.get('partition', { consistency: 'stale', node: leader })).kv === null
        ? null
        : true,
    );
  });
});

describe('temporary faults', () => {
  it('end at their expiry, although the command that set them has ended', async () => {
    const { dir } = cluster;
    const driver = await openLocalCluster('default', { home: cluster.home, watch: false });
    await driver.act({ type: 'pause', nodes: [asNodeId('n3')], forMs: 1_500 });
    expect(await stateOf(dir, asNodeId('n3'))).toBe('paused');
    await driver.close();
    await until(async () => ((await stateOf(dir, asNodeId('n3'))) === 'up' ? true : null));
    const later = await open({ watch: false });
    await until(async () => {
      await later.refresh(1_000);
      return later.status().faults.length === 0 ? true : null;
    });
  });

  it('end with the console that set them, while those of the command line stay', async () => {
    const { dir } = cluster;
    const line = await open({ watch: false });
    await line.act({ type: 'isolate', nodes: [asNodeId('n1')], forMs: null });
    const console = await openLocalCluster('default', { home: cluster.home, watch: true });
    await console.act({ type: 'pause', nodes: [asNodeId('n3')], forMs: null });
    expect(console.ownsNodes()).toBe(false);
    await console.close();
    await line.refresh(500);
    expect(line.status().faults.map(({ command }) => command)).toEqual(['isolate n1']);
    expect(await stateOf(dir, asNodeId('n3'))).toBe('up');
  });
});

describe('the command line', () => {
  const run = (args: readonly string[]) =>
    runCommand(args, { RAFTKV_HOME: cluster.home, XDG_CONFIG_HOME: cluster.home });

  async function json(...args: string[]): Promise<{ exit: number; json: Record<string, unknown> }> {
    const { exit, out, err } = await run([...args, '--json']);
    expect(err, args.join(' ')).toBe('');
    return { exit, json: JSON.parse(out) };
  }

  it('injects and heals each process and link fault', async () => {
    const leader = async (): Promise<unknown> => (await json('status')).json['leader'];
    const first = await leader();
    expect((await json('fault', 'kill', 'leader')).json).toMatchObject({
      done: expect.stringMatching(`killed ${String(first)}`),
      fault: expect.any(Number),
    });

    expect((await run(['put', 'after', 'the kill'])).exit).toBe(0);
    expect(await leader()).not.toBe(first);
    expect((await run(['fault', 'restart', String(first)])).exit).toBe(0);
    expect((await json('fault', 'pause', '!leader,random', '--for', '1s')).exit).toBe(0);
    expect((await json('fault', 'heal')).exit).toBe(0);
    expect((await json('fault', 'pause', 'n1')).exit).toBe(0);
    expect((await json('fault', 'resume', 'n1')).exit).toBe(0);
    for (const words of [
      'isolate n2',
      'partition n2 / n1,n3',
      'link n1 n3 --drop 0.2 --delay 5ms..9ms --duplicate 0.1',
      'cut n2 n3 --both',
    ]) {
      expect((await json('fault', ...words.split(' '))).exit, words).toBe(0);
    }

    expect((await json('fault', 'ls')).json).toMatchObject({
      faults: [{ kind: 'isolate' }, { kind: 'partition' }, { kind: 'link' }, { kind: 'link' }],
    });

    expect((await json('fault', 'undo')).exit).toBe(0);
    expect(((await json('status')).json['faults'] as unknown[]).length).toBe(3);
    expect((await json('fault', 'heal')).exit).toBe(0);
    expect((await json('fault', 'ls')).json).toEqual({ faults: [] });
    const next = (await until(leader)) === 'n1' ? 'n2' : 'n1';
    await until(async () => {
      if ((await leader()) === next) return true;
      // Refused while the cluster still settles after the faults: then it is asked again.
      await json('transfer', next);
      return null;
    });

    expect((await json('elect', next === 'n1' ? 'n2' : 'n1')).exit).toBe(0);
  });
});

describe('a driver that watches', () => {
  it('reports events in words, and keeps its status up to date', async () => {
    const driver = await open({ watch: true });
    const events: ClusterEvent[] = [];
    driver.onEvent((event) => events.push(event));
    const leader = await until(() => driver.status().leader);
    const killed = await driver.act({ type: 'kill', nodes: [leader], forMs: null });
    const next = await until(() => {
      const found = driver.status().leader;
      return found !== null && found !== leader ? found : null;
    });

    await until(
      () =>
        events.find(
          ({ node, text }) =>
            node === next && /^won term \d+ with 2 of 3 votes in \d+ ms$/.test(text),
        ) ?? null,
    );

    // The election may be over before the driver has read the ledger and the processes again.
    await expect
      .poll(() => events, { timeout: 30_000 })
      .toContainEqual(
        expect.objectContaining({
          kind: 'process',
          node: leader,
          text: expect.stringMatching(/^killed/),
        }),
      );

    expect(events).toContainEqual(
      expect.objectContaining({ kind: 'fault', text: `kill ${leader}`, fault: killed.fault }),
    );

    await driver.act({ type: 'undo' });
    await until(() => {
      const { leader: current, nodes } = driver.status();
      return (
        current !== null &&
        nodes.every(({ state, status }) => state === 'up' && status?.leader === current)
      );
    });

    await until(
      () => events.find(({ node, text }) => node === leader && text.startsWith('started')) ?? null,
    );

    expect(events).toContainEqual(
      expect.objectContaining({ kind: 'fault', text: `healed: kill ${leader}` }),
    );
  });

  it('transfers the leadership, and refuses an impossible transfer', async () => {
    const leader = await cluster.leader();
    const driver = await open({ watch: true });
    const target = ids(3).find((id) => id !== leader) ?? asNodeId('n1');
    await driver.act({ type: 'transfer', to: target });
    await until(() => (driver.status().leader === target ? true : null));
    await expect(driver.act({ type: 'transfer', to: target })).rejects.toThrow(
      /is already the leader/,
    );

    await expect(
      driver.act({ type: 'kill', nodes: [asNodeId('n9')], forMs: null }),
    ).rejects.toThrow('There is no node n9');

    const rows = await driver.logRows(target, 1 as never, 10);
    expect(rows[0]).toMatchObject({ index: 1, kind: 'noop' });
  });
});

describe('a cluster known by its urls', () => {
  it('is watched and used, but not controlled', async () => {
    const { dir, file } = await findCluster({ home: cluster.home });
    const urls = file.nodes.map(({ url }) => url);
    const driver = await connectByUrls(
      [...urls, 'ws://127.0.0.1:1/'],
      clusterFilePaths.token(dir, 'client'),
    );

    onTestFinished(() => driver.close());
    expect(driver.status()).toMatchObject({ name: 'default', dir: null });
    expect([...capabilitiesOf(driver)].sort()).toEqual([
      'elections',
      'member-changes',
      'transfer-leadership',
      'trust',
    ]);

    const leader = await until(() => driver.status().leader);
    await driver.kv.put('a', '1');
    await expect(driver.act({ type: 'kill', nodes: [leader], forMs: null })).rejects.toThrow(
      /need nodes that .* has launched/,
    );

    for (const action of [{ type: 'disarm' }, { type: 'defragment', nodes: [leader] }] as const) {
      await expect(driver.act(action)).rejects.toThrow('there is no database file');
    }

    await killNode(dir, leader);
    await until(() =>
      driver.status().nodes.find(({ id }) => id === leader)?.state === 'down' ? true : null,
    );

    await until(() => driver.status().leader);
    await expect(
      connectByUrls(['ws://127.0.0.1:1/'], clusterFilePaths.token(dir, 'client')),
    ).rejects.toThrow(/Cannot connect to any of these nodes/);
  });
});
