/** Loaded after the bug was planted: the simulator as it then is. */
import { generateSimOptions, type SimOptionOverrides } from '../../src/lab/sim/options.ts';
import { RECOVERY_P99_LIMIT_MS } from '../../src/lab/sim/recovery.ts';
import { type SimInvariantViolation, simulateCluster } from '../../src/lab/sim/run.ts';

export { RECOVERY_P99_LIMIT_MS };

/** What an exhibit does not ask for is left out, which makes its seeds quicker. */
const PLAIN = { transactions: false, distant: false, programs: null, folders: false, hardship: null, bursts: false } as const;

/** One that breaks a promise is another matter. */
export async function isSeedSlow(seed: number): Promise<boolean> {
  const { failure, figures } = await simulateCluster({
    options: generateSimOptions(seed, PLAIN),
  });
  return failure === null && (figures.progressMs ?? 0) > RECOVERY_P99_LIMIT_MS;
}

export async function simulateSeed(seed: number, overrides: SimOptionOverrides): Promise<SimInvariantViolation | null> {
  const options = generateSimOptions(seed, { ...PLAIN, ...overrides });
  if (overrides.folders && options.folders === 'none') return null;
  return (await simulateCluster({ options })).failure;
}
