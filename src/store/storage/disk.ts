/**
 * The interface through which a node's storage uses the file system. node-disk.ts implements it;
 * tests and simulations use their own, with crashes, torn writes and errors. A path is text with
 * '/' between its parts.
 */
import type { ErrorFirstCallback, ErrorFirstResultCallback } from '../replica/ports.ts';

export type { ErrorFirstResultCallback } from '../replica/ports.ts';

export interface DiskFile {
  readonly path: string;
  /**
   * Writes all of `bytes` or fails; short writes are continued. `bytes` must not change until
   * `done` is called.
   */
  write(bytes: Buffer, position: number, done: ErrorFirstCallback): void;
  /**
   * Writes `bytes` to the file and syncs them. After an error their state on disk is unknown, and a
   * later sync does not fix it: they must be written again.
   */
  writeDurably(bytes: Buffer, position: number, done: ErrorFirstCallback): void;
  /**
   * Reads fewer than `count` bytes only at the end. They may be placed in `room`, which must be
   * large enough.
   */
  read(
    position: number,
    count: number,
    done: ErrorFirstResultCallback<Buffer>,
    room?: Buffer,
  ): void;
  /**
   * Syncs the file (fdatasync). Its data and size are on the disk when `done` is called without an
   * error.
   */
  sync(done: ErrorFirstCallback): void;
  /** Shortens the file to `sizeBytes`. The next sync makes that durable. */
  truncate(sizeBytes: number, done: ErrorFirstCallback): void;
  close(done: ErrorFirstCallback): void;
}

export interface Disk {
  /** Returns monotonic milliseconds, used to measure how long syncs take. */
  now(): number;
  /**
   * Also creates missing parents, for the owner only, and makes the names durable. The directory
   * may exist already.
   */
  makeDir(path: string, done: ErrorFirstCallback): void;
  /**
   * Creates an empty file, readable by the owner only; an existing file loses its content. Follows
   * no symbolic link.
   */
  create(path: string, done: ErrorFirstResultCallback<DiskFile>): void;
  /** Opens an existing file for writing. Follows no symbolic link. */
  open(path: string, done: ErrorFirstResultCallback<DiskFile>): void;
  /** Reads a whole file. Follows no symbolic link. */
  read(path: string, done: ErrorFirstResultCallback<Buffer>): void;
  /** Returns the sorted names of the files in a directory. */
  list(path: string, done: ErrorFirstResultCallback<readonly string[]>): void;
  rename(from: string, to: string, done: ErrorFirstCallback): void;
  /** Removes a file's name from its directory. Open descriptors of the file stay valid. */
  unlink(path: string, done: ErrorFirstCallback): void;
  /** Only a hint, since quotas and blocks reserved for the superuser are not considered. */
  freeBytes(path: string, done: ErrorFirstResultCallback<number>): void;
  /** Makes creations, renames and removals in this directory durable. */
  syncDir(path: string, done: ErrorFirstCallback): void;
}

/**
 * Implements `DiskFile.writeDurably` with a write and a separate sync, for files without a faster
 * way.
 */
export function writeAndSyncFile(
  file: Pick<DiskFile, 'write' | 'sync'>,
  bytes: Buffer,
  position: number,
  done: ErrorFirstCallback,
): void {
  file.write(bytes, position, (error) => {
    if (error === null) file.sync(done);
    else done(error);
  });
}
