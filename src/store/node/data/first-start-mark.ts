/**
 * Marks the data directory of a node whose cluster an operator confirmed as new. While the
 * directory contains nothing else, the node has acknowledged nothing, and need not ask other
 * members whether it lost data (docs/decisions/0005-repair.md). A replaced disk has no mark.
 */

import { join } from 'node:path';
import { FIRST_START_FILE } from '../../../protocol/process/file-names.ts';
import { writeFileAtomically } from '../../storage/directory.ts';
import type { Disk } from '../../storage/disk.ts';
import type { NodeLogger } from '../log/node-log.ts';
import type { FileReader } from './file-reader.ts';

export const hasFirstStartMark = (files: FileReader, dataDir: string): boolean =>
  files.exists(join(dataDir, FIRST_START_FILE));

/**
 * Marks the data directory in the background, because an operator has confirmed that the cluster is
 * new. If the mark is missing, the next start asks the other members again whether data was lost.
 */
export function writeFirstStartMark(disk: Disk, dataDir: string, log: NodeLogger): void {
  writeFileAtomically(disk, dataDir, FIRST_START_FILE, Buffer.from('new cluster\n'), (error) => {
    if (error !== null) {
      log('warn', 'cannot write the first-start marker', { error: error.message });
    }
  });
}
