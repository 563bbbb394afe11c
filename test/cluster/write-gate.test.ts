import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { createWriteProtection, withWriteGate } from '../../src/cluster/write-gate.ts';
import { fakeCluster } from '../commands/fake-cluster.ts';
import { FakeDriver } from '../support/fake-driver.ts';

describe('a protected cluster', () => {
  it('refuses every write and every action until its gate is open', async () => {
    const driver = new FakeDriver();
    const gate = createWriteProtection({ isOpen: false, pinned: null });
    const guarded = withWriteGate(driver, gate);
    const changes: readonly (() => Promise<unknown>)[] = [
      () => guarded.kv.put('k', 'v'),
      () => guarded.kv.delete('k'),
      () => guarded.kv.cas('k', null, 'v'),
      () => guarded.kv.retryUnknown(),
      () => guarded.act({ type: 'kill', nodes: [asNodeId('n1')], forMs: null }),
    ];

    for (const change of changes) {
      await expect(change()).rejects.toMatchObject({ kind: 'FORBIDDEN', outcome: 'definite' });
    }

    expect([driver.acted, driver.kv.calls]).toEqual([[], []]);
    expect((await guarded.kv.get('k')).kv).toBeNull();
    gate.setOpen(true);
    for (const change of changes) await change();
    expect(driver.acted).toHaveLength(1);
    expect(driver.kv.calls).toHaveLength(5);
  });

  it('refuses every method that may change something, and a retry', async () => {
    const gate = createWriteProtection({ isOpen: false, pinned: null });
    const { kv } = withWriteGate(fakeCluster(), gate);
    const changes = [
      kv.deleteRange({ prefix: 'a' }),
      kv.compact(1),
      kv.grantLease(5_000),
      kv.keepLeasesAlive([1]),
      kv.revokeLease(1),
      kv.retryUnknown(),
      kv.call('cluster.campaign', {}),
    ];

    await Promise.all(
      changes.map((change) => expect(change).rejects.toMatchObject({ kind: 'FORBIDDEN' })),
    );

    expect((await kv.listLeases()).leases).toEqual([]);
    gate.setOpen(true);
    expect((await kv.transaction({})).succeeded).toBe(true);
  });

  it('stays closed where the configuration says so, and names the way out', async () => {
    const gate = createWriteProtection({ isOpen: true, pinned: 'prod' });
    expect(() => gate.setOpen(true)).toThrow(/config unset read-only/);
    await expect(withWriteGate(new FakeDriver(), gate).kv.put('k', 'v')).rejects.toThrow(
      /prod is read-only/,
    );
  });
});
