import { expect, expectTypeOf, it } from 'vitest';
import { type ErrorKind, RpcError } from '../../src/base/errors.ts';
import { createSeededRandom } from '../../src/base/random.ts';
import { hasRetry } from '../../src/client/call-errors.ts';
import type { ClusterClient } from '../../src/client/cluster-client.ts';
import type { KeptLease } from '../../src/client/kept-leases.ts';
import type { Written } from '../../src/client/kv-types.ts';
import { ClientMachine } from '../../src/lab/sim/clients/client-machine.ts';
import { inCluster } from '../support/in-cluster.ts';
import { VirtualClients } from '../support/virtual-clients.ts';

it('gives TypeScript the retry() of an unknown outcome, with the type of its result', () =>
  VirtualClients.run(async (kv, world) => {
    const heal = world.cut();
    const { error } = await world.failureOf(kv.put('k', 'v'));
    expect(hasRetry((await world.failureOf(kv.get('k'))).error)).toBe(false);
    heal();
    if (!hasRetry<Written>(error)) throw error;
    const { revision } = await error.retry();
    expectTypeOf(revision).toBeNumber();
    expect(revision).toBe(1);
  }));

it.each(['put', 'update', 'release'] as const)(
  'says that the retry() of a %s is useless once the client is closed',
  (method) =>
    VirtualClients.run(async (kv, world) => {
      const lock = await kv.lock('job');
      const update = (): string => {
        world.cut();
        return 'v';
      };

      const writes = {
        put: () => kv.put('k', 'v'),
        update: () => kv.update('k', update),
        release: () => lock.release(),
      };

      if (method !== 'update') world.cut();
      const { error } = await world.failureOf(writes[method]());
      if (!hasRetry(error)) throw error;

      kv.close();
      await expect(error.retry()).rejects.toMatchObject({
        kind: 'SESSION_EXPIRED',
        data: { reason: 'client-closed' },
      });

      expect(await error.retry().catch(hasRetry)).toBe(false);
    }),
);

it.each([
  ['FORBIDDEN', false],
  ['UNAUTHENTICATED', false],
  ['UPGRADE_NEEDED', false],
  ['INVALID_REQUEST', false],
  ['STORAGE_FULL', true],
  ['OVERLOADED', true],
] as const)('keeps the outcome unknown if a retry gets %s, and hasRetry is %s', (kind, canRetry) =>
  inCluster(async ({ cluster }) => {
    let refusal: RpcError | null = null;
    let losesReply = true;
    const kv = new ClientMachine(cluster, 'app', createSeededRandom(1)).connect(
      (_, send) => async (method, params, timeoutMs) => {
        if (method === 'kv.put' && refusal !== null) throw refusal;
        const result = await send(method, params, timeoutMs);
        if (method !== 'kv.put' || !losesReply) return result;
        losesReply = false;
        refusal = new RpcError(kind);
        throw new RpcError('UNKNOWN_OUTCOME');
      },
    );

    const soon = { deadlineMs: 200 };
    const error = await kv.put('k', 'v', soon).catch((thrown: unknown) => thrown);
    if (!hasRetry(error)) throw error;

    const retried = await error.retry(soon).catch((thrown: unknown) => thrown);
    expect(retried).toMatchObject({ kind: 'UNKNOWN_OUTCOME' });
    expect(hasRetry(retried)).toBe(canRetry);
    await expect(kv.retryUnknown(soon)).rejects.toMatchObject({
      kind: canRetry ? 'UNKNOWN_OUTCOME' : 'SESSION_EXPIRED',
    });

    refusal = null;
    expect(await error.retry()).toMatchObject({ revision: 1 });
  }),
);

it('lets other work run before a hopeless call fails, so that a loop around it cannot freeze the process', () =>
  VirtualClients.run(async (kv, world) => {
    const yields = async (call: () => Promise<unknown>): Promise<boolean> => {
      let hasRun = false;
      kv.runtime.clock.nextTurn(() => {
        hasRun = true;
      });
      await world.failureOf(call());
      return hasRun;
    };

    world.cut();
    const { error } = await world.failureOf(kv.put('k', 'v'));
    if (!hasRetry(error)) throw error;

    expect(await yields(() => error.retry({ signal: AbortSignal.abort() }))).toBe(true);
    kv.close();
    const calls = [
      () => error.retry(),
      () => kv.range({ prefix: 'k' }),
      () => kv.put('k', 'v'),
      () => kv.update('k', () => 'v'),
      () => kv.lock('job'),
      () => kv.mirror('k'),
      () => kv.watch({ key: 'k', fromRevision: 1 })[Symbol.asyncIterator]().next(),
    ];

    for (const call of calls) expect(await yields(call), String(call)).toBe(true);
  }));

