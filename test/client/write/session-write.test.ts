import { describe, expect, it, vi } from 'vitest';
import { RpcError } from '../../../src/base/errors.ts';
import type { ClusterClient } from '../../../src/client/cluster-client.ts';
import { connect, settle, slow } from '../../support/one-node-client.ts';

type Loss = 'request' | 'reply';
const LOSSES: readonly Loss[] = ['request', 'reply'];

/** A client whose writes end with an unknown outcome inside `lose`. */
function connectLossy() {
  let loss: Loss | null = null;
  const { kv, store } = connect((serve) => {
    if (loss === null) return serve();
    if (loss === 'reply') serve().catch(() => {});
    return new Promise(() => {});
  });

  const lose = async (
    what: Loss,
    writes: () => readonly Promise<unknown>[],
  ): Promise<RpcError[]> => {
    loss = what;
    const errors = await settle(
      writes().map((write) => write.catch((error: unknown) => error)),
      5_010,
    );
    loss = null;
    for (const error of errors) expect(error).toMatchObject({ outcome: 'unknown' });
    return errors as RpcError[];
  };

  return { kv, store, lose };
}

const WRITES: readonly [string, (kv: ClusterClient) => Promise<unknown>, object][] = [
  ['put', (kv) => kv.put('k', '#1'), { revision: 2 }],
  ['delete', (kv) => kv.delete('k'), { deleted: true }],
  ['conditional delete', (kv) => kv.delete('k', { if: { version: 1 } }), { deleted: true }],
  ['deleteRange', (kv) => kv.deleteRange({ prefix: 'k' }), { deleted: 1 }],
  ['cas', (kv) => kv.cas('k', '#0', '#1'), { swapped: true, current: '#1' }],
  ['cas of bytes', (kv) => kv.cas('k', '#0', Uint8Array.of(0xff)), { swapped: true }],
  [
    'transaction',
    (kv) => kv.transaction({ success: [{ get: 'k' }, { delete: 'k' }] }),
    { results: [{ kv: { value: '#0' } }, {}] },
  ],
  ['update', (kv) => kv.update('k', (value) => `${value}1`), { value: '#01', changed: true }],
];

describe.each(LOSSES)('retry() after a lost %s', (loss) => {
  it.each(WRITES)(
    'applies a %s once, and resolves as the call would have',
    async (_, write, result) => {
      for (const laterWrites of [0, 300]) {
        const { kv, lose, store } = connectLossy();
        await kv.put('k', '#0');
        const [error] = await lose(loss, () => [write(kv)]);
        await settle(Array.from({ length: laterWrites }, (_, id) => kv.grantLease(1_000 + id)));
        expect(
          await settle([error?.retry?.(), error?.retry?.()].map((retry) => Promise.resolve(retry))),
        ).toMatchObject([result, result]);
        expect(store.machine.revision).toBe(2);
      }
    },
  );

  it('resolves more writes than a session has numbers', async () => {
    const { kv, lose, store } = connectLossy();
    const errors: RpcError[] = [];
    for (let round = 0; round < 4; round += 1) {
      await settle(Array.from({ length: 256 }, () => kv.delete('none', { ordered: false })));
      errors.push(
        ...(await lose(loss, () =>
          Array.from({ length: 200 }, (_, id) => kv.put(`${round}/${id}`, '#0')),
        )),
      );
    }

    await settle(errors.map(async (error) => error.retry?.()));
    expect([store.machine.size, store.machine.revision]).toEqual([800, 800]);
  });

  it('keeps the order of several writes to one key', async () => {
    const { kv, lose, store } = connectLossy();
    const errors = await lose(loss, () => [0, 1, 2].map((id) => kv.put('k', `#${id}`)));
    await settle(errors.map(async (error) => error.retry?.()));
    expect(store.applied).toEqual([0, 1, 2]);
  });

  it('tells whether a write took effect before a later one to its key, and does not repeat it', async () => {
    const { kv, lose } = connectLossy();
    const [error] = await lose(loss, () => [kv.put('k', '#0')]);
    await kv.put('k', '#1');
    const expected =
      loss === 'reply' ? { revision: 1 } : { outcome: 'definite', data: { reason: 'superseded' } };
    expect(await error?.retry?.().catch((thrown: unknown) => thrown)).toMatchObject(expected);
    expect((await kv.get('k')).kv?.value).toBe('#1');
  });

  it('reports a refusal of the store as definite', async () => {
    const { kv, lose } = connectLossy();
    const [error] = await lose(loss, () => [kv.put('k', '#0', { lease: 99 })]);
    await expect(error?.retry?.()).rejects.toMatchObject({ kind: 'LEASE_NOT_FOUND' });
  });
});

