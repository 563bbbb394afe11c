/**
 * Windows has no signals that stop a process in order or pause it, so commands create files in the
 * node's folder instead. Each name has the pid in it, so that a later process does not obey an old
 * request.
 */
import { constants, existsSync, unlinkSync } from 'node:fs';
import type { Clock } from '../../../base/clock.ts';
import { openLockedFile, renameSync } from '../../../base/file-system.ts';
import { blockThread } from '../../../base/wait.ts';
import { processFiles } from '../../../protocol/process/process-files.ts';

const POLL_MS = 50;

/** Turns the requests into the events that SIGTERM and SIGCONT cause on other systems. */
export function obeyRequestFiles(folder: string, clock: Pick<Clock, 'every'>): void {
  const { alive, stop, pause, paused } = processFiles(folder, process.pid);
  succeeds(() => openLockedFile(alive, constants.O_RDWR | constants.O_CREAT));
  clock.every(POLL_MS, () => {
    if (existsSync(pause) && succeeds(() => renameSync(pause, paused))) {
      while (existsSync(paused)) blockThread(POLL_MS);
      process.emit('SIGCONT', 'SIGCONT');
    }
    if (existsSync(stop) && succeeds(() => unlinkSync(stop))) process.emit('SIGTERM', 'SIGTERM');
  });
}

/**
 * A request may be withdrawn at any moment, and the folder may be read-only. Neither is a reason to
 * end the node.
 */
function succeeds(change: () => unknown): boolean {
  try {
    change();
    return true;
  } catch {
    return false;
  }
}
