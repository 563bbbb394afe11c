/**
 * Finds and deletes the list of saved memory. Usual commands do that, and must not wait for its
 * reader (saved-memory.ts) to load.
 */
import { existsSync } from 'node:fs';
import { removeFile } from '../../../base/file-system.ts';
import { clusterFilePaths } from './directory.ts';

export const hasMemoryList = (dir: string): boolean =>
  existsSync(clusterFilePaths.savedMemory(dir));

/** The saved files remain, as ordinary backups. */
export const endMemoryList = (dir: string): Promise<void> =>
  removeFile(clusterFilePaths.savedMemory(dir));
