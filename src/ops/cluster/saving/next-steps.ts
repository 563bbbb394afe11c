/** Says how to continue after nodes with lost or damaged data have stopped. It never chooses among the copies, as `recover` does. */
import { errorMessageOf } from '../../../base/cluster-error.ts';
import type { SavedCopy } from '../driver.ts';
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

/** If the whole cluster is down, it also leaves the saved memory for `recover`. */
export async function prepareNextSteps(dir: string, config: ClusterConfig, nodes: SavedNodes): Promise<readonly string[]> {
  const { memory, saved, warnings } = nodes;
  if (!(await isClusterDown(dir, config)))
    return saved.length === 0 ? [] : [...warnings, ...adviseSecondCluster(dir, config, saved)];

  const dataDirs = new Map(config.nodes.map(({ id }) => [id, clusterFilePaths.data(dir, id)]));
  if (await hasIntactMajority(dataDirs, memory)) {
    const advice = [
      'The cluster needs no recovery, since its disks have all that a start needs. To continue, run:',
      `  ${cliCommandForCluster(dir, 'start --detach')}`,
    ];
    return saved.length === 0 ? [] : advice;
  }

  try {
    if (memory.length > 0) await writeSavedMemory(dir, config, memory);
    return [...warnings, ...adviseRecovery(dir)];
  } catch (error) {
    const failure = `warning: recover cannot use the saved memory, because its list could not be written: ${errorMessageOf(error)}`;
    return [...warnings, failure, ...adviseSecondCluster(dir, config, saved)];
  }
}

/** A node that runs may write, after which saved memory is only a backup. */
function adviseSecondCluster(dir: string, config: ClusterConfig, saved: readonly SavedCopy[]): readonly string[] {
  const [newest] = saved.toSorted((a, b) => b.revision - a.revision);
  if (newest === undefined) return [];

  const steps = listRestoreSteps(newest.file, config, findUnusedClusterDir(dir), { replace: false });
  return ['If keys are missing, you can open the saved ones as a second cluster:', ...steps.map((step) => `  ${step}`)];
}
