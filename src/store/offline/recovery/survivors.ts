/**
 * Reads the folders of stopped nodes for `recover`, and lets plan.ts choose among them and the
 * memory that a stop has saved.
 */

import { ClusterError } from '../../../base/cluster-error.ts';
import { formatLine, type TypedFlags } from '../../../base/text/advised-line.ts';
import { joinWithConjunction } from '../../../base/text/wording.ts';
import type { KvMachine } from '../../kv/machine.ts';
import { mayHoldQuarantine } from '../data-files.ts';
import { readStoppedNodeData } from '../stopped-node.ts';
import {
  type FolderReading,
  type ReplayableLog,
  readFolder,
  replayLog,
  type SurvivingNodeData,
} from './folder-facts.ts';
import { improveByJoins } from './join/joined-plan.ts';
import {
  describeUnusedRecords,
  type SkipReason,
  type UnusedRecords,
} from './join/unused-records.ts';
import { type ChosenMemory, chooseMemory, findStaleCopies, markOlderCopy } from './memory.ts';
import type { SavedMemory } from './memory-schema.ts';
import { markMutualRefusals } from './mutual-refusals.ts';
import {
  type DiskFacts,
  hasIntactQuorum,
  idsOf,
  Obstacle,
  planRecovery,
  type RecoveryPlan,
} from './plan.ts';

const CONFLICT_ADVICE =
  'Compare them with raftkv-tui inspect, and move the wrong data folder aside.';

interface Choice extends RecoveryPlan, UnusedRecords {
  readonly best: DiskFacts;
  readonly nodes: readonly SurvivingNodeData[];
  /** Whether the chosen log has entries from after the damage. */
  readonly isJoined: boolean;
}

export interface DiskPlan extends Choice {
  /** The data of `best`. */
  readonly source: ReplayableLog;
}

export interface MemoryPlan extends Choice {
  readonly memory: ChosenMemory;
}

export type FolderPlan = DiskPlan | MemoryPlan;

/** What only a local cluster has. */
export interface LocalSources {
  /** They select the cluster in an advised line. */
  readonly clusterFlags: TypedFlags;
  /** All backups that stops have saved. */
  readonly savedFiles: readonly string[];
  /** Those of them that were saved since the last start that succeeded. */
  readonly memory: readonly SavedMemory[];
}

/**
 * The state from which the new cluster starts. Call it once, since it changes the plan's snapshot.
 */
export const buildState = async (plan: FolderPlan): Promise<KvMachine> =>
  'memory' in plan ? plan.memory.machine : replayLog(plan.source);

/**
 * `members` are the original members. Throws a ClusterError if a node is running, if no data
 * survived, if two disks conflict, or if a majority survived.
 */
export function planFromFolders(
  dirs: ReadonlyMap<string, string>,
  members: readonly string[],
): Promise<DiskPlan>;
export function planFromFolders(
  dirs: ReadonlyMap<string, string>,
  members: readonly string[],
  local?: LocalSources,
): Promise<FolderPlan>;
export async function planFromFolders(
  dirs: ReadonlyMap<string, string>,
  members: readonly string[],
  local?: LocalSources,
): Promise<FolderPlan> {
  const { current, readings, stale } = await readSources(dirs, members, local?.memory ?? []);
  const nodes = readings.map(({ remains }) => remains);
  const { plan, ...ofLogs } = await planUnlessIntact(readings, local?.savedFiles ?? []);

  const { chosen, reasons: ofCurrent } = await chooseMemory(plan?.best ?? null, current);
  const reasons = [
    ...stale.map(({ file }): SkipReason => ({ kind: 'stale-memory', path: file })),
    ...ofCurrent,
  ];
  if (chosen !== null) {
    return {
      best: chosen.facts,
      memory: chosen,
      intact: [],
      longer: [],
      nodes,
      isJoined: false,
      leftBehind: 0,
      reasons,
    };
  }

  const unused = { leftBehind: ofLogs.leftBehind, reasons: [...ofLogs.reasons, ...reasons] };
  if (plan === null) {
    throw new ClusterError(
      explainMissingLog(nodes, unused, adviseWithoutData(members.length, local)),
    );
  }
  return { ...plan, ...unused };
}

