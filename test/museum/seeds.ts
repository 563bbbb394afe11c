/** Loaded after the bug was planted: the simulator as it then is. */

import { createSeededRandom } from '../../src/base/random.ts';
import { randomFaultSchedule } from '../../src/lab/sim/faults/nemesis.ts';
import { generateSimOptions, type SimOptions } from '../../src/lab/sim/options.ts';
import { RECOVERY_P99_LIMIT_MS } from '../../src/lab/sim/recovery.ts';
import { type SimInvariantViolation, simulateCluster } from '../../src/lab/sim/run.ts';
import type { Aim } from './bug.ts';

export { RECOVERY_P99_LIMIT_MS };

/** What an exhibit does not ask for is left out, which makes its seeds quicker. */
const PLAIN = {
  transactions: false,
  distant: false,
  programs: null,
  folders: false,
  hardship: null,
  bursts: false,
  aged: false,
  littleMemory: false,
  quietSnapshots: false,
  shortPauses: false,
  variesClients: false,
} as const;

/** One that breaks a promise is another matter. */
export async function isSeedSlow(seed: number): Promise<boolean> {
  const { failure, figures } = await simulateCluster({
    options: generateSimOptions(seed, PLAIN),
  });
  return failure === null && (figures.progressMs ?? 0) > RECOVERY_P99_LIMIT_MS;
}

const MAX_SEED = 1_000_000;

export const optionsOf = (seed: number, aim: Aim): SimOptions => ({
  ...generateSimOptions(seed, aim.isOrdinary ? {} : { ...PLAIN, ...aim }),
  ...aim.options,
});

export function* suitableSeeds(aim: Aim): Generator<number> {
  for (let seed = 1; seed <= MAX_SEED; seed += 1) {
    const options = optionsOf(seed, aim);
    if (aim.folders && options.folders === 'none') continue;
    if (
      aim.suits?.(
        options,
        randomFaultSchedule(options, createSeededRandom(seed).fork('nemesis')),
      ) ??
      true
    ) {
      yield seed;
    }
  }
}

export async function simulateSeed(seed: number, aim: Aim): Promise<SimInvariantViolation | null> {
  return (await simulateCluster({ options: optionsOf(seed, aim) })).failure;
}
