/** The token `app` works beside another application, whose keys and values contain MARK. */

import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { textToBytes } from '../../../../src/base/byte-text.ts';
import { createSeededRandom } from '../../../../src/base/random.ts';
import { ClusterClient } from '../../../../src/client/cluster-client.ts';
import { dialNode } from '../../../../src/client/connection/dial.ts';
import { Locks } from '../../../../src/client/lock/locks.ts';
import { readRangePages } from '../../../../src/client/reading/range-reader.ts';
import { copyRevision } from '../../../../src/cluster/keys/copy-revision.ts';
import { connectByUrls } from '../../../../src/drivers/native/open-driver.ts';
import {
  RPC_METHODS,
  type RpcMethodName,
  type RpcMethodResult,
} from '../../../../src/protocol/calls/methods.ts';
import { METHOD_NAMES, type MethodName } from '../../../../src/protocol/etcd/services.ts';
import { runShellLine } from '../../../../src/shell/run-line.ts';
import { RPC_NEEDS } from '../../../../src/store/net/access/rpc-needs.ts';
import { ETCD_NEEDS } from '../../../../src/store/net/etcd-api/needs.ts';
import { withPageRows } from '../../../support/short-pages.ts';
import { bytes, EtcdNodes, tokenOf } from '../etcd-api/nodes.ts';

const lineOf = (name: string, rules: string): string =>
  `${tokenOf(name)} ${tokenOf(`secret-${name}`)} ${name} ${rules}\n`;
const TOKENS =
  lineOf('app', 'write app/ read cfg/ write "b\\u{dcc3}"') +
  lineOf('reader', 'read ""') +
  lineOf('lists', 'read x/a/ read x/c/');
const MARKED = [
  'MARK',
  'app.MARK',
  'app0MARK',
  'b\udcc2MARK',
  'bĀMARK',
  'cfg0MARK',
  'z/MARK',
  '\udcffMARK',
];
/** Calls name these keys, and refusals quote them, so only their values are marked. */
const NAMED = ['app', 'app0', 'b', 'b\udcc4', 'z/1'];
const FORBIDDEN = { kind: 'FORBIDDEN', outcome: 'definite' };
const DENIED = { code: 7, details: 'etcdserver: permission denied' };

const nodes = new EtcdNodes();
const etcdOf = (name: string, at = 1) => nodes.client(at, { token: tokenOf(name) });
const other = { lease: 0, session: 0 };

async function connect(name: string, url = nodes.urlOf(1)) {
  const events: unknown[] = [];
  const closed = Promise.withResolvers<void>();
  const listeners = {
    onNotification: (...event: unknown[]) => void events.push(event),
    onClose: () => closed.resolve(),
  };

  const connection = await dialNode({
    url,
    token: tokenOf(name),
    ca: null,
    timeoutMs: 10_000,
    ...listeners,
  });

  const call = <M extends RpcMethodName>(method: M, params: object = {}) =>
    connection.request(method, params, 10_000) as Promise<RpcMethodResult<M>>;
  return { call, events, closed: closed.promise };
}

beforeAll(async () => {
  nodes.write('limited.token', TOKENS);
  await nodes.start(2);
  const { call } = await connect('client');
  other.lease = (await vi.waitFor(() => call('lease.grant', { ttlMs: 600_000 }), 10_000)).lease;
  other.session = (await call('session.open')).session;
  for (const key of [...MARKED, ...NAMED]) {
    await call('kv.put', { key, value: 'MARK', lease: other.lease });
  }

  await call('kv.put', { key: 'cfg/1', value: 'shared' });
  await call('kv.cas', {
    key: 'MARK',
    expect: null,
    value: '',
    session: other.session,
    sequence: 1,
  });
}, 60_000);
afterAll(() => nodes[Symbol.asyncDispose]());

