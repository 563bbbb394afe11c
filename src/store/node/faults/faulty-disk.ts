/**
 * A disk with injected faults from the fault plan: writes are slow, hang, fail or find the disk
 * full. Reads are not affected.
 */
import type { RandomSource } from '../../../base/random.ts';
import type { DiskFaultEffect } from '../../../protocol/fault/plan.ts';
import type { ErrorFirstCallback } from '../../replica/ports.ts';
import { stripTrailingZeroBytes } from '../../storage/bytes.ts';
import {
  type Disk,
  type DiskFile,
  type ErrorFirstResultCallback,
  writeAndSyncFile,
} from '../../storage/disk.ts';

export interface FaultyDiskOptions {
  readonly inner: Disk;
  readonly random: RandomSource;
  /** Calls `run` after `ms` milliseconds, to make a disk operation slow. */
  readonly after: (ms: number, run: () => void) => void;
}

export class FaultyDisk implements Disk {
  readonly #options: FaultyDiskOptions;
  #effects: readonly DiskFaultEffect[] = [];
  /**
   * Disk operations that hang until the injected fault ends. There are few, since the log waits for
   * each write.
   */
  #stuck: (() => void)[] = [];
  /**
   * Size of each file without trailing zeros, by path: the space that it takes on a volume that
   * allocates space on demand. When an injected fault makes the disk full, writes beyond this size
   * fail.
   */
  readonly #used = new Map<string, number>();

  constructor(options: FaultyDiskOptions) {
    this.#options = options;
  }

  /**
   * Replaces the disk's injected faults. Hanging operations continue once no fault makes them hang.
   */
  set(effects: readonly DiskFaultEffect[]): void {
    this.#effects = effects;
    if (this.#hangs) return;
    const stuck = this.#stuck;
    this.#stuck = [];
    for (const run of stuck) run();
  }

  get #hangs(): boolean {
    return this.#effects.some(({ hang }) => hang);
  }

  now(): number {
    return this.#options.inner.now();
  }

  makeDir(path: string, done: ErrorFirstCallback): void {
    this.#enter(() => this.#options.inner.makeDir(path, done));
  }

  create(path: string, done: ErrorFirstResultCallback<DiskFile>): void {
    this.#enter(() => {
      this.#used.set(path, 0);
      this.#options.inner.create(path, this.#wrapOnOpen(path, done));
    });
  }

  open(path: string, done: ErrorFirstResultCallback<DiskFile>): void {
    this.#options.inner.open(path, this.#wrapOnOpen(path, done));
  }

  read(path: string, done: ErrorFirstResultCallback<Buffer>): void {
    this.#options.inner.read(path, (error, bytes) => {
      if (error !== null) return done(error, null);
      this.#used.set(path, stripTrailingZeroBytes(bytes).length);
      done(null, bytes);
    });
  }

  list(path: string, done: ErrorFirstResultCallback<readonly string[]>): void {
    this.#options.inner.list(path, done);
  }

  rename(from: string, to: string, done: ErrorFirstCallback): void {
    this.#enter(() => {
      this.#used.set(to, this.#used.get(from) ?? 0);
      this.#used.delete(from);
      this.#options.inner.rename(from, to, done);
    });
  }

  unlink(path: string, done: ErrorFirstCallback): void {
    this.#enter(() => {
      this.#used.delete(path);
      this.#options.inner.unlink(path, done);
    });
  }

  freeBytes(path: string, done: ErrorFirstResultCallback<number>): void {
    if (this.#effects.some(({ full }) => full)) done(null, 0);
    else this.#options.inner.freeBytes(path, done);
  }

  syncDir(path: string, done: ErrorFirstCallback): void {
    this.#enter(() =>
      this.#fails('sync')
        ? done(systemError('EIO', 'i/o error, fsync'))
        : this.#options.inner.syncDir(path, done),
    );
  }

  #wrapOnOpen(
    path: string,
    done: ErrorFirstResultCallback<DiskFile>,
  ): ErrorFirstResultCallback<DiskFile> {
    return (error, file) => {
      if (error === null) done(null, this.#wrapFile(path, file));
      else done(error, null);
    };
  }

  #wrapFile(path: string, inner: DiskFile): DiskFile {
    const file: DiskFile = {
      path: inner.path,
      write: (bytes, at, done) => this.#enter(() => this.#write(path, inner, bytes, at, done)),
      writeDurably: (bytes, at, done) => {
        if (this.#effects.length > 0) return writeAndSyncFile(file, bytes, at, done);
        this.#use(path, bytes, at);
        inner.writeDurably(bytes, at, done);
      },
      read: (at, count, done, room) => inner.read(at, count, done, room),
      sync: (done) =>
        this.#enter(() =>
          this.#fails('sync') ? done(systemError('EIO', 'i/o error, fdatasync')) : inner.sync(done),
        ),
      truncate: (sizeBytes, done) =>
        this.#enter(() => {
          this.#used.set(path, Math.min(sizeBytes, this.#used.get(path) ?? 0));
          inner.truncate(sizeBytes, done);
        }),
      close: (done) => inner.close(done),
    };

    return file;
  }

  #use(path: string, bytes: Buffer, at: number): void {
    this.#used.set(
      path,
      Math.max(this.#used.get(path) ?? 0, at + stripTrailingZeroBytes(bytes).length),
    );
  }

  #write(path: string, inner: DiskFile, bytes: Buffer, at: number, done: ErrorFirstCallback): void {
    if (this.#fails('write')) {
      done(systemError('EIO', 'i/o error, write'));
      return;
    }

    const used = this.#used.get(path) ?? 0;
    const isFull = this.#effects.some(({ full }) => full);
    if (isFull && at + bytes.length > used) {
      // A write on a disk that an injected fault makes full: as on a real disk, the first part of
      // the data is written before the write fails.
      inner.write(bytes.subarray(0, bytes.length >> 1), at, () =>
        done(systemError('ENOSPC', 'no space left on device, write')),
      );
      return;
    }

    this.#use(path, bytes, at);
    inner.write(bytes, at, done);
  }

  #fails(operation: 'write' | 'sync'): boolean {
    return this.#effects.some(({ fail }) => fail === operation);
  }

  #enter(run: () => void): void {
    const wait = this.#effects.reduce(
      (sum, { slowMs: [min, max] }) => sum + this.#draw(min, max),
      0,
    );
    const go = (): void => {
      if (this.#hangs) this.#stuck.push(run);
      else run();
    };
    if (wait > 0) this.#options.after(wait, go);
    else go();
  }

  #draw(min: number, max: number): number {
    return max > min ? min + this.#options.random.next() * (max - min) : min;
  }
}

/**
 * Creates the error of an injected disk fault. It is like those of Node's file system, but marked
 * as injected.
 */
function systemError(code: string, what: string): Error {
  return Object.assign(new Error(`${code}: ${what} (injected)`), { code });
}
