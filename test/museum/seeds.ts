/** Loaded after the bug was planted: the simulator as it then is. */
import { generateSimOptions, type SimOptionOverrides } from '../../src/lab/sim/options.ts';
import { RECOVERY_P99_LIMIT_MS } from '../../src/lab/sim/recovery.ts';
import { type SimInvariantViolation, simulateCluster } from '../../src/lab/sim/run.ts';

export { RECOVERY_P99_LIMIT_MS };

/** One that breaks a promise is another matter. */
export function isSeedSlow(seed: number): boolean {
  const { failure, figures } = simulateCluster({ options: generateSimOptions(seed, { transactions: false, distant: false }) });
  return failure === null && (figures.progressMs ?? 0) > RECOVERY_P99_LIMIT_MS;
}

export function simulateSeed(
  seed: number,
  { distant = false, nodes, transactions = false }: SimOptionOverrides,
): SimInvariantViolation | null {
  const options = generateSimOptions(seed, { distant, transactions, ...(nodes === undefined ? {} : { nodes }) });
  return simulateCluster({ options }).failure;
}
