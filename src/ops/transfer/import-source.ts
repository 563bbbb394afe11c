/**
 * The source of the bytes to import. A file can be read again from any position; a pipe, a device or standard input only once.
 */
import { constants, createReadStream, openSync, type Stats, statSync } from 'node:fs';
import { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { errorMessageOf } from '../../base/cluster-error.ts';
import { UsageError } from '../../base/usage-error.ts';
import { MAX_IMPORT_RECORD_LENGTH } from './import-items.ts';

export interface ImportByteSource {
  /** Identifies the import file so that an interrupted import can be resumed; null for pipes, devices and standard input. */
  readonly file: { readonly path: string; readonly stats: Stats } | null;
  /**
   * Reads all bytes of the import source, from the offset `from` on. Only files support an offset above 0; other sources can be
   * read once.
   */
  bytes(from: number): AsyncIterable<Uint8Array>;
  /** The beginning of the import source: at least its first line, up to a maximum size. `isWhole`: it is the entire source. */
  readonly head: Buffer;
  readonly isWhole: boolean;
  close(): void;
}

const STANDARD_INPUT: readonly string[] = ['-', '/dev/stdin', '/dev/fd/0', '/proc/self/fd/0'];
const PIECE_BYTES = 262_144;

/**
 * Returns the metadata of the import file; null for standard input. Throws a UsageError if the file does not exist or cannot be
 * read.
 */
export function statImportFile(path: string): Stats | null {
  if (STANDARD_INPUT.includes(path)) return null;
  try {
    const stats = statSync(path);
    if (stats.isDirectory()) throw new Error('it is a folder');
    return stats;
  } catch (error) {
    throw unreadable(path, error);
  }
}

export async function openImportSource(
  path: string,
  stats: Stats | null,
  input: Readable,
  signal: AbortSignal,
): Promise<ImportByteSource> {
  if (stats?.isFile() === true) return fromFile(path, stats);
  const device = (): Readable => createReadStream(path, { highWaterMark: PIECE_BYTES });
  const stream = stats === null ? input : stats.isFIFO() ? openPipe(path) : device();
  const stop = (): void => {
    stream.destroy();
  };
  // An interrupt by the user ends the import's wait for a process that writes to the pipe.
  signal.addEventListener('abort', stop, { once: true });
  return fromStream(untilDestroyed(stream, signal), stop);
}

async function fromFile(path: string, stats: Stats): Promise<ImportByteSource> {
  const { head, isWhole } = await headOf(createReadStream(path, { end: MAX_IMPORT_RECORD_LENGTH })).catch((error: unknown) => {
    throw unreadable(path, error);
  });
  const isAll = isWhole || head.length === stats.size;
  const bytes = (start: number): AsyncIterable<Uint8Array> => createReadStream(path, { start, highWaterMark: PIECE_BYTES });
  return { file: { path, stats }, bytes, head, isWhole: isAll, close: () => {} };
}

async function fromStream(stream: AsyncIterable<unknown>, close: () => void): Promise<ImportByteSource> {
  const iterator = stream[Symbol.asyncIterator]();
  const { head, isWhole } = await headOf({ [Symbol.asyncIterator]: () => ({ next: () => iterator.next() }) });
  async function* bytes(from: number): AsyncGenerator<Uint8Array> {
    yield head.subarray(from);
    for (let next = await iterator.next(); next.done !== true; next = await iterator.next()) yield toBytes(next.value);
  }
  return { file: null, bytes, head, isWhole, close };
}

async function headOf(stream: AsyncIterable<unknown>): Promise<{ readonly head: Buffer; readonly isWhole: boolean }> {
  const pieces: Buffer[] = [];
  let length = 0;
  let hasLine = false;
  for await (const chunk of stream) {
    const piece = toBytes(chunk);
    pieces.push(piece);
    length += piece.length;
    hasLine ||= piece.includes(0x0a);
    if (hasLine || length >= MAX_IMPORT_RECORD_LENGTH) return { head: Buffer.concat(pieces), isWhole: false };
  }
  return { head: Buffer.concat(pieces), isWhole: true };
}

function toBytes(chunk: unknown): Buffer {
  return Buffer.from(chunk instanceof Uint8Array ? chunk : String(chunk));
}

/**
 * Opens a named pipe for an import without waiting for a writer: a thread blocked in open() would prevent the process from
 * exiting.
 */
function openPipe(path: string): Socket {
  try {
    const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    return new Socket({ fd, readable: true, writable: false });
  } catch (error) {
    throw unreadable(path, error);
  }
}

/** Yields the chunks of an import stream until it ends or the user interrupts. An interruption is not an error. */
async function* untilDestroyed(stream: Readable, signal: AbortSignal): AsyncGenerator<unknown> {
  try {
    yield* stream;
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

function unreadable(path: string, error: unknown): UsageError {
  return new UsageError(`cannot read ${path}`, { next: errorMessageOf(error) });
}
