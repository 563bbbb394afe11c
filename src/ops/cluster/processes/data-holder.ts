/** Finds the process that serves a node's data directory, through the directory's lock. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { assertDirectoryUnlocked, DirectoryLockHeldError } from '../../../store/storage/lock.ts';
import { hasProcessFileOpen } from './process-table.ts';

export interface NodeDataLockHolder {
  /** Null if the holder cannot be identified, since it is paused or runs in another container. */
  readonly pid: number | null;
}

const RETRY_MS = 20;
/** A holder that does not identify itself in time is paused, or runs in another container. */
const TIMEOUT_MS = 500;

/**
 * Finds the process that serves the data directory `data`; null if there is none.
 *
 * A holder counts as a node only if it has the data files open: it may be another command. The check is repeated, since a node
 * that has just started opens its files a moment later, and one that is ending does not identify itself.
 */
export async function findNodeDataLockHolder(data: string): Promise<NodeDataLockHolder | null> {
  const deadline = performance.now() + TIMEOUT_MS;
  for (;;) {
    // The last check begins after the deadline, since this process may have stalled since the one before.
    const isLastCheck = performance.now() >= deadline;
    try {
      await assertDirectoryUnlocked(data, 'node');
      return null;
    } catch (error) {
      // Any error but a held lock means that the data directory is missing or unreadable, so no node serves it.
      if (!(error instanceof DirectoryLockHeldError)) return null;
      const { HARD_STATE_FILE_NAMES } = await import('../../../store/storage/hard-state.ts');
      if (error.pid !== null && (await hasProcessFileOpen(error.pid, join(data, HARD_STATE_FILE_NAMES[0]))))
        return { pid: error.pid };
    }
    if (isLastCheck) return { pid: null };
    await sleep(RETRY_MS);
  }
}
