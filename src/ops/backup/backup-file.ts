/** Reads backups, and the snapshots of nodes, from files, pipes and standard input. */
import { createReadStream } from 'node:fs';
import { errorMessageOf } from '../../base/cluster-error.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { KvMachine } from '../../store/kv/machine.ts';
import { SnapshotRestorer } from '../../store/kv/snapshot.ts';
import { type BackupDescription, BackupVerifier } from '../../store/storage/snapshots/backup-format.ts';
import { SnapshotCorruptionError } from '../../store/storage/snapshots/snapshot-format.ts';

export function verifyBackupFile(path: string, input: NodeJS.ReadableStream): Promise<BackupDescription> {
  const verifier = new BackupVerifier();
  return readBackupFile(
    path,
    input,
    (bytes) => verifier.push(bytes),
    () => verifier.end(),
  );
}

/** Loads a backup and builds the key-value state from it. Rejects with an Error if the file is damaged. */
export function loadBackupFile(
  path: string,
  input: NodeJS.ReadableStream,
): Promise<{ readonly machine: KvMachine; readonly description: BackupDescription }> {
  const restorer = new SnapshotRestorer();
  const verifier = new BackupVerifier((chunk) => restorer.add(chunk));
  return readBackupFile(
    path,
    input,
    (bytes) => verifier.push(bytes),
    () => {
      const description = verifier.end();
      const { keys, sessions, stateHash: hash } = description;
      return { machine: restorer.finish({ keys, sessions, hash }), description };
    },
  );
}

/** Passes all bytes to `push`, and resolves with the result of `end`. Rejects if the file is damaged. */
async function readBackupFile<T>(
  path: string,
  input: NodeJS.ReadableStream,
  push: (bytes: Buffer) => void,
  end: () => T,
): Promise<T> {
  const stream = path === '-' ? input : createReadStream(path, { highWaterMark: 256 * 1_024 });
  let readBytes = 0;
  try {
    for await (const portion of stream) {
      const bytes = Buffer.from(portion);
      readBytes += bytes.length;
      push(bytes);
    }
    return end();
  } catch (error) {
    if (error instanceof UsageError) throw error;
    if (error instanceof Error && 'syscall' in error) throw new UsageError(`cannot read ${path}: ${error.message}`);
    const position = error instanceof SnapshotCorruptionError ? `at byte ${error.offset}` : `within the first ${readBytes} bytes`;
    const detail = errorMessageOf(error);
    throw new Error(`${path === '-' ? 'standard input' : path} is not a valid backup: ${position}: ${detail}`);
  }
}