describe('a limited token', { timeout: 60_000 }, () => {
  it('is listed apart from the credentials whose kinds released clients know', async () => {
    const { credentials, limitedTokens } = await (await connect('admin')).call('node.credentials');
    expect(credentials.map(({ kind }) => kind).sort()).toEqual(['admin', 'client', 'peer']);
    expect(limitedTokens?.map(({ name }) => name)).toEqual(['app', 'reader', 'lists']);
  });

  it('is refused every method that declares nothing', async () => {
    const { call } = await connect('app');
    const etcd = etcdOf('app');
    const served = (Object.keys(RPC_METHODS) as RpcMethodName[]).filter((name) =>
      /client|admin/.test(RPC_METHODS[name].role),
    );

    const undeclared = served.filter((name) => !(name in RPC_NEEDS));
    expect(undeclared).toEqual(
      served.filter(
        (name) =>
          RPC_METHODS[name].role === 'admin' || name === 'kv.compact' || name === 'etcd.call',
      ),
    );

    for (const name of undeclared) {
      await expect(call(name)).rejects.toThrow(`The token "app" may not call ${name}.`);
    }

    const refused = METHOD_NAMES.filter((name) => !(name in ETCD_NEEDS));
    expect(refused).toContain('Compact');
    for (const name of refused) {
      await expect(etcd.call(name, {}), name).rejects.toMatchObject(DENIED);
    }
  });

  it('is checked in batches, behind a relay, at the gateway and in streams', async () => {
    const { call } = await connect('app', `${nodes.urlOf(1)}members/n0`);
    await expect(call('kv.delete', { key: 'cfg/1' })).rejects.toThrow(
      'The token "app" may not write the key "cfg/1".',
    );

    const writes = ['z/1', 'app/1', 'cfg/1', 'bé'].map((key) => ({
      method: 'kv.put',
      params: { key, value: '' },
    }));

    expect((await call('kv.batch', { writes })).responses.map(({ error }) => error?.code)).toEqual([
      -32007,
      undefined,
      -32007,
      undefined,
    ]);

    const post = (key: string) =>
      fetch(`http://${nodes.endpoints[1]}/v3/kv/range`, {
        method: 'POST',
        headers: { authorization: tokenOf('app') },
        body: JSON.stringify({ key: btoa(key) }),
      });

    expect([(await post('cfg/1')).status, (await post('z/1')).status]).toEqual([200, 403]);
    await expect(etcdOf('app').observe(bytes('z')).next()).rejects.toMatchObject(DENIED);
    const renewals = etcdOf('app').stream('LeaseKeepAlive');
    renewals.send({ ID: other.lease });
    await expect(renewals.next()).rejects.toMatchObject(DENIED);
  });

  it('cannot compare other keys, even in a branch that does not run', async () => {
    const compare = [{ key: 'z/1', target: 'version', operand: 1 }];
    await expect((await connect('app')).call('kv.txn', { compare })).rejects.toMatchObject(
      FORBIDDEN,
    );
    const failure = [
      { request_txn: { compare: [{ key: bytes('app/1'), range_end: bytes('z') }] } },
    ];
    await expect(etcdOf('app').call('Txn', { failure })).rejects.toMatchObject(DENIED);
  });

  it("keeps its session on every node, and cannot enter another client's", async () => {
    const first = await connect('app', nodes.urlOf(0));
    const second = await connect('app');
    const write = {
      key: 'app/once',
      expect: null,
      value: '1',
      sequence: 1,
      ...(await first.call('session.open')),
    };

    for (const { call } of [first, second]) {
      expect(await call('kv.cas', write)).toMatchObject({ swapped: true });
    }

    await expect(first.call('kv.cas', { ...write, session: other.session })).rejects.toMatchObject({
      kind: 'SESSION_EXPIRED',
    });
  });

  it('uses its own leases on both ports, and leaves those of others alone', async () => {
    const { call } = await connect('app');
    const full = await connect('client');
    const etcd = etcdOf('app', 0);
    const empty = { lease: (await full.call('lease.grant', { ttlMs: 60_000 })).lease };
    await expect(call('lease.revoke', empty)).rejects.toMatchObject(FORBIDDEN);
    await expect(call('kv.put', { key: 'app/l', value: '', ...empty })).rejects.toMatchObject(
      FORBIDDEN,
    );

    await expect(etcd.call('LeaseGrant', { ID: 5, TTL: 60 })).rejects.toMatchObject({ code: 7 });
    await expect(etcdOf('reader').call('LeaseGrant', { TTL: 60 })).rejects.toMatchObject(DENIED);
    const { lease } = await call('lease.grant', { ttlMs: 60_000 });
    await call('kv.put', { key: 'app/l', value: '', lease });
    const alias = (await call('kv.range', { prefix: 'app/l' })).leaseAliases?.[lease] ?? '';
    await etcd.call('Lock', { name: bytes('app/lock'), lease: BigInt(alias) });
    await full.call('kv.put', { key: 'guest', value: '', lease });
    await expect(call('lease.revoke', { lease })).rejects.toMatchObject(FORBIDDEN);
    await full.call('kv.delete', { key: 'guest' });
    expect(await call('lease.revoke', { lease })).toMatchObject({ deleted: 2 });
    expect(await call('lease.keepAlive', { leases: [lease] })).toEqual({
      leases: [{ lease, ttlMs: null }],
    });

    await expect(call('kv.put', { key: 'app/l', value: '', lease })).rejects.toMatchObject({
      kind: 'LEASE_NOT_FOUND',
    });
  });

  it("shares locks between our client and etcd's", async () => {
    const kv = new ClusterClient({
      endpoints: [0, 1].map((at) => ({ id: `n${at}`, url: nodes.urlOf(at) })),
      token: tokenOf('app'),
    });

    const locks = new Locks(kv);
    const etcd = etcdOf('app');
    const options = { deadlineMs: 10_000 };
    try {
      const { key } = await etcd.call('Lock', { name: bytes('app/job') });
      expect(await locks.tryAcquire('app/job', '', options)).toBeNull();
      await etcd.call('Unlock', { key });
      await (await locks.acquire('app/job', '', options)).release();
      await expect(locks.acquire('z', '', options)).rejects.toMatchObject(FORBIDDEN);
    } finally {
      locks.close();
      kv.close();
    }
  });

  it('watches from the current revision with our client, whose query for it counts no other key', async () => {
    await (await connect('client')).call('kv.put', { key: ' MARK', value: 'MARK' });
    const kv = new ClusterClient({
      endpoints: [{ id: 'n1', url: nodes.urlOf(1) }],
      token: tokenOf('app'),
    });

    try {
      const events = kv.watch({ prefix: 'app/w' })[Symbol.asyncIterator]();
      const [first, { revision }] = await Promise.all([events.next(), kv.put('app/w', '1')]);
      expect(first.value).toMatchObject({ key: 'app/w' });
      const query = { prefix: ' ', countOnly: true };
      expect(await kv.range(query)).toMatchObject({ count: 0, revision });
      expect(await kv.range(query, { consistency: 'stale' })).toMatchObject({ count: 0 });
      expect(await (await connect('reader')).call('kv.range', query)).toMatchObject({ count: 1 });
      await expect(kv.range({ prefix: ' ' })).rejects.toMatchObject(FORBIDDEN);
    } finally {
      kv.close();
    }
  });

  it('shares the quota with all other tokens', async () => {
    await using small = new EtcdNodes();
    small.write('limited.token', TOKENS);
    await small.start(1, {}, { quotaBytes: 2_000 });
    const { call } = await connect('app', small.urlOf(0));
    const put = () => call('kv.put', { key: 'app/1', value: 'v'.repeat(500) });
    await small.own(0, 'kv.put', { key: 'z/1', value: 'v'.repeat(2_000) });
    await expect(put()).rejects.toMatchObject({ kind: 'STORAGE_FULL' });
    await small.own(0, 'kv.delete', { key: 'z/1' });
    await expect(put()).resolves.toMatchObject({ revision: 3 });
  });

  it('lists only the claims on names that it may read', async () => {
    const full = await connect('client');
    const { lease } = await full.call('lease.grant', { ttlMs: 60_000 });
    const [own, other] = ['app/job', 'other/job'].map((name) => `${name}/${lease.toString(16)}`);
    for (const key of [own, other]) await full.call('kv.put', { key: key ?? '', value: '', lease });

    const { claims } = await (await connect('app')).call('lease.claims');
    await full.call('lease.revoke', { lease });
    expect(claims.map(({ key }) => key)).toEqual([own]);
  });

  it('is told why a reader gets no lease', async () => {
    await expect((await connect('reader')).call('lease.grant', { ttlMs: 60_000 })).rejects.toThrow(
      'The token "reader" may not use leases, which need the right to write. It may read all keys.',
    );
  });

  it.each([0, 1])('neither sees nor changes other keys in random calls to node %i', async (at) => {
    const app = await connect('app', nodes.urlOf(at));
    const full = await connect('client');
    const etcd = etcdOf('app', at);
    const readOthers = async () =>
      (await full.call('kv.range')).kvs.filter(({ key }) => !/^app\/|^b[é\udcc3]/.test(key));
    const before = await readOthers();
    const draw = createCalls(Number(process.env['PROPERTY_SEED'] ?? 1) + at);
    const watches = etcd.stream('Watch');
    const replies: unknown[] = [];
    const accepted = new Set<string>();
    const note = (method: string, reply: Promise<unknown>) =>
      reply.then(
        (result) => replies.push(result) && accepted.add(method),
        (error: Error) => replies.push(error.message),
      );

    for (let round = 0; round < 40; round += 1) {
      const { rpc, grpc, watch } = draw();
      for (const method of Object.keys(RPC_NEEDS) as RpcMethodName[]) {
        if (round > 0 && !(method in rpc)) continue;
        const view = method === 'view.read' && {
          revision: (replies.findLast((each) => 'node' in Object(each)) as { revision?: number })
            ?.revision,
        };
        await note(method, app.call(method, { ...rpc[method], ...view }));
      }
      for (const [method, request] of Object.entries(grpc)) {
        await note(method, etcd.call(method as MethodName, request));
      }
      watches.send({ create_request: watch });
      do replies.push(await watches.next());
      while (!(replies.at(-1) as { created: boolean }).created);
    }

    watches.cancel();
    const text = JSON.stringify([replies, app.events], (_, value) => {
      if (value?.type === 'Buffer') return Buffer.from(value.data).toString('latin1');
      return typeof value === 'bigint' ? String(value) : value;
    });

    // The nodes share this event loop, so a slow search could make their leader step down.
    const markAt = text.indexOf('MARK');
    expect(markAt, text.slice(Math.max(0, markAt - 80), markAt + 4)).toBe(-1);
    expect(await readOthers()).toEqual(before);
    expect(
      [...Object.keys(RPC_NEEDS), 'Range', 'Put', 'DeleteRange', 'Txn'].filter(
        (method) => !accepted.has(method),
      ),
    ).toEqual([]);
  });

  it('lets commands list, search and export the readable keys', async () => {
    const { call } = await connect('client');
    const readable = ['x/a/1', 'x/a/2', 'x/c/1', 'x/c/2'];
    for (const key of [...readable, 'x/b/1']) await call('kv.put', { key, value: 'hay' });
    nodes.write('lists', tokenOf('lists'));
    const driver = await connectByUrls([nodes.urlOf(1)], join(nodes.folder, 'lists'), {
      watch: false,
    });

    const keysOf = async (pages: AsyncIterable<{ kvs: readonly { key: string }[] }>) =>
      (await Array.fromAsync(pages)).flatMap(({ kvs }) => kvs.map(({ key }) => key));
    const { signal } = new AbortController();
    const run = (line: string) => runShellLine(line, { driver, marked: [], cursor: null, signal });
    try {
      for (const rows of [1, 2, 3]) {
        expect(await keysOf(readRangePages(withPageRows(driver.kv, rows), {}))).toEqual(readable);
        expect(
          await keysOf(readRangePages(withPageRows(driver.kv, rows), { reverse: true })),
        ).toEqual(readable.toReversed());
      }
      expect(await driver.kv.range({ start: 'y' })).toMatchObject({ count: 0 });
      await expect(driver.kv.range({ prefix: 'x/b/' })).rejects.toMatchObject(FORBIDDEN);
      expect(
        await copyRevision(
          driver.kv,
          { prefix: null, revision: null, signal },
          { restart: null },
          (pages) => keysOf(pages()),
        ),
      ).toEqual(readable);
      const notice = 'the token "lists" shows only the keys under x/a/ and x/c/';
      expect(await run('search hay')).toMatchObject({ notice, json: { searched: 4 } });
      expect(await run('locks')).toMatchObject({ notice });
      expect(await run('usage')).toMatchObject({
        notice,
        json: { keys: 4, rows: [{ prefix: 'x/', keys: 4 }] },
      });
    } finally {
      await driver.close();
    }
  });

  it('loses its connections and watches when its rules change', async () => {
    const app = await connect('app');
    const reader = await connect('reader');
    const watch = etcdOf('app').stream('Watch');
    watch.send({ create_request: { key: bytes('cfg/1') } });
    expect(await watch.next()).toMatchObject({ created: true, canceled: false });
    nodes.write('limited.token', `\n${TOKENS.replace('read cfg/', 'reed cfg/')}`);
    await expect(nodes.reload(1)).rejects.toThrow('limited.token line 2: rule 2 must be');
    nodes.write('limited.token', TOKENS.replace('read cfg/', ''));
    await nodes.reload(1);
    await expect(watch.next()).rejects.toMatchObject({ code: 14 });
    await app.closed;
    await expect((await connect('app')).call('kv.watch', { key: 'cfg/1' })).rejects.toMatchObject(
      FORBIDDEN,
    );

    expect((await reader.call('kv.get', { key: 'cfg/1' })).kv?.value).toBe('shared');
  });
});

