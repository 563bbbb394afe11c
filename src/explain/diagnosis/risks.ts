/**
 * Finds the nodes that work now, but that the cluster cannot rely on while another node is stopped.
 */

import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import { hasDamagedFiles } from '../../protocol/status/status.ts';
import { isDiskNearlyFull, isGroupNearlyFull } from './machines.ts';
import { isReporting } from './reports.ts';
import { findRestartLoops } from './restarts.ts';

/** Returns what follows the node's name in a sentence; null if nothing speaks against the node. */
export function describeRisk(cluster: ClusterStatus, node: ObservedNode): string | null {
  if (!isReporting(node)) return null;
  if (findRestartLoops(cluster).some(({ nodes }) => nodes.includes(node.id))) {
    return 'keeps restarting';
  }
  if (hasDamagedFiles(node.status)) return 'has damaged files';
  if (isDiskNearlyFull(node)) return 'has almost no space or inodes left on its disk';
  if (node.status.shortage?.kind === 'memory' && node.status.shortage.refusesWrites) {
    return 'has reached its memory limit';
  }
  return isGroupNearlyFull(node) ? 'is near the memory limit of its cgroup' : null;
}
