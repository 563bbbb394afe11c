import type { ErrorFirstCallback } from '../../replica/ports.ts';
import type { Disk, DiskFile } from '../disk.ts';
import { onResult } from '../sequence.ts';
import { SNAPSHOT_SYNC_BYTES } from './snapshot-file.ts';

/** A temporary file that is received in pieces. It is created with the first piece. */
export class IncomingFile {
  readonly path: string;
  readonly #disk: Disk;
  #file: DiskFile | null = null;
  #end = 0;
  #syncedTo = 0;

  constructor(disk: Disk, path: string) {
    this.#disk = disk;
    this.path = path;
  }

  append(bytes: Buffer, done: ErrorFirstCallback): void {
    const write = (file: DiskFile): void => {
      this.#file = file;
      file.write(bytes, this.#end, (error) => {
        this.#end += bytes.length;
        if (error !== null || this.#end - this.#syncedTo < SNAPSHOT_SYNC_BYTES) return done(error);
        this.#syncedTo = this.#end;
        file.sync(done);
      });
    };

    if (bytes.length === 0) done(null);
    else if (this.#file === null) this.#disk.create(this.path, onResult(done, write));
    else write(this.#file);
  }

  /** Syncs and closes the file. */
  finish(done: ErrorFirstCallback): void {
    const file = this.#file;
    this.#file = null;
    if (file === null) done(null);
    else file.sync((error) => file.close(() => done(error)));
  }

  discard(done: () => void): void {
    const file = this.#file;
    const isCreated = file !== null || this.#end > 0;
    const remove = (): void => this.#disk.unlink(this.path, () => done());
    this.#file = null;
    this.#end = 0;
    if (!isCreated) done();
    else if (file === null) remove();
    else file.close(remove);
  }
}
