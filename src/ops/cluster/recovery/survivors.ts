/**
 * Chooses the surviving disk with the most complete data, and determines what may be lost with the other disks.
 * Reasons: docs/decisions/0013-recovery.md.
 */
import type { LogIndex, Term, WallClockTime } from '../../../base/brand.ts';
import { ClusterError, errorMessageOf } from '../../../base/cluster-error.ts';
import { majority } from '../../../base/majority.ts';
import { KvMachine } from '../../../store/kv/machine.ts';
import { areInConflict, cutAfter, type Lineage, merge } from '../../../store/net/peers/lineage.ts';
import { readLineage, readVerdict } from '../../../store/node/data/disk-files.ts';
import { realFiles } from '../../../store/node/data/file-reader.ts';
import type { LogEntry, LogEntryId } from '../../../store/raft/stored-state.ts';
import type { DataDirectoryInspection } from '../../../store/storage/inspection.ts';
import { NodeStillRunningError, readStoppedNodeData } from './stopped-node.ts';

export interface SurvivingNodeData {
  readonly id: string;
  /** `damaged`: entries or the vote are lost. `empty`: nothing was ever written. `lost`: the data cannot be read. */
  readonly state: 'whole' | 'damaged' | 'empty' | 'lost';
  readonly last: LogEntryId | null;
  readonly term: number;
  readonly problem: string | null;
}

export interface ClusterRecoveryPlan {
  readonly nodes: readonly SurvivingNodeData[];
  readonly best: DataDirectoryInspection;
  /** The voting members of the cluster, according to the most complete log. */
  readonly voters: readonly string[];
  /** When the last entry of the most complete surviving log was created, in wall-clock milliseconds since 1970. */
  readonly lastTime: WallClockTime;
  /** True if every acknowledged write is on a surviving disk, so that the recovery loses nothing. */
  readonly losesNothing: boolean;
}

/**
 * Chooses the most complete surviving disk, from which a new cluster starts. `members` are the original members. Throws
 * a ClusterError if a node is running, if no disk survived, if two disks conflict, or if a majority survived.
 */
export async function planRecovery(dirs: ReadonlyMap<string, string>, members: readonly string[]): Promise<ClusterRecoveryPlan> {
  const nodes: SurvivingNodeData[] = [];
  const histories: NodeHistory[] = [];
  let best: DataDirectoryInspection | null = null;
  let fork: string | null = null;
  for (const [id, dir] of dirs) {
    // The surviving disks are inspected one after the other, since each inspection may need as much memory as a node.
    const { remains, found } = await inspectNode(id, dir);
    nodes.push(remains);
    if (found !== null) histories.push({ id, lineage: lineageOf(found) });
    if (found !== null && best !== null && haveForked(best, found)) fork ??= describeRivals(best.owner.nodeId, id);
    if (found !== null && remains.state !== 'empty' && (best === null || hasMore(logOf(found), logOf(best)))) best = found;
  }
  if (best === null) {
    const problems = nodes.flatMap(({ problem }) => (problem === null ? [] : [`\n  ${problem}`]));
    throw new ClusterError(`No disk has any data left. Restore a backup: raftkv-tui restore FILE${problems.join('')}`);
  }
  const conflict = describeConflict(histories) ?? fork;
  if (conflict !== null)
    throw new ClusterError(
      `Nothing was changed: ${conflict} Compare them with raftkv-tui inspect, and move the wrong data folder aside.`,
    );
  const voters = best.configuration?.voters ?? members;
  const intact = nodes.filter(({ id, state }) => state === 'whole' && voters.some((voter) => voter === id));
  if (intact.length >= majority(voters.length)) {
    const names = intact.map(({ id }) => id).join(', ');
    throw new ClusterError(`Nothing was changed: a majority is intact (${names}). The cluster needs no recovery: start it.`);
  }
  const isJoint = (best.configuration?.outgoing.length ?? 0) > 0;
  const losesNothing = !isJoint && intact.length > voters.length - majority(voters.length);
  return { nodes, best, voters, lastTime: lastTimeOf(best), losesNothing };
}

