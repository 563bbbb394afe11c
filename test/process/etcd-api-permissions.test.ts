/**
 * Compares a limited token with a user of real etcd that has the same prefix.
 * docs/reference/etcd-api.md lists the differences.
 */

import { describe, expect, it, vi } from 'vitest';
import { asClusterTime } from '../../src/base/brand.ts';
import { createSeededRandom } from '../../src/base/random.ts';
import type { Int64, TxnRequest } from '../../src/protocol/etcd/generated/messages.ts';
import type { Init } from '../../src/protocol/etcd/schema.ts';
import type { MethodName, RequestOf, ResponseOf } from '../../src/protocol/etcd/services.ts';
import { idOfDeadline } from '../../src/protocol/keys/deadline.ts';
import { bytes, tokenOf } from '../store/net/etcd-api/nodes.ts';
import {
  ALL_KEYS,
  Comparison,
  comparable,
  type Message,
  SEED,
} from '../support/etcd-comparison.ts';
import { EtcdGrpc } from '../support/etcd-grpc.ts';
import {
  connect,
  logIn,
  PASSWORD,
  type StoreWithUser,
  startEtcdWithUser,
  startNodesWithUser,
} from '../support/etcd-prefix-user.ts';
import { EtcdRequests } from '../support/etcd-requests.ts';
import { needs } from '../support/programs.ts';
import { searchSize } from '../support/search-size.ts';

type Call = readonly [MethodName, object];

const OWN = { key: bytes('a/1') };
const OTHER = { key: bytes('b/x') };
const OWN_KEYS = ['a/', 'a/1', 'a/2', 'a/3', 'a/\xff'].map((key) => Buffer.from(key, 'latin1'));
const DENIED = 'etcdserver: permission denied';
const TTL = 86_400;
const CALLS = Number(process.env['ETCD_API_CALLS'] ?? searchSize(2_000, 400));
const WAIT_MS = 20_000;

/**
 * Most keys are the user's own, so that whole transactions are allowed. Leases are its own, or do
 * not exist.
 */
class UserRequests extends EtcdRequests {
  readonly granted: Int64[] = [];

  override key(): Buffer {
    return this.is(0.9) ? this.pick(OWN_KEYS) : super.key();
  }

  override rangeEnd(): Buffer {
    return this.is(0.7) ? bytes(this.pick(['', '', 'a0', 'a/3'])) : super.rangeEnd();
  }

  override lease(): Int64 {
    return this.pick([...this.granted.slice(-3), super.lease()]);
  }
}

/**
 * etcd does not check nested transactions. This client first lets it check each one by itself, in a
 * branch that does not run.
 */
class NestingChecker extends EtcdGrpc {
  override async call<M extends MethodName>(
    method: M,
    request: Init<RequestOf<M>>,
  ): Promise<ResponseOf<M>> {
    const nested = nestedIn(request as Init<TxnRequest>);
    // An invalid request fails before any permission is checked.
    if (nested.length > 0) {
      await super.call('Txn', { failure: [{ request_txn: request as Init<TxnRequest> }] });
    }
    for (const { compare = [], success = [], failure = [] } of nested) {
      for (const part of [{ compare }, { failure: success }, { failure }]) {
        await super.call('Txn', part);
      }
    }
    return super.call(method, request);
  }
}

function nestedIn({ success = [], failure = [] }: Init<TxnRequest>): readonly Init<TxnRequest>[] {
  return [...success, ...failure].flatMap(({ request_txn }) =>
    request_txn ? [request_txn, ...nestedIn(request_txn)] : [],
  );
}

function step(comparison: Comparison): Promise<unknown> {
  const { draw } = comparison;
  if (draw.is(0.3)) return comparison.both('Txn', draw.txn());
  if (draw.is(0.3)) return comparison.both('Put', draw.put());
  if (draw.is(0.4)) return comparison.both('Range', draw.range());
  if (draw.is(0.3)) return comparison.both('DeleteRange', draw.deleteRange());
  if (draw.is(0.15)) return comparison.both('LeaseRevoke', { ID: draw.lease() });
  if (draw.is(0.3)) return comparison.both('LeaseTimeToLive', { ID: draw.lease(), keys: true });
  if (draw.is(0.1)) return comparison.both('LeaseLeases', {});
  if (draw.is(0.4)) return comparison.keepAlive(draw.lease());

  const end = draw.rangeEnd();
  // etcd checks only the first key of a watch without an end.
  return comparison.openWatch({
    key: draw.key(),
    range_end: end.equals(ALL_KEYS.range_end) ? bytes('b') : end,
    prev_kv: true,
  });
}

/**
 * The error or the first response of a call, without the id of its lease, which each store chooses.
 */
function ask(client: EtcdGrpc, [method, request]: Call, deadlineMs?: number): Promise<Message> {
  return client.call(method, request, deadlineMs).then(
    (response) => ({ ...comparable(request, response), ID: undefined }),
    ({ code, details }) => ({ code, details }),
  );
}

