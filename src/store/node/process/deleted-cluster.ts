/**
 * Ends a node of a local cluster whose folder was deleted. Its tokens and the record of its process
 * are gone with that folder, so no command could reach it or stop it. A node that has lost only its
 * own files keeps running, since it may hold the last copy.
 */
import { existsSync, realpathSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Clock } from '../../../base/clock.ts';
import { systemErrorCodeOf } from '../../../base/cluster-error.ts';
import { CAN_MOVE_OPEN_FOLDERS } from '../../../base/file-system.ts';

const CHECK_MS = 2_000;

/** The working directory of the process must be the node's folder inside the cluster's. */
export function watchForDeletedCluster(
  clusterFile: string,
  clock: Pick<Clock, 'every'>,
  onDeleted: () => void,
): void {
  const readInode = (): bigint | undefined =>
    statSync(dirname(clusterFile), { bigint: true, throwIfNoEntry: false })?.ino;
  const inode = readInode();
  clock.every(CHECK_MS, () => {
    // A new cluster of the same name may already have taken the folder's place.
    if (isWorkingDirectoryDeleted() && (!existsSync(clusterFile) || readInode() !== inode)) {
      onDeleted();
    }
  });
}

/** A folder that was only moved still has a path, and commands find the node there. */
function isWorkingDirectoryDeleted(): boolean {
  // Where the working directory cannot be deleted, deleting the cluster still takes the files in
  // it.
  if (!CAN_MOVE_OPEN_FOLDERS) return !existsSync('node.json');
  try {
    realpathSync.native('.');
    return false;
  } catch (error) {
    return systemErrorCodeOf(error) === 'ENOENT';
  }
}
