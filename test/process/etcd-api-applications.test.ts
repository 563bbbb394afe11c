/**
 * What applications do with etcd runs on real etcd and on this store, directly and at a distance,
 * and must end the same way.
 */

import { spawn } from 'node:child_process';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import type { ServerHttp2Stream } from 'node:http2';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import type { KeyValue } from '../../src/protocol/etcd/generated/messages.ts';
import { EtcdNodes } from '../store/net/etcd-api/nodes.ts';
import { EtcdGrpc } from '../support/etcd-grpc.ts';
import { type EtcdMembers, startEtcdMembers } from '../support/etcd-members.ts';
import { EtcdWriters } from '../support/etcd-writers.ts';
import { needs } from '../support/programs.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { openSlowRelay } from '../support/slow-relay.ts';
import { until } from './in-home.ts';

const PROGRAM = join(import.meta.dirname, '../../bin/raftkv-tui.js');
/** No election may interrupt the calls, even on a loaded machine. */
const ELECTION_MS = 5_000;
const PATIENCE = { timeout: 20_000 };
const NODES = [0, 1, 2];

interface Store {
  /** One for each of `NODES`. */
  readonly endpoints: readonly string[];
  /** Opens a new connection to the node with this index. */
  readonly connect: (at: number) => EtcdGrpc;
  /** Makes the names and leases of one run differ from those of another. */
  readonly run: number;
}

/** Stops the node with this index as SIGTERM does, and starts it again. */
type Restart = (at: number) => Promise<void>;

const startNodes = (): Promise<EtcdNodes> =>
  new EtcdNodes().start(NODES.length, { noLogin: true }, { electionMs: ELECTION_MS });

async function reach(
  { endpoints: direct }: Pick<Store, 'endpoints'>,
  roundTripMs: number,
): Promise<Store> {
  const reachable =
    roundTripMs === 0
      ? direct
      : await Promise.all(direct.map((each) => openSlowRelay(each, roundTripMs)));
  const endpoints = NODES.map((at) => reachable[at % reachable.length] ?? '');
  const connect = (at: number): EtcdGrpc => {
    const client = new EtcdGrpc(endpoints[at] ?? '');
    onTestFinished(() => client.close());
    return client;
  };
  return { endpoints, connect, run: roundTripMs };
}

function findLeader({ connect }: Store): Promise<number> {
  const clients = NODES.map(connect);
  return until(async () => {
    const statuses = await Promise.all(
      clients.map((client) => client.call('Status', {}).catch(() => null)),
    );
    return NODES.find(
      (at) => statuses[at] !== null && statuses[at]?.leader === statuses[at]?.header?.member_id,
    );
  });
}

/**
 * Resolves when a node in this process has read its next call. Distant writers leave a node idle
 * most of the time.
 */
async function untilCallArrives(endpoint: string): Promise<void> {
  const arrived = Promise.withResolvers<void>();
  const onStream = (message: unknown): void => {
    const { stream } = message as { readonly stream: ServerHttp2Stream };
    if (endpoint.endsWith(`:${stream.session?.socket.localPort}`)) setImmediate(arrived.resolve);
  };
  subscribe('http2.server.stream.start', onStream);
  await arrived.promise;
  unsubscribe('http2.server.stream.start', onStream);
}

/**
 * Moves a follower into a process until its restart: only a process can exit before its last
 * responses are sent.
 */
async function restartWithOneProcess(nodes: EtcdNodes): Promise<Restart> {
  const follower = ((await findLeader(await reach(nodes, 0))) + 1) % NODES.length;
  await nodes.terminateNode(follower);
  const child = spawn(process.execPath, [PROGRAM, 'node', '--config', nodes.configFile(follower)], {
    stdio: 'ignore',
  });

  const exited = once(child, 'exit');
  onTestFinished(() => void child.kill('SIGKILL'));
  return async (at) => {
    if (at === follower) {
      child.kill('SIGTERM');
      expect(await exited).toEqual([0, null]);
    } else {
      await untilCallArrives(nodes.endpoints[at] ?? '');
      await nodes.terminateNode(at);
    }
    await nodes.startNode(at);
  };
}

const errorOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'ok',
    ({ code, details }) => `${code} ${details}`,
  );
const textOf = (kv: KeyValue | undefined): string => `${kv?.key}=${kv?.value}`;

