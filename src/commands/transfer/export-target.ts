/**
 * Writes an export: to a file that appears only when it is complete, or directly to a pipe, a
 * device or standard output.
 */

import { constants, openSync, readlinkSync, realpathSync, type Stats, statSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { Socket } from 'node:net';
import { dirname, resolve } from 'node:path';
import { finished } from 'node:stream/promises';
import { isatty } from 'node:tty';
import { createGzip, type Gzip } from 'node:zlib';
import { errorMessageOf, systemErrorCodeOf } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import { assertValidFileName, removeFile, rename } from '../../base/file-system.ts';
import { POSIX_SHELL } from '../../base/platform.ts';
import { formatByteSize } from '../../base/text/byte-size.ts';
import { UsageError } from '../../base/usage-error.ts';
import { pause } from '../../base/wait.ts';
import { toAbortError } from '../../client/call-errors.ts';
import {
  listLeftovers,
  reserveTemporaryPath,
  vanishedDraftError,
} from '../../hosting/system/temporary.ts';
import { isOutOfRoom } from '../../store/storage/storage-error.ts';
import type { CliIo } from '../terminal/io.ts';
import { LAST_WRITE_MS } from '../terminal/standard-output.ts';
import { describeWriteError } from '../typed-path.ts';

export interface ExportTarget {
  readonly isTerminal?: boolean;
  write(data: string | Uint8Array): Promise<unknown>;
  /**
   * Discards the output of the export so far, so that it can start again; null when the output
   * cannot be taken back.
   */
  readonly restart: (() => Promise<void>) | null;
  /**
   * Completes the export. Resolves when all output is written; only then does an exported file
   * appear.
   */
  finish(): Promise<void>;
  /** Discards an incomplete export: an existing file with that name stays unchanged. */
  discard(): Promise<void>;
}

const STANDARD_OUTPUT: readonly string[] = ['-', '/dev/stdout', '/dev/fd/1', '/proc/self/fd/1'];
const READER_POLL_MS = 50;
const GZIP_ENDING = /\.gz$/i;

export const isStandardOutputPath = (path: string): boolean => STANDARD_OUTPUT.includes(path);

export const withoutGzipEnding = (path: string): string => path.replace(GZIP_ENDING, '');

/** Compresses the output if the name ends in `.gz`. */
export async function openExportTarget(
  path: string,
  io: CliIo,
  signal: AbortSignal,
): Promise<ExportTarget> {
  return compressIfNamed(path, await openPlainTarget(path, io, signal));
}

async function openPlainTarget(
  path: string,
  { out, err }: CliIo,
  signal: AbortSignal,
): Promise<ExportTarget> {
  if (isStandardOutputPath(path)) {
    if (POSIX_SHELL === null && out.isTTY !== true) {
      err.write(
        'warning: PowerShell can damage data that passes through > or a pipe. Name a file instead of -.\n',
      );
    }
    return {
      isTerminal: out.isTTY === true,
      write: async (data) => {
        out.write(data);
        await out.flush?.();
      },
      restart: null,
      finish: done,
      discard: done,
    };
  }

  try {
    const stats = statSync(path, { throwIfNoEntry: false }) ?? null;
    if (stats === null || stats.isFile()) return await fileTarget(resolveLinks(path), stats);
    if (stats.isFIFO()) return pipeTarget(await openPipe(path, signal), signal);
    const device = await open(path, 'w');
    const close = (): Promise<void> => device.close();
    return {
      isTerminal: isatty(device.fd),
      write: (data) => device.appendFile(data),
      restart: null,
      finish: close,
      discard: close,
    };
  } catch (error) {
    if (signal.aborted) throw error;
    throw new UsageError(`cannot write ${path}`, { next: describeWriteError(error) });
  }
}

/** Replaces a file so that a full disk or a signal leaves the old one. */
export async function writeWholeFile(
  path: string,
  text: string,
  io: CliIo,
  signal: AbortSignal,
): Promise<void> {
  const target = await openPlainTarget(path, io, signal);
  try {
    await target.write(text);
    await target.finish();
  } catch (error) {
    await target.discard();
    throw new Error(`cannot write ${path}: ${errorMessageOf(error)}`, { cause: error });
  }
}

/** Makes the error of a backup or an export say what has become of its file. */
export function toTargetError(
  error: unknown,
  path: string,
  { target, signal }: { readonly target: ExportTarget; readonly signal: AbortSignal },
): unknown {
  if (signal.aborted && error instanceof RpcError) {
    const result = target.restart === null ? 'the output is incomplete' : `${path} was not written`;
    const detail = `Interrupted; ${result}.`;
    return toAbortError(new RpcError(error.kind, { ...error.data, detail }));
  }
  const isOfSystem = error instanceof Error && 'syscall' in error;
  return isOfSystem ? new Error(`cannot write ${path}: ${error.message}`) : error;
}

export async function openExportFile(path: string): Promise<ExportTarget> {
  return compressIfNamed(path, await fileTarget(path, null));
}

function compressIfNamed(path: string, target: ExportTarget): ExportTarget {
  if (!GZIP_ENDING.test(path)) return target;

  const output: Buffer[] = [];
  const start = (): Gzip => createGzip().on('data', (bytes: Buffer) => output.push(bytes));
  const flush = (): Promise<unknown> => target.write(Buffer.concat(output.splice(0)));
  let gzip = start();

  return {
    ...target,
    write: async (data) => {
      await new Promise((resolve) => gzip.write(data, resolve));
      await flush();
    },
    restart:
      target.restart &&
      (async () => {
        await finished(gzip.end());
        output.length = 0;
        gzip = start();
        await target.restart?.();
      }),
    finish: async () => {
      await finished(gzip.end());
      await flush();
      await target.finish();
    },
  };
}

async function done(): Promise<void> {}

/**
 * Resolves the symbolic links in an export's path to their target, even if the target does not
 * exist yet.
 */
function resolveLinks(path: string): string {
  try {
    return realpathSync(path);
  } catch (error) {
    if (systemErrorCodeOf(error) !== 'ENOENT') throw error;
  }

  try {
    return resolveLinks(resolve(dirname(path), readlinkSync(path)));
  } catch (error) {
    // EINVAL: the export's path is not a symbolic link; another process created it after the ENOENT
    // above.
    if (systemErrorCodeOf(error) === 'ENOENT' || systemErrorCodeOf(error) === 'EINVAL') return path;
    throw error;
  }
}

async function fileTarget(path: string, old: Stats | null): Promise<ExportTarget> {
  assertValidFileName(path);
  const draft = reserveTemporaryPath(path);
  const fail = (error: unknown): never => {
    throw withLeftovers(error, path);
  };
  const create = (): Promise<FileHandle> => open(draft.path, 'ax', 0o600).catch(fail);
  let file = await create().catch((error: unknown) => {
    draft[Symbol.dispose]();
    throw error;
  });
  const close = (): Promise<void> => file.close().catch(() => {});

  return {
    write: (data) => file.appendFile(data).catch(fail),
    // Windows cannot truncate a file that is open for appending.
    restart: async () => {
      await close();
      await removeFile(draft.path);
      file = await create();
    },
    finish: async () => {
      if (old !== null) await keepAccess(file, old);
      await file.sync().catch(fail);
      await file.close().catch(fail);
      await rename(draft.path, path).catch((error: unknown) => {
        throw systemErrorCodeOf(error) === 'ENOENT' ? vanishedDraftError(path, draft.path) : error;
      });
      draft[Symbol.dispose]();
    },
    discard: async () => {
      await close();
      draft[Symbol.dispose]();
    },
  };
}

/** The drafts of killed commands stay for an hour, and may be what has filled the disk. */
function withLeftovers(error: unknown, path: string): unknown {
  const leftovers = isOutOfRoom(error) ? listLeftovers(path) : [];
  if (leftovers.length === 0) return error;

  const size = formatByteSize(leftovers.reduce((sum, { stats }) => sum + stats.size, 0));
  const paths = leftovers.map((each) => each.path).join(', ');
  return new Error(
    `${path} was not written: ${errorMessageOf(error)}. Drafts of other runs take ${size}. Unless those still run, delete the drafts and repeat the command: ${paths}`,
    { cause: error },
  );
}

/** Copies mode and owner of the file that an export replaces to the new file. */
async function keepAccess(file: FileHandle, { uid, gid, mode }: Stats): Promise<void> {
  // Errors are ignored, since only root can change a file's owner: for other users, the exported
  // file keeps their own.
  await file.chown(uid, gid).catch(() => {});
  await file.chmod(mode & 0o777);
}

/**
 * Waits until another program reads the pipe. An open() that blocks a thread would keep this
 * process from exiting.
 */
async function openPipe(path: string, signal: AbortSignal): Promise<Socket> {
  for (;;) {
    try {
      return new Socket({
        fd: openSync(path, constants.O_WRONLY | constants.O_NONBLOCK),
        readable: false,
        writable: true,
      });
    } catch (error) {
      if (systemErrorCodeOf(error) !== 'ENXIO') throw error;
    }
    if (signal.aborted) throw new Error('interrupted: no program read from the pipe');
    await pause(READER_POLL_MS, signal);
  }
}

function pipeTarget(pipe: Socket, signal: AbortSignal): ExportTarget {
  // On abort, the export's pipe is destroyed: a stalled reader would delay the end of this process.
  signal.addEventListener('abort', () => setTimeout(() => pipe.destroy(), LAST_WRITE_MS).unref(), {
    once: true,
  });

  // Error events of the export's pipe are ignored: each write reports its own error.
  pipe.on('error', () => {});
  const settled = (send: (done: (error?: Error | null) => void) => void): Promise<void> =>
    new Promise((resolve, reject) => {
      send((error) =>
        error
          ? reject(
              new Error(
                signal.aborted ? 'interrupted' : `the reader closed the pipe (${error.message})`,
              ),
            )
          : resolve(),
      );
    });

  return {
    write: (data) => settled((done) => pipe.write(data, done)),
    restart: null,
    finish: () => settled((done) => pipe.end(done)),
    discard: async () => {
      pipe.destroy();
    },
  };
}
