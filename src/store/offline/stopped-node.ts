/** Reads the data of a stopped node. */

import { statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { ClusterError, toError } from '../../base/cluster-error.ts';
import { HARD_STATE_FILE_NAMES } from '../../protocol/process/file-names.ts';
import type { LogEntryId } from '../../protocol/raft/log-entry.ts';
import type { Disk, DiskFile, ErrorFirstResultCallback } from '../storage/disk.ts';
import { assertDirectoryUnlocked, DirectoryLockHeldError } from '../storage/lock.ts';
import { readOnlyNodeFsDisk } from '../storage/node-disk.ts';
import type { SnapshotSearchResult } from '../storage/snapshots/find-snapshots.ts';
import type { StorageOwner } from '../storage/wal/segment.ts';
import {
  type DataDirectoryInspection,
  identifyOwner,
  inspectDataDirectory,
  loadSnapshotOf,
} from './inspection.ts';

export class NodeStillRunningError extends ClusterError {
  override readonly name = 'NodeStillRunningError';
}

/**
 * Rejects with a NodeStillRunningError if the node runs, or with a ClusterError that ends in
 * `advice` if `dir` is not a folder.
 */
export async function readStoppedNodeData(
  dir: string,
  advice = '',
  signal?: AbortSignal,
): Promise<DataDirectoryInspection> {
  const data = dataDirIn(resolve(dir), advice);
  await assertStopped(data);
  const found = await toPromise<DataDirectoryInspection>((done) =>
    inspectDataDirectory(abortableDisk(signal), data, done),
  );
  signal?.throwIfAborted();
  // Checks again that the node is stopped: a node that has started meanwhile may have changed the
  // data that were read.
  await assertStopped(data);
  return found;
}

/**
 * Loads the snapshot that ends at `last` again. Null if the folder has none, and `last` lies before
 * the first entry.
 */
export async function readNewestSnapshot(
  dir: string,
  owner: StorageOwner,
  last: LogEntryId,
): Promise<SnapshotSearchResult['newest']> {
  const { newest } = await toPromise<SnapshotSearchResult>((done) =>
    loadSnapshotOf(readOnlyNodeFsDisk, dir, owner, done),
  );
  if ((newest?.snapshot.last.index ?? 0) === last.index) return newest;
  throw new ClusterError(
    `Nothing was changed: the snapshots in ${dir} have changed while they were read. Try again.`,
  );
}

/** Its reads fail once `signal` is aborted, so that the rest of a large folder is not read. */
function abortableDisk(signal: AbortSignal | undefined): Disk {
  const disk = readOnlyNodeFsDisk;
  if (signal === undefined) return disk;

  const refuse = (done: (error: Error, result: null) => void): void =>
    done(toError(signal.reason), null);
  const abortableFile = (file: DiskFile): DiskFile => ({
    path: file.path,
    read: (position, count, done, room) =>
      signal.aborted ? queueMicrotask(() => refuse(done)) : file.read(position, count, done, room),
    write: (...args) => file.write(...args),
    writeDurably: (...args) => file.writeDurably(...args),
    sync: (done) => file.sync(done),
    truncate: (...args) => file.truncate(...args),
    close: (done) => file.close(done),
  });

  return {
    ...disk,
    read: (path, done) => (signal.aborted ? refuse(done) : disk.read(path, done)),
    open: (path, done) =>
      disk.open(path, (...[error, file]) =>
        error === null ? done(null, abortableFile(file)) : done(error, null),
      ),
  };
}

export const readDataOwner = (dir: string): Promise<StorageOwner> =>
  toPromise((done) => identifyOwner(readOnlyNodeFsDisk, dir, done));

function toPromise<T>(read: (done: ErrorFirstResultCallback<T>) => void): Promise<T> {
  return new Promise((resolved, reject) =>
    read((...[error, value]) => (error === null ? resolved(value) : reject(error))),
  );
}

/**
 * Returns the data folder for `dir`, which is either a data folder itself or a node's folder that
 * contains `data`.
 */
function dataDirIn(dir: string, advice: string): string {
  const isThere = (path: string): boolean =>
    statSync(path, { throwIfNoEntry: false }) !== undefined;
  if (!isThere(dir)) throw new ClusterError(`There is no folder ${dir}. ${advice}`.trimEnd());
  if (!statSync(dir).isDirectory()) {
    throw new ClusterError(`${dir} is a file, not the data folder of a node. ${advice}`.trimEnd());
  }

  const isData = [...HARD_STATE_FILE_NAMES, 'wal'].some((name) => isThere(join(dir, name)));
  return !isData && isThere(join(dir, 'data')) ? join(dir, 'data') : dir;
}

async function assertStopped(data: string): Promise<void> {
  try {
    await assertDirectoryUnlocked(data, 'node');
  } catch (error) {
    if (!(error instanceof DirectoryLockHeldError)) throw error;
    const holder = error.pid === null ? 'another process' : `process ${error.pid}`;
    throw new NodeStillRunningError(
      `A node is running on ${data} (${holder}). Use status to query it, or stop it first.`,
    );
  }
}
