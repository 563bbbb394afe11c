import { basename } from 'node:path';
import { ClusterError } from '../../../base/cluster-error.ts';
import { acquireDataDirLock } from '../../../store/node/data/data-lock.ts';
import { type DirectoryLock, DirectoryLockHeldError } from '../../../store/storage/lock.ts';
import { clusterFilePaths } from '../folder/directory.ts';
import { cliCommandForCluster } from '../folder/home.ts';
import { findNodeProcess } from './processes.ts';

/**
 * Holds the nodes' data locks during `work`, so that none of them can start. Rejects if one of them
 * runs.
 */
export async function withNodeDataLocked<T>(
  dir: string,
  ids: readonly string[],
  work: () => Promise<T>,
): Promise<T> {
  const processes = await Promise.all(ids.map((id) => findNodeProcess(dir, id)));
  refuseRunning(
    dir,
    ids.filter((_, index) => processes[index]?.state !== 'down'),
  );

  const locks = await Promise.allSettled(
    ids.map((id) => acquireDataDirLock(clusterFilePaths.data(dir, id))),
  );

  try {
    refuseRunning(
      dir,
      ids.filter((_, index) => isHeld(locks[index])),
    );
    return await work();
  } finally {
    await Promise.all(
      locks.map((lock) => (lock.status === 'fulfilled' ? lock.value.release() : null)),
    );
  }
}

/**
 * Whether another process holds the lock. Any other error means that there are no data to serve.
 */
function isHeld(lock: PromiseSettledResult<DirectoryLock> | undefined): boolean {
  return lock?.status === 'rejected' && lock.reason instanceof DirectoryLockHeldError;
}

function refuseRunning(dir: string, running: readonly string[]): void {
  if (running.length === 0) return;
  throw new ClusterError(
    `'${basename(dir)}' still has running nodes: ${running.join(', ')}. Stop them first: ${cliCommandForCluster(dir, 'stop')}`,
  );
}
