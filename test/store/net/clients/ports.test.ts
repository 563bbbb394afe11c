/** Faults of clients and the list of clients, on both ports of nodes in this process. n0 leads. */

import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { join } from 'node:path';
import { afterAll, afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { WebSocket } from 'ws';
import { LIMITS } from '../../../../src/base/limits.ts';
import { REVISION_QUERY } from '../../../../src/protocol/calls/revision-query.ts';
import {
  CLIENT_NAME_HEADER,
  OPERATOR_HEADER,
} from '../../../../src/protocol/connection/client-name.ts';
import { connectRpcSocket, REAL_DIAL_HOST } from '../../../../src/protocol/connection/connect.ts';
import {
  type ClientFaultEffect,
  LOST_REPLIES_FOLDER,
} from '../../../../src/protocol/fault/plan.ts';
import { Replica } from '../../../../src/store/replica/replica.ts';
import { bytes, EtcdNodes, tokenOf } from '../etcd-api/nodes.ts';

const nodes = new EtcdNodes();
const WAIT = { timeout: 20_000 };
let faults = 0;

beforeEach(async () => {
  if (nodes.endpoints.length === 0) {
    await nodes.start(2, {}, { faults: { enabled: true, planFile: 'plan.json' } });
  }
});
afterEach(() => inject(null));
afterAll(() => nodes[Symbol.asyncDispose]());

async function inject(client: string | null, ...effects: ClientFaultEffect[]): Promise<void> {
  faults += 1;
  const clients = effects.map((effect) => ({
    id: String(faults),
    client,
    nodes: ['n0', 'n1'],
    until: null,
    ...effect,
  }));
  for (const at of [0, 1]) await nodes.own(at, 'fault.set', { plan: { clients } });
}

async function connect(
  at: number,
  headers: Record<string, string>,
  onEvent: (params: unknown) => void = () => {},
) {
  const handlers = new Map([['kv.event', onEvent]]);
  const socket = await connectRpcSocket(
    { url: nodes.urlOf(at), token: tokenOf('client'), headers },
    { handlers, log: () => {} },
    REAL_DIAL_HOST,
  );
  onTestFinished(() => socket.terminate());
  return socket;
}

const grpc = (at: number, name: string) =>
  nodes.client(at, { token: tokenOf('client'), [CLIENT_NAME_HEADER]: name });

function post(at: number, name: string, path: string, body: object): Promise<Response> {
  const headers = { authorization: tokenOf('client'), [CLIENT_NAME_HEADER]: name };
  return fetch(`http://${nodes.endpoints[at]}/v3/${path}`, {
    method: 'POST',
    headers,
    body: JSON.stringify(body),
  });
}

type Put = (key: string) => Promise<unknown>;

const PORTS: Readonly<Record<string, (at: number, name: string) => Promise<Put>>> = {
  'JSON-RPC': async (at, name) => {
    const socket = await connect(at, { [CLIENT_NAME_HEADER]: name });
    return (key) => socket.request('kv.put', { key, value: '' }, 60_000);
  },
  gRPC: async (at, name) => {
    const client = grpc(at, name);
    return (key) => client.call('Put', { key: bytes(key) });
  },
  gateway: async (at, name) => async (key) => {
    const response = await post(at, name, 'kv/put', { key: btoa(key) });
    if (!response.ok) throw new Error(await response.text());
    return response.json();
  },
};

/** The replies that the newest fault has lost. */
function countLost(): number {
  const folder = join(nodes.folder, LOST_REPLIES_FOLDER);
  return existsSync(folder)
    ? readdirSync(folder).filter((name) => name.startsWith(`${faults}.`)).length
    : 0;
}

const exists = async (key: string): Promise<boolean> =>
  Object(await nodes.own(0, 'kv.get', { key })).kv !== null;

function follow(call: Promise<unknown>): { state: string } {
  const outcome = { state: 'waiting' };
  const set = (state: string) => () => Object.assign(outcome, { state });
  call.then(set('answered'), set('failed'));
  return outcome;
}

describe.each(Object.entries(PORTS))('%s', (port, open) => {
  it('loses one reply in the cluster, at the follower that forwarded the write', async () => {
    const viaLeader = await open(0, 'web');
    const viaFollower = await open(1, 'web');
    const other = await open(1, 'other');
    await inject('web', { effect: 'lose-reply', share: 1, count: 1 });
    await other(`${port}/other`);
    const lost = follow(viaFollower(`${port}/lost`));
    await expect.poll(() => countLost(), WAIT).toBe(1);
    expect(await exists(`${port}/lost`)).toBe(true);
    await viaLeader(`${port}/second`);
    await viaFollower(`${port}/third`);
    expect(lost.state).toBe('waiting');
    await inject(null);
    await expect.poll(() => lost.state, WAIT).toBe('failed');
  });

  it('loses the reply to the n-th write under a prefix, counted on all nodes together', async () => {
    const viaLeader = await open(0, 'web');
    const viaFollower = await open(1, 'web');
    await inject('web', {
      effect: 'lose-reply',
      share: 1,
      count: 1,
      method: 'put',
      prefix: 'orders/',
      nth: 2,
    });

    await viaLeader('orders/1');
    await viaLeader('stock/1');
    const lost = follow(viaFollower('orders/2'));
    const claim = join(nodes.folder, LOST_REPLIES_FOLDER, `${faults}.2`);
    await expect.poll(() => readFileSync(claim, 'utf8'), WAIT).toBe('put orders/2 by web');
    await inject(null);
    await expect.poll(() => lost.state, WAIT).toBe('failed');
  });

  it('commits a write whose reply is cut, and fails it at the heal', async () => {
    const put = await open(1, 'web');
    await put('warm');
    await inject(null, { effect: 'cut', direction: 'replies' });
    const call = follow(put(`${port}/reply`));
    await expect.poll(() => exists(`${port}/reply`), WAIT).toBe(true);
    await inject(null);
    await expect.poll(() => call.state, WAIT).toBe('failed');
  });

  it('never runs a request that is cut, on a new connection', async () => {
    await inject('web', { effect: 'cut', direction: 'requests' });
    const call = follow((await open(0, 'web'))(`${port}/request`));
    await (await open(0, 'other'))('other');
    expect([call.state, await exists(`${port}/request`)]).toEqual(['waiting', false]);
  });

  it.each(['requests', 'replies'] as const)('delays %s', async (direction) => {
    const put = await open(1, 'web');
    await inject(null, { effect: 'delay', direction, delayMs: [150, 150] });
    const startedAt = performance.now();
    await put('slow');
    expect(performance.now() - startedAt).toBeGreaterThanOrEqual(150);
  });
});

it('loses the whole response to a plain JSON-RPC batch', async () => {
  const socket = new WebSocket(nodes.urlOf(0), {
    headers: { authorization: `Bearer ${tokenOf('client')}` },
  });

  onTestFinished(() => socket.terminate());
  await once(socket, 'open');
  await inject('client', { effect: 'lose-reply', share: 1, count: 1 });
  const answer = once(socket, 'message');
  socket.send(
    JSON.stringify([
      { jsonrpc: '2.0', id: 1, method: 'kv.put', params: { key: 'batch', value: '' } },
    ]),
  );

  await expect.poll(() => countLost(), WAIT).toBe(1);
  await inject(null);
  expect(JSON.parse(String((await answer)[0]))).toMatchObject([
    { id: 1, error: { data: { kind: 'UNKNOWN_OUTCOME' } } },
  ]);
});

it('tells two names apart on one HTTP connection', async () => {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  onTestFinished(() => agent.destroy());
  for (const name of ['first', 'second']) {
    const headers = { authorization: tokenOf('client'), [CLIENT_NAME_HEADER]: name };
    const call = request(`http://${nodes.endpoints[0]}/v3/kv/range`, {
      agent,
      headers,
      method: 'POST',
    }).end('{"key":"aw=="}');
    await once((await once(call, 'response'))[0].resume(), 'end');
  }

  const { clients } = Object(await nodes.own(0, 'node.clients', {}));
  expect(clients.slice(-2)).toMatchObject([
    { name: 'first', calls: 1 },
    { name: 'second', calls: 1 },
  ]);
});

it('exempts a connection only if it shows the admin token', async () => {
  const operator = await connect(1, { [OPERATOR_HEADER]: tokenOf('admin') });
  const pretender = await connect(1, { [OPERATOR_HEADER]: tokenOf('client') });
  await inject(null, { effect: 'cut', direction: 'requests' });
  // The follower's own connection to the leader has the client token too.
  await operator.request('kv.put', { key: 'operator', value: '' });
  await expect(pretender.request('node.status', {}, 200)).rejects.toMatchObject({
    kind: 'UNKNOWN_OUTCOME',
  });
});

it('delays the events of watches in order, and ends a watch that has lost one', async () => {
  const keys: string[] = [];
  const socket = await connect(1, {}, (params) =>
    keys.push(...Object(params).events.map(({ kv }: { kv: { key: string } }) => kv.key)),
  );
  await socket.request('kv.watch', { prefix: 'w/' });
  await inject(
    null,
    ...(['requests', 'replies'] as const).map(
      (direction) => ({ effect: 'delay', direction, delayMs: [1, 80] }) as const,
    ),
  );
  const watch = grpc(1, 'web').stream('Watch');
  watch.send({ create_request: { key: bytes('w/'), range_end: bytes('w0') } });
  expect(await watch.next()).toMatchObject({ created: true });
  const written = ['w/1', 'w/2', 'w/3', 'w/4', 'w/5'];
  for (const key of written) await nodes.own(0, 'kv.put', { key, value: '' });
  const seen: string[] = [];
  while (seen.length < written.length) {
    seen.push(...(await watch.next()).events.map(({ kv }) => String(kv?.key)));
  }
  await expect.poll(() => [keys, seen], WAIT).toEqual([written, written]);

  await inject(null, { effect: 'cut', direction: 'replies' });
  await nodes.own(0, 'kv.put', { key: 'w/lost', value: '' });
  await expect
    .poll(() => nodes.own(1, 'kv.get', { key: 'w/lost', consistency: 'stale' }), WAIT)
    .toMatchObject({ kv: { value: '' } });
  await inject(null);
  await expect(watch.next()).rejects.toThrow();
  await expect.poll(() => socket.isOpen, WAIT).toBe(false);
  expect(keys).toEqual(written);
});

it('lists a client of both ports at the node that it calls, and names its writes', async () => {
  const socket = await connect(1, { [CLIENT_NAME_HEADER]: 'shop' });
  const etcd = grpc(1, 'shop');
  await socket.request('kv.watch', { key: 'k' });
  await socket.request('lease.grant', { ttlMs: 600_000 });
  await expect(socket.request('kv.get', {})).rejects.toThrow();
  const watch = etcd.stream('Watch');
  watch.send({ create_request: { key: bytes('k') } });
  await watch.next();
  await etcd.call('LeaseGrant', { TTL: 600, ID: 77 });
  await expect(etcd.call('LeaseRevoke', { ID: 78 })).rejects.toThrow();
  await etcd.call('Put', { key: bytes('shop/a') });

  // It changes nothing, so the revision in its response is that of another writer.
  await grpc(1, 'idle').call('DeleteRange', { key: bytes('shop/none') });
  const row = {
    name: 'shop',
    ports: ['json-rpc', 'etcd'],
    connections: 2,
    calls: 7,
    errors: 2,
    watches: 2,
    leases: 2,
  };

  const named = async (at: number) =>
    Object(await nodes.own(at, 'node.clients', {})).clients.filter(
      ({ name }: typeof row) => name === 'shop',
    );

  await expect.poll(() => named(1), WAIT).toMatchObject([row]);
  expect(await named(0)).toEqual([]);
  expect(await nodes.own(1, 'kv.usage', { prefix: 'shop/' })).toMatchObject({
    rows: [{ writers: [{ name: 'shop', writes: 1 }] }],
  });
});

it('does not count a redirect to the leader as an error', async () => {
  const socket = await connect(1, { [CLIENT_NAME_HEADER]: 'redirected' });
  await expect(
    socket.request('kv.put', { key: 'k', value: 'v', forward: false }),
  ).rejects.toMatchObject({ kind: 'NOT_LEADER' });
  const { clients } = Object(await nodes.own(1, 'node.clients', {}));
  expect(clients).toContainEqual(
    expect.objectContaining({ name: 'redirected', calls: 1, errors: 0 }),
  );
});

it('counts a call of etcd that is refused before it runs as one call and one error', async () => {
  const etcd = grpc(1, 'refused');
  const refusal = vi.spyOn(Replica.prototype, 'isLagging', 'get').mockReturnValue(true);
  onTestFinished(() => refusal.mockRestore());
  await expect(etcd.call('Put', { key: bytes('k') })).rejects.toThrow();
  expect((await post(1, 'refused', 'kv/put', { key: btoa('k') })).status).toBe(503);
  refusal.mockRestore();
  await expect(
    etcd.call('Put', { key: bytes('k'), value: Buffer.alloc(LIMITS.recordBytes) }),
  ).rejects.toThrow();

  for (const path of ['kv/put', 'lease/keepalive']) {
    await (await post(1, 'refused', path, { key: 1, ID: 'x' })).text();
  }

  // This one fails after it has been counted.
  expect((await post(1, 'refused', 'lease/revoke', { ID: 78 })).ok).toBe(false);
  const { clients } = Object(await nodes.own(1, 'node.clients', {}));
  expect(clients.find(({ name }: { name: string }) => name === 'refused')).toMatchObject({
    calls: 6,
    errors: 6,
  });
});

describe('the figures of reads', () => {
  const readCounts = async (): Promise<readonly number[]> => {
    const all = await Promise.all([0, 1].map((at) => nodes.own(at, 'node.status', {})));
    return all.flatMap((status) => [Object(status).reads.count, Object(status).reads.failedCount]);
  };

  /** The new reads and failures of the leader, and then those of the follower. */
  async function countDuring(calls: () => Promise<unknown>): Promise<readonly number[]> {
    const before = await readCounts();
    await calls();
    return (await readCounts()).map((count, at) => count - (before[at] ?? 0));
  }

  it('count each read once, at the node that a program has asked, on both ports', async () => {
    const socket = await connect(1, {});
    const etcd = grpc(1, 'reader');
    const counts = await countDuring(async () => {
      await socket.request('kv.get', { key: 'k' });
      // The follower forwards this one.
      await socket.request('kv.range', { prefix: 'k', consistency: 'lease' });
      await socket.request('kv.txn', { success: [{ type: 'range', key: 'k' }] });
      await expect(socket.request('kv.get', { key: 'k', revision: 1e9 })).rejects.toThrow();
      await etcd.call('Range', { key: bytes('k') });
      await etcd.call('Txn', { success: [{ request_range: { key: bytes('k') } }] });
    });
    expect(counts).toEqual([0, 0, 6, 1]);
  });

  it('leave out writes, watches, redirects and the calls of the console', async () => {
    const socket = await connect(1, {});
    const consoles = [
      await connect(1, { [OPERATOR_HEADER]: tokenOf('admin') }),
      await connect(1, { [OPERATOR_HEADER]: tokenOf('client') }),
    ];
    const counts = await countDuring(async () => {
      await socket.request('kv.txn', { success: [{ type: 'put', key: 'k', value: 'v' }] });
      await grpc(1, 'reader').call('Txn', { success: [{ request_put: { key: bytes('k') } }] });
      await socket.request('kv.watch', { key: 'k' });
      await socket.request('kv.range', REVISION_QUERY);
      await expect(socket.request('kv.get', { key: 'k', forward: false })).rejects.toThrow();
      for (const each of consoles) await each.request('kv.get', { key: 'k' });
    });
    expect(counts).toEqual([0, 0, 0, 0]);
  });
});
