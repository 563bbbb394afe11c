/** The commands that update the operator's folder, on a real node of this process. */

import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { changeRemoteClusterMembers } from '../../src/hosting/deploy/remote-members.ts';
import { findFreePorts, reservePorts } from '../../src/hosting/system/ports.ts';
import { loadNodeConfig } from '../../src/store/node/config/load-config.ts';
import type { RunningNode } from '../../src/store/node/start-node.ts';
import { startEmbeddedNode } from '../support/node-group.ts';
import { runCommand } from './run-command.ts';

/** No test starts a process, so a plain folder is enough. */
const root = fs.mkdtempSync(join(fs.realpathSync(tmpdir()), 'raftkv-operator-'));
const home = join(root, 'home');
const template = join(root, 'template');
const at = (path: string): string => join(home, '.site', path);
const text = (path: string): string => fs.readFileSync(at(path), 'utf8');
const json = (path: string) => JSON.parse(text(path));
const edit = (path: string, change: object): void =>
  fs.writeFileSync(at(path), JSON.stringify({ ...json(path), ...change }));
const cli = (...args: string[]) => runCommand(args, { RAFTKV_HOME: home, XDG_CONFIG_HOME: home });
const prod = (line: string) => cli(...line.split(' '), '--yes', '--cluster', at('prod'));
const members = async (): Promise<string[]> =>
  JSON.parse((await prod('member --json')).out).nodes.map(({ url }: { url: string }) => url);
const refusal = (words: string) => ({ exit: 1, err: expect.stringContaining(words) });
const OK = { exit: 0 };

let first = '';
let second = '';
let ports: Awaited<ReturnType<typeof reservePorts>>;
let node: RunningNode;
const reload = async (): Promise<void> =>
  node.replaceCredentials(await loadNodeConfig(at('n1/node.json')));

beforeAll(async () => {
  ports = await reservePorts();
  [first = '', second = ''] = [0, 1].map((offset) => `127.0.0.1:${ports.basePort + offset}`);
  // The certificates are nine years old.
  const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.now() - 9 * 365 * 86_400_000);
  await cli('init', '--node', `n1=${first}`, '--quota', '1GiB', '--out', at('prod')).finally(() =>
    clock.mockRestore(),
  );
  fs.cpSync(at('prod/n1'), at('n1'), { recursive: true });
  edit('n1/node.json', { quotaBytes: 5_000_000, logLevel: 'error' });
  fs.renameSync(home, template);
});
afterAll(async () => {
  await ports.release();
  fs.rmSync(root, { recursive: true, force: true });
});

beforeEach(async () => {
  fs.rmSync(home, { recursive: true, force: true });
  // The copy must keep the modes of the private folders.
  execFileSync('cp', ['-Rp', template, home]);
  node = await startEmbeddedNode(at('n1/node.json'));
  onTestFinished(() => node.stop());
});

it('gives every folder the members and the quota in force, and keeps other edits', async () => {
  edit('prod/n1/node.json', { openMetrics: true });
  fs.writeFileSync(at('prod/n1/data/restored'), '');
  expect(await prod(`member add n2=${second}`)).toMatchObject(OK);
  for (const id of ['n1', 'n2']) {
    const { config, dataDir } = await loadNodeConfig(at(`prod/${id}/node.json`));
    expect(config).toMatchObject({
      joins: true,
      quotaBytes: 5_000_000,
      members: [{ id: 'n1' }, { id: 'n2' }],
    });
    expect(fs.readdirSync(dataDir)).toEqual([]);
  }

  expect(json('prod/n1/node.json').openMetrics).toBe(true);
});

it('gives a new member the settings that were changed on the machine, and a port of its own for etcd', async () => {
  const [port = 0] = await findFreePorts(1);
  await node.stop();
  edit('n1/node.json', { electionMs: 900, historyChanges: 77, etcdApi: { port } });
  node = await startEmbeddedNode(at('n1/node.json'));
  expect((await prod('doctor')).out).toContain('access.json is outdated');
  expect((await prod(`member add n2=${second}`)).out).toContain(
    'access.json now has electionMs 900, historyChanges 77',
  );

  const settings = { electionMs: 900, historyChanges: 77 };
  expect(json('prod/access.json').settings).toMatchObject({ ...settings, etcdApi: { port } });
  expect(json('prod/n1/node.json')).toMatchObject({ ...settings, etcdApi: { port } });
  expect(json('prod/n2/node.json')).toMatchObject({
    ...settings,
    etcdApi: { port: expect.toSatisfy((own: number) => own > port) },
  });
});

