import { expect, it } from 'vitest';
import { asLogIndex, asRevision, asWallClockTime } from '../../../src/base/brand.ts';
import { update } from '../../../src/console/frame/update.ts';
import { updateRate } from '../../../src/console/state/rate.ts';
import { consoleState } from '../../support/console-state.ts';
import { FAKE_NOW, fakeClusterStatus, withNode } from '../../support/fake-picture.ts';

// The bug: a busy cluster showed 0 commits a second while its nodes were polled less often than
// every two seconds.
it('shows the commit rate of nodes that are polled every four seconds', () => {
  const polled = {
    ...fakeClusterStatus(3),
    polling: { requestsPerSecond: 0.5, isSlowedDown: true },
  };

  let state = consoleState(undefined, polled);
  const rates: number[] = [];
  for (let second = 0; second < 30; second += 1) {
    const commitIndex = asLogIndex(10 + 400 * Math.floor(second / 4));
    state = updateRate({
      ...state,
      now: second * 1_000,
      status: withNode(polled, 'n1', {}, { commitIndex }),
    });
    if (second >= 12) rates.push(state.rate.perSecond);
  }

  expect(rates.filter((rate) => rate < 75 || rate > 125)).toEqual([]);
});

/** When the console takes a status, when the node has sent it, and its commit index. */
type Look = readonly [takenMs: number, sentMs: number, commit: number];

it.each<[string, readonly Look[]]>([
  [
    'reads the waiting statuses in parts',
    [
      [12_700, 1_100, 10],
      [12_950, 2_500, 42],
      [13_200, 4_000, 110],
      [13_450, 13_000, 110],
    ],
  ],
  [
    'has to connect again',
    [
      [12_700, 1_000, 10],
      [13_700, 1_000, 10],
      [14_500, 14_500, 110],
    ],
  ],
])('shows no rate for the writes that a suspended console has missed, if it %s', (_, waking) => {
  let state = consoleState();
  const take = ([now, sentMs, commit]: Look): number => {
    const counters = {
      commitIndex: asLogIndex(commit),
      revision: asRevision(commit),
      wallTime: asWallClockTime(FAKE_NOW + sentMs),
    };

    const status = withNode(fakeClusterStatus(1), 'n1', { seenAt: now }, counters);
    const data = {
      type: 'data',
      status,
      ownsNodes: true,
      checks: null,
      events: [],
      dropped: 0,
    } as const;

    state = update(state, { ...data, now, wall: FAKE_NOW + now }).state;
    return state.rate.perSecond;
  };

  const looks: readonly Look[] = [
    [0, 0, 10],
    [1_000, 1_000, 10],
    ...waking,
    [15_000, 15_000, 110],
    [16_000, 16_000, 110],
  ];

  expect(Math.max(...looks.map(take))).toBe(0);
  expect(
    state.metrics.samples.filter(
      ({ commitsPerSecond, writesPerSecond }) => commitsPerSecond || writesPerSecond,
    ),
  ).toEqual([]);

  take([17_000, 17_000, 130]);
  expect([take([18_000, 18_000, 150]), state.metrics.samples.at(-1)?.writesPerSecond]).toEqual([
    20, 20,
  ]);
});
