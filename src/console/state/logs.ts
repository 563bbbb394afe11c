/** Log entries that the statuses do not contain. */

import { asLogIndex, type NodeId } from '../../base/brand.ts';
import type { ClusterDriver, ClusterStatus } from '../../ops/cluster/driver.ts';
import { type ClusterStatusWithLogEntries, findLeaderNode, followsLeader } from '../../ops/explain/log-cells.ts';
import type { LogRow, MemberStatus } from '../../store/replica/status.ts';
import { type Loading, load, NOT_LOADED } from './load.ts';
import { slot } from './slot.ts';
import type { State } from './state.ts';

interface LogEntries extends Loading {
  readonly loaded: ReadonlyMap<NodeId, readonly LogRow[]>;
  /** Names the ranges in `loaded`. */
  readonly ranges: string;
}

export interface LogRange {
  readonly node: NodeId;
  readonly first: number;
  readonly count: number;
}

export const logEntries = slot<LogEntries>({ ...NOT_LOADED, loaded: new Map(), ranges: '' });

const MAX_ROWS = 256;
/** Entries that are read on both sides of a node's commit index, where a conflict begins. */
const PROBE = { before: 8, count: 128 };

export const logsOf = (state: State): ClusterStatusWithLogEntries => ({
  status: state.status,
  loaded: logEntries.get(state).loaded,
});

/** Loads the `wanted` entries, and those at which logs conflict. */
export function loadLogs(state: State, wanted: readonly LogRange[] = []): State {
  if (state.moment !== null || logEntries.get(state).loading !== null) return state;
  const all = [...wanted, ...conflictRanges(state.status)];
  // Uncommitted entries are replaced when a node turns to a new leader.
  const ranges = all.map(({ node, first, count }) => `${node} ${first} ${count} ${lastTermOf(state.status, node)}`).join();
  if (logEntries.get(state).ranges === ranges) return state;
  return load(state, logEntries, {
    name: 'logs',
    run: ({ driver }) => readRanges(driver, all),
    done: (later, loaded) => logEntries.set(later, { loaded, ranges }),
  });
}

const lastTermOf = ({ nodes }: ClusterStatus, id: NodeId): number => nodes.find((node) => node.id === id)?.status?.lastTerm ?? 0;

/** Under load, the entries at which the log of a node that was left behind conflicts soon drop out of the statuses. */
function conflictRanges(cluster: ClusterStatus): readonly LogRange[] {
  const leader = findLeaderNode(cluster);
  const led = leader?.status;
  if (leader === null || led == null) return [];
  return cluster.nodes.flatMap((node) => {
    const { status } = node;
    if (status === null || node === leader || followsLeader(node, leader) || status.lastTerm >= led.term) return [];
    const range = { first: Math.max(1, status.commitIndex - PROBE.before), count: PROBE.count };
    const lacks = ({ tail }: MemberStatus): boolean => tail.first > status.commitIndex + 1;
    return [
      ...(lacks(led) ? [{ node: leader.id, ...range }] : []),
      ...(lacks(status) && node.state === 'up' ? [{ node: node.id, ...range }] : []),
    ];
  });
}

async function readRanges(driver: ClusterDriver, ranges: readonly LogRange[]): Promise<LogEntries['loaded']> {
  const pages = await Promise.all(
    ranges.map(async ({ node, first, count }) => {
      const compacted = driver.status().nodes.find(({ id }) => id === node)?.status?.compactedIndex ?? 0;
      const from = asLogIndex(Math.max(first, compacted + 1));
      // If a node does not answer, its entries stay unknown.
      const rows =
        from >= first + count ? [] : await driver.logRows(node, from, Math.min(first + count - from, MAX_ROWS)).catch(() => []);
      return { node, rows };
    }),
  );
  const loaded = new Map<NodeId, readonly LogRow[]>();
  for (const [node, own] of Map.groupBy(pages, (page) => page.node)) {
    const rows = [...new Map(own.flatMap((page) => page.rows).map((row) => [row.index, row])).values()];
    rows.sort((a, b) => a.index - b.index);
    if (rows.length > 0) loaded.set(node, rows);
  }
  return loaded;
}
