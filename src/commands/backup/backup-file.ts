/**
 * Reads backups, and the snapshots and data folders of nodes, from files, pipes and standard input.
 */

import { createReadStream } from 'node:fs';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { ClusterError, errorMessageOf, systemErrorCodeOf } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import { escapeForTerminal } from '../../base/safe.ts';
import { quoteForUserShell } from '../../base/text/quote.ts';
import { UsageError } from '../../base/usage-error.ts';
import { encodeDataFolder, isDataFolder } from '../../store/offline/data-folder.ts';
import {
  type BackupDescription,
  BackupLoader,
  BackupVerifier,
} from '../../store/storage/snapshots/backup-format.ts';
import { SnapshotCorruptionError } from '../../store/storage/snapshots/snapshot-format.ts';
import type { TextSink } from '../terminal/io.ts';
import { COMPRESSION_HEAD_BYTES, identifyCompression } from '../transfer/formats/binary.ts';

const PART_BYTES = 256 * 1_024;

export interface Streams {
  readonly input: NodeJS.ReadableStream;
  readonly err: TextSink;
  /** Rejects to refuse a data folder that lacks entries. Otherwise a warning is printed. */
  readonly confirmIncomplete?: (problem: string) => Promise<void>;
}

/** If the file is compressed, the parts add up to more than its size. */
type Forward = (bytes: Buffer, isCompressed: boolean) => Promise<void>;

/** `forward` gets each part of the file. The next one is read when it has resolved. */
export function verifyBackupFile(
  path: string,
  io: Streams,
  forward?: Forward,
): Promise<BackupDescription> {
  return readBackupFile(path, io, new BackupVerifier(), forward);
}

/**
 * Loads a backup and builds the key-value state from it. Rejects with an Error if the file is
 * damaged.
 */
export function loadBackupFile(
  path: string,
  io: Streams,
): Promise<ReturnType<BackupLoader['end']>> {
  return readBackupFile(path, io, new BackupLoader());
}

async function* readParts(
  path: string,
  { err, confirmIncomplete }: Streams,
): AsyncGenerator<Buffer> {
  if (!isDataFolder(path)) return yield* createReadStream(path, { highWaterMark: PART_BYTES });
  const warn = async (problem: string): Promise<void> => {
    await confirmIncomplete?.(problem);
    err.write(`warning: ${escapeForTerminal(problem)}\n`);
  };
  for await (const bytes of encodeDataFolder(path, warn)) {
    for (let at = 0; at < bytes.length; at += PART_BYTES) yield bytes.subarray(at, at + PART_BYTES);
  }
}

/** Returns the first bytes of a source, and all of its bytes. */
async function peek(
  source: AsyncIterable<string | Buffer>,
): Promise<{ readonly head: Buffer; readonly parts: AsyncIterable<Buffer> }> {
  const iterator = source[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  while (head.length < COMPRESSION_HEAD_BYTES) {
    const next = await iterator.next();
    if (next.done === true) break;
    head = Buffer.concat([head, Buffer.from(next.value)]);
  }

  async function* parts(): AsyncGenerator<Buffer> {
    try {
      if (head.length > 0) yield head;
      for await (const part of { [Symbol.asyncIterator]: () => iterator }) yield Buffer.from(part);
    } finally {
      await iterator.return?.();
    }
  }

  return { head, parts: parts() };
}

/**
 * Passes all bytes to `push`, and resolves with the result of `end`. Rejects if the file is
 * damaged.
 */
async function readBackupFile<T>(
  path: string,
  io: Streams,
  reader: { push(bytes: Buffer): void; end(): T },
  forward?: Forward,
): Promise<T> {
  const name = path === '-' ? 'standard input' : path;
  let readBytes = 0;
  try {
    const { head, parts } = await peek(path === '-' ? io.input : readParts(path, io));
    const compression = identifyCompression(head);
    if (compression !== null && compression.name !== 'gzip') {
      const unpack = `${compression.reader} ${path === '-' ? 'FILE' : quoteForUserShell(path)} > unpacked.backup`;
      throw new ClusterError(
        `${name} is compressed with ${compression.name}, and only gzip can be read. Unpack it first: ${unpack}`,
      );
    }
    // The loop gets the errors of the pipeline.
    const unpacked: AsyncIterable<Buffer> =
      compression === null
        ? parts
        : pipeline(parts, createGunzip({ chunkSize: PART_BYTES }), () => {});
    for await (const bytes of unpacked) {
      readBytes += bytes.length;
      reader.push(bytes);
      await forward?.(bytes, compression !== null);
    }
    return reader.end();
  } catch (error) {
    if (error instanceof UsageError || error instanceof RpcError || error instanceof ClusterError) {
      throw error;
    }
    if (systemErrorCodeOf(error) === 'EISDIR') {
      throw new UsageError(`cannot read ${path}: it is a folder without a node's log`, {
        next: 'name a backup file, or the data folder of a stopped node, which contains the folder wal',
      });
    }
    if (error instanceof Error && 'syscall' in error) {
      throw new UsageError(`cannot read ${path}: ${error.message}`);
    }
    const position =
      error instanceof SnapshotCorruptionError
        ? `at byte ${error.offset}`
        : `within the first ${readBytes} bytes`;
    const detail = `${systemErrorCodeOf(error)?.startsWith('Z_') ? 'gzip: ' : ''}${errorMessageOf(error)}`;
    throw new Error(`${name} is not a valid backup: ${position}: ${detail}`);
  }
}
