/** Describes the data folder of one stopped node for `recover`, and replays its log. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { asLogIndex, asNodeId, type LogIndex } from '../../../base/brand.ts';
import { errorMessageOf } from '../../../base/cluster-error.ts';
import type { LogEntryId, SnapshotMetadata } from '../../../protocol/raft/log-entry.ts';
import { KvMachine } from '../../kv/machine.ts';
import { type CommittedLog, cutAfter, extend } from '../../net/peers/lineage.ts';
import { readLineage, readOwnDisk } from '../../node/data/disk-files.ts';
import { readDivergenceFile } from '../../node/data/divergence-file.ts';
import { realFiles } from '../../node/data/file-reader.ts';
import type { StorageOwner } from '../../storage/wal/segment.ts';
import { mayHoldData } from '../data-files.ts';
import type { DataDirectoryInspection } from '../inspection.ts';
import { NodeStillRunningError, readStoppedNodeData } from '../stopped-node.ts';
import type { DiskFacts } from './plan.ts';

/** A replay lets the process handle signals and keys this often. */
const REPLAY_TURN_MS = 50;

export interface SurvivingNodeData {
  readonly id: string;
  /**
   * `damaged`: entries or the vote are lost, or `problem` says more. `empty`: it has no log.
   * `lost`: the data cannot be read.
   */
  readonly state: 'whole' | 'damaged' | 'empty' | 'lost';
  readonly last: LogEntryId | null;
  readonly term: number;
  readonly problem: string | null;
  /** Present if a `lost` folder still has files of a log or a snapshot, which may be intact. */
  readonly unreadable?: true;
}

export interface ReadableFolder {
  readonly dir: string;
  readonly owner: StorageOwner;
  readonly facts: DiskFacts;
  readonly snapshot: SnapshotMetadata | null;
  readonly repairFrom: number | null;
  /** Null unless its node has halted, is out of date or has diverged. */
  readonly problem: string | null;
  /**
   * Whether damage has cut the log short. The later records may still be in its files or in
   * quarantine.
   */
  readonly hasLostEntries: boolean;
}

export interface FolderReading {
  readonly remains: SurvivingNodeData;
  readonly folder: ReadableFolder | null;
}

export type ReplayableLog = Pick<DataDirectoryInspection, 'snapshot' | 'entries' | 'last'>;

/**
 * Keeps neither the log nor the keys in memory. Rejects only if the node is running, or if `signal`
 * is aborted.
 */
export async function readFolder(
  id: string,
  dir: string,
  members: readonly string[],
  signal?: AbortSignal,
): Promise<FolderReading> {
  try {
    const found = await readStoppedNodeData(dir, '', signal);
    return describeFolder(id, found, await replayLog(found, found.commitIndex, signal), members);
  } catch (error) {
    signal?.throwIfAborted();
    if (error instanceof NodeStillRunningError) throw error;
    const remains: SurvivingNodeData = {
      id,
      state: 'lost',
      last: null,
      term: 0,
      problem: errorMessageOf(error),
    };
    return { remains: mayHoldData(dir) ? { ...remains, unreadable: true } : remains, folder: null };
  }
}

function describeFolder(
  id: string,
  found: DataDirectoryInspection,
  { leases, size }: KvMachine,
  members: readonly string[],
): FolderReading {
  const { dir, hardState, last, owner } = found;
  const { disk: files, life, problem } = readCondition(found);
  const repairFrom = hardState?.repairFrom ?? null;

  // A log under repair has intact files, but lacks entries that its node has acknowledged.
  const canVote = found.start === 'starts' && repairFrom === null;
  const disk = files === 'whole' && !canVote ? 'damaged' : files;
  const facts: DiskFacts = {
    id: asNodeId(id),
    configuredId: owner.clusterId,
    life,
    disk,
    leader: null,
    configuration: found.configuration ?? {
      voters: members.map(asNodeId),
      outgoing: [],
      learners: [],
    },
    keys: size,
    leases: leases.size,
    ...describeLog(found),
  };

  const hasLostEntries =
    (!found.isWhole && found.segments.length > 0) ||
    (repairFrom !== null && existsSync(join(dir, 'quarantine')));

  const state = disk === 'diverged' || hasLostEntries ? 'damaged' : disk;
  const snapshot = found.snapshot?.snapshot ?? null;
  return {
    remains: { id, state, last, term: Math.max(hardState?.term ?? 0, last.term), problem },
    folder: { dir, owner, facts, snapshot, repairFrom, problem, hasLostEntries },
  };
}

