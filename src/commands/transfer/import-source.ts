/** The bytes to import: a file, a pipe, a device or standard input. */
import { constants, createReadStream, openSync, type Stats, statSync } from 'node:fs';
import { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { errorMessageOf } from '../../base/cluster-error.ts';
import { UsageError } from '../../base/usage-error.ts';
import { pause } from '../../base/wait.ts';
import { MAX_RECORD_LENGTH } from './formats/items.ts';
import { GzipError, unpackIfGzipped } from './gzip.ts';

export interface ImportByteSource {
  /** The path of a regular file; null for pipes, devices and standard input. */
  readonly file: string | null;
  /** If so, `bytes` and `head` are the unpacked bytes. */
  readonly isGzipped: boolean;
  /** Reads the source once, from an offset within `head`. */
  bytes(from: number): AsyncIterable<Uint8Array>;
  /**
   * The first bytes: enough for the longest record, or fewer from a slow pipe. `isComplete` if no
   * more follow.
   */
  readonly head: Buffer;
  readonly isComplete: boolean;
  /** Opens a file once more, from its beginning. Rejects if it has changed. */
  reopen(): Promise<ImportByteSource>;
  close(): void;
}

const STANDARD_INPUT: readonly string[] = ['-', '/dev/stdin', '/dev/fd/0', '/proc/self/fd/0'];
const PIECE_BYTES = 65_536;
/** After this time, a slow pipe is judged by the lines that have arrived. */
const HEAD_WAIT_MS = 1_000;

/** Null for standard input. Throws a UsageError if the file does not exist or cannot be read. */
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
  const open = (isPipe: boolean): Readable =>
    isPipe ? openPipe(path) : createReadStream(path, { highWaterMark: PIECE_BYTES });
  const stream = stats === null ? input : open(stats.isFIFO());
  const stop = (): void => {
    stream.destroy();
  };

  // An interrupt by the user ends the import's wait for a process that writes to the pipe.
  signal.addEventListener('abort', stop, { once: true });
  const file = stats?.isFile() === true ? path : null;
  const refuse = (error: unknown): never => {
    stop();
    throw error instanceof GzipError
      ? new Error(`${error.message}, so nothing was written`)
      : unreadable(path, error);
  };

  const unpacked = await unpackIfGzipped(untilDestroyed(stream, signal)).catch(refuse);
  // To gzip, an interrupted stream looks like a file that is cut off.
  const chunks = untilDestroyed(unpacked.chunks, signal);
  const { head, pending } = await readHead(chunks, file === null).catch(refuse);
  async function* bytes(from: number): AsyncGenerator<Uint8Array> {
    for (let at = from; at < head.length; at += PIECE_BYTES) {
      yield head.subarray(at, at + PIECE_BYTES);
    }
    for (
      let next = await pending;
      next !== null && next.done !== true;
      next = await chunks.next()
    ) {
      yield next.value;
    }
  }

  return {
    file,
    isGzipped: unpacked.isGzipped,
    bytes,
    head,
    isComplete: pending === null,
    reopen: async () => {
      const now = statImportFile(path);
      if (now?.ino !== stats?.ino || now?.size !== stats?.size || now?.mtimeMs !== stats?.mtimeMs) {
        throw new Error(`${path} has changed while it was checked, so nothing was written`);
      }
      return openImportSource(path, stats, input, signal);
    },
    close: stop,
  };
}

/** `pending` is the read after the head; null if the source has ended. */
async function readHead(
  chunks: AsyncIterator<Buffer>,
  isPipe: boolean,
): Promise<{ readonly head: Buffer; readonly pending: Promise<IteratorResult<Buffer>> | null }> {
  const pieces: Buffer[] = [];
  const done = new AbortController();
  let timeout: Promise<null> | null = null;
  try {
    for (let length = 0; ;) {
      const pending = chunks.next();
      // An import that is refused closes the stream and never awaits this read.
      pending.catch(() => {});
      const next =
        length > MAX_RECORD_LENGTH ? null : await Promise.race([timeout ?? pending, pending]);
      if (next === null || next.done === true) {
        return { head: Buffer.concat(pieces), pending: next === null ? pending : null };
      }
      const piece = next.value;
      pieces.push(piece);
      length += piece.length;
      if (
        isPipe &&
        timeout === null &&
        piece.includes('\n') &&
        (length > PIECE_BYTES || hasRecordLine(Buffer.concat(pieces)))
      ) {
        timeout = pause(HEAD_WAIT_MS, done.signal).then(() => null);
      }
    }
  } finally {
    done.abort();
  }
}

/**
 * False while only comments or the opening of a JSON document have arrived: they do not show the
 * format.
 */
function hasRecordLine(head: Buffer): boolean {
  const line = head
    .toString()
    .split('\n')
    .slice(0, -1)
    .find((each) => /^\s*[^\s#!]/.test(each))
    ?.trim();
  return line !== undefined && (!/^[{[]/.test(line) || /\}$|\t/.test(line));
}

function toBytes(chunk: unknown): Buffer {
  if (Buffer.isBuffer(chunk)) return chunk;
  return Buffer.from(chunk instanceof Uint8Array ? chunk : String(chunk));
}

/** Does not wait for a writer: a thread blocked in open() would keep the process from exiting. */
function openPipe(path: string): Socket {
  try {
    const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    return new Socket({ fd, readable: true, writable: false });
  } catch (error) {
    throw unreadable(path, error);
  }
}

/**
 * Yields the chunks of an import stream until it ends or the user interrupts. An interruption is
 * not an error.
 */
async function* untilDestroyed(
  stream: AsyncIterable<unknown>,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  try {
    for await (const chunk of stream) yield toBytes(chunk);
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

function unreadable(path: string, error: unknown): UsageError {
  return new UsageError(`cannot read ${path}`, { next: errorMessageOf(error) });
}
