/** Loaded after the bug was planted: the simulator as it then is. */
import { generateSimOptions } from '../../src/lab/sim/options.ts';
import { SIM_RECOVERY_P99_LIMIT_MS } from '../../src/lab/sim/recovery.ts';
import { type SimInvariantViolation, simulateCluster } from '../../src/lab/sim/run.ts';

export { SIM_RECOVERY_P99_LIMIT_MS };

/** One that breaks a promise is another matter. */
export function isSeedSlow(seed: number): boolean {
  const { failure, figures } = simulateCluster({ options: generateSimOptions(seed, { transactions: false }) });
  return failure === null && (figures.progressMs ?? 0) > SIM_RECOVERY_P99_LIMIT_MS;
}

/** `transactions`: clients use transactions and leases. */
export function simulateSeed(seed: number, nodes?: number, transactions = false): SimInvariantViolation | null {
  return simulateCluster({ options: generateSimOptions(seed, { transactions, ...(nodes === undefined ? {} : { nodes }) }) })
    .failure;
}
