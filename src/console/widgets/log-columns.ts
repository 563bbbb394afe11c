/**
 * Divides the logs into columns: stretches in which no node's log changes, and single entries at
 * the end or the cursor.
 */
import type { ObservedNode } from '../../cluster/driver.ts';
import {
  type ClusterStatusWithLogEntries,
  findLeaderNode,
  followsLeader,
  type LogMatrixCell,
  listLogBorders,
  logMatrixCellAt,
  newestVisibleLogIndex,
} from '../../explain/log-cells.ts';

export interface LogColumn {
  readonly first: number;
  readonly last: number;
  /**
   * `entry` shows a command. `tip` holds the entries that are replicating under load, and keeps its
   * place. `set-up` holds all entries before a lesson's own, and `earlier` several terms on which
   * all nodes agree.
   */
  readonly type: 'stretch' | 'entry' | 'tip' | 'set-up' | 'earlier';
  readonly width: number;
}

export interface LogPlan {
  readonly width: number;
  readonly cursor: number | null;
  /**
   * Under load, the number of entries by which the statuses of healthy nodes differ; otherwise 0.
   */
  readonly normalLag: number;
  /** The first entry of a lesson. */
  readonly first: number;
  /** The share of the width that the single entries of a long log may take. */
  readonly entryShare: number;
  /** The cells that the entry at an index would like to have. */
  readonly wanted: (index: number) => number;
}

const WIDTHS = {
  entry: 6,
  shortestCommand: 11,
  longestEntry: 24,
  stretch: 5,
  namedStretch: 12,
  conflict: 21,
  newestEntry: 12,
  tip: 14,
};
/** A few terms tell the story of a lesson or a failover, so they keep their blocks at any width. */
const MAX_UNFOLDED_TERMS = 4;

/** A cell of a log, with the entries of an unknown term counted as what they are known to be. */
export function cellAt(
  node: ObservedNode,
  index: number,
  logs: ClusterStatusWithLogEntries,
): LogMatrixCell {
  const cell = logMatrixCellAt(node, index, logs);
  if (cell.state !== 'unknown' || node.status === null) return cell;
  return { state: index <= node.status.commitIndex ? 'committed' : 'logged', term: 0 };
}

export function planLogColumns(
  logs: ClusterStatusWithLogEntries,
  plan: LogPlan,
): readonly LogColumn[] {
  const { width, cursor } = plan;
  const newest = newestVisibleLogIndex(logs.status);
  const tip = findTip(logs, plan);
  const end = tip === null ? newest : tip - 1;
  const starts = listStarts(logs, end);
  const tips: LogColumn[] =
    tip === null
      ? []
      : [{ first: tip, last: Math.max(tip, newest), type: 'tip', width: WIDTHS.tip }];

  const withEntries = (
    count: number,
    cap: number,
    pinned: readonly number[] = [],
  ): readonly LogColumn[] => {
    const last = Math.min(end, (cursor ?? end) + Math.floor(count / 2));
    const first = Math.max(1, last - count + 1);
    const singles = [
      ...pinned,
      ...Array.from({ length: Math.min(count, end) }, (_, i) => first + i),
    ];

    const all = [...new Set([...starts, ...singles, ...singles.map((at) => at + 1)])]
      .filter((at) => at <= end)
      .sort((a, b) => a - b);

    return all.map((at, i): LogColumn => {
      const to = (all[i + 1] ?? end + 1) - 1;
      if (singles.includes(at)) {
        return {
          first: at,
          last: to,
          type: 'entry',
          width: Math.min(cap, Math.max(WIDTHS.entry, plan.wanted(at))),
        };
      }

      // A few entries must not look like a large part of a long log.
      const isSmall = to - at < (end > 100 ? 9 : 2);
      return {
        first: at,
        last: to,
        type: 'stretch',
        width: isSmall ? WIDTHS.entry : WIDTHS.namedStretch,
      };
    });
  };

  const ofLesson = tip === null ? planLessonColumns(plan, end) : null;
  if (ofLesson !== null) return ofLesson;

  const short =
    tip === null && end * WIDTHS.entry <= width ? planShortLog(logs, width, withEntries) : null;
  if (short !== null) return short;

  // The first entry of a conflict keeps its command while the other logs grow.
  const conflict = tip === null ? starts.filter((at) => isDisputed(logs, at)).slice(0, 1) : [];
  const pinned = conflict.filter((at) => plan.wanted(at) >= WIDTHS.shortestCommand);

  // The newest entries have one width, so that they keep their places as the log grows.
  const isNewest = ({ type, first }: LogColumn): boolean =>
    type === 'entry' && !pinned.includes(first);
  const fixed = (count: number): readonly LogColumn[] => {
    const own = withEntries(count, WIDTHS.longestEntry, pinned);
    const cells = Math.max(
      WIDTHS.newestEntry,
      ...own.filter(isNewest).map((column) => 2 * Math.ceil(column.width / 2)),
    );
    const columns = own.map((column) => (isNewest(column) ? { ...column, width: cells } : column));
    return tip === null ? foldEarlierTerms(columns, logs, width) : columns;
  };

  const share = width * plan.entryShare;
  let count = tip === null ? Math.max(2, Math.floor(share / WIDTHS.newestEntry)) : 0;
  while (count > 2 && sumOf(fixed(count).filter(isNewest)) > share) count -= 1;
  while (count > 1 && sumOf(fixed(count)) > width) count -= 1;
  return widenConflict(fitColumns([...fixed(count), ...tips], width, cursor ?? newest), logs);
}

