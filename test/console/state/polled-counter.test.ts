import { expect, it } from 'vitest';
import { asRevision } from '../../../src/base/brand.ts';
import { addMetricsSample, NO_METRICS } from '../../../src/console/state/metrics.ts';
import { fakeClusterStatus, withNode } from '../../support/fake-picture.ts';

it('shows steady writes as steady although the revision is read only every three seconds, and then their end', () => {
  const polled = {
    ...fakeClusterStatus(1),
    polling: { requestsPerSecond: 1.4, isSlowedDown: false },
  };

  let metrics = NO_METRICS;
  for (let second = 0; second < 20; second += 1) {
    const revision = asRevision(1 + 150 * Math.floor(Math.min(second, 12) / 3));
    metrics = addMetricsSample(metrics, withNode(polled, 'n1', {}, { revision }), second * 1_000);
  }

  const rates = metrics.samples.map(({ writesPerSecond }) => writesPerSecond);
  expect(new Set(rates.slice(2, 12))).toEqual(new Set([50]));
  expect(rates.at(-1)).toBe(0);
});
