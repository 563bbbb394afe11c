/**
 * A disk that records its changes in an operation log, to simulate a power loss later. Each change
 * is recorded after the operation and before its callback.
 */

import { sep } from 'node:path';
import type { ErrorFirstCallback } from '../../replica/ports.ts';
import type { Disk, DiskFile, ErrorFirstResultCallback } from '../../storage/disk.ts';
import type { OperationLog } from './operation-log.ts';
import type { DiskOperation } from './operation-records.ts';

export type DiskOperationSink = Pick<OperationLog, 'note' | 'nextFile' | 'nextSync'>;

export class RecordedDisk implements Disk {
  readonly #inner: Disk;
  readonly #log: DiskOperationSink;
  readonly #dir: string;

  /** `dir` is the directory to which paths in the disk operation log are relative. */
  constructor(inner: Disk, log: DiskOperationSink, dir: string) {
    this.#inner = inner;
    this.#log = log;
    this.#dir = dir;
  }

  now(): number {
    return this.#inner.now();
  }

  makeDir(path: string, done: ErrorFirstCallback): void {
    this.#inner.makeDir(
      path,
      this.#recordOnDone({ op: 'makeDir', path: this.#relative(path) }, done),
    );
  }

  create(path: string, done: ErrorFirstResultCallback<DiskFile>): void {
    this.#inner.create(path, this.#onOpened('create', path, done));
  }

  open(path: string, done: ErrorFirstResultCallback<DiskFile>): void {
    this.#inner.open(path, this.#onOpened('open', path, done));
  }

  read(path: string, done: ErrorFirstResultCallback<Buffer>): void {
    this.#inner.read(path, done);
  }

  list(path: string, done: ErrorFirstResultCallback<readonly string[]>): void {
    this.#inner.list(path, done);
  }

  rename(from: string, to: string, done: ErrorFirstCallback): void {
    this.#inner.rename(
      from,
      to,
      this.#recordOnDone(
        { op: 'rename', from: this.#relative(from), to: this.#relative(to) },
        done,
      ),
    );
  }

  unlink(path: string, done: ErrorFirstCallback): void {
    this.#inner.unlink(
      path,
      this.#recordOnDone({ op: 'unlink', path: this.#relative(path) }, done),
    );
  }

  freeBytes(path: string, done: ErrorFirstResultCallback<number>): void {
    this.#inner.freeBytes(path, done);
  }

  syncDir(path: string, done: ErrorFirstCallback): void {
    const id = this.#log.nextSync();
    this.#log.note({ op: 'syncDir', path: this.#relative(path), id });
    this.#inner.syncDir(path, this.#recordOnDone({ op: 'synced', id }, done));
  }

  #onOpened(
    op: 'create' | 'open',
    path: string,
    done: ErrorFirstResultCallback<DiskFile>,
  ): ErrorFirstResultCallback<DiskFile> {
    return (error, inner) => {
      if (error !== null) return done(error, null);
      const file = this.#log.nextFile();
      this.#log.note({ op, path: this.#relative(path), file });
      done(null, this.#wrapFile(inner, file));
    };
  }

  #wrapFile(inner: DiskFile, file: number): DiskFile {
    return {
      path: inner.path,
      write: (bytes, at, done) =>
        inner.write(bytes, at, (error, nothing) => {
          if (error === null) this.#log.note({ op: 'write', file, at, size: bytes.length }, bytes);
          done(error, nothing);
        }),
      writeDurably: (bytes, at, done) =>
        inner.writeDurably(bytes, at, (error, nothing) => {
          if (error === null) {
            const id = this.#log.nextSync();
            this.#log.note({ op: 'write', file, at, size: bytes.length }, bytes);
            this.#log.note({ op: 'sync', file, id });
            this.#log.note({ op: 'synced', id });
          }
          done(error, nothing);
        }),
      read: (at, count, done, room) => inner.read(at, count, done, room),
      sync: (done) => {
        const id = this.#log.nextSync();
        this.#log.note({ op: 'sync', file, id });
        inner.sync(this.#recordOnDone({ op: 'synced', id }, done));
      },
      truncate: (sizeBytes, done) =>
        inner.truncate(
          sizeBytes,
          this.#recordOnDone({ op: 'truncate', file, size: sizeBytes }, done),
        ),
      close: (done) => inner.close(done),
    };
  }

  #recordOnDone(operation: DiskOperation, done: ErrorFirstCallback): ErrorFirstCallback {
    return (error, nothing) => {
      if (error === null) this.#log.note(operation);
      done(error, nothing);
    };
  }

  #relative(path: string): string {
    return path === this.#dir ? '' : path.slice(this.#dir.length + 1).replaceAll(sep, '/');
  }
}
