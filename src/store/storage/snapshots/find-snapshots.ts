/** Loads the newest valid snapshot of a node when it starts, and cleans up damaged and incomplete ones. */
import type { KvStateMachine } from '../../kv/machine.ts';
import type { StoredSnapshot } from '../../raft/stored-state.ts';
import type { ErrorFirstCallback } from '../../replica/ports.ts';
import type { DataDirectoryOpenContext } from '../directory-context.ts';
import type { ErrorFirstResultCallback } from '../disk.ts';
import { onResult, runInSequence } from '../sequence.ts';
import { StorageError } from '../storage-error.ts';
import { readVerifiedSnapshotFile } from './snapshot-file.ts';
import { filterSnapshotFileNames } from './snapshot-store.ts';

export interface SnapshotSearchResult {
  /** The newest valid snapshot and the state machine restored from it; null if no snapshot is valid. */
  readonly newest: { readonly snapshot: StoredSnapshot; readonly machine: KvStateMachine } | null;
  /** File names of the loaded snapshot and of older ones, the oldest first. */
  readonly names: readonly string[];
  /** File names of damaged snapshots, which are moved to quarantine. */
  readonly rotten: readonly string[];
  readonly damage: StorageError | null;
  /** Names of the incomplete snapshot files that were found. A starting node deletes them. */
  readonly unfinished: readonly string[];
}

/** Loads the newest snapshot that is not damaged. `done` receives an error only when the disk fails. */
export function loadNewestSnapshot(place: DataDirectoryOpenContext, done: ErrorFirstResultCallback<SnapshotSearchResult>): void {
  const { disk, snapDir, identity, onProgress, sessionLimits } = place;
  const fail = (error: Error): void => done(error, null);
  const found = (all: readonly string[]): void => {
    const names = [...filterSnapshotFileNames(all)];
    const unfinished = all.filter((name) => name.endsWith('.tmp'));
    const rotten: string[] = [];
    let damage: StorageError | null = null;
    const tryNewest = (): void => {
      const name = names.at(-1);
      if (name === undefined) {
        done(null, { newest: null, names, rotten, damage, unfinished });
        return;
      }
      const path = `${snapDir}/${name}`;
      const load = { disk, path, clusterId: identity.clusterId, restores: true, sessionLimits };
      readVerifiedSnapshotFile(
        { ...load, onProgress: (readBytes) => onProgress({ reading: 'snapshot', file: path, readBytes }) },
        (error, loaded) => {
          if (loaded !== null && loaded.machine !== null) {
            const { snapshot, machine } = loaded;
            done(null, { newest: { snapshot, machine }, names, rotten, damage, unfinished });
            return;
          }
          if (!(error instanceof StorageError) || error.kind !== 'corrupt')
            return fail(error ?? new Error(`${path} was not read`));
          damage ??= error;
          rotten.push(name);
          names.pop();
          tryNewest();
        },
      );
    };
    tryNewest();
  };
  disk.list(
    snapDir,
    onResult(fail, (all) => {
      if (filterSnapshotFileNames(all).length === 0) return found(all);
      // Makes the names of the snapshots durable, which they may not be after a crash: the log will be shortened
      // because these snapshots exist.
      disk.syncDir(snapDir, (error) => (error === null ? found(all) : fail(error)));
    }),
  );
}

/** Moves damaged snapshots to quarantine and removes incomplete ones. */
export function cleanUpSnapshotFiles(
  { disk, dir, snapDir }: DataDirectoryOpenContext,
  { rotten, unfinished }: SnapshotSearchResult,
  done: ErrorFirstCallback,
): void {
  if (rotten.length + unfinished.length === 0) {
    done(null);
    return;
  }
  const quarantine = `${dir}/quarantine`;
  const steps = [
    (next: ErrorFirstCallback) => disk.makeDir(quarantine, next),
    ...rotten.map((name) => (next: ErrorFirstCallback) => disk.rename(`${snapDir}/${name}`, `${quarantine}/${name}`, next)),
    ...unfinished.map((name) => (next: ErrorFirstCallback) => disk.unlink(`${snapDir}/${name}`, next)),
    (next: ErrorFirstCallback) => disk.syncDir(quarantine, next),
    (next: ErrorFirstCallback) => disk.syncDir(snapDir, next),
  ];
  runInSequence(steps, done);
}
