/** Shortens a simulation's fault schedule, as long as it still violates the same invariant. */
import type { ScheduledSimFault } from './faults/faults.ts';
import { type SimResult, type SimRunOptions, simulateCluster } from './run.ts';
import { shrinkList } from './shrink-list.ts';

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
  // The search may try a schedule again, and a simulation has the same result each time.
  const harmless = new Set<string>();
  const stillFails = async (candidate: readonly ScheduledSimFault[]): Promise<boolean> => {
    const key = JSON.stringify(candidate);
    if (harmless.has(key)) return false;
    const result = await simulateCluster({ ...setting, schedule: candidate });
    if (result.failure?.invariant !== failed.failure?.invariant) {
      harmless.add(key);
      return false;
    }
    best = result;
    return true;
  };

  const { items, runs } = await shrinkList(failed.schedule, stillFails, maxRuns);
  return { schedule: items, result: best, runs };
}
