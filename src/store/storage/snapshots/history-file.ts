/**
 * The file beside a snapshot that holds its history. The snapshot is valid without it
 * (docs/decisions/0018-history-files.md).
 */
import { toError } from '../../../base/cluster-error.ts';
import type { RevisionHistoryLimits } from '../../../protocol/keys/history.ts';
import type { SentSnapshot } from '../../../protocol/raft/log-entry.ts';
import { HistoryRestorer } from '../../kv/history-records.ts';
import type { KvMachine } from '../../kv/machine.ts';
import type { StoredSnapshot } from '../../raft/stored-state.ts';
import type { HistoryOutcome, SnapshotWithHistory } from '../../replica/ports.ts';
import { readVerifiedSnapshotFile, type SnapshotLoadOptions } from './snapshot-file.ts';

export const historyFileName = (snapshotName: string): string =>
  snapshotName.replace(/\.snap$/, '.history');

/** The history files among `names` that belong to none of `snapshots`. */
export function findOrphanedHistories(
  names: readonly string[],
  snapshots: readonly string[],
): readonly string[] {
  return names.filter(
    (name) =>
      /^\d{16}-\d{16}\.history$/.test(name) && !snapshots.map(historyFileName).includes(name),
  );
}

export function withHistory(
  snapshot: StoredSnapshot,
  history: HistoryOutcome,
): SnapshotWithHistory {
  return { ...snapshot, ...history, sizeBytes: snapshot.sizeBytes + (history.historyBytes ?? 0) };
}

/** The size of the snapshot file alone. */
export const stateBytesOf = ({ sizeBytes, historyBytes = 0 }: SentSnapshot): number =>
  sizeBytes - historyBytes;

/**
 * Reads a history file into `machine`, which was restored from its snapshot. After an error the
 * machine is unchanged.
 */
export function loadHistory(
  options: Omit<SnapshotLoadOptions, 'restores' | 'onChunk'> & {
    readonly historyLimits?: RevisionHistoryLimits | undefined;
  },
  machine: KvMachine,
  done: (history: HistoryOutcome) => void,
): void {
  const restorer = new HistoryRestorer(options.historyLimits);
  // The checksums find damage, and nothing identifies this file by its SHA-256, which would add a
  // fifth to the time.
  const reading = {
    ...options,
    restores: false,
    checksHash: false,
    onChunk: (chunk: Buffer) => restorer.add(chunk),
  };

  readVerifiedSnapshotFile(reading, (error, loaded) => {
    if (error !== null) return done({ historyError: error });
    try {
      restorer.finish(machine);
    } catch (mismatch) {
      return done({ historyError: toError(mismatch) });
    }
    done({ historyBytes: loaded.snapshot.sizeBytes });
  });
}
