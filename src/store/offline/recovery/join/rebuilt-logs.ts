/**
 * Rebuilds the log of each disk from the entries of all disks, and chooses among them
 * (docs/decisions/0013-recovery.md).
 */
import { asLogIndex } from '../../../../base/brand.ts';
import type { LogEntryId } from '../../../../protocol/raft/log-entry.ts';
import type { LogEntrySequence } from '../../../raft/log/packed-row.ts';
import type { SalvagedEntry } from '../../salvage.ts';
import { type DiskFacts, termAt } from '../plan.ts';
import type { EntryPool } from './entry-pool.ts';

/**
 * An entry at which a disk's log once ended, and how much of that log was known to be committed.
 */
export interface LogEnd extends LogEntryId {
  readonly commitIndex: number;
}

export interface RebuiltLog {
  /** The disk that once held this log. */
  readonly disk: DiskFacts;
  /**
   * The first entry of each term, from the index of the base on. These and `commitIndex` may reach
   * beyond `last`.
   */
  readonly terms: readonly LogEntryId[];
  readonly commitIndex: number;
  /** Where the log ended on its disk. */
  readonly end: LogEntryId;
  /** The last entry before the first one that is intact on no disk. */
  readonly last: LogEntryId;
}

/**
 * Adds a disk's entries to the pool. Returns the last entry before each hole, and the very last
 * one.
 */
export function collectEntries(
  pool: EntryPool,
  entries: Iterable<SalvagedEntry>,
): readonly LogEnd[] {
  const ends: LogEnd[] = [];
  let commitHint = 0;
  for (const entry of entries) {
    pool.add(entry);
    // The records after a hole may be older than those before it, if a repair has written those.
    commitHint = Math.max(entry.followsHole ? 0 : commitHint, entry.commitHint);
    if (!entry.followsHole) ends.pop();
    ends.push({
      index: entry.index,
      term: entry.term,
      commitIndex: Math.min(commitHint, entry.index),
    });
  }

  return ends;
}

/** Uses the latest end whose way back to the base is proved. Null if there is none. */
export function rebuildLog(
  pool: EntryPool,
  disk: DiskFacts,
  ends: readonly LogEnd[],
): RebuiltLog | null {
  for (const end of ends.toReversed()) {
    const terms = pool.traceBack(end, end.commitIndex);
    if (terms !== null) {
      return {
        disk,
        terms,
        end,
        commitIndex: end.commitIndex,
        last: findLastIntact(pool, terms, end),
      };
    }
  }

  return null;
}

function findLastIntact(
  pool: EntryPool,
  terms: readonly LogEntryId[],
  end: LogEntryId,
): LogEntryId {
  let last = pool.base;
  // This log ends in entries that the snapshot has replaced.
  if (terms[0]?.term !== pool.base.term) return last;
  for (const id of listIds(pool.base, terms, end)) {
    if (!pool.has(id)) break;
    last = id;
  }
  return last;
}

function* listIds(
  base: LogEntryId,
  terms: readonly LogEntryId[],
  end: LogEntryId,
): Generator<LogEntryId> {
  for (const [position, { index: first, term }] of terms.entries()) {
    const next = Math.min(terms[position + 1]?.index ?? Number.POSITIVE_INFINITY, end.index + 1);
    for (let index = Math.max(first, base.index + 1); index < next; index += 1) {
      yield { index: asLogIndex(index), term };
    }
  }
}

export function entriesOf(pool: EntryPool, { terms, last }: RebuiltLog): LogEntrySequence {
  return {
    length: last.index - pool.base.index,
    *[Symbol.iterator]() {
      for (const id of listIds(pool.base, terms, last)) yield pool.get(id);
    },
  };
}

type Committed = Pick<RebuiltLog, 'terms' | 'commitIndex' | 'last'>;

/** Returns the log that knows the most entries to be committed. That may be the snapshot. */
export function findMostCommitted(base: LogEntryId, logs: readonly RebuiltLog[]): Committed {
  return logs.reduce(
    (most, log) => (log.commitIndex > most.commitIndex ? log : most),
    logOfSnapshot(base),
  );
}

const logOfSnapshot = (base: LogEntryId): Committed => ({
  terms: [base],
  commitIndex: base.index,
  last: base,
});

/**
 * Returns an index at which two logs have committed entries of different terms, as after a
 * rehearsal on a copy.
 */
export function findFork(base: LogEntryId, logs: readonly RebuiltLog[]): number | null {
  const committed = findMostCommitted(base, logs);
  const forked = [logOfSnapshot(base), ...logs].find(
    (log) => !agreeAt(log.commitIndex, log, committed),
  );
  return forked?.commitIndex ?? null;
}

const agreeAt = (
  index: number,
  one: Pick<DiskFacts, 'terms'>,
  other: Pick<DiskFacts, 'terms'>,
): boolean => termAt(one, index) === termAt(other, index);

export const compareEnds = (a: LogEntryId, b: LogEntryId): number =>
  a.term - b.term || a.index - b.index;

/**
 * Lists the logs that hold every usable entry that is known to be committed. The most up-to-date
 * one comes first.
 */
export function rankLogs(logs: readonly RebuiltLog[], committed: Committed): readonly RebuiltLog[] {
  return logs
    .filter(({ last }) => last.index >= Math.min(committed.commitIndex, committed.last.index))
    .filter((log) => agreeAt(Math.min(committed.commitIndex, log.last.index), log, committed))
    .sort((a, b) => compareEnds(b.end, a.end));
}

/**
 * Whether `log` has every entry of `best` that may have been committed. A newer term does not prove
 * that, because a still newer leader, of which no record is left, may have committed the older
 * entries (Raft, figure 8).
 */
export function keepsCommittedOf(log: RebuiltLog, best: DiskFacts, committed: Committed): boolean {
  const endsInSnapshot = termAt(log, best.last.index) === null;
  if (endsInSnapshot) return true;
  if (log.last.index >= best.last.index && agreeAt(best.last.index, log, best)) return true;
  // Otherwise a committed entry must have replaced the rest of `best`.
  const index = Math.min(committed.commitIndex, log.last.index, best.last.index);
  return index > best.commitIndex && !agreeAt(index, log, best);
}
