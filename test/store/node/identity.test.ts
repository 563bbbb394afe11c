/** Real nodes in this process, through the cases of docs/decisions/0015-identity.md. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { dialNode } from '../../../src/client/dial.ts';
import { findFreePorts } from '../../../src/ops/cluster/files/ports.ts';
import { connectClusterByUrls } from '../../../src/ops/cluster/open-driver.ts';
import { createSeed, writeInitialNodeData } from '../../../src/ops/cluster/recovery/seed-data.ts';
import { KvStateMachine } from '../../../src/store/kv/machine.ts';
import { readFeatures } from '../../../src/store/node/data/features-file.ts';
import { loadNodeConfig } from '../../../src/store/node/load-config.ts';
import { type RunningNode, startNodeInThisProcess } from '../../../src/store/node/start-node.ts';
import type { MemberStatus } from '../../../src/store/replica/status.ts';

const CLUSTER = 'a'.repeat(32);
const THREE = ['n1', 'n2', 'n3'];
const running = new Map<string, RunningNode>();
const ports = new Map<string, number>();
let spare: number[] = [];
let root = '';

const tokenOf = (role: string): string => role.padEnd(40, '-');
const eventually = <T>(check: () => T | Promise<T>): Promise<T> => vi.waitFor(check, { timeout: 20_000 });

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'raftkv-identity-'));
  for (const role of ['client', 'admin', 'peer']) writeFileSync(join(root, role), tokenOf(role), { mode: 0o600 });
  spare = [...(await findFreePorts(6))];
  ports.clear();
});
afterEach(async () => {
  await stop(...running.keys());
  rmSync(root, { recursive: true, force: true });
});

function urlOf(id: string): string {
  if (!ports.has(id)) ports.set(id, spare.pop() ?? 0);
  return `ws://127.0.0.1:${ports.get(id)}/`;
}

function configure(id: string, ids: readonly string[], more: object = {}): void {
  const members = ids.map((member) => ({ id: member, url: urlOf(member) }));
  const tokens = { client: '../client', admin: '../admin', peer: '../peer' };
  const listen = { host: '127.0.0.1', port: ports.get(id) };
  const config = { id, clusterId: CLUSTER, clusterName: 'test', listen, members, dataDir: 'data', tokens, logLevel: 'error' };
  mkdirSync(join(root, id, 'data'), { recursive: true });
  writeFileSync(join(root, id, 'node.json'), JSON.stringify({ ...config, electionMs: 300, ...more }));
}

async function start(...ids: readonly string[]): Promise<void> {
  const onFatal = (error: Error): never => expect.fail(error.stack);
  for (const id of ids)
    running.set(id, await startNodeInThisProcess(await loadNodeConfig(join(root, id, 'node.json')), { onFatal }));
}

async function stop(...ids: readonly string[]): Promise<void> {
  await Promise.all(ids.map((id) => running.get(id)?.stop()));
  for (const id of ids) running.delete(id);
}

async function call(id: string, method: string, params: object = {}): Promise<unknown> {
  const to = { url: `ws://127.0.0.1:${running.get(id)?.port}/`, token: tokenOf('admin'), ca: null, timeoutMs: 5_000 };
  const connection = await dialNode({ ...to, onNotification: () => {}, onClose: () => {} });
  return connection.request(method, params, 5_000).finally(() => connection.close());
}

const status = (id: string) => call(id, 'node.status') as Promise<MemberStatus>;
const reaches = (id: string, state: object) => eventually(async () => expect(await status(id)).toMatchObject(state));
const put = (id: string, key: string) => eventually(() => call(id, 'kv.put', { key, value: 'v' }));
const has = (id: string, key: string) =>
  eventually(async () => expect(await call(id, 'kv.get', { key })).toMatchObject({ kv: { key } }));
const callLeader = (method: string, params: object) => Promise.any([...running.keys()].map((id) => call(id, method, params)));

async function settled(): Promise<void> {
  for (const id of running.keys()) await reaches(id, { leader: expect.any(String), repairing: false });
}

async function create(ids: readonly string[]): Promise<void> {
  for (const id of ids) configure(id, ids);
  await start(...ids);
  await settled();
}

async function add(id: string, members: readonly string[]): Promise<void> {
  configure(id, members, { joins: true });
  await start(id);
  await eventually(async () => {
    await callLeader('cluster.addMember', { id, url: urlOf(id) }).catch(() => {});
    expect((await status(id)).configuration).toMatchObject({ voters: members, outgoing: [] });
  });
}

const lead = (to: string) =>
  eventually(async () => {
    await callLeader('cluster.transferLeadership', { to });
    expect((await status(to)).role).toBe('leader');
  });

/** Replaces the folder of a node by the one that `restore` wrote for `voters`. */
async function restore(id: string, voters: readonly string[], members = voters): Promise<void> {
  rmSync(join(root, id), { recursive: true, force: true });
  configure(id, members);
  const seed = createSeed({ machine: new KvStateMachine(), index: 0, time: 0 }, Date.UTC(2025, 0));
  await writeInitialNodeData({ id, dataDir: join(root, id, 'data') }, CLUSTER, voters, seed);
}

