/** Says which faults are active and what the calls cost, as far as no problem says it. */
import { formatRoundedTime } from '../base/text/measured-time.ts';
import type { ClusterStatus } from '../cluster/driver.ts';
import { COMMIT_TIME_WINDOW_MS } from '../protocol/status/timing.ts';
import { areCommitsSlow } from './diagnosis/slow-commits.ts';
import { type Finding, isOutage } from './finding.ts';
import { findLeaderNode } from './log-cells.ts';
import { formatReads, recentReadsOf } from './reads.ts';

export function explainFaultCost(
  cluster: ClusterStatus,
  problems: readonly Finding[],
): readonly string[] {
  if (cluster.faults.length === 0) return [];

  const unnamed = cluster.faults
    .filter((fault) => !problems.some(({ faults }) => faults?.includes(fault)))
    .map(({ id, label }) => `Fault ${id} is active: ${label}.`);

  const isCostNamed = areCommitsSlow(cluster) || problems.some(isOutage);
  return isCostNamed ? unnamed : [...unnamed, ...describeCommitTime(cluster)];
}

function describeCommitTime(cluster: ClusterStatus): readonly string[] {
  const ms = findLeaderNode(cluster)?.status?.commitTimeMs;
  if (ms === undefined) return [];
  return ms === null
    ? [`Few or no writes were committed in the last ${COMMIT_TIME_WINDOW_MS / 1_000} s.`]
    : [`The leader commits a write in ${formatRoundedTime(ms)}.`];
}

export function describeReads(cluster: ClusterStatus): readonly string[] {
  const reads = recentReadsOf(cluster);
  return reads === null ? [] : [`The nodes answer ${formatReads(reads)}.`];
}
