/** Finds problems of clusters whose nodes store their data in a file with a quota. */

import { formatByteSize } from '../base/text/byte-size.ts';
import { joinWithConjunction } from '../base/text/wording.ts';
import type { ClusterStatus, ObservedNode } from '../cluster/driver.ts';
import { byHand, type Finding, runCommand } from './finding.ts';

/** This ratio and the limit for free space in the file come from etcd's own alerts. */
const ETCD_QUOTA_WARNING_RATIO = 0.8;
const FRAGMENTED = 0.5;
/** Defragmenting blocks the node, which is not worth it for smaller files. */
const MIN_FRAGMENTED_BYTES = 100 * 1_024 * 1_024;

export function findEtcdDatabaseProblems(status: ClusterStatus): readonly Finding[] {
  const { nodes } = status;
  return [
    ...findAlarms(nodes),
    ...findFormerAlarms(status),
    ...findDifferentData(status),
    ...findUncompared(status),
    ...findNearQuota(nodes),
    ...findFragmented(nodes),
  ];
}

function findFormerAlarms({ databases }: ClusterStatus): readonly Finding[] {
  return (databases?.formerAlarms ?? []).map(({ alarm, memberId }) => ({
    kind: 'alarm',
    severity: 'error',
    nodes: [],
    text: `${alarm === 'no-space' ? 'Writes are refused: alarm NOSPACE' : 'Reads and writes are refused: alarm CORRUPT'} of the former member ${memberId} is still active.`,
    evidence: [],
    remedy: [runCommand('disarm')],
  }));
}

function findDifferentData({ databases, nodes }: ClusterStatus): readonly Finding[] {
  const groups = (databases?.comparison?.groups ?? [])
    .map((group) => ({
      ...group,
      nodes: group.nodes.filter((id) => nodes.some((node) => node.id === id)),
    }))
    .filter((group) => group.nodes.length > 0);

  const [largest, ...others] = groups;
  if (largest === undefined || others.length === 0) return [];

  const differing = others.flatMap((group) => group.nodes);
  const text = `The data of ${joinWithConjunction(differing)} differ from those of ${joinWithConjunction(largest.nodes)}.`;
  const evidence = groups.map((group) => `${joinWithConjunction(group.nodes)}: ${group.data}.`);

  // A majority can be wrong too, so the operator decides.
  const remedy = [
    byHand('save each member with snapshot save, and find out which data are right'),
    byHand('remove each wrong member, and add it again with an empty data folder'),
  ];

  return [{ kind: 'diverged', severity: 'error', nodes: differing, text, evidence, remedy }];
}

function findUncompared({ databases }: ClusterStatus): readonly Finding[] {
  const byReason = Map.groupBy(databases?.comparison?.skipped ?? [], ({ reason }) => reason);
  return [...byReason].map(([reason, skipped]) => {
    const nodes = skipped.map(({ node }) => node);
    const text = `The data of ${joinWithConjunction(nodes)} were not compared: ${reason.replace(/\.$/, '')}.`;
    return { kind: 'uncompared', severity: 'warn', nodes, text, evidence: [], remedy: [] };
  });
}

function findAlarms(nodes: readonly ObservedNode[]): readonly Finding[] {
  const having = (alarm: 'no-space' | 'corrupt'): readonly string[] =>
    nodes.filter(({ alarms = [] }) => alarms.includes(alarm)).map(({ id }) => id);
  const full = having('no-space');
  const corrupt = having('corrupt');
  const base = { kind: 'alarm', severity: 'error', evidence: [] } as const;
  return [
    ...(full.length === 0
      ? []
      : [
          {
            ...base,
            nodes: full,
            text: `Writes are refused: ${full.length === 1 ? `the database of ${full[0]} has reached its quota` : `the databases of ${joinWithConjunction(full)} have reached their quota`} (alarm NOSPACE).`,
            remedy: [runCommand('compact'), runCommand('defragment', 'all'), runCommand('disarm')],
          },
        ]),
    ...(corrupt.length === 0
      ? []
      : [
          {
            ...base,
            nodes: corrupt,
            text: `The data of ${joinWithConjunction(corrupt)} differ from those of the others (alarm CORRUPT).`,
            remedy: [
              runCommand('member', 'remove', ...corrupt.slice(0, 1)),
              byHand('add it again with an empty disk'),
            ],
          },
        ]),
  ];
}

/**
 * The advice depends on what can be freed: file space, old revisions, or nothing but a higher
 * quota.
 */
function findNearQuota(nodes: readonly ObservedNode[]): readonly Finding[] {
  return nodes.flatMap(({ alarms = [], database, id }) => {
    if (database?.quotaBytes == null || alarms.includes('no-space')) return [];
    const { allocatedBytes, quotaBytes, usedBytes } = database;
    if (allocatedBytes < ETCD_QUOTA_WARNING_RATIO * quotaBytes) return [];

    const sizes = `${formatByteSize(allocatedBytes)} of ${formatByteSize(quotaBytes)}, ${formatByteSize(usedBytes)} in use`;
    const percent = Math.floor((100 * allocatedBytes) / quotaBytes);
    const defragment = runCommand('defragment', id);
    const isFree = usedBytes < ETCD_QUOTA_WARNING_RATIO * allocatedBytes;
    const remedy = isFree
      ? [defragment]
      : [runCommand('compact'), defragment, byHand('or raise --quota-backend-bytes')];

    const text = `The database of ${id} has reached ${percent} % of its quota (${sizes}). At 100 % the cluster refuses writes.`;
    return [{ kind: 'quota-near', severity: 'warn', nodes: [id], text, evidence: [], remedy }];
  });
}

function findFragmented(nodes: readonly ObservedNode[]): readonly Finding[] {
  const found = nodes.filter(({ database }) => {
    if (database === undefined || database.allocatedBytes < MIN_FRAGMENTED_BYTES) return false;
    const isNear =
      database.quotaBytes !== null &&
      database.allocatedBytes >= ETCD_QUOTA_WARNING_RATIO * database.quotaBytes;
    return !isNear && database.usedBytes < FRAGMENTED * database.allocatedBytes;
  });
  if (found.length === 0) return [];

  const freed = found.reduce(
    (sum, { database }) => sum + (database?.allocatedBytes ?? 0) - (database?.usedBytes ?? 0),
    0,
  );

  const ids = found.map(({ id }) => id);
  const text = `Less than half of the database of ${joinWithConjunction(ids)} is in use: ${formatByteSize(freed)} can be freed.`;
  return [
    {
      kind: 'fragmented',
      severity: 'warn',
      nodes: ids,
      text,
      evidence: [],
      remedy: [runCommand('defragment', ids.join(','))],
    },
  ];
}
