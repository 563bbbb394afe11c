import { expect, it } from 'vitest';
import { createSeededRandom } from '../../../../src/base/random.ts';
import type { ScheduledSimFault } from '../../../../src/lab/sim/faults/faults.ts';
import { SIM_RECURRING_FAULTS } from '../../../../src/lab/sim/faults/kinds/recurring.ts';
import { randomFaultSchedule } from '../../../../src/lab/sim/faults/nemesis.ts';
import { SimClock } from '../../../../src/lab/sim/machine/clock.ts';
import { EventQueue } from '../../../../src/lab/sim/machine/event-queue.ts';
import { SimProcess } from '../../../../src/lab/sim/machine/sim-process.ts';
import { generateSimOptions } from '../../../../src/lab/sim/options.ts';

const scheduleOf = (seed: number, shortPauses: boolean): readonly ScheduledSimFault[] =>
  randomFaultSchedule(generateSimOptions(seed, { shortPauses }), createSeededRandom(seed));

it('adds short pauses to a schedule, and leaves its other faults as they are', () => {
  for (let seed = 1; seed <= 20; seed += 1) {
    const faults = scheduleOf(seed, true);
    expect(faults.map(({ kind }) => kind)).toContain('short-pauses');
    expect(faults.filter(({ kind }) => !(kind in SIM_RECURRING_FAULTS))).toEqual(
      scheduleOf(seed, false),
    );
  }
});

it('does not end a long pause together with a short one', () => {
  const queue = new EventQueue();
  const simProcess = new SimProcess('n1', new SimClock(queue, 0), queue);
  const handled: number[] = [];
  simProcess.setBusy(true);
  simProcess.enter(() => handled.push(1));
  simProcess.pause();
  simProcess.setBusy(false);
  simProcess.enter(() => handled.push(2));
  expect(handled).toEqual([]);
  simProcess.resume();
  expect(handled).toEqual([1, 2]);
});
