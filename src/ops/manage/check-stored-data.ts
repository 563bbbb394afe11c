/** For `node --check`: reads the log, the snapshots and the vote of a stopped node. A running node verifies these by itself. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessageOf } from '../../base/cluster-error.ts';
import type { LoadedNodeConfig } from '../../store/node/config/load-config.ts';
import { DISK_FILE } from '../../store/node/data/disk-files.ts';
import { realFiles } from '../../store/node/data/file-reader.ts';
import { readRecoveryRecord } from '../../store/node/recovery/record.ts';
import type { StartProblem } from '../../store/replica/status.ts';
import { HARD_STATE_FILE_BYTES, HARD_STATE_FILE_NAMES } from '../../store/storage/hard-state.ts';
import type { DataDirectoryInspection, StorageDamage } from '../../store/storage/inspection.ts';
import { NodeStillRunningError, readStoppedNodeData } from '../cluster/recovery/stopped-node.ts';

const REPLACE_DATA = 'move the data folder aside so that the leader refills the node, or restore a backup';

export async function checkStoredData(loaded: LoadedNodeConfig): Promise<readonly StartProblem[]> {
  const { config, dataDir } = loaded;
  try {
    // The next start replaces the files of an unfinished switch to another cluster.
    if (!hasData(dataDir) || readRecoveryRecord(realFiles, loaded).steps !== undefined) return [];
    const found = await readStoppedNodeData(dataDir);
    const judged = judge(found, config.members.length === 1);
    return found.damage.map((damage) => ({ topic: 'data', text: describeDamage(damage), ...judged }));
  } catch (error) {
    if (error instanceof NodeStillRunningError) return [];
    return [{ topic: 'data', level: 'error', text: errorMessageOf(error), remedy: REPLACE_DATA }];
  }
}

/** A first start that was interrupted leaves only a vote and drafts, and the next one begins again. */
function hasData(dataDir: string): boolean {
  const exists = (name: string): boolean => realFiles.exists(join(dataDir, name));
  const hasFiles = (dir: string): boolean =>
    exists(dir) && readdirSync(join(dataDir, dir)).some((name) => !name.endsWith('.tmp'));
  return hasFiles('wal') || hasFiles('snap') || (exists(DISK_FILE) && HARD_STATE_FILE_NAMES.some(exists));
}

function judge({ hardState, isWhole }: DataDirectoryInspection, isAlone: boolean): Pick<StartProblem, 'level' | 'remedy'> {
  if (isWhole) return { level: 'note' };
  if (isAlone) return { level: 'fatal', remedy: 'restore a backup, or start the node once with --accept-data-loss' };
  if (hardState === null) return { level: 'fatal', remedy: REPLACE_DATA };
  return { level: 'warning', remedy: 'start the node while the others serve, so that the leader repairs its log' };
}

function describeDamage({ detail, file, offset }: StorageDamage): string {
  const size = statSync(file, { throwIfNoEntry: false })?.size;
  if (size === undefined) return `${file} is missing`;
  if (size === 0) return `${file} is empty`;
  if (HARD_STATE_FILE_NAMES.some((name) => file.endsWith(name)) && size < HARD_STATE_FILE_BYTES) return `${file} is cut short`;
  return `${file}${offset === null ? '' : ` at byte ${offset} of ${size}`}: ${detail}`;
}
