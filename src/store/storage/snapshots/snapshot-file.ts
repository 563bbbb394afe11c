/** Writes and reads snapshot files frame by frame, so that the node can serve calls meanwhile. */

import { createHash } from 'node:crypto';
import { errorMessageOf } from '../../../base/cluster-error.ts';
import { LIMITS } from '../../../base/limits.ts';
import { clamp } from '../../../base/numbers.ts';
import type { SnapshotMetadata } from '../../../protocol/raft/log-entry.ts';
import type { KvMachine } from '../../kv/machine.ts';
import type { ClientSessionLimits } from '../../kv/session-table.ts';
import { type SnapshotChunkSource, SnapshotRestorer } from '../../kv/snapshot.ts';
import type { StoredSnapshot } from '../../raft/stored-state.ts';
import type { ErrorFirstCallback } from '../../replica/ports.ts';
import type { SnapshotPace } from '../../replica/snapshot-pace.ts';
import type { Disk, DiskFile, ErrorFirstResultCallback } from '../disk.ts';
import { onResult, runInSequence } from '../sequence.ts';
import { StorageError } from '../storage-error.ts';
import {
  encodedSnapshotFrameBytes,
  encodeSnapshotFooter,
  encodeSnapshotFrame,
  encodeSnapshotHeader,
  SnapshotCorruptionError,
  SnapshotCutShortError,
  SnapshotParser,
} from './snapshot-format.ts';

/** With more unsynced bytes of a snapshot, a write of the log might have to wait long for them. */
export const SNAPSHOT_SYNC_BYTES = 256 * 1_024;
/**
 * Decoded in one turn of the event loop, which takes a millisecond or two. The next bytes are read
 * meanwhile.
 */
const READ_BYTES = 256 * 1_024;
/**
 * The first portion, which doubles up to READ_BYTES. Code that V8 has not optimized yet is ten
 * times as slow.
 */
const FIRST_BYTES = 32 * 1_024;

export type FileContent = Pick<SnapshotChunkSource, 'counts' | 'next'>;

export class SnapshotFileWriter {
  readonly #file: DiskFile;
  readonly #cut: FileContent;
  readonly #head: SnapshotMetadata;
  readonly #pace: SnapshotPace | undefined;
  readonly #hash = createHash('sha256');
  #chain = 0;
  #end = 0;
  /** The size at which the file is synced next. */
  #syncAt = SNAPSHOT_SYNC_BYTES;
  /** What the pace has demanded of the portion that is being written. */
  #dueBytes = 0;
  #cancelled = false;
  /** Buffer with the frames that are being written. It is reused for the next ones. */
  #frames = Buffer.alloc(0);

  constructor(file: DiskFile, head: SnapshotMetadata, cut: FileContent, pace?: SnapshotPace) {
    this.#file = file;
    this.#head = head;
    this.#cut = cut;
    this.#pace = pace;
  }

  cancel(): void {
    this.#cancelled = true;
  }

  /**
   * Writes the snapshot. All of it is synced when `done` is called; `done` receives null if the
   * snapshot was cancelled.
   */
  run(clusterId: string, done: ErrorFirstResultCallback<StoredSnapshot | null>): void {
    const next = (error: Error | null): void => {
      if (error !== null || this.#cancelled) {
        if (error === null) done(null, null);
        else done(error, null);
        return;
      }

      const frames = this.#encodePortion();
      if (frames === null) {
        this.#finish(done);
      }
      // Without a frame, the encoder has used up its time in this turn of the event loop.
      // Reading one byte continues the snapshot in a later turn, so that other work is not delayed.
      else if (frames.length === 0) {
        this.#file.read(
          0,
          1,
          onResult(next, () => next(null)),
        );
      } else {
        this.#write(frames, next);
      }
    };

    const header = encodeSnapshotHeader(this.#head, clusterId);
    this.#chain = header.chain;
    this.#write(header.bytes, next);
  }

