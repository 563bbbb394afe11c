/**
 * A file that reserves disk space for the few small writes without which no leader can be elected.
 * Most file systems overwrite in place, but those that copy on write (btrfs, ZFS) need free blocks
 * even for that. The file is emptied for such a write and filled again after it.
 */
import type { ErrorFirstCallback } from '../replica/ports.ts';
import type { Disk, DiskFile } from './disk.ts';
import { isDiskFullError } from './disk-full-retry.ts';
import { runInSequence } from './sequence.ts';

export const DISK_RESERVE_FILE_NAME = 'reserve';
/**
 * Bytes of one write while the file that reserves disk space is filled. On a full disk, less than
 * this stays free.
 */
const PIECE_BYTES = 16 * 1_024;

export class StorageReserve {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #sizeBytes: number;
  #file: DiskFile | null = null;
  #heldBytes = 0;
  #isBusy = false;
  #whenIdle: (() => void)[] = [];

  /** `sizeBytes`: size of the reserved disk space; 0 for no reserve. */
  constructor(disk: Disk, dir: string, sizeBytes: number) {
    this.#disk = disk;
    this.#path = `${dir}/${DISK_RESERVE_FILE_NAME}`;
    this.#sizeBytes = sizeBytes;
  }

  /** Creates the file that reserves disk space. If that fails, the node runs without a reserve. */
  open(): void {
    if (this.#sizeBytes === 0) return;
    this.#isBusy = true;
    this.#disk.create(this.#path, (error, file) => {
      if (error !== null) return this.#settle();
      this.#file = file;
      this.#fill(() => this.#settle());
    });
  }

  /**
   * Runs a step that writes. If the disk is full, frees the reserved disk space and runs the step
   * again.
   */
  attempt(step: (next: ErrorFirstCallback) => void, done: ErrorFirstCallback): void {
    step((error) => {
      if (!isDiskFullError(error)) done(error);
      else this.#idle(() => this.#attemptWithRoom(step, error, done));
    });
  }

  close(done: ErrorFirstCallback): void {
    this.#idle(() => {
      if (this.#file === null) done(null);
      else this.#file.close(done);
    });
  }

  #attemptWithRoom(
    step: (next: ErrorFirstCallback) => void,
    error: Error | null,
    done: ErrorFirstCallback,
  ): void {
    const file = this.#file;
    if (file === null || this.#heldBytes === 0) {
      done(error);
      return;
    }

    this.#isBusy = true;
    this.#heldBytes = 0;
    const finish = (result: Error | null): void =>
      this.#fill(() => {
        done(result);
        this.#settle();
      });

    runInSequence([(next) => file.truncate(0, next), (next) => file.sync(next), step], finish);
  }

  #fill(done: () => void): void {
    const left = this.#sizeBytes - this.#heldBytes;
    if (left <= 0 || this.#file === null) {
      done();
      return;
    }
    const bytes = randomBytes(Math.min(left, PIECE_BYTES), this.#heldBytes);
    this.#file.write(bytes, this.#heldBytes, (error) => {
      if (error !== null) return done();
      this.#heldBytes += bytes.length;
      this.#fill(done);
    });
  }

  #idle(next: () => void): void {
    if (this.#isBusy) this.#whenIdle.push(next);
    else next();
  }

  #settle(): void {
    this.#isBusy = false;
    while (!this.#isBusy) {
      const next = this.#whenIdle.shift();
      if (next === undefined) return;
      next();
    }
  }
}

/**
 * Returns bytes that a file system cannot compress, so that the file really takes the disk space
 * that it reserves.
 */
function randomBytes(count: number, seed: number): Buffer {
  const bytes = Buffer.allocUnsafe(count);
  let state = seed + 1;
  for (let at = 0; at < count; at += 1) {
    state = (Math.imul(state, 1_103_515_245) + 12_345) >>> 0;
    bytes[at] = state >>> 24;
  }
  return bytes;
}
