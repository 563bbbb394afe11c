/**
 * Says how to continue after nodes with lost or damaged data have stopped. It never chooses among
 * the copies, as `recover` does.
 */
import { errorMessageOf } from '../../../base/cluster-error.ts';
import type { SavedCopy } from '../driver.ts';
import { withClusterFolderLock } from '../files/control-lock.ts';
import { clusterFilePaths } from '../files/directory.ts';
import type { ClusterConfig } from '../files/file-schemas.ts';
import { isClusterDown } from '../files/find-cluster.ts';
import { cliCommandForCluster, findUnusedClusterDir } from '../files/home.ts';
import { hasIntactMajority } from '../recovery/survivors.ts';
import { adviseRecovery, listRestoreSteps } from './saved-files.ts';
import { type SavedMemory, writeSavedMemory } from './saved-memory.ts';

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
  const dataDirs = new Map(config.nodes.map(({ id }) => [id, clusterFilePaths.data(dir, id)]));
  if (await hasIntactMajority(dataDirs, memory)) return saved.length === 0 ? [] : adviseStart(dir);

  if (memory.length > 0) await writeSavedMemory(dir, config, memory);
  return [...warnings, ...adviseRecovery(dir)];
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
    'If keys are missing, you can open the saved ones as a second cluster:',
    ...steps.map((step) => `  ${step}`),
  ];
}
