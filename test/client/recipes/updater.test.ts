import { expect, it } from 'vitest';
import { hasRetry } from '../../../src/client/call-errors.ts';
import { VirtualClients } from '../../support/virtual-clients.ts';

it.each(['deadline', 'signal'])(
  'ends by its %s while its function runs, and frees the key',
  (limit) =>
    VirtualClients.run(async (kv, world) => {
      const stop = new AbortController();
      void world.sleep(1_000).then(() => stop.abort());
      const options = limit === 'deadline' ? { deadlineMs: 1_000 } : { signal: stop.signal };
      const slow = kv.update('k', () => world.sleep(6_000).then(() => 'late'), options);
      const next = kv.update('k', (value) => `after ${value}`);
      expect(await world.failureOf(slow)).toMatchObject({
        afterMs: 1_000,
        error: { outcome: 'definite' },
      });
      await Promise.all([next, world.sleep(6_000)]);
      expect((await kv.get('k')).kv?.value).toBe('after null');
    }),
);

// The bug: when a retry found that its write had lost, the update started again with the whole
// deadline of that retry.
it('ends a retry by its deadline when the update must start again', () =>
  VirtualClients.run(async (kv, world) => {
    const other = world.connect();
    let heal = () => {};
    let calls = 0;
    const change = async () => {
      calls += 1;
      if (calls > 1) return world.sleep(6_000).then(() => 'late');
      await other.put('k', 'first');
      heal = world.cut();
      return 'second';
    };

    const { error } = await world.failureOf(kv.update('k', change, { deadlineMs: 400 }));
    void world.sleep(300).then(heal);
    const retried = hasRetry(error)
      ? error.retry({ deadlineMs: 1_000 })
      : expect.fail('the outcome is known');

    expect(await world.failureOf(retried)).toMatchObject({
      afterMs: 1_000,
      error: { outcome: 'definite' },
    });

    expect(calls).toBe(2);
  }));

it('attaches a new value to the given lease, and otherwise keeps the lease of the key', () =>
  VirtualClients.run(async (kv, world) => {
    const count = (value: string | null): string => String(Number(value) + 1);
    const first = await kv.grantLease(60_000);
    const second = await kv.grantLease(2_000);
    await kv.update('k', count, { lease: first });
    await kv.update('k', count);
    await kv.update('k', () => undefined, { lease: second });
    expect((await kv.get('k')).kv).toMatchObject({ value: '2', lease: first.id });
    await kv.update('k', count, { lease: second.id });
    await world.sleep(3_000);
    await expect(kv.update('k', count, { lease: second })).rejects.toMatchObject({
      kind: 'LEASE_NOT_FOUND',
    });

    expect((await kv.get('k')).kv).toBeNull();
  }));

it('sets the lease also when a retry starts the update again', () =>
  VirtualClients.run(async (kv, world) => {
    const other = world.connect();
    const lease = await kv.grantLease(60_000);
    let heal = () => {};
    const change = async (value: string | null) => {
      if (value !== null) return `after ${value}`;
      await other.put('k', 'first');
      heal = world.cut();
      return 'lost';
    };

    const { error } = await world.failureOf(kv.update('k', change, { lease, deadlineMs: 400 }));
    heal();
    await (hasRetry(error) ? error.retry() : expect.fail('the outcome is known'));
    expect((await kv.get('k')).kv).toMatchObject({ value: 'after first', lease: lease.id });
  }));
