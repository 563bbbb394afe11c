import { availableParallelism, loadavg } from 'node:os';
import { clamp } from '../../../base/numbers.ts';

const MAX_SLOWDOWN = 6;

/** Stretches a timeout by the number of processes that wait for each processor. */
export function withSlowdown(timeoutMs: number): number {
  const [load = 0] = loadavg();
  return Math.round(timeoutMs * clamp(load / availableParallelism(), 1, MAX_SLOWDOWN));
}
