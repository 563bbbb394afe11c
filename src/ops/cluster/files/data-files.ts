/** Looks for the files of a node's data folder without reading them. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { systemErrorCodeOf } from '../../../base/cluster-error.ts';

export const mayHoldLog = (dataDir: string): boolean => mayHoldFiles(join(dataDir, 'wal'));

export const mayHoldData = (dataDir: string): boolean =>
  mayHoldLog(dataDir) || mayHoldFiles(join(dataDir, 'snap'));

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
