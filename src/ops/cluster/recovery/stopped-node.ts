/** Reads the data of a stopped node. */
import { statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { ClusterError } from '../../../base/cluster-error.ts';
import { HARD_STATE_FILE_NAMES } from '../../../store/storage/hard-state.ts';
import { type DataDirectoryInspection, inspectDataDirectory } from '../../../store/storage/inspection.ts';
import { assertDirectoryUnlocked, DirectoryLockHeldError } from '../../../store/storage/lock.ts';
import { readOnlyNodeFsDisk } from '../../../store/storage/node-disk.ts';

export class NodeStillRunningError extends ClusterError {
  override readonly name = 'NodeStillRunningError';
}

/** Rejects with a NodeStillRunningError if the node runs, or with a ClusterError that ends in `advice` if `dir` does not exist. */
export async function readStoppedNodeData(dir: string, advice = ''): Promise<DataDirectoryInspection> {
  const data = dataDirIn(resolve(dir), advice);
  await assertStopped(data);
  const found = await new Promise<DataDirectoryInspection>((resolved, reject) => {
    inspectDataDirectory(readOnlyNodeFsDisk, data, (...[error, value]) => (error === null ? resolved(value) : reject(error)));
  });
  // Checks again that the node is stopped: a node that has started meanwhile may have changed the data that were read.
  await assertStopped(data);
  return found;
}

/** Returns the data folder for `dir`, which is either a data folder itself or a node's folder that contains `data`. */
function dataDirIn(dir: string, advice: string): string {
  const isThere = (path: string): boolean => statSync(path, { throwIfNoEntry: false }) !== undefined;
  if (!isThere(dir)) throw new ClusterError(`There is no folder ${dir}. ${advice}`.trimEnd());
  const isData = [...HARD_STATE_FILE_NAMES, 'wal'].some((name) => isThere(join(dir, name)));
  return !isData && isThere(join(dir, 'data')) ? join(dir, 'data') : dir;
}

async function assertStopped(data: string): Promise<void> {
  try {
    await assertDirectoryUnlocked(data, 'node');
  } catch (error) {
    if (!(error instanceof DirectoryLockHeldError)) throw error;
    const holder = error.pid === null ? 'another process' : `process ${error.pid}`;
    throw new NodeStillRunningError(`A node is running on ${data} (${holder}). Use status to query it, or stop it first.`);
  }
}
