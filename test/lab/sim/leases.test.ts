/**
 * What leases owe to clocks: they hold exactly as far as their length allows for clocks that run
 * apart.
 */
import { describe, expect, it } from 'vitest';
import { LIMITS } from '../../../src/base/limits.ts';
import type { ScheduledSimFault } from '../../../src/lab/sim/faults/faults.ts';
import { SIM_IMMEDIATE_FIRST_START } from '../../../src/lab/sim/faults/first-start.ts';
import { SIM_EXTREME_CLOCK_RATES } from '../../../src/lab/sim/faults/kinds/clock.ts';
import { generateSimOptions, type SimOptions } from '../../../src/lab/sim/options.ts';
import type { SimLeaderLeaseOptions } from '../../../src/lab/sim/raft-options.ts';
import { simulateCluster } from '../../../src/lab/sim/run.ts';
import { searchSize } from '../../support/search-size.ts';

/**
 * A leader is cut off again and again, and its clock runs slowly: it believes in its lease for
 * longer than it should.
 */
const SCHEDULE: readonly ScheduledSimFault[] = Array.from({ length: 6 }, (_, i) => ({
  kind: 'isolate',
  node: 'leader',
  clockRate: SIM_EXTREME_CLOCK_RATES.slowest,
  forMs: 1_200,
  atMs: 500 + i * 1_900,
}));

/** Busy clients of one key, and nothing else that goes wrong. */
const SETTING: Partial<SimOptions> = {
  clients: 6,
  clientsPerSession: 1,
  keys: 1,
  thinkMs: [3, 25],
  latencyMs: [0.2, 3],
  readsAnywhere: 0,
  storm: null,
  ailment: null,
  differences: { timeouts: 'none', wrongList: null },
  firstStart: SIM_IMMEDIATE_FIRST_START,
  lostDisks: 'none',
  hardship: null,
  shortPauses: false,
};

/** Few seeds show the stale read, and one of the first from here on does. */
const FIRST_SEED = 14;

/** The first broken promise among a few seeds whose clients read by lease alone. */
async function firstBroken(leaseMs: number, seeds: number): Promise<string | null> {
  const leases: SimLeaderLeaseOptions = { leaseMs, clocksRunAlike: false, share: 1 };
  for (let seed = FIRST_SEED; seed < FIRST_SEED + seeds; seed += 1) {
    const options = { ...generateSimOptions(seed, { nodes: 3 }), ...SETTING, leases };
    const { failure } = await simulateCluster({ options, schedule: SCHEDULE });
    if (failure !== null) return failure.invariant;
  }
  return null;
}

describe('a leader whose clock runs slowly', { timeout: 60_000 }, () => {
  it('serves stale reads if its lease lasts as long as followers withhold their votes', async () => {
    expect(await firstBroken(LIMITS.electionMs, 5)).toBe(
      'a read sees all that ended before it began',
    );
  });

  it('serves no stale read if its lease is shortened by the clock error', async () => {
    expect(
      await firstBroken(LIMITS.electionMs * SIM_EXTREME_CLOCK_RATES.slowest, searchSize(5)),
    ).toBeNull();
  });
});
