/**
 * Empties a data folder without deleting anything. It works inside the folder, which may be a mount
 * point.
 */

import { join } from 'node:path';
import { promisify } from 'node:util';
import { FIRST_START_FILE, HARD_STATE_FILE_NAMES } from '../../../protocol/process/file-names.ts';
import type { Disk } from '../../storage/disk.ts';
import { DURABLE_MARK_FILE } from '../../storage/durable-mark.ts';
import type { NodeHost } from '../host.ts';
import { DISK_FILE, PEER_DISKS_FILE } from './disk-files.ts';
import { DIVERGENCE_FILE } from './divergence-file.ts';

/**
 * After a crash between any two steps the node starts either empty, or damaged and still halted by
 * disk.json. What it knew of its peers' disks goes too: that may come from a rehearsal, and would
 * make it refuse intact disks.
 */
const ORDER = [
  FIRST_START_FILE,
  PEER_DISKS_FILE,
  'snap',
  'wal',
  DURABLE_MARK_FILE,
  ...HARD_STATE_FILE_NAMES,
  DISK_FILE,
  DIVERGENCE_FILE,
];

/** Returns the folder with the old data. The caller holds the lock, and has closed the log. */
export async function setDataAside(
  { clock, files }: NodeHost,
  disk: Disk,
  dataDir: string,
): Promise<string> {
  const keptIn = join(dataDir, nameOldData(clock));
  await moveData(files, disk, dataDir, keptIn);
  return keptIn;
}

export const nameOldData = (clock: NodeHost['clock']): string =>
  `old-${new Date(clock.wallTime()).toISOString().replace(/[:.]/g, '-')}`;

/**
 * Moves a node's data, for the node itself and for every command. The files named in `others`
 * follow last.
 */
export async function moveData(
  files: NodeHost['files'],
  disk: Disk,
  from: string,
  to: string,
  others: readonly string[] = [],
): Promise<void> {
  await promisify(disk.makeDir).call(disk, to);
  const present = ORDER.filter((name) => files.exists(join(from, name)));
  for (const name of new Set([...present, ...others])) {
    await promisify(disk.rename).call(disk, join(from, name), join(to, name));
    for (const dir of [to, from]) await promisify(disk.syncDir).call(disk, dir);
  }
}
