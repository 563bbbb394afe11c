/** What a lesson and a scenario both need to run on the console's cluster. */

import { UsageError } from '../../base/usage-error.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import type { ScenarioEnvironment } from '../../lab/scenario/environment.ts';
import { explainUnsuitableCluster } from '../../lab/scenario/suitable-cluster.ts';

/** `next` says how to get a suitable cluster. */
export function assertSuitable(
  driver: ClusterDriver,
  what: 'lesson' | 'scenario',
  next: string,
): void {
  const reason = explainUnsuitableCluster(driver, what);
  if (reason !== null) throw new UsageError(reason, { next });
}

/** Throws a UsageError unless the cluster is suitable and healthy. */
export function assertPlayable(
  driver: ClusterDriver,
  what: 'lesson' | 'scenario',
  next: string,
): void {
  assertSuitable(driver, what, next);
  const { nodes, faults } = driver.status();
  if (faults.length > 0) throw new UsageError('a fault is active', { next: 'run heal first' });
  if (nodes.some(({ state }) => state !== 'up')) {
    throw new UsageError('some nodes are not running', { next: 'run restart all' });
  }
}

export async function environmentOf(
  driver: ClusterDriver,
  signal: AbortSignal,
): Promise<ScenarioEnvironment> {
  const { readAccessToken } = await import('../../hosting/local/folder/directory.ts');
  const { LiveEnvironment } = await import('../../lab/scenario/live-environment.ts');
  const token = await readAccessToken(driver.status().dir ?? '', 'client');
  return new LiveEnvironment({ driver, token, signal, close: () => Promise.resolve() });
}

/** The nodes cannot outlive the console, because their folder is deleted when it closes. */
export const withoutDetach = (driver: ClusterDriver): ClusterDriver => ({
  ...driver,
  detach: undefined,
});
