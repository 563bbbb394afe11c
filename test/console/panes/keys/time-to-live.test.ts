import { expect, it } from 'vitest';
import { ConsoleSession } from '../../../support/console-session.ts';
import { driverWithHistory } from '../../../support/driver-with-history.ts';
import { inCluster } from '../../../support/in-cluster.ts';

it('shows the time left of keys instead of their ids, and keeps the deadline in an edit', () =>
  inCluster(async ({ kv, pause }) => {
    await kv.put('a', 'v', { ttlMs: 30_000 });
    await kv.put('b', 'v', { ttlMs: 90_000 });
    const before = (await kv.get('a')).kv;
    await pause(500);

    const session = new ConsoleSession({}, driverWithHistory(kv, 1_000));
    expect(await session.press('4')).toMatch(/LEFT.* a .*29s.* b .*1m 29s/s);
    expect(await session.press('e')).toContain('keeps its deadline');
    await session.press('X', 'enter');
    expect((await kv.get('a')).kv).toMatchObject({ value: 'vX', lease: before?.lease });
    expect(await session.press(':')).not.toMatch(/\d{16}/);
  }));
