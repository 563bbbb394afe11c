import { expect, it } from 'vitest';
import { SyncTimes } from '../../../../src/store/storage/wal/sync-times.ts';

it('reports the longest sync of the last two seconds, and none while the disk is idle', () => {
  const times = new SyncTimes();
  times.add(326, 10_000);
  times.add(2, 10_100);
  times.add(3, 11_200);
  expect(times.summary(11_900).recentMaxMs).toBe(326);
  times.add(1, 12_000);
  expect(times.summary(12_000)).toMatchObject({ p99Ms: 326, recentMaxMs: 3 });
  expect(times.summary(14_000).recentMaxMs).toBeNull();
});
