/** The reads of programs in the whole cluster, from the figures of its nodes. */
import { weightedMedian } from '../base/numbers.ts';
import { formatRoundedTime } from '../base/text/measured-time.ts';
import { formatCountWithNoun } from '../base/text/wording.ts';
import type { ClusterStatus } from '../cluster/driver.ts';
import type { MemberStatus } from '../protocol/status/status.ts';
import { isReporting } from './diagnosis/reports.ts';

type NodeReads = NonNullable<MemberStatus['reads']>;
export type RecentReads = Pick<NodeReads, 'perSecond' | 'failedPerSecond' | 'timeMs'>;

/** The figures of each node that has any, by its id. */
export type ReadsByNode = ReadonlyMap<string, NodeReads>;

export interface ReadCounts {
  readonly succeeded: number;
  readonly failed: number;
}

/** Null unless all nodes that answer count reads, since a part would pass for the whole. */
export function readsByNode({ nodes }: ClusterStatus): ReadsByNode | null {
  const reads = new Map<string, NodeReads>();
  for (const { id, status } of nodes.filter(isReporting)) {
    if (status.reads === undefined) return null;
    reads.set(id, status.reads);
  }
  return reads.size === 0 ? null : reads;
}

/** Null unless programs have read in the last seconds. One read that succeeded is no rate. */
export function recentReadsOf(cluster: ClusterStatus): RecentReads | null {
  const all = [...(readsByNode(cluster)?.values() ?? [])];
  const perSecond = all.reduce((sum, each) => sum + each.perSecond, 0);
  const failedPerSecond = all.reduce((sum, each) => sum + each.failedPerSecond, 0);
  const timeMs = weightedMedian(
    all.flatMap((each) =>
      each.timeMs === null
        ? []
        : { value: each.timeMs, weight: each.perSecond - each.failedPerSecond },
    ),
  );
  return timeMs === null && failedPerSecond === 0 ? null : { perSecond, failedPerSecond, timeMs };
}

export const readTimeOf = (cluster: ClusterStatus): number | null =>
  recentReadsOf(cluster)?.timeMs ?? null;

/** The reads between two statuses. A node that has restarted counts from 0 again. */
export function countNewReads(before: ReadsByNode | null, after: ReadsByNode): ReadCounts {
  let count = 0;
  let failed = 0;
  for (const [id, now] of after) {
    const old = before?.get(id);
    if (old === undefined || old.count > now.count) continue;
    count += now.count - old.count;
    failed += Math.max(0, now.failedCount - old.failedCount);
  }
  return { succeeded: count - failed, failed };
}

/** `10 reads/s in 424 ms, 20% fail` */
export function formatReads(reads: RecentReads): string {
  const { perSecond, timeMs } = reads;
  const rate =
    perSecond < 0.75 ? `${perSecond} reads` : formatCountWithNoun(Math.round(perSecond), 'read');
  const time = timeMs === null ? '' : ` in ${formatRoundedTime(timeMs)}`;
  const failures = reads.failedPerSecond === 0 ? '' : `, ${formatFailedShare(reads)} fail`;
  return `${rate}/s${time}${failures}`;
}

/** Rounded up, so that rare failures do not read as none. */
export const formatFailedShare = ({ perSecond, failedPerSecond }: RecentReads): string =>
  `${Math.ceil((100 * failedPerSecond) / perSecond)}%`;
