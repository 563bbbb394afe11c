/** Reads the folders of stopped nodes for `recover`, and lets plan.ts choose among them. */
import { crc32 } from 'node:zlib';
import { asLogIndex, asNodeId, type LogIndex } from '../../../base/brand.ts';
import { ClusterError, errorMessageOf } from '../../../base/cluster-error.ts';
import { formatLine, type TypedFlags } from '../../../base/text/advised-line.ts';
import { KvMachine } from '../../../store/kv/machine.ts';
import { type CommittedLog, cutAfter, extend } from '../../../store/net/peers/lineage.ts';
import { readLineage, readOwnDisk } from '../../../store/node/data/disk-files.ts';
import { readDivergenceFile } from '../../../store/node/data/divergence-file.ts';
import { realFiles } from '../../../store/node/data/file-reader.ts';
import type { LogEntryId } from '../../../store/raft/stored-state.ts';
import type { DataDirectoryInspection } from '../../../store/storage/inspection.ts';
import { type DiskFacts, hasIntactQuorum, idsOf, Obstacle, planRecovery, type RecoveryPlan } from './plan.ts';
import { NodeStillRunningError, readStoppedNodeData } from './stopped-node.ts';

const CONFLICT_ADVICE = 'Compare them with raftkv-tui inspect, and move the wrong data folder aside.';

export interface SurvivingNodeData {
  readonly id: string;
  /** `damaged`: entries or the vote are lost, or `problem` says more. `empty`: it has no log. `lost`: the data cannot be read. */
  readonly state: 'whole' | 'damaged' | 'empty' | 'lost';
  readonly last: LogEntryId | null;
  readonly term: number;
  readonly problem: string | null;
}

export interface FolderPlan extends RecoveryPlan {
  readonly best: DiskFacts;
  readonly nodes: readonly SurvivingNodeData[];
  /** The data of `best`. */
  readonly source: DataDirectoryInspection;
}

/**
 * `members` are the original members, and only a local cluster has `clusterFlags`. Throws a ClusterError if a node is running, if
 * no disk survived, if two disks conflict, or if a majority survived.
 */
export async function planFromFolders(
  dirs: ReadonlyMap<string, string>,
  members: readonly string[],
  clusterFlags?: TypedFlags,
): Promise<FolderPlan> {
  const nodes: SurvivingNodeData[] = [];
  const disks: DiskFacts[] = [];
  // Only one folder is in memory at a time, since each may need as much as a node.
  for (const [id, dir] of dirs) {
    const { remains, facts } = await readFolder(id, dir, members);
    nodes.push(remains);
    if (facts !== null) disks.push(facts);
  }
  const plan = planOrRefuse(disks);
  const { best } = plan;
  if (best === null) {
    const problems = nodes.flatMap(({ problem }) => (problem === null ? [] : [`\n  ${problem}`]));
    throw new ClusterError(`No disk has any data left. ${adviseWithoutData(members.length, clusterFlags)}${problems.join('')}`);
  }
  return { ...plan, best, nodes, source: await readStoppedNodeData(dirs.get(best.id) ?? '') };
}

function adviseWithoutData(nodeCount: number, clusterFlags: TypedFlags | undefined): string {
  if (clusterFlags === undefined) return `Restore a backup: ${formatLine('argv', 'restore FILE')}`;
  return [
    `Restore a backup: ${formatLine('argv', 'restore FILE', [String(nodeCount)], clusterFlags)}`,
    `Without a backup, delete the cluster before you start a new one: ${formatLine('argv', 'rm', [], clusterFlags)}`,
    "Both commands delete any damaged files in the nodes' data/quarantine, so copy those first if you want to examine them.",
  ].join('\n');
}