it('claims no outcome for an end() that could not release a lock, and puts the message of each error in its JSON', () =>
  VirtualClients.run(async (kv, world) => {
    const lock = await kv.lock('job');
    const timeout = (await world.failureOf(kv.lock('job', { deadlineMs: 100 }))).error;
    world.cut();
    const { error } = await world.failureOf(kv.end({ deadlineMs: 1_000 }));
    expect(JSON.parse(JSON.stringify([error, timeout, lock.signal.reason]))).toEqual([
      { name: 'ClusterError', message: expect.stringContaining('may stay until they expire') },
      { name: 'TimeoutError', message: "'job' was not free within 100 ms" },
      { name: 'LeaseLostError', message: 'the client was closed' },
    ]);
  }));

const CALLS_WITH_RETRY: Readonly<
  Record<string, (kv: ClusterClient) => Promise<() => Promise<unknown>>>
> = {
  put: async (kv) => () => kv.put('k', 'w'),
  delete: async (kv) => () => kv.delete('k'),
  cas: async (kv) => () => kv.cas('k', 'v', 'w'),
  transaction: async (kv) => () => kv.transaction({ success: [{ delete: 'k' }] }),
  deleteRange: async (kv) => () => kv.deleteRange({ prefix: 'k' }),
  update: async (kv) => () => kv.update('k', () => 'w'),
  compact: async (kv) => () => kv.compact(1),
  grantLease: async (kv) => () => kv.grantLease(60_000),
  lease: async (kv) => () => kv.lease({ ttlMs: 60_000 }),
  revokeLease: (kv) => kv.grantLease(60_000).then((lease) => () => kv.revokeLease(lease.id)),
  revoke: (kv) => kv.lease({ ttlMs: 60_000 }).then((lease) => () => lease.revoke()),
  release: (kv) => kv.lock('job').then((lock) => () => lock.release()),
};

it.each(Object.entries(CALLS_WITH_RETRY))(
  'reports no definite error from the retry() of an applied %s',
  (_, prepare) =>
    VirtualClients.run(async (_kv, world) => {
      let fault: ErrorKind | null = null;
      const kv = world.connect((_node, send) => async (method, params, timeoutMs) => {
        const kind = 'session' in params ? fault : null;
        if (kind === null) return send(method, params, timeoutMs);
        if (kind === 'UNKNOWN_OUTCOME') await send(method, params, timeoutMs);
        throw new RpcError(kind);
      });

      await kv.put('k', 'v');
      const call = await prepare(kv);
      fault = 'UNKNOWN_OUTCOME';
      const { error } = await world.failureOf(call());
      if (!hasRetry(error)) throw error;

      for (const [kind, options, expected] of [
        ['NO_QUORUM', {}, { canRetry: true }],
        ['STORAGE_FULL', {}, { canRetry: true }],
        [
          'NO_QUORUM',
          { signal: AbortSignal.abort() },
          { canRetry: true, retried: { name: 'AbortError' } },
        ],
        [
          'NO_QUORUM',
          { deadlineMs: Number.NaN },
          { canRetry: false, retried: { cause: { kind: 'INVALID_PARAMS' } } },
        ],
      ] as const) {
        fault = kind;
        const retried = (await world.failureOf(error.retry(options))).error;
        expect(retried).toMatchObject({ outcome: 'unknown', retry: expect.any(Function) });
        expect({ canRetry: hasRetry(retried), retried }).toMatchObject(expected);
      }

      fault = null;
      await error.retry();
    }),
);

it('reports no definite error for a lease that was granted late and could not be renewed', () =>
  VirtualClients.run(async (_kv, world) => {
    let canRenew = false;
    const kv = world.connect((_node, send) => async (method, params, timeoutMs) => {
      if (method === 'lease.keepAlive' && !canRenew) throw new RpcError('NO_QUORUM');
      if (method === 'lease.grant') await world.sleep(4_500);
      return send(method, params, timeoutMs);
    });

    const { error } = await world.failureOf(kv.lease({ ttlMs: 8_000 }));
    if (!hasRetry<KeptLease>(error)) throw error;

    await expect(error.retry({ deadlineMs: 200 })).rejects.toMatchObject({ outcome: 'unknown' });
    canRenew = true;
    const { id } = await error.retry();
    expect((await kv.listLeases()).leases).toMatchObject([{ id }]);
  }));