it('hands out an edit of access.json, unless a node could not start with it', async () => {
  await prod('sync');
  edit('prod/access.json', { settings: { electionMs: 1 } });
  expect(await prod('sync')).toMatchObject(refusal('could not start with the settings'));
  edit('prod/access.json', { settings: { electionMs: 800 } });
  for (const _ of ['first', 'repeated']) {
    expect((await prod('sync')).out).toContain(
      'access.json has electionMs 800, but n1 runs with electionMs 500.',
    );
  }
  expect(json('prod/n1/node.json').electionMs).toBe(800);
  expect(json('prod/n1/node.json')).not.toHaveProperty('quotaBytes');
});

it('finishes a change that reached the cluster but not the folder', async () => {
  for (const [line, count] of [
    [`member add n2=${second}`, 2],
    ['member remove n2', 1],
  ] as const) {
    fs.cpSync(at('prod'), at('before'), { recursive: true });
    await prod(line);
    fs.rmSync(at('prod'), { recursive: true });
    fs.renameSync(at('before'), at('prod'));
    expect(await prod(line)).toMatchObject(OK);
    for (const file of ['access.json', 'n1/node.json']) {
      expect(json(`prod/${file}`).members).toHaveLength(count);
    }
  }

  expect(await prod('member remove n2')).toMatchObject({ exit: 2 });
});

it("refuses a member's address, another cluster's folder and an old peer token before any change", async () => {
  expect(await prod(`member add n2=${first}`)).toMatchObject(refusal('is the address of n1'));
  await cli('init', '--node', `n2=${second}`, '--out', at('other'));
  const other = text('other/access.json');
  expect(await prod(`member add n3=${second} --out ${at('other')}`)).toMatchObject(
    refusal('another cluster'),
  );

  expect(text('other/access.json')).toBe(other);
  fs.renameSync(at('other/n2'), at('prod/n2'));
  expect(await prod(`member add n2=${second}`)).toMatchObject(refusal('belongs to another'));
  fs.writeFileSync(at('n1/peer.token'), 'new'.repeat(12));
  await reload();
  expect(await prod(`member add n3=${second}`)).toMatchObject(refusal('Copy peer.token'));
  expect(await members()).toHaveLength(1);
  fs.copyFileSync(at('n1/peer.token'), at('prod/peer.token'));
  expect(await prod('sync')).toMatchObject({
    ...OK,
    out: expect.stringContaining('peer.token has changed'),
  });

  expect(text('prod/n1/peer.token')).toBe(text('n1/peer.token'));
});

it('distributes no token file that a node would refuse', async () => {
  const before = text('prod/n1/client.token');
  fs.appendFileSync(at('prod/client.token'), 'hunter2 reports\n');
  for (const line of ['sync', `member add n2=${second}`]) {
    expect(await prod(line)).toMatchObject(refusal('line 2 holds no token'));
  }
  expect(await prod('sync')).toMatchObject(refusal('copy it from the folder of a node'));
  expect([text('prod/n1/client.token'), (await members()).length]).toEqual([before, 1]);
  await expect(loadNodeConfig(at('prod/n1/node.json'))).resolves.toBeDefined();
});

it('keeps the quota of the folder while the members disagree', async () => {
  await prod(`member add n2=${second}`);
  fs.cpSync(at('prod/n2'), at('n2'), { recursive: true });
  edit('n2/node.json', { quotaBytes: 6_000_000, logLevel: 'error' });
  edit('prod/access.json', { settings: { quotaBytes: 7_000_000 } });
  const other = await startEmbeddedNode(at('n2/node.json'));
  onTestFinished(() => other.stop());
  expect(await prod('sync')).toMatchObject(OK);
  expect(json('prod/n1/node.json').quotaBytes).toBe(7_000_000);
});

it('prints no forecast of the quorum when it refuses to remove the only node or an unknown one', async () => {
  const last = await prod('member remove n1');
  const stranger = await prod('member remove n7');
  expect([last.exit, stranger.exit]).not.toContain(0);
  expect(last.out + last.err + stranger.out + stranger.err).not.toMatch(/tolerates|has no vote/);
});

