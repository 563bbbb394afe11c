import { expect, it } from 'vitest';
import { SimClock } from '../../../../src/lab/sim/machine/clock.ts';
import { EventQueue } from '../../../../src/lab/sim/machine/event-queue.ts';

// The bug: a long timer that was set under a clock fault fired seconds late in the healed cluster,
// and leases ended too late.
it.each([
  { rate: 0.5, leapMs: 0 },
  { rate: 2, leapMs: 0 },
  { rate: 1, leapMs: 2_000 },
])(
  'fires timers on time once a rate of $rate and a leap of $leapMs ms are healed',
  ({ rate, leapMs }) => {
    const queue = new EventQueue();
    const clock = new SimClock(queue, 0);
    const firedAt: number[] = [];
    clock.setRate(rate);
    clock.after(4_000, () => firedAt.push(clock.now()));
    const cancel = clock.after(5_000, () => firedAt.push(clock.now()));
    queue.after(1_000, () => {
      if (leapMs > 0) clock.leap(leapMs);
      clock.heal();
      cancel();
    });

    while (queue.step(20_000));
    expect(firedAt).toEqual([4_000]);
  },
);
