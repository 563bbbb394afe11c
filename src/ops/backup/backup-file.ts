/** Reads backups, and the snapshots and data folders of nodes, from files, pipes and standard input. */
import { createReadStream } from 'node:fs';
import { ClusterError, errorMessageOf, systemErrorCodeOf } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import { UsageError } from '../../base/usage-error.ts';
import { type BackupDescription, BackupLoader, BackupVerifier } from '../../store/storage/snapshots/backup-format.ts';
import { SnapshotCorruptionError } from '../../store/storage/snapshots/snapshot-format.ts';
import { encodeDataFolder, isDataFolder } from './data-folder.ts';

const PART_BYTES = 256 * 1_024;

type Forward = (bytes: Buffer) => Promise<void>;

/** `forward` gets each part of the file. The next one is read when it has resolved. */
export function verifyBackupFile(path: string, input: NodeJS.ReadableStream, forward?: Forward): Promise<BackupDescription> {
  return readBackupFile(path, input, new BackupVerifier(), forward);
}

/** Loads a backup and builds the key-value state from it. Rejects with an Error if the file is damaged. */
export function loadBackupFile(path: string, input: NodeJS.ReadableStream): Promise<ReturnType<BackupLoader['end']>> {
  return readBackupFile(path, input, new BackupLoader());
}

async function* readParts(path: string): AsyncGenerator<Buffer> {
  if (!isDataFolder(path)) return yield* createReadStream(path, { highWaterMark: PART_BYTES });
  for await (const bytes of encodeDataFolder(path))
    for (let at = 0; at < bytes.length; at += PART_BYTES) yield bytes.subarray(at, at + PART_BYTES);
}

/** Passes all bytes to `push`, and resolves with the result of `end`. Rejects if the file is damaged. */
async function readBackupFile<T>(
  path: string,
  input: NodeJS.ReadableStream,
  reader: { push(bytes: Buffer): void; end(): T },
  forward?: Forward,
): Promise<T> {
  const stream = path === '-' ? input : readParts(path);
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
    if (error instanceof UsageError || error instanceof RpcError || error instanceof ClusterError) throw error;
    if (systemErrorCodeOf(error) === 'EISDIR')
      throw new UsageError(`cannot read ${path}: it is a folder without a node's log`, {
        next: 'name a backup file, or the data folder of a stopped node, which contains the folder wal',
      });
    if (error instanceof Error && 'syscall' in error) throw new UsageError(`cannot read ${path}: ${error.message}`);
    const position = error instanceof SnapshotCorruptionError ? `at byte ${error.offset}` : `within the first ${readBytes} bytes`;
    const detail = errorMessageOf(error);
    throw new Error(`${path === '-' ? 'standard input' : path} is not a valid backup: ${position}: ${detail}`);
  }
}