export interface FolderReadOptions {
  /** Gets each node before its files are read, which takes as long as a start. */
  readonly onRead?: ((id: string) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Judges a stopped cluster as `recover` would. With an `intact` majority, it only needs a start. An
 * `unreadable` folder may be intact, and so may not need a recovery either. If all is `empty`,
 * a recovery has nothing to use.
 */
export async function judgeMajority(
  dirs: ReadonlyMap<string, string>,
  memory: readonly SavedMemory[],
  options: FolderReadOptions = {},
): Promise<'intact' | 'unreadable' | 'lost' | 'empty'> {
  const { readings } = await readSources(dirs, [...dirs.keys()], memory, options);
  try {
    if (hasIntactQuorum(planUpToDamage(readings))) return 'intact';
  } catch (error) {
    if (!(error instanceof Obstacle)) throw error;
  }
  if (readings.some(({ remains }) => remains.unreadable)) return 'unreadable';

  return memory.length > 0 || readings.some(mayHoldEntries) ? 'lost' : 'empty';
}

/** A start marks a lost log for repair, and moves whatever is left of it into quarantine. */
function mayHoldEntries({ folder }: FolderReading): boolean {
  if (folder === null) return false;

  const { dir, facts, hasLostEntries, repairFrom } = folder;
  return facts.last.index > 0 || mayHoldQuarantine(dir) || (hasLostEntries && repairFrom === null);
}

/** `plan` is null if no disk has a usable log. */
interface LogChoice extends UnusedRecords {
  readonly plan: DiskPlan | null;
}

/** Chooses among the disks and their joined logs. Throws an Obstacle if two disks conflict. */
export async function planFromReadings(readings: readonly FolderReading[]): Promise<LogChoice> {
  const folders = readings.flatMap(({ folder }) => folder ?? []);
  const { plan, joinedLog, ...unused } = await improveByJoins(planUpToDamage(readings), folders);
  const { best } = plan;
  if (best === null) return { ...unused, plan: null };

  const source =
    joinedLog ??
    (await readStoppedNodeData(folders.find(({ facts }) => facts.id === best.id)?.dir ?? ''));
  const nodes = readings.map(({ remains }) => remains);
  return {
    ...unused,
    plan: { ...plan, ...unused, best, nodes, source, isJoined: joinedLog !== null },
  };
}

interface Sources {
  readonly readings: readonly FolderReading[];
  readonly current: readonly SavedMemory[];
  readonly stale: readonly SavedMemory[];
}

async function readSources(
  dirs: ReadonlyMap<string, string>,
  members: readonly string[],
  memory: readonly SavedMemory[],
  { onRead, signal }: FolderReadOptions = {},
): Promise<Sources> {
  const found: FolderReading[] = [];
  // Only one folder is in memory at a time, since each may need as much as a node.
  for (const [id, dir] of dirs) {
    onRead?.(id);
    found.push(await readFolder(id, dir, members, signal));
  }

  const stale = findStaleCopies(memory, found);
  const current = memory.filter((copy) => !stale.includes(copy));
  const readings = markMutualRefusals(found).map((reading) => markOlderCopy(reading, current));
  return { readings, current, stale };
}

function planUpToDamage(readings: readonly FolderReading[]): RecoveryPlan {
  const disks = readings.flatMap(({ folder }) => folder?.facts ?? []);
  return planRecovery(disks, CONFLICT_ADVICE);
}

async function planUnlessIntact(
  readings: readonly FolderReading[],
  savedFiles: readonly string[],
): Promise<LogChoice> {
  try {
    const plan = planUpToDamage(readings);
    if (!hasIntactQuorum(plan)) return await planFromReadings(readings);

    const lines = [
      `a majority is intact (${idsOf(plan.intact).join(', ')}). The cluster needs no recovery: start it.`,
      ...savedFiles.map(
        (file) => `If it lacks keys, this backup of a node's memory may have them: ${file}`,
      ),
    ];
    throw new Obstacle(lines.join('\n'));
  } catch (error) {
    throw error instanceof Obstacle
      ? new ClusterError(`Nothing was changed: ${error.message}`)
      : error;
  }
}

/** `lastResort` discards the folders, so it is left out while one of them may be intact. */
function explainMissingLog(
  nodes: readonly SurvivingNodeData[],
  unused: UnusedRecords,
  lastResort: string,
): string {
  const problems = nodes.flatMap(({ problem }) => (problem === null ? [] : [`  ${problem}`]));
  const unreadable = listUnreadable(nodes);
  if (unreadable.length > 0) {
    const summary = `Nothing was changed: the data of ${joinWithConjunction(unreadable)} cannot be read, but may be intact. Do not delete them.`;
    return [summary, ...problems].join('\n');
  }
  if (nodes.every(({ state }) => state !== 'damaged')) {
    return [
      `No disk has any data left. ${lastResort}`,
      ...describeUnusedRecords(unused),
      ...problems,
    ].join('\n');
  }

  const summary =
    'Nothing was changed: no disk has a usable snapshot, or a log that can be used from its first entry on.';
  return [summary, ...describeUnusedRecords(unused), lastResort, ...problems].join('\n');
}

export const listUnreadable = (nodes: readonly SurvivingNodeData[]): readonly string[] =>
  nodes.flatMap(({ id, unreadable }) => (unreadable === true ? id : []));

export function adviseWithoutData(
  nodeCount: number,
  local: Omit<LocalSources, 'memory'> | undefined,
): string {
  if (local === undefined) return `Restore a backup: ${formatLine('argv', 'restore FILE')}`;

  const { clusterFlags, savedFiles } = local;
  return [
    `Restore a backup: ${formatLine('argv', 'restore FILE', [String(nodeCount)], { ...clusterFlags, replace: true })}`,
    ...savedFiles.map((file) => `This backup of a node's memory may be out of date: ${file}`),
    `Without a backup, delete the cluster before you start a new one: ${formatLine('argv', 'rm', [], clusterFlags)}`,
    "rm deletes the nodes' folders with any damaged files in data/wal and data/quarantine, so copy those first if you want to examine them.",
  ].join('\n');
}