  /**
   * Returns the frames of one turn: one chunk, or as many as the pace demands. Null after the last
   * chunk.
   */
  #encodePortion(): Buffer | null {
    this.#dueBytes = this.#pace?.bytesToWrite ?? 0;
    let size = 0;
    let work = 0;
    do {
      const chunk = this.#cut.next();
      if (chunk === null && size === 0) return null;
      if (chunk === null) break;

      if (chunk.length > 0) size = this.#addFrame(chunk, size);
      // An empty chunk is a pause of the encoder, which has worked as long as for a full one.
      work += chunk.length > 0 ? chunk.length : LIMITS.snapshotChunkBytes;
    } while (work < this.#dueBytes);

    this.#pace?.onWritten(work);
    return this.#frames.subarray(0, size);
  }

  /** Encodes a frame at the offset `at` of the buffer, and returns where it ends. */
  #addFrame(chunk: Buffer, at: number): number {
    const end = at + encodedSnapshotFrameBytes(chunk);
    if (end > this.#frames.length) {
      const larger = Buffer.allocUnsafeSlow(end + (end >>> 1));
      this.#frames.copy(larger, 0, 0, at);
      this.#frames = larger;
    }

    this.#chain = encodeSnapshotFrame(chunk, this.#chain, this.#frames.subarray(at)).chain;
    return end;
  }

  #finish(done: ErrorFirstResultCallback<StoredSnapshot | null>): void {
    const hash = this.#hash.digest('hex');
    const footer = encodeSnapshotFooter(
      { ...this.#head, counts: this.#cut.counts, hash },
      this.#chain,
    );

    const steps = [
      (next: ErrorFirstCallback) => this.#file.write(footer.bytes, this.#end, next),
      (next: ErrorFirstCallback) => this.#file.sync(next),
    ];

    runInSequence(steps, (error) => {
      if (error !== null) done(error, null);
      else done(null, { ...this.#head, sizeBytes: this.#end + footer.bytes.length, hash });
    });
  }

  /** Writes `bytes`, in several turns if they are one large frame. */
  #write(bytes: Buffer, done: ErrorFirstCallback): void {
    const count = LIMITS.turnBytes + this.#dueBytes;
    this.#append(bytes.subarray(0, count), (error) => {
      if (error !== null || bytes.length <= count) done(error);
      else this.#write(bytes.subarray(count), done);
    });
  }

  #append(bytes: Buffer, done: ErrorFirstCallback): void {
    this.#hash.update(bytes);
    const at = this.#end;
    this.#end += bytes.length;
    this.#file.write(bytes, at, (error) => {
      if (error !== null || this.#end < this.#syncAt) return done(error);
      this.#file.sync((syncError) => {
        // The log grows during a slow sync, and the snapshot catches up before it waits again.
        this.#syncAt = this.#end + Math.max(SNAPSHOT_SYNC_BYTES, this.#pace?.overdueBytes ?? 0);
        done(syncError);
      });
    });
  }
}

export interface LoadedSnapshot {
  readonly snapshot: StoredSnapshot;
  /** The state machine restored from the snapshot; null when the file was only checked. */
  readonly machine: KvMachine | null;
}

export interface SnapshotLoadOptions {
  readonly disk: Disk;
  readonly path: string;
  readonly clusterId: string;
  /** Whether to restore a state machine from the snapshot, or only to check its bytes. */
  readonly restores: boolean;
  /** Limits of the client sessions in the restored state. Default: base/limits.ts. */
  readonly sessionLimits?: ClientSessionLimits | undefined;
  /** Receives the chunks of a file from which no state machine is restored. */
  readonly onChunk?: (chunk: Buffer) => void;
  /** Default: true. */
  readonly checksHash?: boolean;
  readonly onProgress?: (readBytes: number) => void;
  /** The pace of a snapshot that is read back after it was written. */
  readonly pace?: SnapshotPace | undefined;
}