async function askEach(client: EtcdGrpc, calls: readonly Call[]): Promise<readonly Message[]> {
  const responses: Message[] = [];
  for (const call of calls) {
    responses.push({
      method: call[0],
      ...(await (call[0] === 'Watch' ? watch(client, call[1]) : ask(client, call))),
    });
  }
  return responses;
}

function watch(client: EtcdGrpc, create_request: object): Promise<Message> {
  const stream = client.stream('Watch');
  stream.send({ create_request });
  return stream
    .next()
    .then(
      (response) => comparable({}, response),
      ({ code, details }) => ({ code, details }),
    )
    .finally(stream.cancel);
}

/** Runs a scenario on each store, and expects the same result. */
async function compare(
  members: number,
  scenario: (store: StoreWithUser, app: EtcdGrpc) => Promise<unknown>,
): Promise<void> {
  const stores = [await startNodesWithUser(members), await startEtcdWithUser(members)];
  const [ours, real] = await Promise.all(
    stores.map(async (store) =>
      scenario(store, connect(store.endpoint, await logIn(store.endpoint))),
    ),
  );
  expect(ours).toEqual(real);
}

async function putWithLease(client: EtcdGrpc, key: Buffer, seconds = TTL): Promise<Int64> {
  const { ID } = await client.call('LeaseGrant', { TTL: seconds });
  await client.call('Put', { key, lease: ID });
  return ID;
}

const usesOf = (lease: Int64): readonly Call[] => [
  ['LeaseKeepAlive', { ID: lease }],
  ['LeaseTimeToLive', { ID: lease, keys: true }],
  ['Put', { ...OWN, lease }],
  ['Put', { ...OTHER, lease }],
  ['Txn', { success: [{ request_put: { ...OWN, lease } }] }],
  ['Txn', { success: [{ request_put: OWN }], failure: [{ request_put: { ...OWN, lease } }] }],
  ['LeaseRevoke', { ID: lease }],
];

describe('a user for one prefix', { ...needs('etcd'), timeout: 60_000 + 50 * CALLS }, () => {
  it(`gets etcd's responses to ${CALLS} seeded calls`, async () => {
    const ours = await startNodesWithUser(2);
    const real = await startEtcdWithUser(1);
    const app = connect(ours.endpoint, PASSWORD);
    const draw = new UserRequests(createSeededRandom(SEED));
    const user = new Comparison(
      connect(real.endpoint, await logIn(real.endpoint), NestingChecker),
      [app],
      draw,
    );

    const root = new Comparison(real.root, [ours.root]);
    for (let steps = 0; user.calls < CALLS; steps += 1) {
      if (steps % 10 === 0) await root.both('Put', { key: root.draw.key() });
      if (steps % 25 === 0) {
        draw.granted.push(
          (await real.root.call('LeaseGrant', await app.call('LeaseGrant', { TTL }))).ID,
        );
      }
      if (steps % 100 === 0) await user.endWatches();
      await step(user);
    }

    await user.endWatches();
    await root.both('Range', ALL_KEYS);
    if ('ETCD_API_CALLS' in process.env) console.log(user.counts);
    expect(Object.keys(user.counts)).toEqual(
      expect.arrayContaining(['Txn', 'events', 'LeaseRevoke', DENIED]),
    );
  });

  it('learns that a lease has expired, also one that another user was granted', () =>
    compare(1, async ({ root }, app) => {
      const leases: Int64[] = [];
      // On a loaded machine, a lease may expire before it has its key.
      for (const client of [app, root]) {
        leases.push(
          await vi.waitFor(() => putWithLease(client, bytes(`a/${leases.length}`), 1), WAIT_MS),
        );
      }

      await vi.waitUntil(async () => (await root.call('Range', ALL_KEYS)).count === 0, WAIT_MS);
      const locks = leases.flatMap((lease): Call[] => [
        ['Lock', { name: OWN.key, lease }],
        ['Campaign', { name: OWN.key, lease }],
      ]);

      return askEach(app, [...leases.flatMap(usesOf), ...locks]);
    }));

  it('is refused without a quorum only where etcd refuses it', () =>
    compare(2, async ({ root, stopFirstMember }, app) => {
      const lease = await putWithLease(app, bytes('a/2'));
      await stopFirstMember();
      await vi.waitUntil(async () => (await root.call('Status', {})).leader === 0, WAIT_MS);
      const reads = (keys: object): Call[] => [
        ['Range', keys],
        ['Txn', { success: [{ request_range: keys }] }],
      ];

      const needQuorum: Call[] = [
        ...[OWN, OTHER].flatMap((keys): Call[] => [
          ...reads(keys),
          ['DeleteRange', keys],
          ['Leader', { name: keys.key }],
        ]),
        ...[lease, 5].flatMap(usesOf),
        ['LeaseGrant', { TTL }],
      ];

      const failures = await Promise.all(needQuorum.map((call) => ask(app, call, 500)));
      for (const [at, { details }] of failures.entries()) {
        expect(details, needQuorum[at]?.[0]).toMatch(/deadline|cancel|no leader|timed out/i);
      }

      return askEach(app, [
        ...[OWN, OTHER].flatMap((keys): Call[] => [
          ...reads({ ...keys, serializable: true }),
          ['Watch', keys],
        ]),
        ['Range', {}],
        ['Put', { ...OTHER, ignore_lease: true, lease }],
      ]);
    }));

  it('follows changes of its prefix and its password, and its removal', () =>
    compare(1, async (store, app) => {
      const { endpoint } = store;
      const left = await putWithLease(app, OWN.key);
      const kept = (await app.call('LeaseGrant', { TTL })).ID;
      const calls = [OWN, OTHER].flatMap((keys): Call[] => [
        ['Put', keys],
        ['Range', { ...keys, serializable: true }],
        ['Watch', keys],
      ]);

      const unary = calls.filter(([method]) => method !== 'Watch');
      const askWith = (token: string | undefined, ...asked: Call[]) =>
        askEach(connect(endpoint, token), asked);
      const oldToken = await logIn(endpoint);
      await store.movePrefix('b/');
      const moved = await askWith(oldToken, ['LeaseRevoke', { ID: left }], ...calls);
      const password = tokenOf('new');
      await store.changePassword(password);
      const token = await logIn(endpoint, password);
      const outdated = await askWith(oldToken, ...unary);
      const renewed = await askWith(token, ...calls, ...usesOf(kept));
      await store.removeUser();
      const logins = [PASSWORD, password].map(
        (each): Call => ['Authenticate', { name: 'app', password: each }],
      );

      return {
        moved,
        outdated,
        renewed,
        removed: await askWith(token, ...unary),
        logins: await askWith(undefined, ...logins),
      };
    }));

  it('is refused where etcd lets it reach beyond its prefix', async () => {
    const ours = await startNodesWithUser(1);
    const real = await startEtcdWithUser(1);
    expect(await findLeaks(ours)).toMatchObject({ open: [] });
    // Other releases of etcd may have closed some of these leaks.
    if ((await real.root.call('Status', {})).version === '3.4.23') {
      expect(await findLeaks(real)).toMatchObject({ closed: [] });
    }
  });
});

