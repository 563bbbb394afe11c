import { pause } from '../../../base/wait.ts';
import {
  acquireDirectoryLock,
  type DirectoryLock,
  DirectoryLockHeldError,
} from '../../storage/lock.ts';

const MAX_TRIES = 25;
const RETRY_MS = 20;

/**
 * Locks a node's data directory. A command that checks whether the node runs may hold the lock for
 * an instant (on macOS, and in older releases), so a single refusal does not mean that another node
 * has it.
 */
export async function acquireDataDirLock(dir: string): Promise<DirectoryLock> {
  for (let tries = 1; ; tries += 1) {
    try {
      return await acquireDirectoryLock(dir, 'node');
    } catch (error) {
      if (!(error instanceof DirectoryLockHeldError) || error.pid === null || tries === MAX_TRIES) {
        throw error;
      }
    }
    await pause(RETRY_MS);
  }
}