/** Judges the files of a folder, and what its node has noted about them. */
export function readCondition({
  dir,
  isWhole,
  last,
}: DataDirectoryInspection): Pick<DiskFacts, 'disk' | 'life'> & Pick<SurvivingNodeData, 'problem'> {
  const { halt, life, outdated } = readOwnDisk(realFiles, dir) ?? {};
  if (readDivergenceFile(realFiles, dir) !== null) {
    return { disk: 'diverged', life, problem: "its data have diverged from the majority's" };
  }
  const isHalted = halt !== undefined && halt.recovery !== 'left-cluster';
  const halted = isHalted ? `halted (${halt.recovery ?? halt.cause})` : null;
  const problem =
    outdated === undefined ? halted : `${outdated.peer} has seen a newer state of this disk`;
  if (last.index === 0) return { disk: 'empty', life, problem };
  return { disk: isWhole && problem === null ? 'whole' : 'damaged', life, problem };
}

export function describeLog(
  found: ReplayableLog & Pick<DataDirectoryInspection, 'dir' | 'offset' | 'commitIndex'>,
): Omit<
  DiskFacts,
  'id' | 'configuredId' | 'disk' | 'leader' | 'configuration' | 'keys' | 'leases'
> {
  const { commitIndex, dir, entries, last, offset, snapshot } = found;
  const terms = offset.index === 0 ? [] : [offset];
  const checksums: number[] = [];
  let lastTime = snapshot?.snapshot.time ?? null;
  let hasUnappliedWrites = false;
  for (const { data, index, kind, term, time } of entries) {
    if (term !== terms.at(-1)?.term) terms.push({ index, term });
    checksums.push(crc32(data, crc32(String(time))));
    lastTime = time;
    hasUnappliedWrites ||= kind === 'command' && index > commitIndex;
  }

  // A node stores its lineage only at the start of a term, so the log tells how far the last term
  // reaches.
  const stored = cutAfter(readLineage(realFiles, dir), commitIndex);
  const committed: CommittedLog = {
    compactedIndex: offset.index,
    commitIndex: asLogIndex(Math.min(commitIndex, last.index)),
    termAt: (index) => terms.findLast((first) => first.index <= index)?.term ?? null,
    entries: () => [],
  };

  return {
    last,
    lastTime,
    commitIndex,
    terms,
    lineage: extend(stored, committed),
    checksumAt: lookUpFrom(offset.index + 1, checksums),
    hasUnappliedWrites,
  };
}

const lookUpFrom =
  (firstIndex: number, values: readonly number[]) =>
  (index: number): number | undefined =>
    values[index - firstIndex];

/**
 * Applies the log to the snapshot's state, which is changed. By default that includes entries that
 * may not be committed.
 */
export async function replayLog(
  found: ReplayableLog,
  through: LogIndex = found.last.index,
  signal?: AbortSignal,
): Promise<KvMachine> {
  const { entries, snapshot } = found;
  const machine = snapshot?.machine ?? new KvMachine();
  const from = snapshot?.snapshot.last.index ?? 0;
  let turnEndsAt = performance.now() + REPLAY_TURN_MS;
  for (const { index, kind, data, time } of entries) {
    if (index <= from || index > through || kind !== 'command') continue;
    machine.applyEntry(index, data, time);
    if (performance.now() < turnEndsAt) continue;

    await new Promise((resolve) => setImmediate(resolve));
    signal?.throwIfAborted();
    turnEndsAt = performance.now() + REPLAY_TURN_MS;
  }

  return machine;
}
