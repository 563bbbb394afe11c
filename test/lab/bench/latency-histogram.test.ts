import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { renderProgressBar } from '../../../src/base/text/columns.ts';
import { ProgressBar } from '../../../src/commands/terminal/progress-bar.ts';
import { LatencyHistogram } from '../../../src/lab/bench/latency-histogram.ts';
import { arrangeWordsInColumns } from '../../../src/shell/shell-view.ts';

describe('the latencies of a load', () => {
  it('agrees with a sorted array, to the width of a bucket', async () => {
    const latencies = fc.array(fc.double({ min: 0.001, max: 60_000, noNaN: true }), {
      minLength: 1,
      maxLength: 300,
    });

    await fc.assert(
      fc.property(latencies, fc.constantFrom(0.5, 0.9, 0.99, 0.999, 1), (values, fraction) => {
        const histogram = new LatencyHistogram();
        for (const value of values) histogram.record(value);
        const sorted = [...values].sort((a, b) => a - b);
        const exact = sorted[Math.max(1, Math.ceil(fraction * sorted.length)) - 1] ?? 0;
        const measured = histogram.percentile(fraction);
        expect(measured).toBeGreaterThanOrEqual(exact * 0.999999);
        expect(measured).toBeLessThanOrEqual(exact * 1.01);
        expect(histogram.max).toBe(sorted.at(-1));
        expect(histogram.shape(10).reduce((sum, { count }) => sum + count, 0)).toBe(values.length);
        expect(histogram.shape(10).length).toBeLessThanOrEqual(10);
      }),
    );
  });

  it('gives the same result for a value added once with a count or many times', () => {
    const one = new LatencyHistogram();
    const many = new LatencyHistogram();
    for (let i = 0; i < 5; i += 1) one.record(3);
    many.record(3, 5);
    expect([many.count, many.mean, many.percentile(0.5)]).toEqual([
      one.count,
      one.mean,
      one.percentile(0.5),
    ]);
  });

  it('is zero when nothing was measured', () => {
    expect(new LatencyHistogram().percentile(0.99)).toBe(0);
    expect(new LatencyHistogram().shape(10)).toEqual([]);
  });
});

describe('progress', () => {
  it('draws a bar of a fixed width', () => {
    expect(renderProgressBar(0, 4)).toBe('[....]');
    expect(renderProgressBar(0.5, 4)).toBe('[##..]');
    expect(renderProgressBar(2, 4)).toBe('[####]');
  });

  it('prints occasional lines without a terminal, and nothing when quiet', () => {
    let now = 0;
    const written: string[] = [];
    const sink = { write: (text: string) => written.push(text) > 0, once: () => {}, isTTY: false };
    const progress = new ProgressBar(sink, false, () => now);
    const quiet = new ProgressBar(sink, true, () => now);
    for (now = 0; now <= 10_000; now += 100) {
      const state = { done: now, total: 10_000, count: now, noun: 'records' };
      progress.update(state);
      quiet.update(state);
    }

    expect(written).toHaveLength(3);
    expect(written[0]).toBe(
      '[#######.................]  30%  3,000 records  1,000/s  7.00 s left\n',
    );
  });
});

describe('small widgets', () => {
  it('puts words into rows and says how many are left', () => {
    expect(arrangeWordsInColumns(['aa', 'bb', 'cc', 'dd', 'ee'], 8, 2)).toEqual([
      'aa  bb',
      'cc  dd',
      'and 1 more',
    ]);
  });
});