/** Returns a function that draws parameters for each method, near the bounds of the rules. */
function createCalls(seed: number) {
  const random = createSeededRandom(seed);
  const pick = <T>(...items: T[]): T => items[random.integer(0, items.length)] as T;
  const some = <T>(draw: () => T): T[] => Array.from({ length: random.integer(0, 2) }, draw);
  const key = () =>
    pick(
      pick('app/', 'app/1', 'app/\udcff', 'bé', 'b\udcc3'),
      pick(...NAMED, 'cfg/', 'cfg/1', 'cfg0', '\0'),
    );

  const prefix = () => ({ prefix: pick(key(), key(), '') });
  const range = () =>
    pick<object>(
      prefix(),
      { start: key() },
      { start: key(), end: key() },
      { ...prefix(), end: key() },
    );

  const put = () => ({ key: key(), value: 'v', lease: pick(undefined, undefined, other.lease) });
  const step = () =>
    pick<object>(
      { type: 'put', ...put() },
      { type: pick('range', 'delete'), ...pick(range(), { key: key() }) },
    );

  const lease = () => pick(other.lease, 1e9);
  const etcdRange = () => ({
    key: textToBytes(key()),
    range_end: textToBytes(pick('', key(), '\0')),
    prev_kv: true,
  });

  const etcdPut = () => ({ key: textToBytes(key()), lease: put().lease ?? 0, prev_kv: true });
  const etcdStep = (): object =>
    random.next() < 0.3
      ? { request_txn: etcdTxn() }
      : pick<object>(
          { request_put: etcdPut() },
          { request_range: etcdRange() },
          { request_delete_range: etcdRange() },
        );

  const etcdTxn = () => ({
    compare: some(etcdRange),
    success: some(etcdStep),
    failure: some(etcdStep),
  });

  const rpc = (): Partial<Record<RpcMethodName, object>> => ({
    'kv.get': { key: key() },
    'kv.range': {
      ...range(),
      reverse: pick(true, false),
      consistency: pick('stale', 'linearizable'),
    },
    'kv.history': { key: key() },
    'kv.watch': { ...range(), fromRevision: 1, prevKv: true },
    'kv.unwatch': { watch: 1 },
    'kv.usage': prefix(),
    'kv.revisionAt': { time: Date.now() },
    'kv.put': put(),
    'kv.putAll': { keys: [key(), key()], values: ['v', 'v'] },
    'kv.delete': { key: key() },
    'kv.cas': {
      key: key(),
      expect: null,
      value: 'v',
      ...pick({}, { session: other.session, sequence: 1 }),
    },
    'kv.txn': {
      compare: some(() => ({ key: key(), target: 'version', operand: 7 })),
      success: some(step),
      failure: some(step),
    },
    'kv.batch': {
      writes: [
        { method: 'kv.put', params: put() },
        { method: 'kv.delete', params: { key: key() } },
      ],
    },
    'view.open': prefix(),
    'view.openStale': prefix(),
    'view.read': { start: pick('', key()) },
    'view.leases': { after: 0 },
    'lease.grant': { ttlMs: 600_000 },
    'lease.revoke': { lease: lease() },
    'lease.keepAlive': { leases: [lease()] },
    'lease.timeToLive': { lease: lease(), keys: true },
    'lease.claims': {},
    'node.log': { from: random.integer(1, 20), limit: 5, commands: true },
    'node.subscribe': { topics: ['status', 'fault'] },
  });

  const grpc = (): Record<string, object> => ({
    Range: etcdRange(),
    Put: etcdPut(),
    DeleteRange: etcdRange(),
    Txn: etcdTxn(),
    LeaseRevoke: { ID: lease() },
    LeaseTimeToLive: { ID: lease(), keys: true },
    Lock: { name: bytes(pick('z', 'cfg')) },
    Leader: { name: bytes(pick('z', 'app')) },
    Unlock: { key: textToBytes(key()) },
    Resign: { leader: { key: textToBytes(key()), rev: random.integer(0, 16) } },
    Proclaim: { leader: { key: textToBytes(key()), rev: random.integer(0, 16) } },
  });

  return () => ({ rpc: rpc(), grpc: grpc(), watch: { ...etcdRange(), start_revision: 1 } });
}
