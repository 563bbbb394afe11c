import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ClusterClient } from '../../../../src/client/cluster-client.ts';
import { readHeldLocksAndElections } from '../../../../src/commands/keys/read-locks.ts';
import type { Int64 } from '../../../../src/protocol/etcd/generated/messages.ts';
import { toInt64 } from '../../../../src/protocol/etcd/schema.ts';
import type { EtcdGrpc } from '../../../support/etcd-grpc.ts';
import { bytes, EtcdNodes, tokenOf } from './nodes.ts';

let nodes: EtcdNodes;
let etcd: EtcdGrpc;
let kv: ClusterClient;
let serial = 0n;

beforeAll(async () => {
  nodes = await new EtcdNodes().start(1);
  etcd = nodes.client();
  kv = new ClusterClient({ endpoints: [nodes.urlOf(0)], token: tokenOf('client') });
  await kv.openSession({});
});
afterAll(async () => {
  kv.close();
  await nodes[Symbol.asyncDispose]();
});

const grant = async (id = 0n): Promise<Int64> =>
  (await etcd.call('LeaseGrant', { ID: toInt64(id), TTL: 600 })).ID;
const queueOf = (name: string) => ({ key: bytes(`${name}/`), range_end: bytes(`${name}0`) });
const watches = async () =>
  ((await nodes.own(0, 'node.status', {})) as { watches: { used: number } }).watches.used;
const SOON = { interval: 2 };

/** The steps of Go's `concurrency` package, which `etcdctl lock` and `etcdctl elect` use. */
async function takeAsGoDoes(name: string, lease: Int64): Promise<void> {
  const key = bytes(`${name}/${lease.toString(16)}`);
  const compare = [{ key, target: 'CREATE', result: 'EQUAL', create_revision: 0 }] as const;
  await etcd.call('Txn', { compare, success: [{ request_put: { key, lease } }] });
  const oldest = {
    ...queueOf(name),
    sort_target: 'CREATE',
    sort_order: 'ASCEND',
    limit: 1,
  } as const;
  await expect.poll(async () => (await etcd.call('Range', oldest)).kvs[0]?.key, SOON).toEqual(key);
}

const SERVICES = {
  Lock: (name: string, lease: Int64, signal?: AbortSignal) =>
    etcd.call('Lock', { name: bytes(name), lease }, undefined, signal),
  Campaign: (name: string, lease: Int64, signal?: AbortSignal) =>
    etcd.call('Campaign', { name: bytes(name), lease }, undefined, signal),
};
const LEASES = {
  'a granted id': () => grant(),
  'a chosen id': () => grant(2n ** 61n + ++serial),
  'a negative id': () => grant(-++serial),
  "a lease of the store's own protocol": async () => (await kv.grantLease(600_000)).id,
};
/** Each resolves when it owns the name. */
const TAKERS: [string, (name: string) => Promise<unknown>][] = [
  ['lock()', (name) => kv.lock(name, { ttlMs: 600_000 })],
  ['campaign()', (name) => kv.election(name).campaign('value', { ttlMs: 600_000 })],
  ['Lock without a lease', (name) => SERVICES.Lock(name, 0)],
  ['Campaign without a lease', (name) => SERVICES.Campaign(name, 0)],
];
for (const [way, take] of Object.entries({ ...SERVICES, "Go's package": takeAsGoDoes })) {
  for (const [kind, lease] of Object.entries(LEASES)) {
    TAKERS.push([`${way} with ${kind}`, async (name) => take(name, await lease())]);
  }
}

describe.each(Object.entries(SERVICES))('an abandoned call of %s', (name, take) => {
  it('leaves the key to the call that has repeated it', async () => {
    const holder = await grant();
    const lease = await grant();
    const abandoned = new AbortController();
    await take(name, holder);
    take(name, lease, abandoned.signal).catch(() => {});
    await expect.poll(watches).toBe(1);
    const repeated = take(name, lease);
    await expect.poll(watches).toBe(2);
    abandoned.abort();
    await expect.poll(watches).toBe(1);
    await etcd.call('LeaseRevoke', { ID: holder });
    await repeated;
    expect((await etcd.call('Range', queueOf(name))).kvs).toMatchObject([{ lease }]);
  });
});

it.each([
  ['Lock', 'mutex: session is expired'],
  ['Campaign', 'election: not leader'],
] as const)(
  'refuses a call of %s whose lease was revoked while it waited',
  async (method, message) => {
    const name = `revoked${method}`;
    const holder = await grant();
    const lease = await grant();
    await SERVICES[method](name, holder);
    const outcome = SERVICES[method](name, lease).then(() => 'granted', String);
    await expect
      .poll(async () => (await etcd.call('Range', queueOf(name))).kvs, SOON)
      .toHaveLength(2);
    for (const ID of [lease, holder]) await etcd.call('LeaseRevoke', { ID });
    expect(await outcome).toContain(message);
  },
);

it('keeps the claim of lock() away from the key of a lease whose chosen id is the next number', async () => {
  const lease = await grant(BigInt(await grant()) + 2n);
  await using held = await kv.lock('collision');
  expect(held.key).not.toBe(`collision/${lease.toString(16)}`);
});

it('lists and observes a holder whose lease has a chosen id', async () => {
  const observed = kv.election('listed').observe()[Symbol.asyncIterator]();
  expect((await observed.next()).value).toBeNull();
  await etcd.call('Campaign', {
    name: bytes('listed'),
    lease: await grant(0xabcdefn),
    value: bytes('me'),
  });

  const held = await readHeldLocksAndElections(kv);
  expect(held.find(({ name }) => name === 'listed')).toMatchObject({
    claims: [{ key: 'listed/abcdef' }],
  });

  expect((await observed.next()).value).toMatchObject({ value: 'me' });
  await observed.return?.(undefined);
});

it.each(TAKERS)('%s excludes every way to take the same name', async (_, first) => {
  const isExcluded = async (second: typeof first): Promise<boolean> => {
    const name = `pair${++serial}`;
    await first(name);
    const [owner] = (await etcd.call('Range', queueOf(name))).kvs;
    let isReleased = false;
    const taken = second(name).then(() => isReleased);
    await expect.poll(async () => (await etcd.call('Range', queueOf(name))).count, SOON).toBe(2);
    // The second contender reads the queue before this write is answered.
    await kv.put('later', '');
    isReleased = true;
    await etcd.call('LeaseRevoke', { ID: owner?.lease });
    return taken;
  };

  const excluded = await Promise.all(TAKERS.map(([, second]) => isExcluded(second)));
  expect(TAKERS.filter((_, at) => !excluded[at]).map(([way]) => way)).toEqual([]);
});