/**
 * Makes room for `T4 · 22 entries` in the first stretch of a conflict, if another stretch can spare
 * it.
 */
function widenConflict(
  columns: readonly LogColumn[],
  logs: ClusterStatusWithLogEntries,
): readonly LogColumn[] {
  const stretches = columns.filter(({ type }) => type === 'stretch');
  const conflict = stretches.find(({ first, last }) => last > first && isDisputed(logs, first));
  const missing = WIDTHS.conflict - (conflict?.width ?? WIDTHS.conflict);
  const donor = stretches.find(
    (column) => column !== conflict && column.width - missing >= WIDTHS.namedStretch,
  );
  if (missing <= 0 || donor === undefined) return columns;
  return columns.map((column) => {
    if (column === conflict) return { ...column, width: WIDTHS.conflict };
    return column === donor ? { ...column, width: column.width - missing } : column;
  });
}

/**
 * Whether the nodes have different entries at an index, or one has an entry there that will be
 * deleted.
 */
function isDisputed(logs: ClusterStatusWithLogEntries, index: number): boolean {
  const cells = logs.status.nodes
    .map((node) => cellAt(node, index, logs))
    .filter(({ term }) => term > 0);
  return cells.some(({ state, term }) => state === 'doomed' || term !== cells[0]?.term);
}

/**
 * A short log joins its oldest entries rather than cut the commands of all. Disputed entries are
 * never joined: if they are many, the commands are cut after all.
 */
function planShortLog(
  logs: ClusterStatusWithLogEntries,
  width: number,
  withEntries: (count: number, cap: number, pinned: readonly number[]) => readonly LogColumn[],
): readonly LogColumn[] | null {
  const end = newestVisibleLogIndex(logs.status);
  const disputed = Array.from({ length: end }, (_, i) => i + 1).filter((index) =>
    isDisputed(logs, index),
  );

  for (let cap = WIDTHS.longestEntry; cap >= WIDTHS.entry; cap -= 1) {
    for (let count = end; count >= Math.min(1, end); count -= 1) {
      const columns = withEntries(count, cap, disputed).map((column) =>
        column.type === 'stretch' ? { ...column, width: WIDTHS.entry } : column,
      );
      if (sumOf(columns) <= width) return fitColumns(columns, width, end);
    }
  }

  return null;
}

/**
 * Joins the oldest terms that all nodes have committed, as many as it takes to fit `width`. The
 * newest of them stays.
 */
function foldEarlierTerms(
  columns: readonly LogColumn[],
  logs: ClusterStatusWithLogEntries,
  width: number,
): readonly LogColumn[] {
  const nodes = logs.status.nodes.filter(({ status }) => status !== null);
  const isAgreed = ({ type, first }: LogColumn): boolean =>
    type === 'stretch' && nodes.every((node) => cellAt(node, first, logs).state === 'committed');
  if (columns.filter(isAgreed).length <= MAX_UNFOLDED_TERMS) return columns;

  const from = columns.findIndex(isAgreed);
  const oldest = columns[from];
  let folded = columns;
  for (let to = from + 1; oldest !== undefined && sumOf(folded) > width; to += 1) {
    const joined = columns[to];
    const next = columns[to + 1];
    if (
      joined === undefined ||
      next === undefined ||
      !isAgreed(joined) ||
      next.type !== 'stretch'
    ) {
      break;
    }
    const earlier: LogColumn = {
      first: oldest.first,
      last: joined.last,
      type: 'earlier',
      width: WIDTHS.namedStretch,
    };
    folded = columns.toSpliced(from, to - from + 1, earlier);
  }

  return folded;
}

