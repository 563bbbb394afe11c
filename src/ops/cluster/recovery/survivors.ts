/** Reads the folders of stopped nodes for `recover`, and lets plan.ts choose among them. */

import { ClusterError } from '../../../base/cluster-error.ts';
import { formatLine, type TypedFlags } from '../../../base/text/advised-line.ts';
import { joinWithConjunction } from '../../../base/text/wording.ts';
import { type FolderReading, type ReplayableLog, readFolder, type SurvivingNodeData } from './folder-facts.ts';
import { improveByJoins } from './join/joined-plan.ts';
import { describeUnusedRecords, type UnusedRecords } from './join/unused-records.ts';
import { markMutualRefusals } from './mutual-refusals.ts';
import { type DiskFacts, hasIntactQuorum, idsOf, Obstacle, planRecovery, type RecoveryPlan } from './plan.ts';
import { readStoppedNodeData } from './stopped-node.ts';

const CONFLICT_ADVICE = 'Compare them with raftkv-tui inspect, and move the wrong data folder aside.';

export interface FolderPlan extends RecoveryPlan, UnusedRecords {
  readonly best: DiskFacts;
  readonly nodes: readonly SurvivingNodeData[];
  /** The data of `best`. */
  readonly source: ReplayableLog;
  /** Whether `source` has entries from after the damage. */
  readonly isJoined: boolean;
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
  const readings: FolderReading[] = [];
  // Only one folder is in memory at a time, since each may need as much as a node.
  for (const [id, dir] of dirs) readings.push(await readFolder(id, dir, members));
  const judged = markMutualRefusals(readings);
  const nodes = judged.map(({ remains }) => remains);
  const folders = judged.flatMap(({ folder }) => folder ?? []);
  const { plan, joinedLog, ...unused } = await improveByJoins(planOrRefuse(folders.map(({ facts }) => facts)), folders);
  const { best } = plan;
  if (best === null) throw new ClusterError(explainMissingLog(nodes, unused, adviseWithoutData(members.length, clusterFlags)));
  const source = joinedLog ?? (await readStoppedNodeData(dirs.get(best.id) ?? ''));
  return { ...plan, ...unused, best, nodes, source, isJoined: joinedLog !== null };
}

/** `lastResort` discards the folders, so it is left out while one of them may be intact. */
function explainMissingLog(nodes: readonly SurvivingNodeData[], unused: UnusedRecords, lastResort: string): string {
  const problems = nodes.flatMap(({ problem }) => (problem === null ? [] : [`  ${problem}`]));
  const unreadable = listUnreadable(nodes);
  if (unreadable.length > 0) {
    const summary = `Nothing was changed: the data of ${joinWithConjunction(unreadable)} cannot be read, but may be intact. Do not delete them.`;
    return [summary, ...problems].join('\n');
  }
  if (nodes.every(({ state }) => state !== 'damaged'))
    return [`No disk has any data left. ${lastResort}`, ...problems].join('\n');
  const summary = 'Nothing was changed: no disk has a usable snapshot, or a log that can be used from its first entry on.';
  return [summary, ...describeUnusedRecords(unused), lastResort, ...problems].join('\n');
}

export const listUnreadable = (nodes: readonly SurvivingNodeData[]): readonly string[] =>
  nodes.flatMap(({ id, unreadable }) => (unreadable === true ? id : []));

function adviseWithoutData(nodeCount: number, clusterFlags: TypedFlags | undefined): string {
  if (clusterFlags === undefined) return `Restore a backup: ${formatLine('argv', 'restore FILE')}`;
  return [
    `Restore a backup: ${formatLine('argv', 'restore FILE', [String(nodeCount)], { ...clusterFlags, replace: true })}`,
    `Without a backup, delete the cluster before you start a new one: ${formatLine('argv', 'rm', [], clusterFlags)}`,
    "rm deletes the nodes' folders with any damaged files in data/wal and data/quarantine, so copy those first if you want to examine them.",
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
