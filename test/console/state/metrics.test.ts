import { describe, expect, it } from 'vitest';
import { asLogIndex } from '../../../src/base/brand.ts';
import {
  chooseChartMaximum,
  drawAsciiChart,
  drawBrailleChart,
} from '../../../src/base/text/braille.ts';
import type { ClusterStatus } from '../../../src/cluster/driver.ts';
import {
  addMetricsSample,
  type MetricsHistory,
  metricSeries,
  NO_METRICS,
} from '../../../src/console/state/metrics.ts';
import { FAKE_NOW, fakeClusterStatus, withNode } from '../../support/fake-picture.ts';

/** n1 leads with this commit index and so many entries behind it. */
const at = (commit: number, waiting: number): ClusterStatus =>
  withNode(
    fakeClusterStatus(3),
    'n1',
    {},
    { commitIndex: asLogIndex(commit), lastIndex: asLogIndex(commit + waiting) },
  );

const fold = (looks: readonly (readonly [number, ClusterStatus])[]): MetricsHistory =>
  looks.reduce(
    (metrics, [ms, status]) =>
      addMetricsSample(metrics, status, FAKE_NOW - (FAKE_NOW % 1_000) + ms, [], 0),
    NO_METRICS,
  );

describe('metrics', () => {
  it('make one sample a second: what was committed, and what waited', () => {
    const { samples } = fold([
      [0, at(1_000, 10)],
      [500, at(1_100, 30)],
      [1_000, at(1_200, 0)],
      [1_500, at(1_200, 0)],
      [2_100, at(1_200, 0)],
    ]);

    expect(
      samples.map(({ commitsPerSecond, waiting, commitMs }) => [
        commitsPerSecond,
        waiting,
        commitMs,
      ]),
    ).toEqual([
      [200, 20, null],
      [0, 0, null],
    ]);
  });

  it.each([909, null])(
    "take the leader's commit time %s instead of an estimate",
    (commitTimeMs) => {
      const looks = [1, 2, 3, 4, 5].map(
        (i) => [i * 1_000, withNode(at(100 * i, 12), 'n1', {}, { commitTimeMs })] as const,
      );
      expect(fold(looks).samples.map(({ commitMs }) => commitMs)).toEqual(
        Array(4).fill(commitTimeMs),
      );
    },
  );

  it('estimate the latency from several seconds, and never below the sync time of a majority', () => {
    const latencies = (...waiting: number[]) =>
      fold(waiting.map((count, i) => [i * 1_000, at(100 * (i + 1), count)])).samples.map(
        ({ commitMs }) => commitMs,
      );
    expect(latencies(12, 0, 0, 0, 0)).toEqual([null, null, 40, 30]);
    expect(latencies(0, 0, 0, 0).at(-1)).toBe(fakeClusterStatus(3).nodes[0]?.status?.sync.p50Ms);
  });

  it.each([
    ['single writes', [1, 2, 2, 2, 3, 3, 3, 4]],
    ['one write a second', [1, 2, 3, 4, 5, 6, 7, 8]],
    ['short bursts', [1, 500, 900, 900, 1_400, 1_400]],
  ])('estimate no latency from %s', (_, commits) => {
    const looks = commits.map(
      (commit, i) => [i * 1_000, at(commit, Number(commits[i + 1] !== commit))] as const,
    );
    expect(new Set(fold(looks).samples.map(({ commitMs }) => commitMs))).toEqual(new Set([null]));
  });

  describe.each([1, 2, 5, 10, 13, 20, 50, 200])('at %i evenly spaced commits a second', (rate) => {
    /**
     * The leader looks at its log every 100 ms, beginning at `phaseMs`, and reports a change. The
     * console takes a changed status every 250 ms, and an unchanged one every second.
     */
    function estimate(delayMs: number, phaseMs: number): readonly (number | null)[] {
      const countAt = (ms: number): number => Math.max(0, Math.ceil((ms * rate) / 1_000));
      const looks: [number, ClusterStatus][] = [];
      let taken = { ms: -1_000, print: '' };
      for (let ms = phaseMs; ms < 12_000; ms += 100) {
        const last = countAt(ms);
        const commit = countAt(ms - delayMs);
        const print = `${last} ${commit}`;
        if (ms - taken.ms < (print === taken.print ? 1_000 : 250)) continue;
        looks.push([ms, at(1 + commit, last - commit)]);
        taken = { ms, print };
      }

      return fold(looks).samples.map(({ commitMs }) => commitMs);
    }

    it.each([5, 50, 210, 430, 1_050])('estimate %i ms closely, or not at all', (delayMs) => {
      for (const phaseMs of [1, 23, 48, 77, 99]) {
        const estimates = estimate(delayMs, phaseMs);
        for (const ms of estimates.filter((each) => each !== null)) {
          expect(Math.abs(ms - delayMs), `phase ${phaseMs}`).toBeLessThan(
            Math.max(50, delayMs / 2),
          );
        }
        if (rate >= 20) expect(estimates.at(-1)).not.toBeNull();
      }
    });
  });

  it('spread what came in one look over a few seconds without one, and show a longer gap', () => {
    const metrics = fold([
      [0, at(100, 0)],
      [2_000, at(300, 0)],
      [6_000, at(700, 0)],
      [7_000, at(700, 0)],
      [8_000, at(700, 0)],
    ]);

    const wall = FAKE_NOW - (FAKE_NOW % 1_000) + 8_000;
    const rates = (end: number, count: number) =>
      metricSeries(metrics, end, count, ({ commitsPerSecond }) => commitsPerSecond);
    expect(rates(wall, 9)).toEqual([null, 100, 100, null, null, null, null, null, 0]);

    // An earlier moment shows nothing of what came after it.
    expect(rates(wall - 7_000, 2)).toEqual([null, 100]);
  });

  it('keep ten minutes, and take a clock that goes back', () => {
    const metrics = fold(Array.from({ length: 700 }, (_, i) => [i * 1_000, at(i, 0)] as const));
    expect(metrics.samples).toHaveLength(600);
    expect(addMetricsSample(metrics, at(1, 0), FAKE_NOW - 60_000).samples).toHaveLength(600);
  });
});

describe('areas', () => {
  it('are two values wide and four steps high in Braille', () => {
    expect(drawBrailleChart([4, 2, 0, 1], 1, 4)).toEqual(['⣧⢀']);
    expect(drawBrailleChart([8, 8, 4, 4], 2, 8)).toEqual(['⣿ ', '⣿⣿']);
    expect(drawBrailleChart([null, 0], 1, 4)).toEqual([' ']);
  });

  it('show at least one dot for anything above nought, and never more than the height', () => {
    expect(drawBrailleChart([0.001, 0], 1, 100)).toEqual(['⡀']);
    expect(drawBrailleChart([1_000, 1_000], 1, 10)).toEqual(['⣿']);
  });

  it('have a plain form', () => {
    expect(drawAsciiChart([4, 3, 2, 1, null], 2, 4)).toEqual(['#.   ', '###. ']);
  });

  it('end at a round number', () => {
    expect([3, 11, 47, 120, 900].map((value) => chooseChartMaximum([value, null], 1))).toEqual([
      5, 20, 50, 200, 1_000,
    ]);
    expect(chooseChartMaximum([], 10)).toBe(10);
  });
});