it('guards a restored folder that is copied again like an empty disk', async () => {
  for (const id of THREE) await restore(id, THREE);
  await create(THREE);
  await stop('n3');
  await put('n1', 'precious');
  await stop('n1', 'n2');
  await restore('n2', THREE);
  await start('n2', 'n3');
  await reaches('n2', { waitsFor: expect.stringContaining('waits for n1 to answer') });
  await expect(call('n2', 'kv.get', { key: 'precious', consistency: 'stale' })).rejects.toMatchObject({ kind: 'NO_QUORUM' });
  await start('n1');
  await settled();
  await has('n2', 'precious');
});

it('stops the outdated folder of a first node for good, and fills the current one', async () => {
  await restore('n1', ['n1']);
  await create(['n1']);
  await add('n2', ['n1', 'n2']);
  await add('n3', THREE);
  await put('n1', 'kept');
  await stop('n1');
  await restore('n1', ['n1']);
  await start('n1');
  await reaches('n1', { role: 'follower', divergence: { stopped: true } });
  await put('n2', 'meanwhile');
  await stop(...THREE);
  await start('n1');
  await expect(call('n1', 'kv.get', { key: 'kept', consistency: 'stale' })).rejects.toThrow(/outdated folder/);
  await expect(call('n1', 'kv.put', { key: 'alone', value: '', forward: false })).rejects.toMatchObject({ outcome: 'definite' });
  await stop('n1');
  await restore('n1', ['n1'], THREE);
  await start(...THREE);
  await has('n1', 'kept');
});

it('refuses commands while two clusters answer, and names the way out', async () => {
  configure('n1', ['n1']);
  configure('n2', ['n2'], { clusterId: 'b'.repeat(32) });
  await start('n1', 'n2');
  const opening = connectClusterByUrls(['n1', 'n2'].map(urlOf), join(root, 'client'), { watch: false, operatorDir: './prod' });
  await expect(opening).rejects.toThrow(/a{32} at n1 .*b{32} at n2 .*sync NODE --cluster \.\/prod/s);
});

it('follows a leader that joined while the node was down', async () => {
  await create(THREE);
  await stop('n3');
  await add('n4', [...THREE, 'n4']);
  await lead('n4');
  await start('n3');
  await reaches('n3', { leader: 'n4', configuration: { voters: [...THREE, 'n4'] } });
});

it('hands over when the leader gets a new address, and forwards to it until it has moved', async () => {
  await create(THREE);
  await lead('n1');
  await eventually(() => callLeader('cluster.updateMember', { id: 'n1', url: urlOf('elsewhere') }));
  await reaches('n1', { role: 'follower' });
  await lead('n1');
  await put('n2', 'forwarded');
});

it('moves a stopped cluster to the addresses in node.json, for every later start', async () => {
  await create(['n1']);
  await add('n2', ['n1', 'n2']);
  await stop('n1', 'n2');
  ports.clear();
  for (const id of ['n1', 'n2']) {
    configure(id, ['n1', 'n2']);
    await start(id);
    await stop(id);
  }
  await start('n1', 'n2');
  const members = ['n1', 'n2'].map((id) => ({ id, url: urlOf(id) }));
  await eventually(async () => expect(await call('n1', 'cluster.members')).toMatchObject({ members }));
  await put('n2', 'moved');
});

it('grants the first lease with one node down and the others restarted', async () => {
  await create(THREE);
  for (const id of THREE) await eventually(() => expect(readFeatures(join(root, id, 'data')).size).toBe(2));
  await stop(...THREE);
  await start('n1', 'n2');
  expect(await eventually(() => call('n1', 'lease.grant', { ttlMs: 60_000 }))).toHaveProperty('lease');
});
