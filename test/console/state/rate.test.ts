import { expect, it } from 'vitest';
import { asLogIndex } from '../../../src/base/brand.ts';
import { updateRate } from '../../../src/console/state/rate.ts';
import { consoleState } from '../../support/console-state.ts';
import { fakeClusterStatus, withNode } from '../../support/fake-picture.ts';

// The bug: a busy cluster showed 0 commits a second while its nodes were polled less often than every two seconds.
it('shows the commit rate of nodes that are polled every four seconds', () => {
  const polled = { ...fakeClusterStatus(3), polling: { requestsPerSecond: 0.5, isSlowedDown: true } };
  let state = consoleState(undefined, polled);
  const rates: number[] = [];
  for (let second = 0; second < 30; second += 1) {
    const commitIndex = asLogIndex(10 + 400 * Math.floor(second / 4));
    state = updateRate({ ...state, now: second * 1_000, status: withNode(polled, 'n1', {}, { commitIndex }) });
    if (second >= 12) rates.push(state.rate.perSecond);
  }
  expect(rates.filter((rate) => rate < 75 || rate > 125)).toEqual([]);
});
