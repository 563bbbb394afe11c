/**
 * A local cluster has no TLS, and any user can listen on the port of a node that has died. So its
 * nodes send a token only to a member whose process holds the lock of its data.
 */
import { dirname, join } from 'node:path';
import type { NodeId } from '../../../base/brand.ts';
import { assertDirectoryUnlocked, DirectoryLockHeldError } from '../../storage/lock.ts';

/** The working directory of the process must be the node's folder inside the cluster's. */
export async function assertMemberRuns(clusterFile: string, member: NodeId): Promise<void> {
  // The first path holds if the cluster's folder was moved, and the second if the node's own was.
  for (const cluster of ['..', dirname(clusterFile)]) {
    if (await isLocked(join(cluster, member, 'data'))) return;
  }
  // The port of a dead process answers in the same way.
  throw Object.assign(new Error(`${member} is not running`), { code: 'ECONNREFUSED' });
}

const isLocked = (dataDir: string): Promise<boolean> =>
  assertDirectoryUnlocked(dataDir, 'node').then(
    () => false,
    (error: unknown) => error instanceof DirectoryLockHeldError,
  );
