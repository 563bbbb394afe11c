/**
 * Shortens a simulation's fault schedule that leads to an invariant violation: removes halves first, then single faults, as long
 * as the same invariant is still violated.
 */
import type { ScheduledSimFault } from './faults/faults.ts';
import { type SimResult, type SimRunOptions, simulateCluster } from './run.ts';

export interface ShrunkSimFaultSchedule {
  readonly schedule: readonly ScheduledSimFault[];
  /** Result of the simulation with the shortened fault schedule. It violates the same invariant. */
  readonly result: SimResult;
  readonly runs: number;
}

/** Runs at most `maxRuns` simulations, and returns the shortest failing schedule found by then. */
export async function shrinkFaultSchedule(
  setting: SimRunOptions,
  failed: SimResult,
  maxRuns = 150,
): Promise<ShrunkSimFaultSchedule> {
  let best = failed;
  let schedule = failed.schedule;
  let runs = 0;
  const stillFails = async (candidate: readonly ScheduledSimFault[]): Promise<boolean> => {
    runs += 1;
    const result = await simulateCluster({ ...setting, schedule: candidate });
    if (result.failure?.invariant !== failed.failure?.invariant) return false;
    best = result;
    schedule = candidate;
    return true;
  };
  // Shortening repeats until a round removes no fault: after a removal, other faults may have become unnecessary too.
  for (let before = Number.POSITIVE_INFINITY; schedule.length < before && runs < maxRuns; ) {
    before = schedule.length;
    for (let size = Math.ceil(before / 2); size >= 1 && runs < maxRuns; size = size === 1 ? 0 : Math.ceil(size / 2)) {
      for (let from = 0; from < schedule.length && runs < maxRuns; ) {
        // After a successful removal, the next part of the fault schedule begins at the same index.
        if (!(await stillFails([...schedule.slice(0, from), ...schedule.slice(from + size)]))) from += size;
      }
    }
  }
  return { schedule, result: best, runs };
}
