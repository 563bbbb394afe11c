/** Loaded after the bug was planted: the simulator as it then is. */
import { generateSimOptions, type SimOptionOverrides } from '../../src/lab/sim/options.ts';
import { RECOVERY_P99_LIMIT_MS } from '../../src/lab/sim/recovery.ts';
import { type SimInvariantViolation, simulateCluster } from '../../src/lab/sim/run.ts';

export { RECOVERY_P99_LIMIT_MS };

/** One that breaks a promise is another matter. */
export async function isSeedSlow(seed: number): Promise<boolean> {
  const { failure, figures } = await simulateCluster({
    options: generateSimOptions(seed, { transactions: false, distant: false }),
  });
  return failure === null && (figures.progressMs ?? 0) > RECOVERY_P99_LIMIT_MS;
}

export async function simulateSeed(
  seed: number,
  { distant = false, nodes, transactions = false }: SimOptionOverrides,
): Promise<SimInvariantViolation | null> {
  const options = generateSimOptions(seed, { distant, transactions, ...(nodes === undefined ? {} : { nodes }) });
  return (await simulateCluster({ options })).failure;
}
