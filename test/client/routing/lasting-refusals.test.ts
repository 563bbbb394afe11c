import { expect, it } from 'vitest';
import { RpcError } from '../../../src/base/errors.ts';
import { type ErrorWithRetry, hasRetry } from '../../../src/client/call-errors.ts';
import type { ClusterClient } from '../../../src/client/cluster-client.ts';
import { WINDOW } from '../../../src/protocol/calls/session-numbers.ts';
import { inCluster } from '../../support/in-cluster.ts';
import { clientMachine } from '../../support/sim-cluster.ts';
import { VirtualClients } from '../../support/virtual-clients.ts';

const REFUSAL = { kind: 'FORBIDDEN', outcome: 'definite', data: { reason: 'other-cluster' } };

interface Rig {
  readonly kv: ClusterClient;
  readonly world: VirtualClients;
  /** Refuses the calls of these methods from now on. */
  readonly refuse: (methods: RegExp | null) => void;
  /** Applies puts of these keys, whose outcomes stay unknown. */
  readonly putUnknown: (keys: readonly string[]) => Promise<readonly ErrorWithRetry[]>;
}

const run = (test: (rig: Rig) => Promise<void>): Promise<void> =>
  VirtualClients.run(async (_kv, world) => {
    let refused: RegExp | null = null;
    const kv = world.connect((_node, send) => async (method, params, timeoutMs) => {
      if (refused?.test(method)) {
        throw new RpcError('FORBIDDEN', { detail: 'It is another cluster.', ...REFUSAL.data });
      }
      return send(method, params, timeoutMs);
    });

    await kv.openSession({});
    const refuse: Rig['refuse'] = (methods) => {
      refused = methods;
    };

    const putUnknown: Rig['putUnknown'] = async (keys) => {
      const heal = world.cut();
      const failures = await Promise.all(
        keys.map((key) => world.failureOf(kv.put(key, 'v', { deadlineMs: 100 }))),
      );
      heal();
      return failures.map(({ error }) => (hasRetry(error) ? error : expect.fail(String(error))));
    };

    await test({ kv, world, refuse, putUnknown });
  });

it.each([
  ['its key', ['k']],
  ['a sequence number', Array.from({ length: WINDOW }, (_, at) => `other/${at}`)],
])(
  'gives the refusal of a cancellation to each write that waits for %s, and forgets it',
  (_, keys) =>
    run(async ({ kv, world, refuse, putUnknown }) => {
      const [unknown] = await putUnknown(keys);
      refuse(/^kv/);
      for (const length of [1, 20]) {
        const failures = await Promise.all(
          Array.from({ length }, () => world.failureOf(kv.put('k', 'refused'))),
        );
        for (const failure of failures) {
          expect(failure).toMatchObject({ error: REFUSAL, afterMs: 0 });
        }
      }

      await expect(unknown?.retry()).rejects.toMatchObject({ outcome: 'unknown', cause: REFUSAL });
      refuse(null);
      expect(await kv.put('k', 'w')).toMatchObject({ revision: keys.length + 1 });
      expect(await unknown?.retry()).toMatchObject({ revision: 1 });
    }),
);

it('keeps the outcome of a write unknown if its retry waits for a refused cancellation', () =>
  run(async ({ refuse, putUnknown }) => {
    refuse(/^kv.delete/);
    const [, second] = await putUnknown(['k', 'k']);
    await expect(second?.retry()).rejects.toMatchObject({ outcome: 'unknown', cause: REFUSAL });
  }));

it('lets other work run before a write gets the refusal of a cancellation', () =>
  run(async ({ kv, refuse, putUnknown }) => {
    await putUnknown(['k']);
    refuse(/^kv/);
    const order: string[] = [];
    kv.runtime.clock.nextTurn(() => order.push('other work'));
    await kv.put('k', 'v').catch(({ kind }: RpcError) => order.push(kind));
    expect(order).toEqual(['other work', 'FORBIDDEN']);
  }));

it('renews a lease through refusals until it runs out, and then names the refusal', () =>
  run(async ({ kv, world, refuse }) => {
    const short = await kv.lease({ ttlMs: 3_000 });
    const long = await kv.lease({ ttlMs: 6_000 });
    refuse(/^lease/);
    await world.sleep(2_900);
    expect(short.signal.aborted).toBe(false);
    await world.sleep(200);
    expect(short.signal.reason).toMatchObject({
      message: expect.stringContaining('It is another cluster'),
      cause: REFUSAL,
    });

    refuse(null);
    await world.sleep(6_000);
    expect(long.signal.aborted).toBe(false);
    world.cut();
    await world.sleep(6_000);
    expect(long.signal.reason.message).toMatch(/no leader was reached$/);
  }));

it('gives tryLock the refusal that follows an unanswered attempt', () =>
  VirtualClients.run(async (_kv, world) => {
    const errors = [new RpcError('UNKNOWN_OUTCOME'), new RpcError('FORBIDDEN', REFUSAL.data)];
    const kv = world.connect(
      (_node, send) => (method, params, timeoutMs) =>
        method === 'lease.grant' ? Promise.reject(errors.shift()) : send(method, params, timeoutMs),
    );
    await expect(kv.tryLock('job')).rejects.toMatchObject(REFUSAL);
  }));

it('gives the refusal that one search for the leader has met to all calls that wait for a leader', () =>
  inCluster(async ({ cluster, pause }) => {
    let problem = new RpcError('NO_QUORUM');
    const kv = clientMachine(cluster).connect(undefined, { dial: () => Promise.reject(problem) });
    const calls = Promise.allSettled(
      Array.from({ length: 20 }, () => kv.get('k', { deadlineMs: 5_000 })),
    );
    await pause(4_000);
    problem = new RpcError('FORBIDDEN', REFUSAL.data);
    for (const call of await calls) expect(call).toMatchObject({ reason: REFUSAL });
  }));
