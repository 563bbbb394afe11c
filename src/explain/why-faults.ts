/** Says which faults are active and what they cost, as far as no problem says it. */
import { formatRoundedTime } from '../base/text/measured-time.ts';
import type { ClusterStatus } from '../cluster/driver.ts';
import { COMMIT_TIME_WINDOW_MS } from '../protocol/status/timing.ts';
import { isAdvice } from './diagnosis/summary.ts';
import { type Finding, isOutage } from './finding.ts';
import { findLeaderNode } from './log-cells.ts';

export function explainFaultCost(
  cluster: ClusterStatus,
  findings: readonly Finding[],
): readonly string[] {
  if (cluster.faults.length === 0) return [];

  const problems = findings.filter((finding) => finding.severity !== 'info' && !isAdvice(finding));
  const unnamed = cluster.faults
    .filter((fault) => !problems.some(({ faults }) => faults?.includes(fault)))
    .map(({ id, label }) => `Fault ${id} is active: ${label}.`);

  const isCostNamed = findings.some(
    (finding) => finding.kind === 'slow-commits' || isOutage(finding),
  );
  return isCostNamed ? unnamed : [...unnamed, ...describeCommitTime(cluster)];
}

function describeCommitTime(cluster: ClusterStatus): readonly string[] {
  const ms = findLeaderNode(cluster)?.status?.commitTimeMs;
  if (ms === undefined) return [];
  return ms === null
    ? [`Few or no writes were committed in the last ${COMMIT_TIME_WINDOW_MS / 1_000} s.`]
    : [`The leader commits a write in ${formatRoundedTime(ms)}.`];
}
