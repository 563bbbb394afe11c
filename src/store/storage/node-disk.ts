/**
 * Implements the file system interface with the callbacks of node:fs, so that the event loop is
 * never blocked.
 */

import * as fs from 'node:fs';
import { dirname, resolve } from 'node:path';
import { systemErrorCodeOf } from '../../base/cluster-error.ts';
import { NAME_OPERATIONS } from '../../base/file-system.ts';
import { procPath } from '../../base/platform.ts';
import type { ErrorFirstCallback } from '../replica/ports.ts';
import {
  type Disk,
  type DiskFile,
  type ErrorFirstResultCallback,
  writeAndSyncFile,
} from './disk.ts';

const { O_CREAT, O_DSYNC, O_NOFOLLOW, O_RDONLY, O_RDWR, O_TRUNC, O_WRONLY } = fs.constants;
const FILE_MODE = 0o600;
const DIR_MODE = 0o700;

class NodeFile implements DiskFile {
  readonly path: string;
  readonly #descriptor: number;
  /**
   * A second descriptor with O_DSYNC; null before the first durable write, and where O_DSYNC is not
   * supported.
   */
  #durable: number | null = null;
  /** Opens the same file again, also after a rename; null where that is not possible. */
  #reopenPath: string | null;

  constructor(path: string, descriptor: number) {
    this.path = path;
    this.#descriptor = descriptor;
    this.#reopenPath = procPath(`self/fd/${descriptor}`);
  }

  write(bytes: Buffer, position: number, done: ErrorFirstCallback): void {
    this.#write(this.#descriptor, bytes, position, done);
  }

  /**
   * One system call. For a small write this takes a third less time than two calls, and half the
   * processor time.
   */
  writeDurably(bytes: Buffer, position: number, done: ErrorFirstCallback): void {
    if (this.#durable !== null) {
      this.#write(this.#durable, bytes, position, done);
    } else if (this.#reopenPath === null) {
      writeAndSyncFile(this, bytes, position, done);
    } else {
      fs.open(this.#reopenPath, O_WRONLY | O_DSYNC, (error, descriptor) => {
        if (error === null) this.#durable = descriptor;
        else this.#reopenPath = null;
        this.writeDurably(bytes, position, done);
      });
    }
  }

  #write(descriptor: number, bytes: Buffer, position: number, done: ErrorFirstCallback): void {
    const writeFrom = (offset: number): void => {
      fs.write(
        descriptor,
        bytes,
        offset,
        bytes.length - offset,
        position + offset,
        (error, written) => {
          if (error !== null) return done(error);
          if (written === 0 && bytes.length > offset) {
            return done(new Error(`${this.path}: the write made no progress`));
          }
          if (offset + written < bytes.length) writeFrom(offset + written);
          else done(null);
        },
      );
    };

    writeFrom(0);
  }

  read(
    position: number,
    count: number,
    done: ErrorFirstResultCallback<Buffer>,
    room?: Buffer,
  ): void {
    const bytes = room ?? Buffer.allocUnsafe(count);
    const readFrom = (offset: number): void => {
      fs.read(this.#descriptor, bytes, offset, count - offset, position + offset, (error, read) => {
        if (error !== null) return done(error, null);
        if (read > 0 && offset + read < count) readFrom(offset + read);
        else done(null, bytes.subarray(0, offset + read));
      });
    };
    readFrom(0);
  }

  sync(done: ErrorFirstCallback): void {
    fs.fdatasync(this.#descriptor, done);
  }

  truncate(sizeBytes: number, done: ErrorFirstCallback): void {
    fs.ftruncate(this.#descriptor, sizeBytes, done);
  }

  close(done: ErrorFirstCallback): void {
    const durable = this.#durable;
    this.#durable = null;
    const close = (first: Error | null): void =>
      fs.close(this.#descriptor, (error) => done(first ?? error ?? null));
    if (durable === null) close(null);
    else fs.close(durable, (error) => close(error ?? null));
  }
}

function openFile(path: string, flags: number, done: ErrorFirstResultCallback<DiskFile>): void {
  fs.open(path, flags | (O_NOFOLLOW ?? 0), FILE_MODE, (error, descriptor) => {
    if (error === null) done(null, new NodeFile(path, descriptor));
    else done(error, null);
  });
}

function read(path: string, done: ErrorFirstResultCallback<Buffer>): void {
  fs.open(path, O_RDONLY | (O_NOFOLLOW ?? 0), (openError, descriptor) => {
    if (openError !== null) return done(openError, null);
    fs.readFile(descriptor, (error, bytes) => {
      fs.close(descriptor, () => (error === null ? done(null, bytes) : done(error, null)));
    });
  });
}

function makeDir(path: string, done: ErrorFirstCallback): void {
  fs.mkdir(path, { recursive: true, mode: DIR_MODE }, (error, first) => {
    if (error !== null) return done(error);
    // Absolute path of the directory. Its parents are synced even if it existed, since its name may
    // not be durable after a crash.
    const absolute = resolve(path);
    syncParents(absolute, resolve(first ?? absolute), done);
  });
}

/**
 * Syncs the parent directories up to the parent of `first`, which makes the name of every new
 * directory durable.
 */
function syncParents(path: string, first: string, done: ErrorFirstCallback): void {
  const parent = dirname(path);
  NAME_OPERATIONS.syncDir(parent, (error) => {
    // Whether the sync of the parent directory failed. It is not an error if this user may not open
    // that directory.
    const refused = error !== null && !['EACCES', 'EPERM'].includes(systemErrorCodeOf(error) ?? '');
    if (refused || path.length <= first.length || parent === path) {
      return done(refused ? error : null);
    }
    syncParents(parent, first, done);
  });
}

export const nodeFsDisk: Disk = {
  now: () => performance.now(),
  makeDir,
  create: (path, done) => openFile(path, O_RDWR | O_CREAT | O_TRUNC, done),
  open: (path, done) => openFile(path, O_RDWR, done),
  read,
  list: (path, done) => {
    fs.readdir(path, (error, names) =>
      error === null ? done(null, names.sort()) : done(error, null),
    );
  },
  freeBytes: (path, done) => {
    fs.statfs(path, (error, found) => {
      // Returns the free space of the disk in bytes. Some file systems do not report free blocks;
      // their free space counts as unlimited.
      if (error === null) {
        done(
          null,
          found.blocks === 0 ? Number.POSITIVE_INFINITY : blockBytesOf(found) * found.bavail,
        );
      } else {
        done(error, null);
      }
    });
  },
  ...NAME_OPERATIONS,
};

/**
 * The unit of the counts of statfs. `bsize` is only the best size of a write, but older versions of
 * Node report nothing else.
 */
export const blockBytesOf = ({
  bsize,
  frsize,
}: {
  readonly bsize: number;
  readonly frsize?: number;
}): number => frsize || bsize;

const refuseWriting = (path: string, done: (error: Error) => void): void =>
  done(new Error(`${path} is only read here`));

/**
 * Refuses all changes, to read a node's data directory without risk, even on a read-only file
 * system.
 */
export const readOnlyNodeFsDisk: Disk = {
  ...nodeFsDisk,
  makeDir: refuseWriting,
  create: (path, done) => refuseWriting(path, (error) => done(error, null)),
  open: (path, done) => openFile(path, O_RDONLY, done),
  rename: (from, _to, done) => refuseWriting(from, done),
  unlink: refuseWriting,
  // This read-only disk has written nothing, so there is nothing to sync.
  syncDir: (_path, done) => done(null),
};