async function inspectNode(
  id: string,
  dir: string,
): Promise<{ readonly remains: SurvivingNodeData; readonly found: DataDirectoryInspection | null }> {
  try {
    const found = await readStoppedNodeData(dir);
    const term = found.hardState?.term ?? found.last.term;
    const isEmpty = found.last.index === 0 && term === 0;
    const verdict = readVerdict(realFiles, dir);
    const problem = verdict === undefined ? null : `${verdict.peer} has seen a newer state of this disk`;
    const condition = found.isWhole && verdict === undefined ? 'whole' : 'damaged';
    const state = isEmpty ? 'empty' : condition;
    return { remains: { id, state, last: found.last, term, problem }, found };
  } catch (error) {
    if (error instanceof NodeStillRunningError) throw error;
    return { remains: { id, state: 'lost', last: null, term: 0, problem: errorMessageOf(error) }, found: null };
  }
}

interface NodeHistory {
  readonly id: string;
  readonly lineage: Lineage;
}

/** If two logs conflict, each may have acknowledged writes that the other lacks, so only the operator can choose. */
export function describeConflict(nodes: readonly NodeHistory[]): string | null {
  for (const { id, lineage } of nodes) {
    const rival = nodes.find((other) => other.id !== id && areInConflict(lineage, other.lineage));
    if (rival !== undefined) return describeRivals(id, rival.id);
  }
  return null;
}

const describeRivals = (one: string, other: string): string =>
  `${one} and ${other} have committed different entries. One of them may have a folder from a rehearsal.`;

/**
 * Folders of releases before 0.6.0 have no lineage. In one history, an index and a term identify an entry (Raft §5.3). So the
 * last committed entry of one log is compared with the other log, as far as that reaches.
 */
function haveForked(one: DataDirectoryInspection, other: DataDirectoryInspection): boolean {
  return [one, other].some(({ commitIndex }) => {
    const index = Math.min(commitIndex, one.last.index, other.last.index);
    const [a, b] = [entryAt(one, index), entryAt(other, index)];
    return a !== null && b !== null && a.term === b.term && (a.time !== b.time || a.data !== b.data);
  });
}

/** A node stores its lineage only at the start of a term, so the log tells how far the last term reaches. */
function lineageOf(found: DataDirectoryInspection): Lineage {
  const { commitIndex, dir } = found;
  const stored = cutAfter(readLineage(realFiles, dir), commitIndex);
  const term = termAt(found, commitIndex);
  return term === null ? stored : merge(stored, [[term, commitIndex, commitIndex, null]]);
}

export interface ComparedLog {
  readonly last: LogEntryId;
  readonly commitIndex: LogIndex;
  readonly compactedIndex: number;
  termAt(index: LogIndex): Term | null;
}

const logOf = (found: DataDirectoryInspection): ComparedLog => ({
  last: found.last,
  commitIndex: found.commitIndex,
  compactedIndex: found.snapshot?.snapshot.last.index ?? 0,
  termAt: (index) => termAt(found, index),
});

/** Compares the entries known to be committed first, then the last entries as in an election (Raft §5.4.1). */
export function hasMore(one: ComparedLog, other: ComparedLog): boolean {
  if (!holdsCommitted(one, other)) return false;
  if (!holdsCommitted(other, one)) return true;
  const [a, b] = [one.last, other.last];
  return a.term > b.term || (a.term === b.term && a.index > b.index);
}

/** Whether the surviving log `log` contains every entry that the node of `other` knows to be committed. */
function holdsCommitted(log: ComparedLog, other: ComparedLog): boolean {
  const { commitIndex } = other;
  // The entry is contained if it is covered by the log's snapshot: everything in a snapshot is committed, and so the same on all
  // nodes.
  if (commitIndex <= log.compactedIndex) return true;
  return log.last.index >= commitIndex && log.termAt(commitIndex) === other.termAt(commitIndex);
}

function termAt(found: DataDirectoryInspection, index: LogIndex): Term | null {
  const { last, offset } = found;
  if (index === last.index) return last.term;
  if (index === offset.index) return offset.term;
  return entryAt(found, index)?.term ?? null;
}

function entryAt({ entries }: DataDirectoryInspection, index: number): LogEntry | null {
  for (const entry of entries) if (entry.index === index) return entry;
  return null;
}

function lastTimeOf({ entries, snapshot }: DataDirectoryInspection): WallClockTime {
  let time = snapshot?.snapshot.time ?? (0 as WallClockTime);
  for (const entry of entries) time = entry.time;
  return time;
}

/** Returns the state after applying all entries of a log, including entries that may not be committed. */
export function replayWholeLog({ entries, snapshot }: DataDirectoryInspection): KvMachine {
  const machine = snapshot?.machine ?? new KvMachine();
  const from = snapshot?.snapshot.last.index ?? 0;
  for (const { index, kind, data, time } of entries)
    if (index > from && kind === 'command') machine.applyEntry(index, data, time);
  return machine;
}
