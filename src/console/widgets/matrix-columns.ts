/**
 * Chooses the columns of the log matrix. A log that does not fit is folded: entries get columns of their own where the nodes
 * differ, at the end and around the cursor, and each stretch between them takes one column. Pure.
 */

import type { ObservedNode } from '../../ops/cluster/driver.ts';
import {
  type ClusterStatusWithLogEntries,
  findLeaderNode,
  findLogDivergence,
  followsLeader,
  newestVisibleLogIndex,
} from '../../ops/explain/log-cells.ts';

/** The entries `first` to `last`: one entry, or a fold. */
export interface LogColumn {
  readonly first: number;
  readonly last: number;
  readonly width: number;
}

/** Entries that are shown at the end of a log on which all nodes agree, and on each side of the cursor. */
const CONTEXT = 5;
/** Width of a fold, in entries. */
const FOLD_CELLS = 2;

export function planLogColumns(
  logs: ClusterStatusWithLogEntries,
  { cell, count }: { readonly cell: number; readonly count: number },
  cursor: number | null,
): readonly LogColumn[] {
  const newest = newestVisibleLogIndex(logs.status);
  const single = (index: number): LogColumn => ({ first: index, last: index, width: cell });
  if (newest <= count) return Array.from({ length: newest }, (_, i) => single(i + 1));
  const agreed = findAgreedIndex(logs);
  const anchors = [...new Set([cursor ?? newest, newest, ...findBorders(logs, agreed)])];
  const isWanted = (index: number): boolean =>
    index >= agreed || index > newest - CONTEXT || Math.abs(index - (cursor ?? newest)) < CONTEXT;
  // Each group of entries costs its length, and each gap a fold. One cell stays free for the fold of the agreed stretch.
  const shown = new Set<number>();
  let sorted: readonly number[] = [];
  const add = (index: number): void => {
    if (index < 1 || index > newest || shown.has(index)) return;
    const next = [...sorted, index].sort((a, b) => a - b);
    if (sorted.length > 0 && costOf(next) >= count) return;
    shown.add(index);
    sorted = next;
  };
  anchors.forEach(add);
  const hasFault = listNodesApart(logs).length > 0;
  const reach = hasFault ? Math.max(2, Math.floor(count / 12)) : CONTEXT;
  for (let distance = 1; distance <= reach && costOf(sorted) < count - 1; distance += 1)
    for (const anchor of anchors) for (const index of [anchor - distance, anchor + distance]) if (isWanted(index)) add(index);
  // Folds fill the width, so the newest entry keeps its place. The short ones that come and go under load stay narrow.
  let spare = (count - costOf(sorted)) * cell;
  let growing =
    hasFault || (cursor ?? newest) < newest
      ? sorted.filter((index, i) => index - (sorted[i - 1] ?? 0) - 1 > FOLD_CELLS).length
      : 1;
  return sorted.flatMap((index, i) => {
    const first = (sorted[i - 1] ?? 0) + 1;
    if (index - first <= FOLD_CELLS) return Array.from({ length: index - first + 1 }, (_, k) => single(first + k));
    const more = Math.ceil(spare / Math.max(1, growing));
    spare -= more;
    growing -= 1;
    return [{ first, last: index - 1, width: FOLD_CELLS * cell + more }, single(index)];
  });
}

function costOf(indexes: readonly number[]): number {
  return indexes.reduce((sum, index, i) => sum + 1 + Math.min(FOLD_CELLS, index - (indexes[i - 1] ?? 0) - 1), 0);
}

/** The index up to which all nodes have the same committed entries. */
export function findAgreedIndex({ status }: ClusterStatusWithLogEntries): number {
  const leader = findLeaderNode(status);
  const known = status.nodes.filter((node) => node.status !== null);
  return Math.min(newestVisibleLogIndex(status), ...known.map((node) => settledIndex(node, leader)));
}

/** A follower's status is older than its leader's, which under load is no difference between their logs. */
function settledIndex(node: ObservedNode, leader: ObservedNode | null): number {
  const commit = node.status?.commitIndex ?? 0;
  if (leader?.status == null || !followsLeader(node, leader)) return commit;
  const match = leader.status.peers.find(({ id }) => id === node.id)?.matchIndex ?? 0;
  return Math.max(commit, Math.min(match, leader.status.commitIndex));
}

/** The nodes that do not follow the leader. */
function listNodesApart({ status }: ClusterStatusWithLogEntries): readonly ObservedNode[] {
  const leader = findLeaderNode(status);
  return status.nodes.filter(
    (node) => node.status !== null && node !== leader && (leader === null || !followsLeader(node, leader)),
  );
}

/** The entries at which a row of the matrix changes, the most telling first. */
function findBorders(logs: ClusterStatusWithLogEntries, agreed: number): readonly number[] {
  const { status, loaded } = logs;
  const leader = findLeaderNode(status);
  const apart = listNodesApart(logs);
  const conflicts = apart.flatMap((node) => findLogDivergence(node, status, loaded)?.from ?? []);
  const ends = status.nodes.flatMap((node) => {
    if (node.status === null) return [];
    return apart.includes(node) ? node.status.lastIndex : settledIndex(node, leader);
  });
  const commits = apart.map((node) => node.status?.commitIndex ?? 0);
  return [...conflicts, agreed, ...ends, ...[...ends, ...commits].flatMap((index) => [index, index + 1])];
}