function planOrRefuse(disks: readonly DiskFacts[]): RecoveryPlan {
  try {
    const plan = planRecovery(disks, CONFLICT_ADVICE);
    if (!hasIntactQuorum(plan)) return plan;
    throw new Obstacle(`a majority is intact (${idsOf(plan.intact).join(', ')}). The cluster needs no recovery: start it.`);
  } catch (error) {
    throw error instanceof Obstacle ? new ClusterError(`Nothing was changed: ${error.message}`) : error;
  }
}

async function readFolder(
  id: string,
  dir: string,
  members: readonly string[],
): Promise<{ readonly remains: SurvivingNodeData; readonly facts: DiskFacts | null }> {
  try {
    const found = await readStoppedNodeData(dir);
    const { disk: files, life, problem } = readCondition(found);
    // A log under repair has intact files, but lacks entries that its node has acknowledged.
    const disk = files === 'whole' && found.hardState?.repairFrom != null ? 'damaged' : files;
    const facts: DiskFacts = {
      id: asNodeId(id),
      configuredId: found.owner.clusterId,
      life,
      disk,
      leader: null,
      configuration: found.configuration ?? { voters: members.map(asNodeId), outgoing: [], learners: [] },
      ...describeLog(found),
    };
    const term = found.hardState?.term ?? found.last.term;
    return { remains: { id, state: disk === 'diverged' ? 'damaged' : disk, last: found.last, term, problem }, facts };
  } catch (error) {
    if (error instanceof NodeStillRunningError) throw error;
    return { remains: { id, state: 'lost', last: null, term: 0, problem: errorMessageOf(error) }, facts: null };
  }
}

/** Judges the files of a folder, and what its node has noted about them. */
export function readCondition({
  dir,
  isWhole,
  last,
}: DataDirectoryInspection): Pick<DiskFacts, 'disk' | 'life'> & Pick<SurvivingNodeData, 'problem'> {
  const { halt, life, outdated } = readOwnDisk(realFiles, dir) ?? {};
  if (readDivergenceFile(realFiles, dir) !== null)
    return { disk: 'diverged', life, problem: "its data have diverged from the majority's" };
  const isHalted = halt !== undefined && halt.recovery !== 'left-cluster';
  const halted = isHalted ? `halted (${halt.recovery ?? halt.cause})` : null;
  const problem = outdated === undefined ? halted : `${outdated.peer} has seen a newer state of this disk`;
  if (last.index === 0) return { disk: 'empty', life, problem };
  return { disk: isWhole && problem === null ? 'whole' : 'damaged', life, problem };
}

function describeLog(
  found: DataDirectoryInspection,
): Omit<DiskFacts, 'id' | 'configuredId' | 'disk' | 'leader' | 'configuration'> {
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
  // A node stores its lineage only at the start of a term, so the log tells how far the last term reaches.
  const stored = cutAfter(readLineage(realFiles, dir), commitIndex);
  const committed: CommittedLog = {
    compactedIndex: offset.index,
    commitIndex: asLogIndex(Math.min(commitIndex, last.index)),
    termAt: (index) => terms.findLast((first) => first.index <= index)?.term ?? null,
    entries: () => [],
  };
  const { leases, size } = replayLog(found, commitIndex);
  return {
    last,
    lastTime,
    commitIndex,
    terms,
    lineage: extend(stored, committed),
    checksumAt: lookUpFrom(offset.index + 1, checksums),
    keys: size,
    leases: leases.size,
    hasUnappliedWrites,
  };
}

const lookUpFrom =
  (firstIndex: number, values: readonly number[]) =>
  (index: number): number | undefined =>
    values[index - firstIndex];

/** Applies the log to the snapshot's state, which is changed. By default that includes entries that may not be committed. */
export function replayLog(found: DataDirectoryInspection, through: LogIndex = found.last.index): KvMachine {
  const { entries, snapshot } = found;
  const machine = snapshot?.machine ?? new KvMachine();
  const from = snapshot?.snapshot.last.index ?? 0;
  for (const { index, kind, data, time } of entries)
    if (index > from && index <= through && kind === 'command') machine.applyEntry(index, data, time);
  return machine;
}
