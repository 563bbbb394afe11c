/** Looks for the files of a node's data folder without reading them. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { systemErrorCodeOf } from '../../base/cluster-error.ts';
import { HARD_STATE_FILE_NAMES } from '../../protocol/process/file-names.ts';

export const mayHoldLog = (dataDir: string): boolean => mayHoldFiles(join(dataDir, 'wal'));

export const mayHoldData = (dataDir: string): boolean =>
  mayHoldLog(dataDir) || mayHoldFiles(join(dataDir, 'snap'));

/** A node that still has its term knows that it has had a log, and does not start empty. */
export const isBlank = (dataDir: string): boolean =>
  !mayHoldData(dataDir) && !HARD_STATE_FILE_NAMES.some((name) => existsSync(join(dataDir, name)));

export const mayHoldQuarantine = (dataDir: string): boolean =>
  mayHoldFiles(join(dataDir, 'quarantine'));

/** A folder that cannot be listed may hold anything. */
function mayHoldFiles(folder: string): boolean {
  try {
    return readdirSync(folder).some((name) => !name.endsWith('.tmp'));
  } catch (error) {
    return systemErrorCodeOf(error) !== 'ENOENT';
  }
}
