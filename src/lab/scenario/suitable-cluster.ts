import type { ClusterDriver } from '../../cluster/driver.ts';

/**
 * Why no lesson or scenario can run on this cluster, even while it is healthy. Null if they can.
 */
export function explainUnsuitableCluster(
  driver: ClusterDriver,
  what: 'lesson' | 'scenario' | 'lesson or scenario',
): string | null {
  if (driver.logRows === undefined) {
    return `a ${what} reads the Raft log, which this cluster does not show`;
  }
  if (driver.status().dir === null) {
    return `a ${what} injects faults, so it needs a cluster on this machine`;
  }
  return null;
}
