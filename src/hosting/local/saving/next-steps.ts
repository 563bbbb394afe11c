/**
 * Says how to continue after nodes with lost or damaged data have stopped. It never chooses among
 * the copies, as `recover` does.
 */
import { existsSync } from 'node:fs';
import { errorMessageOf } from '../../../base/cluster-error.ts';
import type { SavedCopy } from '../../../cluster/driver.ts';
import { isBlank } from '../../../store/offline/data-files.ts';
import type { SavedMemory } from '../../../store/offline/recovery/memory-schema.ts';
import {
  adviseWithoutData,
  type FolderReadOptions,
  judgeMajority,
} from '../../../store/offline/recovery/survivors.ts';
import { withClusterFolderLock } from '../folder/control-lock.ts';
import { clusterFilePaths, readClusterConfig } from '../folder/directory.ts';
import type { ClusterConfig } from '../folder/file-schemas.ts';
import {
  cliCommandForCluster,
  clusterFlagsOfFolder,
  findUnusedClusterDir,
} from '../folder/home.ts';
import { endMemoryList } from '../folder/memory-list.ts';
import { adviseRecovery, listRestoreSteps, listSavedFiles } from '../folder/saved-files.ts';
import {
  hasStartedSince,
  markRunSince,
  readSavedMemory,
  writeSavedMemory,
} from '../folder/saved-memory.ts';
import { isClusterDown } from '../processes/find-cluster.ts';

export interface SavedNodes {
  readonly saved: readonly SavedCopy[];
  /** Those of them that have every acknowledged write that their nodes had applied. */
  readonly memory: readonly SavedMemory[];
  /** The last start of each disk when the nodes were saved. */
  readonly lastRuns: readonly string[];
  /** Whether a start repairs all their damage. */
  readonly isHarmless: boolean;
}

/**
 * Also leaves the saved memory for `recover`, unless the whole cluster is down and needs only a
 * start. The lock keeps a start from coming between.
 */
export async function prepareNextSteps(
  dir: string,
  config: ClusterConfig,
  nodes: SavedNodes,
  signal?: AbortSignal,
): Promise<readonly string[]> {
  const { isHarmless, saved } = nodes;
  const asBackup = saved.length === 0 || isHarmless ? [] : adviseSecondCluster(dir, config, saved);
  try {
    return await withClusterFolderLock(dir, async () => {
      if (await isClusterDown(dir, config)) return handOver(dir, config, nodes, signal);

      await addWhileRunning(dir, config, nodes.memory);
      return asBackup.length === 0 ? [] : [adviseDoctor(dir), ...asBackup];
    });
  } catch (error) {
    return saved.length === 0
      ? []
      : [`warning: recover cannot use the saved memory: ${errorMessageOf(error)}`, ...asBackup];
  }
}

async function addWhileRunning(
  dir: string,
  config: ClusterConfig,
  added: readonly SavedMemory[],
): Promise<void> {
  if (added.length === 0) return;

  const memory = [...(await readSavedMemory(dir, config)), ...added];
  await writeSavedMemory(dir, config, memory.map(markRunSince));
}

async function handOver(
  dir: string,
  config: ClusterConfig,
  { lastRuns, memory: latest, saved }: SavedNodes,
  signal: AbortSignal | undefined,
): Promise<readonly string[]> {
  // A restarted node may have ended again.
  const added = hasStartedSince(dir, config, lastRuns) ? latest.map(markRunSince) : latest;
  const memory = [...(await readSavedMemory(dir, config)), ...added];
  const verdict = await judgeMajority(listDataDirs(dir, config), memory, { signal }).catch(
    (error: unknown) => {
      if (signal?.aborted !== true) throw error;
      return 'interrupted' as const;
    },
  );
  if (verdict === 'intact') {
    await endMemoryList(dir);
    return saved.length === 0 ? [] : adviseStart(dir);
  }

  // Unless the list gains a copy, a full disk must not cost the advice.
  await writeSavedMemory(dir, config, memory).catch((error: unknown) => {
    if (added.length > 0) throw error;
  });
  if (verdict === 'interrupted') return [adviseCheck(dir)];
  return verdict === 'empty' ? adviseRestore(dir, config) : adviseRecovery(dir);
}

const listDataDirs = (dir: string, { nodes }: ClusterConfig): ReadonlyMap<string, string> =>
  new Map(nodes.map(({ id }) => [id, clusterFilePaths.data(dir, id)]));

export type NextStep = 'start' | 'recover' | 'restore';

/** Call it while no node runs. */
export async function findNextStep(dir: string, options?: FolderReadOptions): Promise<NextStep> {
  const config = await readClusterConfig(dir);
  if (config === null || config.engine !== undefined) return 'start';

  const memory = await readSavedMemory(dir, config);
  const dataDirs = listDataDirs(dir, config);
  // Nodes without any data start an empty store, unless their own folders are gone too.
  if (memory.length === 0 && [...dataDirs.values()].every(isBlank)) {
    const hasFolder = config.nodes.some(({ id }) => existsSync(clusterFilePaths.node(dir, id)));
    return hasFolder ? 'start' : 'restore';
  }

  const verdict = await judgeMajority(dataDirs, memory, options);
  if (verdict === 'empty') return 'restore';
  return verdict === 'lost' || (verdict === 'unreadable' && memory.length > 0)
    ? 'recover'
    : 'start';
}

/** Whether a start could serve less than a stop has saved. Call it while no node runs. */
export async function needsSavedMemory(
  dir: string,
  config: ClusterConfig,
  options?: FolderReadOptions,
): Promise<boolean> {
  if ((await readSavedMemory(dir, config)).length === 0) return false;
  return (await findNextStep(dir, options)) === 'recover';
}

export function adviseRestore(dir: string, { createdAt, nodes }: ClusterConfig): readonly string[] {
  const local = {
    clusterFlags: clusterFlagsOfFolder(dir),
    savedFiles: listSavedFiles(dir, createdAt),
  };
  return `No disk has any data left. ${adviseWithoutData(nodes.length, local)}`.split('\n');
}

const adviseDoctor = (dir: string): string =>
  `If the cluster does not serve again, run: ${cliCommandForCluster(dir, 'doctor')}`;

const adviseCheck = (dir: string): string =>
  `The check of the disks was interrupted. Before you start the cluster, run: ${cliCommandForCluster(dir, 'doctor')}`;

const adviseStart = (dir: string): readonly string[] => [
  'The cluster needs no recovery, since its disks have all that a start needs. To continue, run:',
  `  ${cliCommandForCluster(dir, 'start --detach')}`,
];

/** Once a running node has written, `recover` does not use the saved memory. */
function adviseSecondCluster(
  dir: string,
  config: ClusterConfig,
  saved: readonly SavedCopy[],
): readonly string[] {
  const [newest] = saved.toSorted((a, b) => b.revision - a.revision);
  if (newest === undefined) return [];

  const steps = listRestoreSteps(newest.file, config, findUnusedClusterDir(dir), {
    replace: false,
  });
  return [
    'A node does not keep its memory when it restarts. If the cluster serves but lacks keys, open that memory as a second cluster:',
    ...steps.map((step) => `  ${step}`),
  ];
}
