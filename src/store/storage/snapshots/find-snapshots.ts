/** Loads the newest valid snapshot of a node when it starts, and cleans up damaged and incomplete ones. */
import { assert } from '../../../base/assert.ts';
import type { KvStateMachine } from '../../kv/machine.ts';
import type { StoredSnapshot } from '../../raft/stored-state.ts';
import type { DirectoryContext } from '../directory-context.ts';
import { type Procedure, wait } from '../sequence.ts';
import { StorageError } from '../storage-error.ts';
import { type LoadedSnapshot, readVerifiedSnapshotFile, type SnapshotLoadOptions } from './snapshot-file.ts';
import { filterSnapshotFileNames } from './snapshot-store.ts';

export interface SnapshotSearchResult {
  /** The newest valid snapshot and the state machine restored from it; null if no snapshot is valid. */
  readonly newest: { readonly snapshot: StoredSnapshot; readonly machine: KvStateMachine } | null;
  /** File names of the loaded snapshot and of older ones, the oldest first. */
  readonly names: readonly string[];
  /** File names of damaged snapshots, which are moved to quarantine. */
  readonly damaged: readonly string[];
  readonly damage: StorageError | null;
  /** File names of incomplete snapshots, which are deleted. */
  readonly unfinished: readonly string[];
}

/** Loads the newest snapshot that is not damaged. Fails only if the disk fails. */
export function* loadNewestSnapshot(context: DirectoryContext): Procedure<SnapshotSearchResult> {
  const { disk, snapDir, identity, onProgress, sessionLimits } = context;
  const all = yield* wait<readonly string[]>((done) => disk.list(snapDir, done));
  const names = [...filterSnapshotFileNames(all)];
  // After a crash the names may not be durable yet, and the log is about to be shortened because these snapshots exist.
  if (names.length > 0) yield (done) => disk.syncDir(snapDir, done);
  const unfinished = all.filter((name) => name.endsWith('.tmp'));
  const damaged: string[] = [];
  let damage: StorageError | null = null;
  for (const name of names.toReversed()) {
    const path = `${snapDir}/${name}`;
    const report = (readBytes: number): void => onProgress({ reading: 'snapshot', file: path, readBytes });
    const loaded = yield* readSnapshot({
      disk,
      path,
      clusterId: identity.clusterId,
      restores: true,
      sessionLimits,
      onProgress: report,
    });
    if (!(loaded instanceof StorageError)) {
      const { snapshot, machine } = loaded;
      assert(machine !== null, 'a restored snapshot has a state machine');
      return { newest: { snapshot, machine }, names, damaged, damage, unfinished };
    }
    damage ??= loaded;
    damaged.push(name);
    names.pop();
  }
  return { newest: null, names, damaged, damage, unfinished };
}

/** Returns the damage if the snapshot is corrupt. */
export function* readSnapshot(options: SnapshotLoadOptions): Procedure<LoadedSnapshot | StorageError> {
  try {
    return yield* wait<LoadedSnapshot>((done) => readVerifiedSnapshotFile(options, done));
  } catch (error) {
    if (error instanceof StorageError && error.kind === 'corrupt') return error;
    throw error;
  }
}

/** Moves damaged snapshots to quarantine and removes incomplete ones. */
export function* cleanUpSnapshots(
  { disk, dir, snapDir }: DirectoryContext,
  { damaged, unfinished }: SnapshotSearchResult,
): Procedure {
  if (damaged.length + unfinished.length === 0) return;
  const quarantine = `${dir}/quarantine`;
  yield (done) => disk.makeDir(quarantine, done);
  for (const name of damaged) yield (done) => disk.rename(`${snapDir}/${name}`, `${quarantine}/${name}`, done);
  for (const name of unfinished) yield (done) => disk.unlink(`${snapDir}/${name}`, done);
  yield (done) => disk.syncDir(quarantine, done);
  yield (done) => disk.syncDir(snapDir, done);
}
