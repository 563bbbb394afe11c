/** Steps and checks for `ConfiguredNodes` that each have a folder of their own. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, vi } from 'vitest';
import type { NodeConnection } from '../../../src/client/connection/connection.ts';
import { dialNode } from '../../../src/client/connection/dial.ts';
import { findFreePorts } from '../../../src/hosting/system/ports.ts';
import type { MemberStatus } from '../../../src/protocol/status/status.ts';
import type { RunningNode } from '../../../src/store/node/start-node.ts';
import { CLUSTER, ConfiguredNodes, tokenOf } from '../../support/configured-nodes.ts';

export { CLUSTER, tokenOf };
export const THREE = ['n1', 'n2', 'n3'];
export const ports = new Map<string, number>();
const connections = new WeakMap<RunningNode, NodeConnection>();
let spare: number[] = [];
export let group: ConfiguredNodes;
export let root = '';

export const eventually = <T>(check: () => T | Promise<T>): Promise<T> =>
  vi.waitFor(check, { timeout: 20_000 });

/** Gives each test of the file a folder and ports, and stops its nodes afterwards. */
export function setUpRealNodes(): void {
  beforeEach(async () => {
    group = new ConfiguredNodes({ config: (id) => join(id, 'node.json'), token: (role) => role });
    root = group.folder;
    spare = [...(await findFreePorts(8))];
    ports.clear();
  });
  afterEach(() => group.close());
}

export function urlOf(id: string): string {
  if (!ports.has(id)) ports.set(id, spare.pop() ?? 0);
  return `ws://127.0.0.1:${ports.get(id)}/`;
}

export function configure(id: string, ids: readonly string[], more: object = {}): void {
  const members = ids.map((member) => ({ id: member, url: urlOf(member) }));
  mkdirSync(join(root, id, 'data'), { recursive: true });
  group.configure(id, ports.get(id), { members, dataDir: 'data', electionMs: 300, ...more });
}

export async function start(...ids: readonly string[]): Promise<void> {
  for (const id of ids) await group.startNode(id);
}

export async function stop(...ids: readonly string[]): Promise<void> {
  await Promise.all(ids.map((id) => group.stopNode(id)));
}

/**
 * Polls reuse their connection, since a handshake costs several times as much as a call. A node
 * closes it when it stops.
 */
async function connect(id: string): Promise<NodeConnection> {
  const node = group.running.get(id) ?? expect.fail(`${id} is not running`);
  const known = connections.get(node);
  if (known?.open) return known;

  const to = {
    url: `ws://127.0.0.1:${node.port}/`,
    token: tokenOf('admin'),
    ca: null,
    timeoutMs: 5_000,
  };

  const connection = await dialNode({ ...to, onNotification: () => {}, onClose: () => {} });
  connections.set(node, connection);
  return connection;
}

export async function call(id: string, method: string, params: object = {}): Promise<unknown> {
  return (await connect(id)).request(method, params, 5_000);
}

export const status = (id: string) => call(id, 'node.status') as Promise<MemberStatus>;
export const reaches = (id: string, state: object) =>
  eventually(async () => expect(await status(id)).toMatchObject(state));
export const put = (id: string, key: string) =>
  eventually(() => call(id, 'kv.put', { key, value: 'v' }));
export const has = (id: string, key: string) =>
  eventually(async () => expect(await call(id, 'kv.get', { key })).toMatchObject({ kv: { key } }));
export const callLeader = (method: string, params: object) =>
  Promise.any([...group.running.keys()].map((id) => call(id, method, params)));

export async function settled(): Promise<void> {
  for (const id of group.running.keys()) {
    await reaches(id, { leader: expect.any(String), repairing: false });
  }
}

export async function create(ids: readonly string[]): Promise<void> {
  for (const id of ids) configure(id, ids);
  await start(...ids);
  await settled();
  // An earlier copy of a disk would lack the life of the cluster.
  for (const id of ids) await reaches(id, { life: expect.any(String) });
}

export async function add(id: string, members: readonly string[]): Promise<void> {
  configure(id, members, { joins: true });
  await start(id);
  await eventually(async () => {
    await callLeader('cluster.addMember', { id, url: urlOf(id) }).catch(() => {});
    expect((await status(id)).configuration).toMatchObject({ voters: members, outgoing: [] });
  });
}

export const lead = (to: string) =>
  eventually(async () => {
    await callLeader('cluster.transferLeadership', { to });
    expect((await status(to)).role).toBe('leader');
  });
