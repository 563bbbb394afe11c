/** Decides which disks may fill the holes in each other's logs, and offers the result to the planner as one more disk. */
import { asLogIndex, type NodeId } from '../../../../base/brand.ts';
import { areInConflict } from '../../../../store/net/peers/lineage.ts';
import { readLineage } from '../../../../store/node/data/disk-files.ts';
import { realFiles } from '../../../../store/node/data/file-reader.ts';
import { BEFORE_FIRST_LOG_ENTRY } from '../../../../store/raft/log/log.ts';
import type { LogEntryId } from '../../../../store/raft/stored-state.ts';
import { configurationOf } from '../../../../store/storage/inspection.ts';
import { salvageEntries } from '../../../../store/storage/wal/salvage.ts';
import { describeLog, type ReadableFolder, type ReplayableLog } from '../folder-facts.ts';
import type { DiskFacts } from '../plan.ts';
import { readNewestSnapshot } from '../stopped-node.ts';
import { EntryPool } from './entry-pool.ts';
import { LogFiles, type UnusedFile } from './log-files.ts';
import {
  collectEntries,
  compareEnds,
  entriesOf,
  findFork,
  findMostCommitted,
  keepsAllOf,
  type RebuiltLog,
  rankLogs,
  rebuildLog,
} from './rebuilt-logs.ts';

/** Why some records were not used. */
export type JoinLimit =
  | UnusedFile
  | { readonly kind: 'distrusted' | 'other-history' | 'unproved-replacement'; readonly id: NodeId }
  | { readonly kind: 'contradiction' };

export interface JoinResult {
  /** Null unless it is better than the best log without a join. */
  readonly joined: { readonly facts: DiskFacts; readonly log: ReplayableLog } | null;
  readonly limits: readonly JoinLimit[];
  /** Counts the intact entries that a recovery up to `last` leaves behind. */
  countNewerThan(last: LogEntryId): number;
}

export const NO_JOIN: JoinResult = { joined: null, limits: [], countNewerThan: () => 0 };

/** `best` is the planner's choice among the logs as far as they reach before their damage. */
export async function joinDisks(folders: readonly ReadableFolder[], best: DiskFacts | null): Promise<JoinResult> {
  const { usable, limits } = selectFolders(folders, best);
  if (!usable.some(({ hasLostEntries }) => hasLostEntries)) return { ...NO_JOIN, limits };
  const newest = usable.reduce((a, b) => (baseOf(b).index > baseOf(a).index ? b : a));
  const pool = new EntryPool(baseOf(newest));
  const logs = rebuildLogs(usable, pool, limits);
  const unjoined: JoinResult = { joined: null, limits, countNewerThan: (last) => pool.countNewerThan(last) };
  if (pool.conflictAt !== null || findFork(pool.base, logs) !== null || haveConflictingLineages(usable)) {
    limits.push({ kind: 'contradiction' });
    return unjoined;
  }
  const committed = findMostCommitted(pool.base, logs);
  const ranked = rankLogs(logs, committed);
  const chosen = ranked.find((log) => best === null || keepsAllOf(log, best, committed));
  const [mostRecent] = ranked;
  if (best !== null && mostRecent !== undefined && mostRecent !== chosen && compareEnds(mostRecent.last, best.last) > 0)
    limits.push({ kind: 'unproved-replacement', id: mostRecent.disk.id });
  if (chosen === undefined || compareEnds(chosen.last, best?.last ?? pool.base) === 0) return unjoined;
  return { ...unjoined, joined: await describeAsDisk({ ...chosen, commitIndex: committed.commitIndex }, pool, newest) };
}

const baseOf = ({ snapshot }: ReadableFolder): LogEntryId => snapshot?.last ?? BEFORE_FIRST_LOG_ENTRY;

const historyOf = ({ configuredId, life }: DiskFacts): string => `${configuredId} ${life}`;

/** An index and a term identify an entry only within one life of one cluster. */
function selectFolders(
  folders: readonly ReadableFolder[],
  best: DiskFacts | null,
): { readonly usable: readonly ReadableFolder[]; readonly limits: JoinLimit[] } {
  const damaged = folders.filter(({ hasLostEntries }) => hasLostEntries);
  const deciding = best === null ? damaged.filter(({ isTrusted }) => isTrusted).map(({ facts }) => facts) : [best];
  const isOfHistory = ({ facts }: ReadableFolder): boolean => deciding.every((disk) => historyOf(disk) === historyOf(facts));
  const usable = folders.filter((folder) => folder.isTrusted && isOfHistory(folder));
  const withRecords = folders.filter(({ facts, hasLostEntries }) => hasLostEntries || facts.last.index > 0);
  const leftOut = damaged.length === 0 ? [] : withRecords.filter((folder) => !usable.includes(folder));
  return {
    usable,
    limits: leftOut.map(({ facts, isTrusted }) => ({ kind: isTrusted ? 'other-history' : 'distrusted', id: facts.id })),
  };
}

/** All disks are read before any log is rebuilt, since each may prove a link for another. */
function rebuildLogs(folders: readonly ReadableFolder[], pool: EntryPool, limits: JoinLimit[]): readonly RebuiltLog[] {
  const versions = folders.flatMap(({ dir, facts, owner, repairFrom, snapshot }) => {
    const files = new LogFiles(dir);
    const read = files.versions(repairFrom).map((segments) => collectEntries(pool, salvageEntries(segments, owner, snapshot)));
    limits.push(...files.unused);
    return read.map((ends) => ({ facts, ends }));
  });
  return versions.flatMap(({ facts, ends }) => rebuildLog(pool, facts, ends) ?? []);
}

/** The planner has compared the lineages only up to the damage. */
function haveConflictingLineages(folders: readonly ReadableFolder[]): boolean {
  const lineages = folders.map(({ dir }) => readLineage(realFiles, dir));
  return lineages.some((one) => lineages.some((other) => other !== one && areInConflict(one, other)));
}

async function describeAsDisk(rebuilt: RebuiltLog, pool: EntryPool, newest: ReadableFolder): Promise<JoinResult['joined']> {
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
    // The numbers of keys and leases are still those from before the damage.
    hasUnappliedWrites: true,
  };
  return { facts, log };
}
