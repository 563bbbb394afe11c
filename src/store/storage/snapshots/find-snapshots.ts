/**
 * Loads the newest valid snapshot of a node when it starts, and cleans up damaged and incomplete
 * ones.
 */
import { assert } from '../../../base/assert.ts';
import type { KvMachine } from '../../kv/machine.ts';
import type { HistoryOutcome, SnapshotWithHistory } from '../../replica/ports.ts';
import type { DirectoryContext } from '../directory-context.ts';
import { type Procedure, wait } from '../sequence.ts';
import { StorageError } from '../storage-error.ts';
import {
  findOrphanedHistories,
  historyFileName,
  loadHistory,
  withHistory,
} from './history-file.ts';
import {
  type LoadedSnapshot,
  readVerifiedSnapshotFile,
  type SnapshotLoadOptions,
} from './snapshot-file.ts';
import { filterSnapshotFileNames } from './snapshot-file-store.ts';

export interface SnapshotSearchResult {
  /**
   * The newest valid snapshot and the state machine restored from it; null if no snapshot is valid.
   */
  readonly newest: { readonly snapshot: SnapshotWithHistory; readonly machine: KvMachine } | null;
  /** File names of the loaded snapshot and of older ones, the oldest first. */
  readonly names: readonly string[];
  /** File names of damaged snapshots, which are moved to quarantine. */
  readonly damaged: readonly string[];
  readonly damage: StorageError | null;
  /** Incomplete files, and histories without a snapshot. A starting node deletes them. */
  readonly unfinished: readonly string[];
}

/** Loads the newest snapshot that is not damaged. Fails only if the disk fails. */
export function* loadNewestSnapshot(context: DirectoryContext): Procedure<SnapshotSearchResult> {
  const { disk, snapDir, identity, onProgress, sessionLimits } = context;
  const all = yield* wait<readonly string[]>((done) => disk.list(snapDir, done));
  const names = [...filterSnapshotFileNames(all)];

  // After a crash the names may not be durable yet, and the log is about to be shortened because
  // these snapshots exist.
  if (names.length > 0) yield (done) => disk.syncDir(snapDir, done);
  const listUnfinished = (): string[] => [
    ...all.filter((name) => name.endsWith('.tmp')),
    ...findOrphanedHistories(all, names),
  ];

  const damaged: string[] = [];
  let damage: StorageError | null = null;
  for (const name of names.toReversed()) {
    const path = `${snapDir}/${name}`;
    const report = (readBytes: number): void =>
      onProgress({ reading: 'snapshot', file: path, readBytes });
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
      const history = all.includes(historyFileName(name))
        ? yield* readHistory(context, name, machine)
        : {};
      return {
        newest: { snapshot: withHistory(snapshot, history), machine },
        names,
        damaged,
        damage,
        unfinished: listUnfinished(),
      };
    }
    damage ??= loaded;
    damaged.push(name);
    names.pop();
  }

  return { newest: null, names, damaged, damage, unfinished: listUnfinished() };
}

function readHistory(
  context: DirectoryContext,
  snapshotName: string,
  machine: KvMachine,
): Procedure<HistoryOutcome> {
  const { disk, historyLimits, snapDir, identity, onProgress } = context;
  const path = `${snapDir}/${historyFileName(snapshotName)}`;
  const report = (readBytes: number): void =>
    onProgress({ reading: 'snapshot', file: path, readBytes });
  const options = { disk, path, clusterId: identity.clusterId, onProgress: report, historyLimits };
  return wait((done) => loadHistory(options, machine, (outcome) => done(null, outcome)));
}

/** Returns the damage if the snapshot is corrupt. */
export function* readSnapshot(
  options: SnapshotLoadOptions,
): Procedure<LoadedSnapshot | StorageError> {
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
  for (const name of damaged) {
    yield (done) => disk.rename(`${snapDir}/${name}`, `${quarantine}/${name}`, done);
  }
  for (const name of unfinished) yield (done) => disk.unlink(`${snapDir}/${name}`, done);
  yield (done) => disk.syncDir(quarantine, done);
  yield (done) => disk.syncDir(snapDir, done);
}
