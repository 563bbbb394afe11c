/** Finds problems of clusters whose nodes store their data in a file with a quota. Pure. */

import { formatByteSize } from '../../base/text/byte-size.ts';
import { joinWithConjunction } from '../../base/text/wording.ts';
import type { ClusterStatus, ObservedNode } from '../cluster/driver.ts';

/** A problem of an etcd node's database, such as a nearly reached quota; doctor.ts adds the remaining fields. */
export interface EtcdDatabaseProblem {
  readonly id: 'alarm' | 'quota-near' | 'fragmented';
  readonly severity: 'error' | 'warn';
  readonly nodes: readonly string[];
  readonly text: string;
  readonly fix: string;
}

/**
 * Share of etcd's quota above which a warning is shown. It and the limit for free space in the file are the values of etcd's own
 * alerts.
 */
const ETCD_QUOTA_WARNING_RATIO = 0.8;
const FRAGMENTED = 0.5;
/**
 * Minimum size in bytes of an etcd database file for a fragmentation warning: defragmenting blocks the node, which is not worth
 * it for smaller files.
 */
const MIN_FRAGMENTED_BYTES = 100 * 1_024 * 1_024;

export function findEtcdDatabaseProblems({ leader, nodes }: ClusterStatus): readonly EtcdDatabaseProblem[] {
  return [...findAlarms(nodes), ...findNearQuota(nodes, leader), ...findFragmented(nodes)];
}

function findAlarms(nodes: readonly ObservedNode[]): readonly EtcdDatabaseProblem[] {
  const having = (alarm: 'no-space' | 'corrupt'): readonly string[] =>
    nodes.filter(({ alarms = [] }) => alarms.includes(alarm)).map(({ id }) => id);
  const [full, corrupt] = [having('no-space'), having('corrupt')];
  const told = { id: 'alarm', severity: 'error' } as const;
  return [
    ...(full.length === 0
      ? []
      : [
          {
            ...told,
            nodes: full,
            text: `Writes are refused: the database of ${joinWithConjunction(full)} has reached its quota (alarm NOSPACE).`,
            fix: 'compact; defragment all; disarm',
          },
        ]),
    ...(corrupt.length === 0
      ? []
      : [
          {
            ...told,
            nodes: corrupt,
            text: `The data of ${joinWithConjunction(corrupt)} differ from those of the others (alarm CORRUPT).`,
            fix: `member remove ${corrupt[0]}, then add it again with an empty disk`,
          },
        ]),
  ];
}

/**
 * Finds etcd nodes whose database is near its quota. The advice depends on what can be freed: file space, old revisions, or only
 * a higher quota.
 */
function findNearQuota(nodes: readonly ObservedNode[], leader: string | null): readonly EtcdDatabaseProblem[] {
  return nodes.flatMap(({ alarms = [], database, id }) => {
    if (database?.quotaBytes == null || alarms.includes('no-space')) return [];
    const { allocatedBytes, quotaBytes, usedBytes } = database;
    if (allocatedBytes < ETCD_QUOTA_WARNING_RATIO * quotaBytes) return [];
    const sizes = `${formatByteSize(allocatedBytes)} of ${formatByteSize(quotaBytes)}, ${formatByteSize(usedBytes)} in use`;
    const percent = Math.floor((100 * allocatedBytes) / quotaBytes);
    const defragment = id === leader ? `defragment ${id} (it leads: transfer first)` : `defragment ${id}`;
    const isFree = usedBytes < ETCD_QUOTA_WARNING_RATIO * allocatedBytes;
    const fix = isFree ? defragment : `compact; ${defragment}; or raise --quota-backend-bytes`;
    const text = `The database of ${id} has reached ${percent} % of its quota (${sizes}). At 100 % the cluster refuses writes.`;
    return [{ id: 'quota-near', severity: 'warn', nodes: [id], text, fix }];
  });
}

function findFragmented(nodes: readonly ObservedNode[]): readonly EtcdDatabaseProblem[] {
  const found = nodes.filter(({ database }) => {
    if (database === undefined || database.allocatedBytes < MIN_FRAGMENTED_BYTES) return false;
    const isNear = database.quotaBytes !== null && database.allocatedBytes >= ETCD_QUOTA_WARNING_RATIO * database.quotaBytes;
    return !isNear && database.usedBytes < FRAGMENTED * database.allocatedBytes;
  });
  if (found.length === 0) return [];
  const freed = found.reduce((sum, { database }) => sum + (database?.allocatedBytes ?? 0) - (database?.usedBytes ?? 0), 0);
  const ids = found.map(({ id }) => id);
  const text = `Less than half of the database of ${joinWithConjunction(ids)} is in use: ${formatByteSize(freed)} can be given back.`;
  return [{ id: 'fragmented', severity: 'warn', nodes: ids, text, fix: `defragment ${ids.join(',')}` }];
}
