import { describe, expect, it } from 'vitest';
import { generateSimOptions } from '../../../src/lab/sim/options.ts';
import { type SimRunOptions, simulateCluster } from '../../../src/lab/sim/run.ts';
import { shrinkFaultSchedule } from '../../../src/lab/sim/shrink.ts';

/** A client without sessions: a retry whose first attempt arrived is a second write. */
const FORGETFUL = { plants: { request: () => null } };
/** Those before find the bug as well, but with schedules that take longer. */
const SEEDS = { first: 62, last: 100 };

describe('shrinking', () => {
  it('finds faults of which none can be left out', async () => {
    for (let seed = SEEDS.first; seed <= SEEDS.last; seed += 1) {
      // Without strays of the clients' own, so that only the faults can bring a retry about.
      const options = {
        ...generateSimOptions(seed, {
          seconds: 2,
          hardship: null,
          bursts: false,
          shortPauses: false,
        }),
        strayShare: 0,
        ailment: null,
        lastCrash: false,
      };
      const setting: SimRunOptions = { options, ...FORGETFUL };
      const failed = await simulateCluster(setting);
      if (failed.failure === null) continue;
      const { schedule, result } = await shrinkFaultSchedule(setting, failed, 200);
      // The first election alone can cause a retry.
      if (schedule.length === 0) continue;
      expect(schedule.length).toBeLessThan(failed.schedule.length);
      for (const [i, fault] of schedule.entries()) {
        const without = await simulateCluster({ ...setting, schedule: schedule.toSpliced(i, 1) });
        expect(without.failure?.invariant, fault.kind).not.toBe(failed.failure.invariant);
      }
      expect(result.failure?.invariant).toBe(failed.failure.invariant);
      expect((await simulateCluster({ ...setting, schedule })).failure).toEqual(result.failure);
      // Without the bug, the same faults are harmless.
      expect((await simulateCluster({ options, schedule })).failure).toBeNull();
      return;
    }

    expect.unreachable('the bug was not found');
  });
});