it('moves no member without ca.key, and removes one', async () => {
  await prod(`member add n2=${second}`);
  fs.rmSync(at('prod/ca.key'));
  expect(await prod(`member update n2=${second.replace('.1:', '.2:')}`)).toMatchObject(
    refusal('ca.key is missing'),
  );
  expect(await members()).toContain(`wss://${second}/`);
  expect(await prod('member remove n2')).toMatchObject(OK);
});

it('renews certificates so that old and new ones work together', async () => {
  const old = text('prod/ca.crt');
  expect(await prod('renew')).toMatchObject(OK);
  expect(await prod('put a 1')).toMatchObject(OK);
  for (const name of ['ca.crt', 'node.crt', 'node.key']) {
    fs.copyFileSync(at(`prod/n1/${name}`), at(`n1/${name}`));
  }

  for (const name of ['ca.crt', 'node.crt']) {
    expect(new X509Certificate(text(`n1/${name}`)).validToDate.getFullYear()).toBeGreaterThan(
      new Date().getFullYear() + 8,
    );
  }

  await reload();
  fs.writeFileSync(at('prod/ca.crt'), old);
  expect(await prod('put a 2')).toMatchObject(OK);
  expect(json('prod/n1/node.json').joins).toBeUndefined();
});

it('restores the quota of the backup, unless another is given', async () => {
  expect(await prod(`backup ${at('saved')}`)).toMatchObject(OK);
  await cli('restore', at('saved'), '--node', `n1=${second}`, '--out', at('same'));
  await cli(
    'restore',
    at('saved'),
    '--node',
    `n1=${second}`,
    '--out',
    at('less'),
    '--quota',
    '2MiB',
  );

  await cli('restore', at('saved'), '1');
  expect(
    ['same', 'less', '../default'].map((dir) => json(`${dir}/n1/node.json`).quotaBytes),
  ).toEqual([5e6, 2 ** 21, 5e6]);
});

it('reaches the only node again when its move is cancelled', async () => {
  const { out } = await prod(`member update n1=${second}`);
  expect(out).toContain(`sync n1=${first} --cluster`);
  for (const line of [`sync n1=${first}`, 'sync', 'put a 1']) {
    expect(await prod(line)).toMatchObject(OK);
  }
  expect(json('prod/n1/node.json').listen).toEqual(json('n1/node.json').listen);
});

it('syncs through a forwarded port, and keeps that address out of the folder', async () => {
  const tunnel = `wss://${first}`;
  expect(await prod(`member update n1=${second}`)).toMatchObject(OK);
  expect(await prod('sync')).toMatchObject(refusal('add --url'));
  expect(
    await prod(
      `sync --url ${tunnel} --ca ${at('prod/ca.crt')} --token-file ${at('prod/admin.token')}`,
    ),
  ).toMatchObject(OK);

  expect(await prod(`sync --url ${tunnel}`)).toMatchObject(OK);
  expect(json('prod/access.json').members).toEqual([{ id: 'n1', url: `wss://${second}/` }]);
  expect((await prod(`sync --url ws://${first}`)).err).toContain('only over TLS');
  expect((await prod(`sync --offline --url ${tunnel}`)).err).toContain('asks no node');
});

it('changes the members through a forwarded port, also if a member behind the relay answers first', async () => {
  const tunnel = `wss://${first}/`;
  await prod(`member update n1=${second}`);
  const { clusterId } = json('prod/access.json');
  const admin = vi.fn(async (id: string) => (id === 'n2' ? { clusterId } : new Promise(() => {})));
  const nodes = () => [
    { id: 'n1', url: tunnel },
    { id: 'n2', url: `wss://${second}/` },
  ];

  const control = {
    admin: { admin },
    nodes,
    operatorDir: at('prod'),
    entryUrls: [tunnel],
    routeOf: () => ({ via: 'n1' }),
  };

  const address = { host: '127.0.0.1', port: ports.basePort + 1 };
  const result = await changeRemoteClusterMembers(
    control as never,
    { type: 'add-member', node: 'n1', address } as never,
  );

  expect(result.text).toContain('n1 may join');
});
