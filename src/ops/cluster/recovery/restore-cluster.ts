/** Creates a new local cluster from the state in a backup. */

import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { ClusterError } from '../../../base/cluster-error.ts';
import { fsyncDir, removeFolder, rename } from '../../../base/file-system.ts';
import { FIRST_START_FILE } from '../../../store/node/data/first-start-mark.ts';
import type { RestoredClusterInitialData } from '../../../store/node/recovery/seed.ts';
import { clusterFilePaths, fsyncClusterDir, listNodeFolders, writeNodeConfigs } from '../files/directory.ts';
import type { ClusterConfig } from '../files/file-schemas.ts';
import { type ClusterSelector, resolveClusterDir, resolveClustersHome } from '../files/find-cluster.ts';
import { cliCommandForCluster } from '../files/home.ts';
import { createPrivateFile } from '../files/private-files.ts';
import { createClusterFolder, removeCluster, type StartClusterOptions } from '../launch/lifecycle.ts';
import { writeInitialNodeData } from './seed-data.ts';

export interface RestoreClusterOptions
  extends ClusterSelector,
    Pick<StartClusterOptions, 'heartbeatMs' | 'electionMs' | 'quotaBytes' | 'leaseReads' | 'etcdApi'> {
  readonly count: number;
  /** True: an existing cluster with the name of the restored one is deleted, once the new one is complete. */
  readonly replaces: boolean;
}

export async function assertClusterNameFree(which: ClusterSelector): Promise<void> {
  const dir = resolveClusterDir(which);
  if ((await listNodeFolders(dir)) === null) return;
  throw new ClusterError(
    `There is already a cluster in ${dir}. Restore into another with --cluster NAME, or load the keys into this one with import. ` +
      'To delete it and create a cluster of this store in its place, add --yes.',
  );
}

/** Does not start the cluster. The folder appears under its final name only when it is complete. */
export async function createClusterFromBackup(
  options: RestoreClusterOptions,
  seed: RestoredClusterInitialData,
): Promise<{ readonly dir: string; readonly file: ClusterConfig }> {
  const { replaces, ...which } = options;
  const home = resolveClustersHome(which);
  const dir = resolveClusterDir(which);
  if (!replaces) await assertClusterNameFree(which);
  const draftHome = join(home, `.restore-${randomBytes(6).toString('hex')}`);
  try {
    const draft = await createClusterFolder({ ...which, home: draftHome });
    const ids = draft.file.nodes.map(({ id }) => id);
    for (const id of ids) {
      await writeInitialNodeData({ id, dataDir: clusterFilePaths.data(draft.dir, id) }, draft.file.clusterId, ids, seed);
      // These folders are used in place, so no disk came before them.
      await createPrivateFile(join(clusterFilePaths.data(draft.dir, id), FIRST_START_FILE), 'new cluster\n');
    }
    await writeNodeConfigs(draft.dir, draft.file, ids);
    await fsyncClusterDir(draft.dir, ids);
    if (replaces && (await listNodeFolders(dir)) !== null) await removeCluster(which);
    await rename(draft.dir, dir).catch(() => {
      throw new ClusterError(
        `${dir} was created by another program in the meantime. Check it with: ${cliCommandForCluster(dir, 'status')}`,
      );
    });
    await fsyncDir(home);
    return { dir, file: draft.file };
  } finally {
    await removeFolder(draftHome);
  }
}
