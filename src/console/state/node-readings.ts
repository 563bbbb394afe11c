/** The figures that the plots show for each node, taken from its status. */

import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import { isReporting, type ReportingNode } from '../../explain/diagnosis/reports.ts';
import {
  countLaggingEntries,
  doesClusterReportLogEntries,
  findLeaderNode,
} from '../../explain/log-cells.ts';
import type { MemberStatus } from '../../protocol/status/status.ts';
import { LATE_WHEN_POLLED_MS, lateAfterMs } from './liveness.ts';

/**
 * A figure, or the reason why there is none. `waits`: the sync has not ended. `p99`: etcd and
 * some recordings have only the 99th percentile of a longer time.
 */
export type Reading =
  | { readonly value: number; readonly note?: 'waits' | 'p99' }
  | { readonly value: null; readonly note: 'no syncs' | 'no leader' | 'not reported' };

export type NodeReadings = Readonly<Record<'syncMs' | 'loopMs' | 'lag' | 'memoryMiB', Reading>>;

export const MIB = 1_048_576;
/** Members of etcd and simulated nodes have 0 in their status for what they do not measure. */
const NOT_REPORTED: Reading = { value: null, note: 'not reported' };

/** Whether the node's status describes the present. `now` is on the clock of `seenAt`. */
export function isCurrent(
  node: ObservedNode,
  cluster: ClusterStatus,
  now: number,
): node is ReportingNode {
  // A recording of etcd does not say that its members were polled.
  const lateMs = doesClusterReportLogEntries(cluster) ? lateAfterMs(cluster) : LATE_WHEN_POLLED_MS;
  return isReporting(node) && now - (node.seenAt ?? now) <= lateMs;
}

/** A node that is down or silent is left out. */
export function readNodes(cluster: ClusterStatus, now: number): ReadonlyMap<string, NodeReadings> {
  const hasLeader = findLeaderNode(cluster)?.status != null;
  const read = (node: ReportingNode): NodeReadings => ({
    syncMs: readSync(node.status),
    loopMs: readLoopDelay(node.status),
    lag: hasLeader
      ? { value: countLaggingEntries(node, cluster) }
      : { value: null, note: 'no leader' },
    memoryMiB:
      node.status.memoryBytes === 0 ? NOT_REPORTED : { value: node.status.memoryBytes / MIB },
  });

  return new Map(
    cluster.nodes.flatMap((node) => (isCurrent(node, cluster, now) ? [[node.id, read(node)]] : [])),
  );
}

function readSync({ diskWaitMs, sync: { count, p99Ms, recentMaxMs } }: MemberStatus): Reading {
  if (diskWaitMs !== undefined && diskWaitMs >= (recentMaxMs ?? 0)) {
    return { value: diskWaitMs, note: 'waits' };
  }
  if (recentMaxMs === undefined) return count === 0 ? NOT_REPORTED : { value: p99Ms, note: 'p99' };
  return recentMaxMs === null ? { value: null, note: 'no syncs' } : { value: recentMaxMs };
}

function readLoopDelay({ loopDelay: { maxMs, p99Ms, recentMaxMs } }: MemberStatus): Reading {
  if (recentMaxMs !== undefined) return { value: recentMaxMs };
  return maxMs === 0 ? NOT_REPORTED : { value: p99Ms, note: 'p99' };
}