/**
 * Reads and verifies a whole snapshot file. `done` receives a StorageError of kind 'corrupt' if the
 * file is damaged.
 */
export function readVerifiedSnapshotFile(
  options: SnapshotLoadOptions,
  done: ErrorFirstResultCallback<LoadedSnapshot>,
): void {
  const { disk, path } = options;
  disk.open(
    path,
    onResult(
      (error) => done(error, null),
      (file) =>
        new SnapshotReading(file, options).run((error, loaded) =>
          file.close((closeError) => {
            if (loaded !== null && closeError === null) done(null, loaded);
            else done(error ?? closeError ?? new Error('nothing was read'), null);
          }),
        ),
    ),
  );
}

/** Reads one snapshot file. While one portion is decoded, the next one is read. */
class SnapshotReading {
  readonly #file: DiskFile;
  readonly #options: SnapshotLoadOptions;
  readonly #restore: SnapshotRestorer | null;
  readonly #parser: SnapshotParser;
  /**
   * Two buffers for reading the snapshot, used alternately. They grow as needed, so small snapshots
   * use little memory.
   */
  #rooms: readonly [next: Buffer, other: Buffer] = [Buffer.alloc(0), Buffer.alloc(0)];
  /**
   * The error that ended the parsing of the snapshot. It is reported only after the last read has
   * completed.
   */
  #ended: readonly [error: Error, loaded: null] | null = null;

  constructor(file: DiskFile, options: SnapshotLoadOptions) {
    this.#file = file;
    this.#options = options;
    const restore = options.restores ? new SnapshotRestorer(options.sessionLimits) : null;
    this.#restore = restore;
    this.#parser = new SnapshotParser(
      options.clusterId,
      options.onChunk ?? ((chunk) => restore?.add(chunk)),
      options.checksHash,
    );
  }

  run(done: ErrorFirstResultCallback<LoadedSnapshot>): void {
    this.#readFrom(0, done);
  }

  #readFrom(at: number, done: ErrorFirstResultCallback<LoadedSnapshot>): void {
    const { pace } = this.#options;
    const count = Math.max(clamp(at, FIRST_BYTES, READ_BYTES), pace?.bytesToRead ?? 0);
    const [last, other] = this.#rooms;
    const room = last.length < count ? Buffer.allocUnsafeSlow(count) : last;
    this.#rooms = [other, room];
    const failed = (error: Error): void => done(this.#ended?.[0] ?? error, null);
    this.#file.read(
      at,
      count,
      onResult(failed, (bytes) => {
        if (this.#ended !== null) return done(...this.#ended);
        pace?.onRead(bytes.length);
        const end = at + bytes.length;
        const isLast = bytes.length < count;
        if (!isLast) this.#readFrom(end, done);
        let loaded: LoadedSnapshot | null = null;
        try {
          this.#parser.push(bytes);
          if (isLast) loaded = this.#toSnapshot(end);
        } catch (error) {
          const ended = [this.#damageError(error, at), null] as const;
          if (isLast) done(...ended);
          else this.#ended = ended;
          return;
        }

        this.#options.onProgress?.(end);
        if (loaded !== null) done(null, loaded);
      }),
      room,
    );
  }

  #toSnapshot(sizeBytes: number): LoadedSnapshot {
    const { counts, ...snapshot } = this.#parser.end();
    return { snapshot: { ...snapshot, sizeBytes }, machine: this.#restore?.finish(counts) ?? null };
  }

  #damageError(error: unknown, at: number): Error {
    const detail = errorMessageOf(error);
    const offset = error instanceof SnapshotCorruptionError ? error.offset : at;
    const isCutShort = error instanceof SnapshotCutShortError;
    return new StorageError({
      kind: 'corrupt',
      file: this.#options.path,
      offset,
      detail,
      isCutShort,
    });
  }
}
