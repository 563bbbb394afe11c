/** Creates a new local cluster from the state in a backup. */

import { basename, join } from 'node:path';
import { ClusterError, errorMessageOf, systemErrorCodeOf } from '../../base/cluster-error.ts';
import { fsyncDir, rename } from '../../base/file-system.ts';
import { FIRST_START_FILE } from '../../protocol/process/file-names.ts';
import type { RestoredClusterInitialData } from '../../store/node/recovery/seed.ts';
import { writeInitialNodeData } from '../../store/offline/seed-data.ts';
import { isOutOfRoom, StorageError } from '../../store/storage/storage-error.ts';
import {
  clusterFilePaths,
  fsyncClusterDir,
  listNodeFolders,
  writeNodeConfigs,
} from '../local/folder/directory.ts';
import type { ClusterConfig } from '../local/folder/file-schemas.ts';
import { cliCommandForCluster } from '../local/folder/home.ts';
import { nameSavedHome } from '../local/folder/saved-files.ts';
import {
  createClusterFolder,
  removeCluster,
  type StartClusterOptions,
} from '../local/launch/lifecycle.ts';
import {
  type ClusterSelector,
  resolveClusterDir,
  resolveClustersHome,
} from '../local/processes/find-cluster.ts';
import { createPrivateFile, ensureClustersHome } from '../system/private-files.ts';
import { reserveDraftFolder } from '../system/temporary.ts';

export interface RestoreClusterOptions
  extends ClusterSelector,
    Pick<
      StartClusterOptions,
      'heartbeatMs' | 'electionMs' | 'quotaBytes' | 'leaseReads' | 'etcdApi'
    > {
  readonly count: number;
  /**
   * What to do if a cluster has that name already. It is moved or deleted only once the new one is
   * complete.
   */
  readonly ifExists: 'refuse' | 'keep' | 'delete';
  /**
   * Called before the new cluster takes the place of the old one. The result is disposed of
   * afterwards. A process that ends between the two leaves neither cluster under that name.
   */
  readonly onReplace?: () => Disposable;
}

/** `home` is the folder that contains the kept cluster. */
export type FormerCluster =
  { readonly fate: 'kept'; readonly home: string } | { readonly fate: 'deleted' };

export interface RestoredCluster {
  readonly dir: string;
  readonly file: ClusterConfig;
  /** Null if no cluster had that name. */
  readonly former: FormerCluster | null;
}

export async function assertClusterNameFree(which: ClusterSelector): Promise<void> {
  const dir = resolveClusterDir(which);
  if ((await listNodeFolders(dir)) === null) return;
  throw new ClusterError(
    `There is already a cluster in ${dir}. Restore into another with --cluster NAME, or load the keys into this one with import. ` +
      'To replace it with a restored raftkv cluster, add --replace, which keeps the old data, or --yes, which deletes them.',
  );
}

/** Does not start the cluster. The folder appears under its final name only when it is complete. */
export async function createClusterFromBackup(
  options: RestoreClusterOptions,
  seed: RestoredClusterInitialData,
): Promise<RestoredCluster> {
  const { ifExists, onReplace, ...which } = options;
  const home = resolveClustersHome(which);
  const dir = resolveClusterDir(which);
  if (ifExists === 'refuse') await assertClusterNameFree(which);

  const fail = (error: unknown): never => {
    throw toRestoreError(error, home);
  };
  await ensureClustersHome(home);
  using draftHome = await Promise.try(reserveDraftFolder, dir).catch(fail);
  const draft = await createClusterFolder({ ...which, home: draftHome.path }).catch(fail);
  await fillDraft(draft, seed).catch(fail);
  draftHome.assertIntact();

  using _ = onReplace?.();
  const former = await makeRoom(which, ifExists);
  await rename(draft.dir, dir).catch(() => {
    throw new ClusterError(
      `${dir} was created by another program in the meantime. Check it with: ${cliCommandForCluster(dir, 'status')}`,
    );
  });
  await fsyncDir(home);
  return { dir, file: draft.file, former };
}

async function fillDraft(
  draft: Pick<RestoredCluster, 'dir' | 'file'>,
  seed: RestoredClusterInitialData,
): Promise<void> {
  const ids = draft.file.nodes.map(({ id }) => id);
  for (const id of ids) {
    await writeInitialNodeData(
      { id, dataDir: clusterFilePaths.data(draft.dir, id) },
      draft.file.clusterId,
      ids,
      seed,
    );
    // These folders are used in place, so no disk came before them.
    await createPrivateFile(
      join(clusterFilePaths.data(draft.dir, id), FIRST_START_FILE),
      'new cluster\n',
    );
  }
  await writeNodeConfigs(draft.dir, draft.file, ids);
  await fsyncClusterDir(draft.dir, ids);
}

/** The paths in the error of a disk are gone with the draft, and its advice is for a node. */
function toRestoreError(error: unknown, home: string): unknown {
  const isOfStorage = error instanceof StorageError;
  if (!isOfStorage && systemErrorCodeOf(error) === null) return error;

  // Node's messages have the form "ENOSPC: no space left on device, open 'PATH'".
  const [problem] = (isOfStorage ? error.detail : errorMessageOf(error)).split(', ');
  const isFull = isOfStorage ? error.kind === 'full' : isOutOfRoom(error);
  return new ClusterError(
    `Nothing was restored: cannot write in ${home} (${problem}). ${isFull ? 'Free some space' : 'Check the disk'}, then repeat the command.`,
    { cause: error },
  );
}

async function makeRoom(
  which: ClusterSelector,
  ifExists: RestoreClusterOptions['ifExists'],
): Promise<FormerCluster | null> {
  const dir = resolveClusterDir(which);
  if (ifExists === 'refuse' || (await listNodeFolders(dir)) === null) return null;
  if (ifExists === 'delete') {
    await removeCluster(which);
    return { fate: 'deleted' };
  }
  const home = nameSavedHome(dir);
  await removeCluster(which, () => moveIntoHome(dir, home));
  await fsyncDir(home);
  return { fate: 'kept', home };
}

async function moveIntoHome(dir: string, home: string): Promise<void> {
  try {
    await ensureClustersHome(home);
    await rename(dir, join(home, basename(dir)));
  } catch (cause) {
    throw new ClusterError(
      `Nothing was changed: ${dir} could not be moved to ${home} (${errorMessageOf(cause)}). Fix that, or restore into another cluster with --cluster NAME.`,
      { cause },
    );
  }
}