it("lets a user share the deadline of another user's key, without access to that key", async () => {
  const { endpoint, root } = await startNodesWithUser(2);
  const app = connect(endpoint, PASSWORD);
  const ID = idOfDeadline(asClusterTime(1_000 * TTL));
  await root.call('Put', { ...OTHER, lease: ID });
  const before = await root.call('Range', OTHER);
  await app.call('Put', { ...OWN, lease: ID });

  expect((await app.call('LeaseTimeToLive', { ID, keys: true })).keys.map(String)).toEqual(['a/1']);
  expect(await ask(app, ['LeaseKeepAlive', { ID }])).toMatchObject({ TTL: 0 });
  expect(await ask(app, ['LeaseRevoke', { ID }])).toMatchObject({
    details: 'etcdserver: requested lease not found',
  });
  expect(await ask(app, ['Put', { ...OTHER, lease: ID }])).toMatchObject({ details: DENIED });
  expect((await root.call('Range', OTHER)).kvs).toEqual(before.kvs);
});

async function findLeaks({
  endpoint,
  root,
  removeUser,
}: StoreWithUser): Promise<Record<'open' | 'closed', readonly string[]>> {
  const app = connect(endpoint, await logIn(endpoint));
  const lease = await putWithLease(root, OTHER.key);
  const empty = (await root.call('LeaseGrant', { TTL })).ID;
  const succeeds = async (...call: Call): Promise<boolean> => !('code' in (await ask(app, call)));
  const leaks: Record<string, boolean> = {
    'list the keys of a lease':
      (await app.call('LeaseTimeToLive', { ID: lease, keys: true })).keys.length > 0,
    'renew a lease': await succeeds('LeaseKeepAlive', { ID: lease }),
    'use a lease in a transaction': await succeeds('Txn', {
      success: [{ request_put: { ...OWN, lease } }],
    }),
    'use an empty lease': await succeeds('Put', { ...OWN, lease: empty }),
    'revoke a lease': await succeeds('LeaseRevoke', { ID: empty }),
    'choose the id of a lease': await succeeds('LeaseGrant', { ID: 777, TTL }),
    'nest a write': await succeeds('Txn', {
      success: [{ request_txn: { success: [{ request_put: OTHER }], failure: [] } }],
    }),
    'watch without an end': (await watch(app, { ...ALL_KEYS, ...OWN }))['canceled'] === false,
    compact: await succeeds('Compact', { revision: 2 }),
    'grant without a login': !('code' in (await ask(connect(endpoint), ['LeaseGrant', { TTL }]))),
  };

  const stream = app.stream('Watch');
  stream.send({ create_request: OWN });
  await stream.next();
  await removeUser();
  await root.call('Put', OWN);
  leaks['watch after the removal'] = await stream
    .next()
    .then(
      ({ events }) => events.length > 0,
      () => false,
    )
    .finally(stream.cancel);

  const names = Object.keys(leaks);
  return {
    open: names.filter((name) => leaks[name]),
    closed: names.filter((name) => !leaks[name]),
  };
}
