/** The files by which commands stop and pause a node on Windows. */
import { join } from 'node:path';

export const PROCESS_FILE_PREFIX = '.process-';

/**
 * The node keeps `alive` locked. It renames the request `pause` to `paused`, and resumes when that
 * file is deleted.
 */
export function processFiles(
  folder: string,
  pid: number,
): Readonly<Record<'alive' | 'stop' | 'pause' | 'paused', string>> {
  const alive = join(folder, `${PROCESS_FILE_PREFIX}${pid}`);
  return { alive, stop: `${alive}.stop`, pause: `${alive}.pause`, paused: `${alive}.paused` };
}
