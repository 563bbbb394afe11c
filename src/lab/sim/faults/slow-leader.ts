/**
 * Simulated faults that expose a leader lease that is too long: a node with long election timeouts
 * leads, and is then isolated.
 */
import type { ConfigDifferences } from './differences.ts';
import type { ScheduledSimFault } from './faults.ts';

const ISOLATE_EVERY_MS = 3_000;

/**
 * Replaces every second fault of a simulated run with leader leases and a slow node: the slow node
 * leads and is cut off, which exposes a lease that is too long.
 */
export function isolateSlowLeader(
  faults: readonly ScheduledSimFault[],
  { timeouts }: ConfigDifferences,
  seconds: number,
): readonly ScheduledSimFault[] {
  if (timeouts === 'none' || timeouts === 'each process') return faults;
  const isolations = Array.from(
    { length: Math.floor((seconds * 1_000) / ISOLATE_EVERY_MS) },
    (_, count): readonly ScheduledSimFault[] => [
      { kind: 'transfer', node: timeouts, atMs: count * ISOLATE_EVERY_MS + 300 },
      { kind: 'transfer', node: timeouts, atMs: count * ISOLATE_EVERY_MS + 650 },
      {
        kind: 'isolate',
        node: timeouts,
        clockRate: 1,
        forMs: 1_700,
        atMs: count * ISOLATE_EVERY_MS + 1_000,
      },
    ],
  );

  return [...faults.filter((_, index) => index % 2 === 0), ...isolations.flat()];
}
