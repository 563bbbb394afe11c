/**
 * Says how to continue after nodes with lost or damaged data have stopped. It never chooses among
 * the copies, as `recover` does.
 */
import { existsSync } from 'node:fs';
import { errorMessageOf } from '../../../base/cluster-error.ts';
import type { SavedCopy } from '../driver.ts';
import { withClusterFolderLock } from '../files/control-lock.ts';
import { mayHoldData, mayHoldLog } from '../files/data-files.ts';
import { clusterFilePaths, readClusterConfig } from '../files/directory.ts';
import type { ClusterConfig } from '../files/file-schemas.ts';
import { isClusterDown } from '../files/find-cluster.ts';
import { cliCommandForCluster, findUnusedClusterDir } from '../files/home.ts';
import { judgeMajority } from '../recovery/survivors.ts';
import { adviseRecovery, listRestoreSteps } from './saved-files.ts';
import { readSavedMemory, type SavedMemory, writeSavedMemory } from './saved-memory.ts';

export interface SavedNodes {
  readonly saved: readonly SavedCopy[];
  /** Those of them that have every acknowledged write that their nodes had applied. */
  readonly memory: readonly SavedMemory[];
  /** They matter only if the disks cannot continue. */
  readonly warnings: readonly string[];
}

/**
 * If the whole cluster is down, it also leaves the saved memory for `recover`. The lock keeps a
 * start from coming between.
 */
export async function prepareNextSteps(
  dir: string,
  config: ClusterConfig,
  nodes: SavedNodes,
): Promise<readonly string[]> {
  const { saved, warnings } = nodes;
  const asBackup =
    saved.length === 0 ? [] : [...warnings, ...adviseSecondCluster(dir, config, saved)];
  try {
    return await withClusterFolderLock(dir, async () =>
      (await isClusterDown(dir, config)) ? handOver(dir, config, nodes) : asBackup,
    );
  } catch (error) {
    return saved.length === 0
      ? []
      : [`warning: recover cannot use the saved memory: ${errorMessageOf(error)}`, ...asBackup];
  }
}

async function handOver(
  dir: string,
  config: ClusterConfig,
  { memory, saved, warnings }: SavedNodes,
): Promise<readonly string[]> {
  if ((await judgeMajority(listDataDirs(dir, config), memory)) === 'intact') {
    return saved.length === 0 ? [] : adviseStart(dir);
  }

  // An empty list is only a hint for `doctor`, so a full disk must not cost the advice.
  await writeSavedMemory(dir, config, memory).catch((error: unknown) => {
    if (memory.length > 0) throw error;
  });
  return [...warnings, ...adviseRecovery(dir)];
}

const listDataDirs = (dir: string, { nodes }: ClusterConfig): ReadonlyMap<string, string> =>
  new Map(nodes.map(({ id }) => [id, clusterFilePaths.data(dir, id)]));

/**
 * For `doctor`, while no node runs. Reading the logs takes as long as a start. So after an orderly
 * stop, it does that only if one is missing, or if a command has advised a recovery since the last
 * launch.
 */
export async function needsRecovery(dir: string, isStopped: boolean): Promise<boolean> {
  const config = await readClusterConfig(dir);
  if (config === null || config.engine !== undefined) return false;
  if ((await readSavedMemory(dir, config)).length > 0) return true;

  const dataDirs = listDataDirs(dir, config);
  const withData = [...dataDirs.values()].filter(mayHoldData);
  // Nodes without any data start an empty store, unless their own folders are gone too.
  if (withData.length === 0) {
    return config.nodes.every(({ id }) => !existsSync(clusterFilePaths.node(dir, id)));
  }
  const wasAdvised = existsSync(clusterFilePaths.savedMemory(dir));
  if (isStopped && !wasAdvised && [...dataDirs.values()].every(mayHoldLog)) return false;

  return (await judgeMajority(dataDirs, [])) === 'lost';
}

const adviseStart = (dir: string): readonly string[] => [
  'The cluster needs no recovery, since its disks have all that a start needs. To continue, run:',
  `  ${cliCommandForCluster(dir, 'start --detach')}`,
];

/** A node that runs may write, after which saved memory is only a backup. */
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
    'The running nodes do not have that memory. If they lack keys, open it as a second cluster:',
    ...steps.map((step) => `  ${step}`),
  ];
}
