/**
 * The lock of a cluster's folder. Commands that start, stop, damage or heal the cluster hold it;
 * readers do not need it.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { ClusterError } from '../../../base/cluster-error.ts';
import {
  acquireDirectoryLock,
  type DirectoryLock,
  DirectoryLockHeldError,
} from '../../../store/storage/lock.ts';

const TIMEOUT_MS = 10_000;
const RETRY_MS = 10;

/**
 * Runs `work` under the cluster's lock. Rejects with a ClusterError when another program keeps it
 * for 10 s.
 */
export async function withClusterFolderLock<T>(dir: string, work: () => Promise<T>): Promise<T> {
  const lock = await acquire(dir);
  try {
    return await work();
  } finally {
    await lock.release();
  }
}

async function acquire(dir: string): Promise<DirectoryLock> {
  const deadline = performance.now() + TIMEOUT_MS;
  for (;;) {
    try {
      return await acquireDirectoryLock(dir, 'control');
    } catch (error) {
      if (!(error instanceof DirectoryLockHeldError)) throw error;
      if (performance.now() > deadline) {
        throw new ClusterError(
          `Another program has been changing ${dir} for 10 s: ${error.message}`,
        );
      }
      await sleep(RETRY_MS);
    }
  }
}
