import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { RpcError } from '../../src/base/errors.ts';
import { LIMITS } from '../../src/base/limits.ts';
import { setRetry } from '../../src/client/call-errors.ts';
import { LeaseLostError, LeaseRenewer } from '../../src/client/kept-leases.ts';
import { REAL_RUNTIME } from '../../src/client/runtime.ts';
import { FakeService } from '../support/fake-service.ts';

/**
 * The real state machine, with a record of the calls and of the time until which each lease was
 * renewed.
 */
class FakeLeaseStore {
  readonly runtime = REAL_RUNTIME;
  readonly ends = new Map<number, number>();
  readonly calls: (readonly number[])[] = [];
  readonly revoked: number[] = [];
  isReachable = true;
  readonly service = new FakeService();

  grant(ttlMs: number) {
    const { reply } = this.service.apply({ type: 'grant-lease', ttlMs, request: null });
    const id = reply.type === 'lease' ? reply.lease : expect.fail('the lease was refused');
    this.ends.set(id, performance.now() + ttlMs);
    return { id, ttlMs };
  }

  end(lease: number): boolean {
    const { reply } = this.service.apply({ type: 'revoke-lease', lease, request: null });
    return reply.type === 'revoked' && reply.revoked;
  }

  async grantLease(ttlMs: number) {
    return this.grant(ttlMs);
  }

  async keepLeasesAlive(ids: readonly number[]): Promise<readonly (number | null)[]> {
    this.calls.push(ids);
    if (!this.isReachable) throw new RpcError('NO_QUORUM');
    for (const id of ids) if ((this.ends.get(id) ?? 0) <= performance.now()) this.end(id);
    return (await this.service.keepAlive(ids)).map(({ lease, ttlMs }) => {
      if (ttlMs !== null) this.ends.set(lease, performance.now() + ttlMs);
      return ttlMs;
    });
  }

  async revokeLease(id: number) {
    this.revoked.push(id);
    return { revoked: this.end(id), deleted: 0 };
  }
}

describe('leases that are kept alive', () => {
  beforeEach(() => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  });
  afterEach(() => {
    vi.useRealTimers();
  });

  // The bug: the renewal after a slow retry got the whole deadline of the first call again.
  it('renews the lease of a retry within what is left of the deadline of that retry', async () => {
    const store = new FakeLeaseStore();
    const unknown = new RpcError('UNKNOWN_OUTCOME');
    setRetry(unknown, async () => {
      await vi.advanceTimersByTimeAsync(900);
      return store.grant(1_000);
    });

    vi.spyOn(store, 'grantLease').mockRejectedValue(unknown);
    const renewal = vi
      .spyOn(store, 'keepLeasesAlive')
      .mockRejectedValueOnce(new RpcError('NO_QUORUM'));

    const renewer = new LeaseRenewer(store as never);
    await expect(renewer.grant(1_000, { deadlineMs: 500 })).rejects.toBe(unknown);
    await expect(unknown.retry?.({ deadlineMs: 1_000 })).rejects.toMatchObject({
      kind: 'UNKNOWN_OUTCOME',
    });

    expect(renewal).toHaveBeenCalledExactlyOnceWith(
      [1],
      expect.objectContaining({ deadlineMs: 100 }),
    );

    // A failed renewal does not spoil the next retry.
    expect(await unknown.retry?.({ deadlineMs: 1_000 })).toMatchObject({ ttlMs: 1_000 });
    renewer.close();
  });

  const keepMany = (count: number) => {
    const store = new FakeLeaseStore();
    const renewer = new LeaseRenewer(store);
    const leases = Array.from({ length: count }, () =>
      renewer.keep(store.grant(10_000), performance.now()),
    );
    return { store, renewer, leases };
  };

  it('lives for as long as the store is reached', async () => {
    const { leases, store } = keepMany(1);
    await vi.advanceTimersByTimeAsync(60_000);
    expect(leases[0]?.signal.aborted).toBe(false);
    expect(store.ends.get(1)).toBeGreaterThan(performance.now());
    expect(store.calls.length).toBeLessThan(25);
  });

  it('is given up before the store can have ended it, when no leader answers', async () => {
    const { leases, store } = keepMany(1);
    store.isReachable = false;
    await vi.advanceTimersByTimeAsync(9_990);
    expect(leases[0]?.signal.aborted).toBe(false);
    await vi.advanceTimersByTimeAsync(11);
    expect(leases[0]?.signal.reason).toBeInstanceOf(LeaseLostError);
  });

  it('outlives an outage that is shorter than its time', async () => {
    const { leases, store } = keepMany(1);
    store.isReachable = false;
    await vi.advanceTimersByTimeAsync(8_000);
    store.isReachable = true;
    await vi.advanceTimersByTimeAsync(30_000);
    expect(leases[0]?.signal.aborted).toBe(false);
  });

  it('is told when the store has ended it', async () => {
    const { leases, store } = keepMany(2);
    store.end(1);
    await vi.advanceTimersByTimeAsync(4_000);
    expect(leases.map(({ signal }) => signal.aborted)).toEqual([true, false]);
  });

  it('shares one call with all others that are due', async () => {
    const { leases, store } = keepMany(LIMITS.leasesPerCall + 1);
    await vi.advanceTimersByTimeAsync(3_400);
    expect(store.calls.map((ids) => ids.length)).toEqual([LIMITS.leasesPerCall, 1]);
    expect(leases.some(({ signal }) => signal.aborted)).toBe(false);
  });

  it('is revoked once, and kept alive no longer', async () => {
    const { leases, store } = keepMany(1);
    await leases[0]?.revoke();
    await leases[0]?.revoke();
    expect(store.revoked).toEqual([1]);
    expect(leases[0]?.signal.aborted).toBe(true);
    await vi.advanceTimersByTimeAsync(60_000);
    expect(store.calls).toEqual([]);
  });

  it('is revoked in the store although it was lost here, and again after a failure', async () => {
    const { leases, store } = keepMany(1);
    store.isReachable = false;
    await vi.advanceTimersByTimeAsync(11_000);
    vi.spyOn(store, 'revokeLease').mockRejectedValueOnce(new RpcError('NO_QUORUM'));
    await expect(leases[0]?.revoke()).rejects.toMatchObject({ kind: 'NO_QUORUM' });
    await leases[0]?.revoke();
    expect(store.revoked).toEqual([1]);
  });

  it.each([9_000, 11_000])('is valid after a grant whose response took %i ms', async (ms) => {
    const { renewer, store } = keepMany(0);
    vi.spyOn(store, 'grantLease').mockImplementationOnce(async (ttlMs) => {
      const granted = store.grant(ttlMs);
      vi.advanceTimersByTime(ms);
      return granted;
    });
    const lease = await renewer.grant(10_000, { deadlineMs: 20_000 });
    expect(lease.validUntil - performance.now()).toBe(10_000);
    expect(store.ends.get(lease.id)).toBe(lease.validUntil);
  });

  it('sleeps until the renewal of the longest lease', async () => {
    const { renewer, store } = keepMany(0);
    await renewer.grant(LIMITS.maxLeaseTtlMs, {});
    for (let timers = 0; timers < 5; timers += 1) await vi.advanceTimersToNextTimerAsync();
    expect(store.calls).toEqual([[1]]);
  });

  it('is given up when the client is closed', () => {
    const { leases, renewer } = keepMany(2);
    renewer.close();
    expect(leases.every(({ signal }) => signal.aborted)).toBe(true);
    expect(vi.getTimerCount()).toBe(0);
  });
});
