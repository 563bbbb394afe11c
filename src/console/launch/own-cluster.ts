/** What a lesson and a scenario both need to run on the console's cluster. */

import { UsageError } from '../../base/usage-error.ts';
import type { ScenarioEnvironment } from '../../lab/scenario/environment.ts';
import type { ClusterDriver } from '../../ops/cluster/driver.ts';

/** Throws a UsageError unless the cluster is on this machine, shows its log and is healthy. `next` says how to get one. */
export function assertPlayable(driver: ClusterDriver, what: 'lesson' | 'scenario', next: string): void {
  const { dir, nodes, faults } = driver.status();
  if (dir === null) throw new UsageError(`a ${what} injects faults, so it needs a cluster on this machine`, { next });
  if (driver.logRows === undefined)
    throw new UsageError(`a ${what} reads the Raft log, which this cluster does not show`, { next });
  if (faults.length > 0) throw new UsageError('a fault is active', { next: 'run heal first' });
  if (nodes.some(({ state }) => state !== 'up')) throw new UsageError('some nodes are not running', { next: 'run restart all' });
}

export async function environmentOf(driver: ClusterDriver, signal: AbortSignal): Promise<ScenarioEnvironment> {
  const { readAccessToken } = await import('../../ops/cluster/files/directory.ts');
  const { LiveEnvironment } = await import('../../lab/scenario/live-environment.ts');
  const token = await readAccessToken(driver.status().dir ?? '', 'client');
  return new LiveEnvironment({ driver, token, signal, close: () => Promise.resolve() });
}

/** The nodes cannot outlive the console, because their folder is deleted when it closes. */
export const withoutDetach = (driver: ClusterDriver): ClusterDriver => ({ ...driver, detach: undefined });
