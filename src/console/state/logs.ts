/** Log entries that the statuses do not contain. */

import { asLogIndex, type LogIndex, type NodeId } from '../../base/brand.ts';
import type { ClusterDriver, ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import {
  type ClusterStatusWithLogEntries,
  doesClusterReportLogEntries,
  type EntryId,
  findLeaderNode,
  followsLeader,
  newestVisibleLogIndex,
} from '../../explain/log-cells.ts';
import type { LogRow, MemberStatus } from '../../protocol/status/status.ts';
import { type Loading, load, NOT_LOADED } from './load.ts';
import { slot } from './slot.ts';
import type { State } from './state.ts';
import { findTermStarts } from './term-starts.ts';

interface LogEntries extends Loading {
  readonly loaded: ReadonlyMap<NodeId, readonly LogRow[]>;
  /** The last term of each node when its entries were read. */
  readonly lastTerms: ReadonlyMap<NodeId, number>;
  /** Names the ranges in `loaded`. */
  readonly ranges: string;
}

interface History extends Loading {
  readonly entries: readonly EntryId[];
  /** The term of the newest committed entry at the last search. */
  readonly term: number;
}

export interface LogRange {
  readonly node: NodeId;
  readonly first: number;
  readonly count: number;
}

export const logEntries = slot<LogEntries>({
  ...NOT_LOADED,
  loaded: new Map(),
  lastTerms: new Map(),
  ranges: '',
});
const history = slot<History>({ ...NOT_LOADED, entries: [], term: 0 });
/** A leader may replace these entries. No node can then supply their text for a past moment. */
const uncommitted = slot<{ readonly rows: readonly LogRow[] }>({ rows: [] });

const MAX_UNCOMMITTED_ROWS = 1_024;
const MAX_ROWS = 256;
/** More single entries never fit in a row. */
const NEWEST_ENTRIES = 24;
/** Entries that are read on both sides of a node's commit index, where a conflict begins. */
const PROBE = { before: 8, count: 128 };

const CURRENT = new WeakMap<
  ClusterStatus,
  readonly [LogEntries, History, ClusterStatusWithLogEntries]
>();

/**
 * The entries of a node are left out if its last term has changed since they were read: they may
 * have been replaced.
 */
export function logsOf(state: State): ClusterStatusWithLogEntries {
  const { status } = state;
  const entries = logEntries.get(state);
  const past = history.get(state);
  const known = CURRENT.get(status);
  if (known?.[0] === entries && known[1] === past) return known[2];

  const loaded = new Map(
    [...entries.loaded].filter(([id]) => entries.lastTerms.get(id) === lastTermOf(status, id)),
  );

  const remembered = state.moment === null ? [] : uncommitted.get(state).rows;
  const logs = { status, loaded, history: past.entries, remembered };
  CURRENT.set(status, [entries, past, logs]);
  return logs;
}

/** After a step back in virtual time, other entries may take the same indexes and terms. */
export const forgetLogs = (state: State): State =>
  uncommitted.reset(history.reset(logEntries.reset(state)));

/**
 * Entries from the leader, and from each node whose log may have others. Only a simulated node can
 * be read while it is down.
 */
export function rangesOf(
  { status, debug }: State,
  first: number,
  last: number,
): readonly LogRange[] {
  const leader = findLeaderNode(status);
  const isCopy = (node: ObservedNode): boolean =>
    leader !== null &&
    node !== leader &&
    node.status?.lastTerm === leader.status?.term &&
    (node.status?.compactedIndex ?? 0) >= Math.min(last, leader.status?.compactedIndex ?? 0);

  return status.nodes
    .filter(
      (node) =>
        (node.state === 'up' || debug !== null) &&
        !isCopy(node) &&
        (node.status?.lastIndex ?? 0) >= first,
    )
    .map(({ id }) => ({ node: id, first, count: last - first + 1 }));
}

/** The entries that a picture of the logs may show one by one. */
export function newestRanges(state: State): readonly LogRange[] {
  const newest = newestVisibleLogIndex(state.status);
  return rangesOf(state, Math.max(1, newest - NEWEST_ENTRIES + 1), newest);
}

/**
 * Loads the `wanted` entries, those at which logs conflict, and the beginnings of the newest terms.
 */
export function loadLogs(
  before: State,
  wanted: readonly LogRange[] = [],
  isBackground = false,
): State {
  const isPast = before.moment !== null;
  if ((isPast && before.replay) || !doesClusterReportLogEntries(before.status)) return before;

  const state = isPast ? before : loadHistory(before);
  const { status } = state;
  if (logEntries.get(state).loading !== null) return state;

  const all = isPast ? wanted : [...wanted, ...conflictRanges(status)];
  // Uncommitted entries are replaced when a node turns to a new leader.
  const ranges = all
    .map(({ node, first, count }) => `${node} ${first} ${count} ${lastTermOf(status, node)}`)
    .join();
  if (logEntries.get(state).ranges === ranges) return state;

  const lastTerms = new Map(status.nodes.map(({ id }) => [id, lastTermOf(status, id)]));
  const retained = [...logsOf(state).loaded].filter(([id]) =>
    status.nodes.some((node) => node.id === id && node.state !== 'up'),
  );

  return load(state, logEntries, {
    name: 'logs',
    isBackground,
    run: ({ driver }) => readRanges(driver, all),
    done: (later, read) => {
      const loaded = new Map([...retained, ...(isPast ? keepReportedRows(read, status) : read)]);
      return logEntries.set(isPast ? later : rememberUncommitted(later, read, status), {
        loaded,
        lastTerms,
        ranges,
      });
    },
  });
}

/**
 * Adds the entries that their nodes have not committed, and drops those that the leader has
 * committed since.
 */
function rememberUncommitted(
  state: State,
  read: LogEntries['loaded'],
  cluster: ClusterStatus,
): State {
  const leader = findLeaderNode(cluster)?.status;
  const isCommitted = ({ index, term }: LogRow): boolean =>
    term === leader?.term && index <= leader.commitIndex;
  const added = cluster.nodes.flatMap(
    ({ id, status }) =>
      read.get(id)?.filter(({ index }) => index > (status?.commitIndex ?? 0)) ?? [],
  );
  const rows = [...uncommitted.get(state).rows, ...added].filter((row) => !isCommitted(row));
  const distinct = new Map(rows.map((row) => [`${row.index} ${row.term}`, row]));
  return uncommitted.set(state, { rows: [...distinct.values()].slice(-MAX_UNCOMMITTED_ROWS) });
}

/**
 * Nodes answer from their present logs. An entry is the one of a past status if its index and term
 * match (Raft §5.3).
 */
function keepReportedRows(
  loaded: LogEntries['loaded'],
  { nodes }: ClusterStatus,
): LogEntries['loaded'] {
  return new Map(
    nodes.flatMap(({ id, status }) => {
      const rows =
        loaded
          .get(id)
          ?.filter(({ index, term }) => status?.tail.terms[index - status.tail.first] === term) ??
        [];
      return rows.length === 0 ? [] : [[id, rows] as const];
    }),
  );
}

/** Searches once for each term, as soon as the statuses do not contain the whole log. */
function loadHistory(state: State): State {
  const { entries, term, loading } = history.get(state);
  const leader = findLeaderNode(state.status);
  const led = leader?.status;
  const newest = led?.tail.terms[led.commitIndex - led.tail.first];
  if (
    leader === null ||
    led == null ||
    newest === undefined ||
    newest <= Math.max(1, term) ||
    loading !== null
  ) {
    return state;
  }
  if (led.tail.first <= led.compactedIndex + 1) return state;

  return load(state, history, {
    name: 'terms',
    run: ({ driver }) => {
      const read = async (index: number): Promise<EntryId | null> =>
        (await readRows(driver, leader.id, asLogIndex(index), 1))[0] ?? null;
      return findTermStarts(read, [led.compactedIndex + 1, led.commitIndex], entries);
    },
    done: (later, found) => history.set(later, { entries: found, term: newest }),
  });
}

const lastTermOf = ({ nodes }: ClusterStatus, id: NodeId): number =>
  nodes.find((node) => node.id === id)?.status?.lastTerm ?? 0;

/**
 * Under load, the entries at which the log of a node that was left behind conflicts soon drop out
 * of the statuses.
 */
function conflictRanges(cluster: ClusterStatus): readonly LogRange[] {
  const leader = findLeaderNode(cluster);
  const led = leader?.status;
  if (leader === null || led == null) return [];

  return cluster.nodes.flatMap((node) => {
    const { status } = node;
    if (
      status === null ||
      node === leader ||
      followsLeader(node, leader) ||
      status.lastTerm >= led.term
    ) {
      return [];
    }

    const range = { first: Math.max(1, status.commitIndex - PROBE.before), count: PROBE.count };
    const lacks = ({ tail }: MemberStatus): boolean => tail.first > status.commitIndex + 1;
    return [
      ...(lacks(led) ? [{ node: leader.id, ...range }] : []),
      ...(lacks(status) && node.state === 'up' ? [{ node: node.id, ...range }] : []),
    ];
  });
}

async function readRows(
  driver: ClusterDriver,
  node: NodeId,
  from: LogIndex,
  limit: number,
): Promise<readonly LogRow[]> {
  return driver.logRows?.(node, from, limit).catch(() => []) ?? [];
}

async function readRanges(
  driver: ClusterDriver,
  ranges: readonly LogRange[],
): Promise<LogEntries['loaded']> {
  const pages = await Promise.all(
    ranges.map(async ({ node, first, count }) => {
      const compacted =
        driver.status().nodes.find(({ id }) => id === node)?.status?.compactedIndex ?? 0;
      const from = asLogIndex(Math.max(first, compacted + 1));
      // If a node does not answer, its entries stay unknown.
      const rows =
        from >= first + count
          ? []
          : await readRows(driver, node, from, Math.min(first + count - from, MAX_ROWS));
      return { node, rows };
    }),
  );

  const loaded = new Map<NodeId, readonly LogRow[]>();
  for (const [node, own] of Map.groupBy(pages, (page) => page.node)) {
    const rows = [
      ...new Map(own.flatMap((page) => page.rows).map((row) => [row.index, row])).values(),
    ];
    rows.sort((a, b) => a.index - b.index);
    if (rows.length > 0) loaded.set(node, rows);
  }

  return loaded;
}