describe('retryUnknown()', () => {
  it.each<[string, (kv: ClusterClient) => Promise<unknown>[]]>([
    ['several writes', (kv) => [kv.put('a', '#0'), kv.put('b', '#1')]],
    ['a transaction', (kv) => [kv.deleteRange({ prefix: '' })]],
    ['a put and a transaction', (kv) => [kv.put('a', '#0'), kv.deleteRange({ prefix: 'b' })]],
  ])('sends nothing after %s, and points to retry()', async (_, writes) => {
    const { kv, lose, store } = connectLossy();
    await lose('request', () => writes(kv));
    await expect(kv.retryUnknown()).rejects.toThrow('retry()');
    expect(store.applied).toEqual([]);
  });

  it('works again once the other writes are resolved', async () => {
    const { kv, lose } = connectLossy();
    const [first] = await lose('request', () => [kv.put('a', '#0'), kv.put('b', '#1')]);
    await first?.retry?.();
    expect([await kv.retryUnknown(), await kv.retryUnknown()]).toMatchObject([{ key: 'b' }, null]);
  });
});

describe('update()', () => {
  it('counts each of many concurrent calls once, without conflicts between them', async () => {
    const { kv } = connect(slow(10));
    const change = vi.fn((value: string | null) => String(Number(value) + 1));
    await settle(Array.from({ length: 600 }, () => kv.update('n', change)));
    expect([(await kv.get('n')).kv?.value, change.mock.calls.length]).toEqual(['600', 600]);
  });

  it('starts again when another write comes first, also in retry()', async () => {
    const { kv, lose } = connectLossy();
    const [error] = await lose('request', () => [kv.update('n', (value) => `${value}+`)]);
    await kv.put('n', 'other', { ordered: false });
    expect([await error?.retry?.(), await error?.retry?.()]).toMatchObject([
      { value: 'other+' },
      { value: 'other+' },
    ]);
  });

  it('keeps the lease of the key, deletes for null, and writes nothing for undefined', async () => {
    const { kv } = connectLossy();
    const lease = await kv.grantLease(60_000);
    await kv.put('k', 'a', { lease });
    await kv.update('k', () => 'b');
    expect((await kv.get('k')).kv).toMatchObject({ value: 'b', lease: lease.id });
    expect(await kv.update('k', () => undefined)).toEqual({
      value: 'b',
      changed: false,
      revision: 2,
    });
    expect(await kv.update('k', () => null)).toEqual({ value: null, changed: true, revision: 3 });
  });
});

describe('end()', () => {
  it('waits for pending writes, refuses new ones, and revokes leases', async () => {
    const { kv, store } = connect(slow(100));
    await settle([kv.lease({ ttlMs: 600_000 })], 200);
    const pending = [
      ...Array.from({ length: 500 }, (_, id) => kv.put('k', `#${id}`)),
      kv.update('n', () => '#500'),
    ];

    const ended = kv[Symbol.asyncDispose]();
    await expect(kv.put('late', '')).rejects.toMatchObject({ data: { reason: 'client-closed' } });
    await settle<unknown>([ended, ...pending]);
    expect([store.applied.length, store.machine.leases.size]).toEqual([501, 0]);
    await expect(kv.get('k')).rejects.toMatchObject({
      kind: 'NO_QUORUM',
      data: { reason: 'client-closed' },
    });
  });

  it('rejects if writes are still pending at its deadline', async () => {
    const { kv } = connect(slow(1_000));
    const calls = [kv.put('k', '#0'), kv.end({ deadlineMs: 100 })];
    const [, ended] = await settle(calls.map((call) => call.catch((error: unknown) => error)));
    expect(ended).toMatchObject({ message: expect.stringContaining('pending writes') });
  });
});

it('gives an error the stack of its caller, and its outcome in JSON', async () => {
  const { kv } = connect(() => new Promise(() => {}));
  async function payOrder(): Promise<void> {
    await kv.transaction({ success: [{ put: 'order', value: 'paid' }] });
  }
  const [error] = await settle([payOrder().catch((thrown: unknown) => thrown)]);
  expect(error instanceof RpcError && error.stack).toContain('payOrder');
  expect(JSON.parse(JSON.stringify(error))).toMatchObject({
    kind: 'UNKNOWN_OUTCOME',
    outcome: 'unknown',
  });
});
