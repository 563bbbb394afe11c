import { describe, expect, it } from 'vitest';
import { asLogIndex, asMillis } from '../../../src/base/brand.ts';
import { CommitTimer } from '../../../src/store/replica/commit-timer.ts';
import { onLinks, type World } from '../../support/narrow-links.ts';

/** Each step is a time, the last index and the commit index. */
function play(
  steps: readonly (readonly [number, number, number])[],
  { timer = new CommitTimer(), term = 1, isLeader = true } = {},
): CommitTimer {
  for (const [now, last, commit] of steps) {
    const indexes = { lastIndex: asLogIndex(last), commitIndex: asLogIndex(commit) };
    timer.update({ ...indexes, isLeader, term }, asMillis(now));
  }
  return timer;
}

const TWO_WRITES = [
  [0, 1, 0],
  [900, 1, 1],
  [1_000, 2, 1],
  [1_100, 3, 1],
  [1_300, 3, 2],
  [1_500, 3, 3],
] as const;

describe('the commit timer', () => {
  it('needs two commits after the first entry of the leader', () => {
    expect(play(TWO_WRITES.slice(0, -1)).medianMs(asMillis(1_300))).toBeNull();
    expect(play(TWO_WRITES).medianMs(asMillis(1_500))).toBe(300);
  });

  it('has no figure four seconds after the writes', () => {
    const timer = play(TWO_WRITES);
    expect([5_300, 5_301].map((now) => timer.medianMs(asMillis(now)))).toEqual([300, null]);
  });

  it.each([{ term: 2 }, { isLeader: false }])('drops its figure at %o', (change) => {
    const timer = play([[1_600, 3, 3]], { timer: play(TWO_WRITES), ...change });
    expect(timer.medianMs(asMillis(1_600))).toBeNull();
  });

  it('measures nothing on a follower', () => {
    expect(play(TWO_WRITES, { isLeader: false }).medianMs(asMillis(1_500))).toBeNull();
  });
});

type Put = () => Promise<void>;

const WRITERS: Record<string, (put: Put, world: World) => Promise<void>> = {
  'one sequential writer': async (put) => {
    for (let count = 0; count < 12; count += 1) await put();
  },
  'ten writes a second': async (put, { pause }) => {
    const puts: Promise<void>[] = [];
    for (let count = 0; count < 80; count += 1) {
      puts.push(put());
      await pause(100);
    }
    await Promise.all(puts);
  },
};

describe.each(Object.entries(WRITERS))('the commit time with %s', (_, write) => {
  it.each([
    { diskMs: 300, roundTripMs: 2 },
    { diskMs: 40, roundTripMs: 2 },
    { diskMs: 0, roundTripMs: 400 },
  ])('is within a tenth of the median of the client at %o', ({ diskMs, roundTripMs }) =>
    onLinks(
      null,
      async (world) => {
        const { cluster, kv, leader, machine } = world;
        const { clock } = machine.runtime;
        for (const { disk } of cluster.voters) disk.slow([diskMs, diskMs]);

        const times: number[] = [];
        await write(async () => {
          const startedAt = clock.now();
          await kv.put(`k${startedAt}`, 'v');
          times.push(clock.now() - startedAt);
        }, world);

        const clientMs = times.sort((a, b) => a - b)[times.length >> 1] ?? 0;
        const leaderMs = leader.replica?.gauges.commitTimeMs() ?? 0;
        expect(clientMs).toBeGreaterThan(50);
        expect(Math.abs(leaderMs - clientMs)).toBeLessThan(clientMs / 10);
      },
      { roundTripMs },
    ),
  );
});
