/** Reads backups, and the snapshots of nodes, from files, pipes and standard input. */
import { createReadStream } from 'node:fs';
import { errorMessageOf } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import { UsageError } from '../../base/usage-error.ts';
import { type BackupDescription, BackupLoader, BackupVerifier } from '../../store/storage/snapshots/backup-format.ts';
import { SnapshotCorruptionError } from '../../store/storage/snapshots/snapshot-format.ts';

type Forward = (bytes: Buffer) => Promise<void>;

/** `forward` gets each part of the file. The next one is read when it has resolved. */
export function verifyBackupFile(path: string, input: NodeJS.ReadableStream, forward?: Forward): Promise<BackupDescription> {
  return readBackupFile(path, input, new BackupVerifier(), forward);
}

/** Loads a backup and builds the key-value state from it. Rejects with an Error if the file is damaged. */
export function loadBackupFile(path: string, input: NodeJS.ReadableStream): Promise<ReturnType<BackupLoader['end']>> {
  return readBackupFile(path, input, new BackupLoader());
}

/** Passes all bytes to `push`, and resolves with the result of `end`. Rejects if the file is damaged. */
async function readBackupFile<T>(
  path: string,
  input: NodeJS.ReadableStream,
  reader: { push(bytes: Buffer): void; end(): T },
  forward?: Forward,
): Promise<T> {
  const stream = path === '-' ? input : createReadStream(path, { highWaterMark: 256 * 1_024 });
  let readBytes = 0;
  try {
    for await (const portion of stream) {
      const bytes = Buffer.from(portion);
      readBytes += bytes.length;
      reader.push(bytes);
      await forward?.(bytes);
    }
    return reader.end();
  } catch (error) {
    if (error instanceof UsageError || error instanceof RpcError) throw error;
    if (error instanceof Error && 'syscall' in error) throw new UsageError(`cannot read ${path}: ${error.message}`);
    const position = error instanceof SnapshotCorruptionError ? `at byte ${error.offset}` : `within the first ${readBytes} bytes`;
    const detail = errorMessageOf(error);
    throw new Error(`${path === '-' ? 'standard input' : path} is not a valid backup: ${position}: ${detail}`);
  }
}
