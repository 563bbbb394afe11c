import { expect, it } from 'vitest';
import { asMillis } from '../../../../src/base/brand.ts';
import { ReadMeter } from '../../../../src/store/node/report/read-meter.ts';

function createMeter() {
  const clock = { at: 0, now: () => asMillis(clock.at) };
  const meter = new ReadMeter(clock);
  const read = (perSecond: number, seconds: number, timeMsOf: (i: number) => number): void => {
    for (let i = 0; i < perSecond * seconds; i += 1) {
      clock.at += 1_000 / perSecond;
      meter.noteSuccess(clock.at, timeMsOf(i));
    }
  };
  return { clock, meter, read };
}

it.each([2, 10, 1_000, 20_000])('has the rate and the median of %i reads a second', (rate) => {
  const { meter, read } = createMeter();
  read(rate, 5, () => 9_999);
  read(rate, 5, (i) => 100 + ((i * 37) % 201));

  const { count, perSecond, timeMs } = meter.status();
  expect(count).toBe(10 * rate);
  expect(Math.abs(perSecond / rate - 1)).toBeLessThan(0.15);
  expect(Math.abs((timeMs ?? 0) / 200 - 1)).toBeLessThan(0.15);
});

it('weighs each time by the number of reads, and not by the seconds', () => {
  const { meter, read } = createMeter();
  read(100, 3, () => 500);
  read(5_000, 0.5, () => 2);
  expect(meter.status().timeMs).toBe(2);
});

it('has no time for one read or for failures, and keeps only its totals once reads cease', () => {
  const { clock, meter } = createMeter();
  meter.noteSuccess(0, 900);
  meter.noteFailure(0);
  const totals = { count: 2, failedCount: 1, timeMs: null };
  expect(meter.status()).toEqual({ ...totals, perSecond: 0.5, failedPerSecond: 0.25 });

  clock.at = 4_200;
  expect(meter.status()).toEqual({ ...totals, perSecond: 0, failedPerSecond: 0 });
});
