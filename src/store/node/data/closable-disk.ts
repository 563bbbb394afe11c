/**
 * A disk that can be closed. A node may start again in the same process, and with other data in its
 * folder. A snapshot that its previous run is still writing or receiving must not appear among
 * those data.
 *
 * Closing has the effect that the end of the process would have: no further operation starts or
 * calls back. Everything that writes to a node's folder is prepared for that.
 */
import type { ErrorFirstCallback } from '../../replica/ports.ts';
import type { Disk, DiskFile, ErrorFirstResultCallback } from '../../storage/disk.ts';

export class ClosableDisk implements Disk {
  readonly #inner: Disk;
  readonly #openFiles = new Set<DiskFile>();
  #running = 0;
  #isClosed = false;
  #onIdle: (() => void) | null = null;
  /**
   * The writes, syncs, creations and renames that have succeeded. A disk that hangs may still serve
   * reads from its cache.
   */
  completedOperations = 0;

  constructor(inner: Disk) {
    this.#inner = inner;
  }

  /** Waits for the operations that have started, and closes the files that are still open. */
  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#running > 0) {
      await new Promise<void>((resolve) => {
        this.#onIdle = resolve;
      });
    }
    for (const file of this.#openFiles) await new Promise((resolve) => file.close(resolve));
    this.#openFiles.clear();
  }

  now(): number {
    return this.#inner.now();
  }

  makeDir(path: string, done: ErrorFirstCallback): void {
    this.#run(done, (end) => this.#inner.makeDir(path, end));
  }

  create(path: string, done: ErrorFirstResultCallback<DiskFile>): void {
    this.#run(this.#counted(done), (end) => this.#inner.create(path, this.#wrapOnOpen(end)));
  }

  open(path: string, done: ErrorFirstResultCallback<DiskFile>): void {
    this.#run(done, (end) => this.#inner.open(path, this.#wrapOnOpen(end)));
  }

  read(path: string, done: ErrorFirstResultCallback<Buffer>): void {
    this.#run(done, (end) => this.#inner.read(path, end));
  }

  list(path: string, done: ErrorFirstResultCallback<readonly string[]>): void {
    this.#run(done, (end) => this.#inner.list(path, end));
  }

  rename(from: string, to: string, done: ErrorFirstCallback): void {
    this.#run(this.#counted(done), (end) => this.#inner.rename(from, to, end));
  }

  unlink(path: string, done: ErrorFirstCallback): void {
    this.#run(done, (end) => this.#inner.unlink(path, end));
  }

  freeBytes(path: string, done: ErrorFirstResultCallback<number>): void {
    this.#run(done, (end) => this.#inner.freeBytes(path, end));
  }

  syncDir(path: string, done: ErrorFirstCallback): void {
    this.#run(this.#counted(done), (end) => this.#inner.syncDir(path, end));
  }

  #wrapOnOpen(done: ErrorFirstResultCallback<DiskFile>): ErrorFirstResultCallback<DiskFile> {
    return (error, file) => {
      if (error === null) done(null, this.#wrapFile(file));
      else done(error, null);
    };
  }

  #wrapFile(file: DiskFile): DiskFile {
    this.#openFiles.add(file);
    return {
      path: file.path,
      write: (bytes, at, done) =>
        this.#run(this.#counted(done), (end) => file.write(bytes, at, end)),
      writeDurably: (bytes, at, done) =>
        this.#run(this.#counted(done), (end) => file.writeDurably(bytes, at, end)),
      read: (at, count, done, room) => this.#run(done, (end) => file.read(at, count, end, room)),
      sync: (done) => this.#run(this.#counted(done), (end) => file.sync(end)),
      truncate: (sizeBytes, done) => this.#run(done, (end) => file.truncate(sizeBytes, end)),
      close: (done) =>
        this.#run(done, (end) => {
          this.#openFiles.delete(file);
          file.close(end);
        }),
    };
  }

  #counted<Result extends [Error | null, ...unknown[]]>(
    done: (...result: Result) => void,
  ): (...result: Result) => void {
    return (...result) => {
      if (result[0] === null) this.completedOperations += 1;
      done(...result);
    };
  }

  #run<Result extends unknown[]>(
    done: (...result: Result) => void,
    start: (end: (...result: Result) => void) => void,
  ): void {
    if (this.#isClosed) return;
    this.#running += 1;
    start((...result) => {
      this.#running -= 1;
      if (!this.#isClosed) done(...result);
      else if (this.#running === 0) this.#onIdle?.();
    });
  }
}
