import { availableParallelism, loadavg } from 'node:os';

const MAX_SLOWDOWN = 6;

/** Stretches a timeout by the number of processes that wait for each processor. */
export function withSlowdown(timeoutMs: number): number {
  const [load = 0] = loadavg();
  return Math.round(timeoutMs * Math.min(MAX_SLOWDOWN, Math.max(1, load / availableParallelism())));
}
