/**
 * Stores the number of the last batch whose sync returned, in a small file that is overwritten in
 * place and not synced on the hot path. Recovery needs the number to distinguish an unfinished last
 * batch, which was never acknowledged, from damage to an acknowledged batch, which must never be
 * cut off.
 *
 * Acknowledgements do not wait for this write, and it is delayed so that a busy log does not pay
 * for it with each batch. The number can therefore be outdated after two events: the process is
 * killed between the sync and this write, or the power fails before the kernel has written the
 * number to the disk. Recovery is then less sure about the last batch, but never wrong about an
 * undamaged one, since that batch is complete on the disk. The batch can be lost only if it is also
 * damaged: it is cut off if one of its sectors or its end reads as zeros, and refused as suspect
 * otherwise. Every record also contains the number that was known when it was written, so all
 * batches before the last are always covered.
 */
import type { ErrorFirstCallback } from '../replica/ports.ts';
import { readNeverAllZeroInteger, writeNeverAllZeroInteger } from './bytes.ts';
import type { DiskFile } from './disk.ts';
import type { RetryDelayScheduler } from './disk-full-retry.ts';
import { seededCrc32 } from './wal/record.ts';
import type { StorageOwner } from './wal/segment.ts';

export const DURABLE_MARK_FILE = 'mark';
const MARK_BYTES = 64;
const MAGIC = 0x4b46_5233;

export function encodeDurableMark(
  durableBatch: number,
  { clusterId, nodeId }: StorageOwner,
): Buffer {
  const bytes = Buffer.alloc(MARK_BYTES);
  bytes.writeUInt32LE(MAGIC, 0);
  writeNeverAllZeroInteger(bytes, 8, durableBatch);
  bytes.writeUInt32LE(
    seededCrc32(bytes.subarray(8), seededCrc32(Buffer.from(`${clusterId}${nodeId}`), 0)),
    4,
  );
  return bytes;
}

/**
 * The number of the last durable batch; null if the file is damaged, missing or of another member.
 */
export function decodeDurableMark(bytes: Buffer | null, identity: StorageOwner): number | null {
  if (bytes === null || bytes.length !== MARK_BYTES) return null;
  const durableBatch = readNeverAllZeroInteger(bytes, 8);
  return durableBatch >= 0 && bytes.equals(encodeDurableMark(durableBatch, identity))
    ? durableBatch
    : null;
}

interface DurableMarkParts {
  readonly onError: (error: Error) => void;
  /**
   * Delays the write of the mark, so that a busy log does not write it after each batch. Null: no
   * delay.
   */
  readonly pause: RetryDelayScheduler | null;
}

/**
 * Writes the number of the last durable batch. During a write or a delay, only the newest number
 * waits.
 */
export class DurableMark {
  readonly #file: DiskFile;
  readonly #identity: StorageOwner;
  readonly #onError: (error: Error) => void;
  readonly #pause: RetryDelayScheduler;
  #isPutOff = false;
  #isClosing = false;
  #written: number;
  #wanted: number;
  #writing = false;
  #whenIdle: (() => void) | null = null;

  constructor(file: DiskFile, identity: StorageOwner, written: number, parts: DurableMarkParts) {
    this.#file = file;
    this.#identity = identity;
    this.#written = written;
    this.#wanted = written;
    this.#onError = parts.onError;
    this.#pause = parts.pause ?? ((again) => again());
  }

  set(durableBatch: number): void {
    this.#wanted = durableBatch;
    if (this.#writing || this.#isPutOff) return;
    this.#isPutOff = true;
    this.#pause(() => {
      this.#isPutOff = false;
      if (!this.#isClosing) this.#write();
    });
  }

  #write(): void {
    if (this.#wanted === this.#written) {
      this.#whenIdle?.();
      return;
    }

    const writing = this.#wanted;
    this.#writing = true;
    this.#file.write(encodeDurableMark(writing, this.#identity), 0, (error) => {
      this.#writing = false;
      this.#written = writing;
      if (error !== null) {
        this.#wanted = writing;
        this.#onError(error);
      }
      if (this.#isClosing) this.#write();
      else if (this.#wanted !== this.#written) this.set(this.#wanted);
    });
  }

  /** Syncs the number of the last durable batch and closes its file. */
  close(done: ErrorFirstCallback): void {
    const finish = (): void => {
      this.#whenIdle = null;
      this.#file.sync((syncError) =>
        this.#file.close((closeError) => done(syncError ?? closeError)),
      );
    };
    this.#isClosing = true;
    this.#whenIdle = finish;
    if (!this.#writing) this.#write();
  }
}
