/** What applications do with etcd runs on real etcd and on this store, directly and at a distance, and must end the same way. */
import { describe, expect, it, onTestFinished } from 'vitest';
import type { TestCluster } from '../../src/cli/testing/testing-library.ts';
import type { KeyValue } from '../../src/store/etcd-proto/generated/messages.ts';
import { EtcdGrpc } from '../support/etcd-grpc.ts';
import { isEtcdInstalled, skippedWithoutEtcd } from '../support/etcd-under-test.ts';
import { EtcdWriters } from '../support/etcd-writers.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { openSlowRelay } from '../support/slow-relay.ts';
import { ids, sharedCluster } from './in-home.ts';

// No election may interrupt the calls, even on a loaded machine.
const OPTIONS = { nodes: 3, etcdApi: 'no-login', electionMs: 2_000 } as const;
const PATIENCE = { timeout: 20_000 };

interface Store {
  readonly cluster: TestCluster;
  readonly endpoints: readonly string[];
  /** Opens a new connection to the node with this index. */
  readonly connect: (at: number) => EtcdGrpc;
  /** Makes the names and leases of one run differ from those of another. */
  readonly run: number;
}

async function reach(cluster: TestCluster, roundTripMs: number): Promise<Store> {
  const direct = ((await cluster.etcdEnv())['ETCDCTL_ENDPOINTS'] ?? '').split(',');
  const endpoints = roundTripMs === 0 ? direct : await Promise.all(direct.map((each) => openSlowRelay(each, roundTripMs)));
  const connect = (at: number): EtcdGrpc => {
    const client = new EtcdGrpc(endpoints[at] ?? '');
    onTestFinished(() => client.close());
    return client;
  };
  return { cluster, endpoints, connect, run: roundTripMs };
}

const errorOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'ok',
    ({ code, details }) => `${code} ${details}`,
  );
const textOf = (kv: KeyValue | undefined): string => `${kv?.key}=${kv?.value}`;

/** Returns a function that waits until `name` has this many contenders, and then lists them by age. */
function queueOf(client: EtcdGrpc, name: Buffer): (length: number) => Promise<readonly string[]> {
  const range = {
    key: Buffer.from(`${name}/`),
    range_end: Buffer.from(`${name}0`),
    sort_target: 'CREATE',
    sort_order: 'ASCEND',
  } as const;
  const list = async () => (await client.call('Range', range)).kvs.map(textOf);
  return async (length) => {
    await expect.poll(list, PATIENCE).toHaveLength(length);
    return list();
  };
}

async function grant(client: EtcdGrpc, first: number): Promise<readonly [number, number, number]> {
  const ids = [first, first + 1, first + 2] as const;
  await Promise.all(ids.map((ID) => client.call('LeaseGrant', { ID, TTL: 600 })));
  return ids;
}

async function locks({ connect, run }: Store): Promise<object> {
  const [one, two, three] = [connect(0), connect(1), connect(2)];
  const name = Buffer.from(`lock${run}`);
  const queue = queueOf(one, name);
  const [a, b, c] = await grant(one, 0xa00 + run);
  const held = await one.call('Lock', { name, lease: a });
  const again = await two.call('Lock', { name, lease: a });
  const second = two.call('Lock', { name, lease: b });
  await queue(2);
  const cancel = new AbortController();
  void errorOf(three.call('Lock', { name, lease: c }, undefined, cancel.signal));
  const waiting = await queue(3);
  cancel.abort();
  const afterCancel = await queue(2);
  const third = three.call('Lock', { name, lease: c });
  await queue(3);
  await one.call('Unlock', held);
  const secondKey = String((await second).key);
  await one.call('LeaseRevoke', { ID: b });
  await one.call('Unlock', await third);
  const withoutLease = await one.call('Lock', { name });
  const { kvs } = await one.call('Range', withoutLease);
  return {
    keys: [String(held.key), String(again.key), secondKey],
    waiting,
    afterCancel,
    defaultTtl: (await one.call('LeaseTimeToLive', { ID: kvs[0]?.lease })).grantedTTL,
    unknownLease: await errorOf(one.call('Lock', { name, lease: 0x7777 })),
    unlockedTwice: await errorOf(one.call('Unlock', held)),
    noKey: await errorOf(one.call('Unlock', {})),
  };
}

