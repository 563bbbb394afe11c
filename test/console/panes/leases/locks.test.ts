import { describe, expect, it } from 'vitest';
import { fakeCluster } from '../../../commands/fake-cluster.ts';
import { ConsoleBench, has } from '../../../support/console-bench.ts';
import { FakeDriver } from '../../../support/fake-driver.ts';
import { fakeClusterStatus } from '../../../support/fake-picture.ts';

async function consoleWithLeases() {
  const { kv } = fakeCluster();
  const driver = Object.assign(new FakeDriver(fakeClusterStatus(3)), {
    kv: kv as unknown as FakeDriver['kv'],
  });
  const bench = new ConsoleBench(driver, 100, 30);
  await bench.output.until(has('3/3 up'));
  return { kv, bench };
}

describe('leases in the console', () => {
  it('shows keys with the time that they have left, and no such column without leases', async () => {
    const { bench, kv } = await consoleWithLeases();
    await kv.put('plain', '1');
    expect(await bench.type('4', has('KEYS 1 of 1'))).not.toContain('LEFT');
    await bench.detach();
  });

  it('shows locks with their holders and waiters, and all leases', async () => {
    const { bench, kv } = await consoleWithLeases();
    for (const [key, value] of [
      ['jobs/1', 'host-a'],
      ['jobs/3', 'host-b'],
    ] as const) {
      await kv.put(key, value, { lease: await kv.grantLease(90_000) });
    }

    await bench.type('4', has('1m 29s'));
    const screen = await bench.type('L', has('LOCKS AND ELECTIONS 1'));
    expect(screen).toMatch(
      /jobs +host-a +1m 2\ds +1 +1: host-b|jobs +host-a +1 +1m 2\ds +1: host-b/,
    );

    expect(screen).toMatch(/ 1 +1m 2\ds +90s +1 +jobs\/1/);
    await bench.type('\x1b', has('KEYS 1 of 2'));
    await bench.detach();
  });

  it('shows the key on the lease of a lock that was taken after many other leases', async () => {
    const { bench, kv } = await consoleWithLeases();
    for (let count = 0; count < 60; count += 1) await kv.grantLease(90_000);
    const lease = await kv.grantLease(90_000);
    await kv.put(`deploy/${lease.id.toString(16)}`, 'host-a', { lease });

    await bench.type('4', has('KEYS 1 of 1'));
    await bench.type('L', has('LOCKS AND ELECTIONS 1'));
    expect(await bench.type('G', has('LEASES 61 of 61'), 2_000)).toContain(
      `deploy/${lease.id.toString(16)}`,
    );
    await bench.type('\x1b', has('KEYS 1 of 1'), 2_000);
    await bench.detach();
  });

  it('says so where a cluster has none', async () => {
    const driver = new FakeDriver(fakeClusterStatus(3));
    const bench = new ConsoleBench(driver, 100, 30);
    await bench.output.until(has('3/3 up'));
    await bench.type('4', has('KEYS'));
    await bench.type('L', has('This cluster has no leases.'));
    await bench.type('\x1b', has('KEYS 0'));
    await bench.detach();
  });
});
