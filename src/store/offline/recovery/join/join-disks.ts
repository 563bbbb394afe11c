/**
 * Fills the holes in damaged logs from other disks, and describes the result to the planner as one
 * more disk.
 */

import { asLogIndex } from '../../../../base/brand.ts';
import type { LogEntryId } from '../../../../protocol/raft/log-entry.ts';
import { areInConflict } from '../../../net/peers/lineage.ts';
import { readLineage } from '../../../node/data/disk-files.ts';
import { realFiles } from '../../../node/data/file-reader.ts';
import { BEFORE_FIRST_LOG_ENTRY } from '../../../raft/log/log.ts';
import { configurationOf } from '../../inspection.ts';
import { salvageEntries } from '../../salvage.ts';
import { readNewestSnapshot } from '../../stopped-node.ts';
import { describeLog, type ReadableFolder, type ReplayableLog } from '../folder-facts.ts';
import type { DiskFacts } from '../plan.ts';
import { EntryPool } from './entry-pool.ts';
import { LogFiles } from './log-files.ts';
import {
  collectEntries,
  compareEnds,
  entriesOf,
  findFork,
  findMostCommitted,
  keepsCommittedOf,
  type RebuiltLog,
  rankLogs,
  rebuildLog,
} from './rebuilt-logs.ts';
import type { SkipReason } from './unused-records.ts';

export interface JoinResult {
  /** Null unless it improves on the best log. */
  readonly joined: { readonly facts: DiskFacts; readonly log: ReplayableLog } | null;
  readonly reasons: readonly SkipReason[];
  /** Counts the intact entries that a recovery up to `last` leaves behind. */
  countNewerThan(last: LogEntryId): number;
}

/**
 * The folders must be of one life of one cluster. `best` is the log that the recovery would
 * otherwise use.
 */
export async function joinDisks(
  folders: readonly ReadableFolder[],
  best: DiskFacts | null,
): Promise<JoinResult> {
  const newest = folders.reduce((a, b) => (baseOf(b).index > baseOf(a).index ? b : a));
  const pool = new EntryPool(baseOf(newest));
  const reasons: SkipReason[] = [];
  const logs = rebuildLogs(folders, pool, reasons);
  const unjoined: JoinResult = {
    joined: null,
    reasons,
    countNewerThan: (last) => pool.countNewerThan(last),
  };
  if (reasons.some(({ kind }) => kind === 'other-log')) return unjoined;
  if (
    pool.conflictAt !== null ||
    findFork(pool.base, logs) !== null ||
    haveConflictingLineages(folders)
  ) {
    reasons.push({ kind: 'contradiction' });
    return unjoined;
  }

  const committed = findMostCommitted(pool.base, logs);
  const ranked = rankLogs(logs, committed);
  const chosen = ranked.find((log) => best === null || keepsCommittedOf(log, best, committed));
  const [mostRecent] = ranked;
  if (
    best !== null &&
    mostRecent !== undefined &&
    mostRecent !== chosen &&
    compareEnds(mostRecent.last, best.last) > 0
  ) {
    reasons.push({ kind: 'unproved-replacement', id: mostRecent.disk.id });
  }

  if (chosen === undefined) return unjoined;
  // The same log is still better than the snapshot of a diverged disk.
  if (compareEnds(chosen.last, best?.last ?? pool.base) === 0 && best?.disk !== 'diverged') {
    return unjoined;
  }

  return {
    ...unjoined,
    joined: await describeAsDisk({ ...chosen, commitIndex: committed.commitIndex }, pool, newest),
  };
}

const baseOf = ({ snapshot }: ReadableFolder): LogEntryId =>
  snapshot?.last ?? BEFORE_FIRST_LOG_ENTRY;

/** All disks are read before any log is rebuilt, since each may prove a link for another. */
function rebuildLogs(
  folders: readonly ReadableFolder[],
  pool: EntryPool,
  reasons: SkipReason[],
): readonly RebuiltLog[] {
  const versions = folders.flatMap(({ dir, facts, owner, repairFrom, snapshot }) => {
    const files = new LogFiles(dir);
    const read = files.versions(repairFrom).map((segments) =>
      collectEntries(
        pool,
        salvageEntries(segments, owner, snapshot, (problem) => reasons.push(problem)),
      ),
    );
    reasons.push(...files.unused);
    return read.map((ends) => ({ facts, ends }));
  });

  return versions.flatMap(({ facts, ends }) => rebuildLog(pool, facts, ends) ?? []);
}

/** The planner has compared the lineages only up to the damage. */
function haveConflictingLineages(folders: readonly ReadableFolder[]): boolean {
  const lineages = folders.map(({ dir }) => readLineage(realFiles, dir));
  return lineages.some((one) =>
    lineages.some((other) => other !== one && areInConflict(one, other)),
  );
}

async function describeAsDisk(
  rebuilt: RebuiltLog,
  pool: EntryPool,
  newest: ReadableFolder,
): Promise<JoinResult['joined']> {
  const { disk, last } = rebuilt;
  const { dir, owner } = newest;
  const entries = entriesOf(pool, rebuilt);
  const log = { snapshot: await readNewestSnapshot(dir, owner, pool.base), entries, last };
  const commitIndex = asLogIndex(Math.min(rebuilt.commitIndex, last.index));
  const facts: DiskFacts = {
    ...disk,
    ...describeLog({ ...log, dir, offset: pool.base, commitIndex }),
    configuration: configurationOf(newest.snapshot, entries) ?? disk.configuration,
    disk: 'damaged',
    // No entry has been applied to the snapshot yet.
    keys: log.snapshot?.machine.size ?? 0,
    hasUnappliedWrites: hasCommand(entries),
  };

  return { facts, log };
}

function hasCommand(entries: ReplayableLog['entries']): boolean {
  for (const { kind } of entries) if (kind === 'command') return true;
  return false;
}