/**
 * One narrow column for the set-up, and one for each later entry; null if their commands do not
 * fit.
 */
function planLessonColumns(
  { first, wanted, width }: LogPlan,
  end: number,
): readonly LogColumn[] | null {
  if (first <= 1 || end < first - 1 || (end - first) * WIDTHS.entry > width) return null;
  const widths = Array.from({ length: end - first + 1 }, (_, i) =>
    Math.max(WIDTHS.entry, wanted(first + i)),
  );

  for (let cap = WIDTHS.longestEntry; cap >= WIDTHS.shortestCommand; cap -= 1) {
    const columns: readonly LogColumn[] = [
      { first: 1, last: first - 1, type: 'set-up', width: WIDTHS.entry },
      ...widths.map(
        (cells, i) =>
          ({
            first: first + i,
            last: first + i,
            type: 'entry',
            width: Math.min(cap, cells),
          }) as const,
      ),
    ];
    if (sumOf(columns) <= width) return columns;
  }

  return null;
}

const sumOf = (columns: readonly LogColumn[]): number =>
  columns.reduce((sum, { width }) => sum + width, 0);

/** The indexes up to `end` at which the cell of some node differs from the one before. */
function listStarts(logs: ClusterStatusWithLogEntries, end: number): readonly number[] {
  const differs = (node: ObservedNode, index: number): boolean => {
    const before = cellAt(node, index - 1, logs);
    const here = cellAt(node, index, logs);
    return before.state !== here.state || before.term !== here.term;
  };
  return listLogBorders(logs).filter(
    (index) =>
      index <= end && (index === 1 || logs.status.nodes.some((node) => differs(node, index))),
  );
}

/** Under load, the first entry that a node close to the leader does not know to be committed. */
function findTip(logs: ClusterStatusWithLogEntries, { normalLag, cursor }: LogPlan): number | null {
  const leader = findLeaderNode(logs.status);
  const led = leader?.status;
  if (normalLag === 0 || cursor !== null || leader === null || led == null) return null;

  const commits = logs.status.nodes.flatMap((node) =>
    followsLeader(node, leader) ? (node.status?.commitIndex ?? []) : [],
  );

  const settled = Math.min(
    led.commitIndex,
    ...commits.filter((commit) => commit >= led.commitIndex - normalLag),
  );

  const isBefore = (node: ObservedNode): boolean =>
    followsLeader(node, leader) ||
    (node.status?.lastTerm ?? 0) === led.term ||
    (node.status?.lastIndex ?? 0) <= settled;

  return cellAt(leader, settled, logs).term === led.term && logs.status.nodes.every(isBefore)
    ? settled + 1
    : null;
}

/**
 * Narrows the stretches and drops the columns farthest from `focus`, or widens the stretches by the
 * digits of their length.
 */
function fitColumns(
  wanted: readonly LogColumn[],
  width: number,
  focus: number,
): readonly LogColumn[] {
  const narrow = (column: LogColumn): LogColumn =>
    column.type === 'stretch' ? { ...column, width: WIDTHS.stretch } : column;
  const columns = sumOf(wanted) <= width ? [...wanted] : wanted.map(narrow);
  while (columns.length > 1 && sumOf(columns) > width) {
    if (columns.findLastIndex(({ first }) => first <= focus) * 2 >= columns.length - 1) {
      columns.shift();
    } else {
      columns.pop();
    }
  }

  const weightOf = ({ type, first, last }: LogColumn): number =>
    type === 'stretch' ? 6 ** String(last - first + 1).length : 0;
  let spare = width - sumOf(columns);
  let weights = columns.reduce((sum, column) => sum + weightOf(column), 0);
  return columns.map((column) => {
    const more = weights === 0 ? 0 : Math.round((spare * weightOf(column)) / weights);
    spare -= more;
    weights -= weightOf(column);
    return { ...column, width: column.width + more };
  });
}