/**
 * Returns a function that waits until `name` has this many contenders, and then lists them by age.
 */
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
  const one = connect(0);
  const two = connect(1);
  const three = connect(2);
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
  const one = connect(0);
  const two = connect(1);
  const three = connect(2);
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
    hasOneRevision: [again.leader?.rev, kv?.create_revision].every(
      (revision) => revision === leader?.rev,
    ),
    proclaimsLate: await errorOf(one.call('Proclaim', { leader })),
    resignsLate: await errorOf(one.call('Resign', { leader })),
    withoutLeader: await errorOf(one.call('Proclaim', {})),
  };
}

/**
 * Writes through each node while each is stopped and started in turn. Returns the outcomes that are
 * neither done nor refused.
 */
async function rollingRestart(store: Store, restart: Restart): Promise<object> {
  const { connect, endpoints, run } = store;
  const writers = endpoints.map(
    (endpoint, at) => new EtcdWriters(endpoint, `restart${run}/${at}/`),
  );

  onTestFinished(async () => void (await Promise.all(writers.map((each) => each.stop()))));
  const progress = async (): Promise<void> => {
    const before = writers.map(({ acknowledged }) => acknowledged.size);
    await expect
      .poll(
        () => writers.every(({ acknowledged }, at) => acknowledged.size > (before[at] ?? 0)),
        PATIENCE,
      )
      .toBe(true);
  };

  await progress();
  const leader = await findLeader(store);
  for (const at of [leader, ...NODES.filter((at) => at !== leader)]) {
    await restart(at);
    await progress();
  }

  await Promise.all(writers.map((each) => each.stop()));
  const range = {
    key: Buffer.from(`restart${run}/`),
    range_end: Buffer.from(`restart${run}0`),
    keys_only: true,
  };

  const stored = new Set((await connect(0).call('Range', range)).kvs.map(({ key }) => String(key)));
  return {
    lost: writers.flatMap(({ acknowledged }) =>
      [...acknowledged].filter((key) => !stored.has(key)),
    ),
    refusedButStored: writers.flatMap(({ refused }) =>
      [...refused].filter((key) => stored.has(key)),
    ),
    otherOutcomes: writers.flatMap(({ otherOutcomes }) => otherOutcomes),
  };
}

describe('this store and etcd', needs('etcd'), () => {
  let etcd: Promise<EtcdMembers> | undefined;
  let nodes: Promise<EtcdNodes> | undefined;
  // The reference for a script without restarts is one member, since the answers of etcd do not
  // depend on their number.
  const sharedEtcd = () => (etcd ??= startEtcdMembers());
  const sharedNodes = () => (nodes ??= startNodes());
  afterAll(async () => {
    await (await etcd)?.close();
    await (await nodes)?.[Symbol.asyncDispose]();
  });

  /** Resolves with the outcome on etcd, which that on this store must equal. */
  async function compare(
    script: (store: Store) => Promise<object>,
    roundTripMs: number,
  ): Promise<object | undefined> {
    const [real, ours] = await Promise.all(
      [sharedEtcd(), sharedNodes()].map(async (each) =>
        script(await reach(await each, roundTripMs)),
      ),
    );
    expect(ours).toEqual(real);
    return real;
  }

  describe.each([0, 100])('with %i ms more for a round trip', (roundTripMs) => {
    it('grant locks in the same order', async () => {
      expect(await compare(locks, roundTripMs)).toMatchObject({ defaultTtl: 60 });
    });

    it('elect the same leaders', async () => {
      expect(await compare(elections, roundTripMs)).toMatchObject({
        vacant: '2 election: no leader',
        hasOneRevision: true,
      });
    });

    it.runIf(roundTripMs > 0 || RUNS_FULL_SEARCHES)(
      'lose no write in a rolling restart, and this store leaves none in doubt',
      async () => {
        const members = await startEtcdMembers({ names: ['m1', 'm2', 'm3'] });
        onTestFinished(members.close);
        const restartMember: Restart = (at) =>
          members.stop(at, 'SIGTERM').then(() => members.start(at));
        const real = await rollingRestart(await reach(members, roundTripMs), restartMember);
        const cluster = await startNodes();
        onTestFinished(() => cluster[Symbol.asyncDispose]());
        const ours = await rollingRestart(
          await reach(cluster, roundTripMs),
          await restartWithOneProcess(cluster),
        );

        // etcd 3.4 leaves some writes in doubt: it drops proposals while it hands over, and closes
        // connections with calls open.
        expect(real).toMatchObject({ lost: [], refusedButStored: [] });
        expect(ours).toEqual({ lost: [], refusedButStored: [], otherOutcomes: [] });
      },
      120_000,
    );
  });
});
