/** Finds the process that serves a node's data directory, through the directory's lock. */
import { setTimeout as sleep } from 'node:timers/promises';
import { assertDirectoryUnlocked, DirectoryLockHeldError } from '../../store/storage/lock.ts';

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
 * A holder counts only if `isNode` confirms it, because it may be another command. The check is
 * repeated, since a node that has just started opens its files a moment later, and one that is
 * ending does not identify itself.
 */
export async function findNodeDataLockHolder(
  data: string,
  isNode: (pid: number) => Promise<boolean>,
): Promise<NodeDataLockHolder | null> {
  const deadline = performance.now() + TIMEOUT_MS;
  for (;;) {
    // The last check begins after the deadline, since this process may have stalled since the one
    // before.
    const isLastCheck = performance.now() >= deadline;
    try {
      await assertDirectoryUnlocked(data, 'node');
      return null;
    } catch (error) {
      // Any error but a held lock means that the data directory is missing or unreadable, so no
      // node serves it.
      if (!(error instanceof DirectoryLockHeldError)) return null;
      if (error.pid !== null && (await isNode(error.pid))) return { pid: error.pid };
    }
    if (isLastCheck) return { pid: null };
    await sleep(RETRY_MS);
  }
}
