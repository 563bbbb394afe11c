/**
 * Limits how long simulated clusters may take to serve every client again after all faults are
 * healed. A single slow seed is acceptable, since votes can split repeatedly; many are not.
 */
import { slowdownOf } from './exemptions.ts';
import type { SimResult } from './run.ts';

/**
 * Milliseconds within which 99 of 100 simulated seeds must recover: up to a second until followers
 * notice that the leader is gone, another for an election with one split vote, a third for clients
 * that wait before they retry.
 */
export const RECOVERY_P99_LIMIT_MS = 3_000;
/** With fewer seeds, a handful of split votes would decide the result. */
export const MIN_SEEDS_FOR_RECOVERY_P99 = 1_000;

const QUANTILE = 0.99;

/**
 * The recovery time of a seed, divided by the factor that its distances allow; null if it did not
 * recover.
 */
function scaledRecoveryMs({
  figures,
  options,
}: Pick<SimResult, 'figures' | 'options'>): number | null {
  return figures.progressMs === null ? null : figures.progressMs / slowdownOf(options);
}

export function computeSimRecoveryP99Ms(
  seeds: readonly Pick<SimResult, 'figures' | 'options'>[],
): number | null {
  const times = seeds.flatMap((seed) => scaledRecoveryMs(seed) ?? []).sort((a, b) => a - b);
  const slowest = times[Math.ceil(times.length * QUANTILE) - 1];
  return slowest === undefined ? null : Math.round(slowest);
}