async function elections({ connect, run }: Store): Promise<object> {
  const [one, two, three] = [connect(0), connect(1), connect(2)];
  const name = Buffer.from(`election${run}`);
  const [a, b] = await grant(one, 0xe00 + run);
  const vacant = await errorOf(one.call('Leader', { name }));
  const observer = three.observe(name);
  const observed: string[] = [];
  const observe = async () => observed.push(textOf((await observer.next()).kv));
  const { leader } = await one.call('Campaign', { name, lease: a, value: Buffer.from('first') });
  await observe();
  const rival = two.call('Campaign', { name, lease: b, value: Buffer.from('rival') });
  await queueOf(one, name)(2);
  await one.call('Proclaim', { leader, value: Buffer.from('proclaimed') });
  await observe();
  const again = await two.call('Campaign', { name, lease: a, value: Buffer.from('again') });
  await observe();
  const { kv } = await three.call('Leader', { name });
  await one.call('Resign', { leader });
  const next = await rival;
  await observe();
  observer.cancel();
  return {
    vacant,
    observed,
    leaders: [leader, next.leader].map((each) => `${each?.name} ${each?.key} ${each?.lease}`),
    hasOneRevision: [again.leader?.rev, kv?.create_revision].every((revision) => revision === leader?.rev),
    proclaimsLate: await errorOf(one.call('Proclaim', { leader })),
    resignsLate: await errorOf(one.call('Resign', { leader })),
    withoutLeader: await errorOf(one.call('Proclaim', {})),
  };
}

async function bursts({ connect }: Store): Promise<object> {
  const burst = async (at: number, count: number, bytes: number) => {
    const client = connect(at);
    const put = () => errorOf(client.call('Put', { key: Buffer.from('burst'), value: Buffer.alloc(bytes, 'x') }, 20_000));
    return new Set(await Promise.all(Array.from({ length: count }, put)));
  };
  return { small: await burst(0, 1_500, 10), large: await Promise.all([0, 1, 2].map((at) => burst(at, 10, 500_000))) };
}

/** Writes through each node while each is stopped and started in turn. Returns the outcomes that are neither done nor refused. */
async function rollingRestart({ cluster, endpoints, run }: Store): Promise<object> {
  const writers = endpoints.map((endpoint, at) => new EtcdWriters(endpoint, `restart${run}/${at}/`));
  onTestFinished(async () => void (await Promise.all(writers.map((each) => each.stop()))));
  const progress = async (): Promise<void> => {
    const before = writers.map(({ acknowledged }) => acknowledged.size);
    await expect.poll(() => writers.every(({ acknowledged }, at) => acknowledged.size > (before[at] ?? 0)), PATIENCE).toBe(true);
  };
  const leader = await cluster.leader();
  for (const node of [leader, ...ids(3).filter((id) => id !== leader)]) {
    await progress();
    await cluster.fault(`restart ${node}`);
  }
  await progress();
  await Promise.all(writers.map((each) => each.stop()));
  const reader = new EtcdGrpc(endpoints[0] ?? '');
  onTestFinished(() => reader.close());
  const range = { key: Buffer.from(`restart${run}/`), range_end: Buffer.from(`restart${run}0`), keys_only: true };
  const stored = new Set((await reader.call('Range', range)).kvs.map(({ key }) => String(key)));
  return {
    lost: writers.flatMap(({ acknowledged }) => [...acknowledged].filter((key) => !stored.has(key))),
    refusedButStored: writers.flatMap(({ refused }) => [...refused].filter((key) => stored.has(key))),
    otherOutcomes: writers.flatMap(({ otherOutcomes }) => otherOutcomes),
  };
}

describe.skipIf(!isEtcdInstalled)(`this store and etcd${skippedWithoutEtcd}`, () => {
  const clusters = [sharedCluster({ ...OPTIONS, engine: 'etcd' }), sharedCluster(OPTIONS)];

  /** Resolves with the outcome on etcd, which that on this store must equal. */
  async function compare(script: (store: Store) => Promise<object>, roundTripMs: number): Promise<object | undefined> {
    const [real, ours] = await Promise.all(clusters.map(async (cluster) => script(await reach(await cluster(), roundTripMs))));
    expect(ours).toEqual(real);
    return real;
  }

  describe.each([0, 100])('with %i ms more for a round trip', (roundTripMs) => {
    it('grant locks in the same order', async () => {
      expect(await compare(locks, roundTripMs)).toMatchObject({ defaultTtl: 60 });
    });

    it('elect the same leaders', async () => {
      expect(await compare(elections, roundTripMs)).toMatchObject({ vacant: '2 election: no leader', hasOneRevision: true });
    });

    it('answer every call of a burst', async () => {
      const ok = new Set(['ok']);
      expect(await compare(bursts, roundTripMs)).toEqual({ small: ok, large: [ok, ok, ok] });
    });

    it.runIf(roundTripMs > 0 || RUNS_FULL_SEARCHES)(
      'lose no write in a rolling restart, and this store leaves none in doubt',
      async () => {
        const [real, ours] = await Promise.all(
          clusters.map(async (cluster) => rollingRestart(await reach(await cluster(), roundTripMs))),
        );
        // etcd 3.4 leaves some writes in doubt: it drops proposals while it hands over, and closes connections with calls open.
        expect(real).toMatchObject({ lost: [], refusedButStored: [] });
        expect(ours).toEqual({ lost: [], refusedButStored: [], otherOutcomes: [] });
      },
      120_000,
    );
  });
});
