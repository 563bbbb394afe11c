import { expect, it } from 'vitest';
import { onLinks } from '../../support/narrow-links.ts';

it.each([1, 3])(
  'keeps its leader under steady writes while each disk operation takes 300 ms, with %i nodes',
  (nodes) =>
    onLinks(
      null,
      async ({ kv, cluster, errors, leader, pause }) => {
        const { elections } = cluster;
        for (const { disk } of cluster.voters) disk.slow([300, 300]);
        const puts: Promise<unknown>[] = [];
        let longestWaitMs = 0;
        for (let count = 0; count < 50; count += 1) {
          puts.push(kv.put(`k${count}`, 'v').catch(() => {}));
          await pause(100);
          longestWaitMs = Math.max(longestWaitMs, leader.replica?.gauges.waits().diskMs ?? 0);
        }

        await Promise.all(puts);
        expect([cluster.elections, errors]).toEqual([elections, []]);
        expect(longestWaitMs, 'the status reports the wait for one write').toBeLessThan(1_000);
      },
      { nodes },
    ),
);

it('keeps its leader on slow disks while the log gets a format mark and a new segment', () =>
  onLinks(null, async ({ kv, cluster, errors }) => {
    const { elections } = cluster;
    for (const { disk } of cluster.voters) disk.slow([300, 300]);
    const options = { deadlineMs: 20_000 };
    await Promise.all(
      Array.from({ length: 10 }, (_, count) => kv.put(`k${count}`, 'x'.repeat(30_000), options)),
    );
    expect([cluster.elections, errors]).toEqual([elections, []]);
  }));

it('lets an only voter serve reads while its disk hangs, and finish the write afterwards', () =>
  onLinks(
    null,
    async ({ kv, cluster, errors, leader, pause }) => {
      const { elections } = cluster;
      leader.disk.hang(true);
      const put = kv.put('k', 'v', { deadlineMs: 20_000 });
      await pause(3_000);
      expect((await kv.get('k')).kv).toBeNull();
      leader.disk.hang(false);
      await put;
      expect([cluster.elections, errors]).toEqual([elections, []]);
    },
    { nodes: 1 },
  ));

it.each([
  { delaysMs: [300, 300], limitMs: 5_000 },
  { delaysMs: [950, 950], limitMs: 10_000 },
  { delaysMs: [950, 950, 950, 950], limitMs: 30_000 },
  { delaysMs: [0, 950], limitMs: 30_000 },
])(
  'replaces a dead leader while disk operations take $delaysMs ms on the other nodes',
  ({ delaysMs, limitMs }) =>
    onLinks(
      null,
      async ({ cluster, followers, leader, pause }) => {
        for (const [at, ms] of delaysMs.entries()) followers[at]?.disk.slow([ms, ms]);
        leader.crash();
        for (let ms = 0; ms < limitMs && cluster.leader() === null; ms += 100) await pause(100);
        expect(followers).toContain(cluster.leader());
      },
      { nodes: delaysMs.length + 1, roundTripMs: 2 },
    ),
);

it('begins no further term while the disks hang, and elects a leader soon afterwards', () =>
  onLinks(null, async ({ kv, cluster, followers, leader, pause }) => {
    const term = leader.replica?.term ?? 0;
    for (const { disk } of followers) disk.hang(true);
    leader.crash();
    await pause(10_000);
    expect(followers.map(({ replica }) => replica?.coreStatus())).toMatchObject(
      Array(2).fill({ role: 'follower', term: term + 1 }),
    );
    for (const { disk } of cluster.voters) disk.hang(false);
    await expect(kv.put('k', 'v', { deadlineMs: 3_000 })).resolves.toBeDefined();
  }));
