import { assert } from '../../../base/assert.ts';
import { asLogIndex, type LogIndex } from '../../../base/brand.ts';
import type { LogEntryId } from '../../../protocol/raft/log-entry.ts';
import type { ErrorFirstCallback } from '../../replica/ports.ts';
import type { Disk, DiskFile } from '../disk.ts';
import type { DiskFullRetry } from '../disk-full-retry.ts';
import type { StorageReserve } from '../reserve.ts';
import { onResult, run, runInSequence } from '../sequence.ts';
import type { LogSegmentHighestIndex } from './scan-result.ts';
import { LOG_SEGMENT_HEADER_BYTES, logSegmentFileName, type StorageOwner } from './segment.ts';
import { createSegment, type NewSegment } from './segment-file.ts';
import type { SyncTimes } from './sync-times.ts';
import { withSyncDurationRecording } from './sync-times.ts';

export interface LogSegmentSizeLimits {
  /** Size of a log segment in bytes at which the next one is begun. */
  readonly segmentBytes: number;
  /**
   * Number of zero bytes that are written ahead of the log's end, so that a sync need not change
   * the file's size. 0: none.
   */
  readonly aheadBytes: number;
}

export interface SegmentWriterOptions {
  readonly disk: Disk;
  readonly walDir: string;
  readonly identity: StorageOwner;
  readonly sizes: LogSegmentSizeLimits;
  readonly syncTimes: SyncTimes;
  readonly room: DiskFullRetry;
  readonly reserve: StorageReserve;
  /** Whether to find out if a small group would fit when a large one does not. */
  readonly probesRoom: boolean;
  readonly segment: number;
  readonly opened: NewSegment;
  readonly endBytes: number;
  readonly chain: number;
  /**
   * The highest log index in each segment, which shows when a snapshot has replaced the segment.
   */
  readonly extents: readonly LogSegmentHighestIndex[];
}

export interface DurableLogEnd {
  readonly batch: number;
  readonly last: LogEntryId;
}

/**
 * Share of the preallocated space that a full disk keeps for deletes and the first entries of new
 * leaders.
 */
const RESERVED_SHARE = 1 / 4;
const SMALL_SHARE = 1 / 16;
const PROBE_BYTES = 4_096;
/**
 * After this many checks, the log tries to grow although too few bytes seem free: that number is
 * only a hint.
 */
const LOOKS_PER_TRY = 25;

interface Group {
  readonly bytes: Buffer;
  readonly chain: number;
  readonly highest: LogIndex;
}

/**
 * Appends to the last segment, and starts the next when it is full. The caller makes one call at a
 * time.
 */
export class SegmentWriter {
  readonly #options: SegmentWriterOptions;
  #file: DiskFile;
  #segment: number;
  #seed: number;
  #chain: number;
  #end: number;
  /** Size of the log segment's file in bytes. The bytes after `#end` are zeros. */
  #allocated: number;
  #filling = false;
  #whenFilled: (() => void) | null = null;
  #isResizing = false;
  #deferredFill: (() => void) | null = null;
  #zeros: Buffer | null = null;
  /**
   * Writing zeros ahead has failed for another reason than a full disk. The log can be written
   * without them.
   */
  #fillOff = false;
  /**
   * Error of the last attempt to extend the log's file, as long as the disk is full; null
   * otherwise.
   */
  #lack: Error | null = null;
  #isClosed = false;
  #takesSmall = false;
  /**
   * The file may have a part of a refused group after `#end`. Nothing is appended until that is cut
   * off.
   */
  #hasRemnant = false;
  /**
   * The next segment has got its name, but the sync of the folder has failed. Its header records
   * where this segment ends, so nothing may be appended here. The next segment is written again
   * instead.
   */
  #isSealed = false;
  #extents: readonly LogSegmentHighestIndex[];

  constructor(options: SegmentWriterOptions) {
    this.#options = options;
    this.#file = options.opened.file;
    this.#seed = options.opened.seed;
    this.#allocated = options.opened.allocatedBytes;
    this.#segment = options.segment;
    this.#chain = options.chain;
    this.#end = options.endBytes;
    this.#extents = options.extents;
    options.room.watch(() => this.#lookAhead());
  }

  get path(): string {
    return this.#file.path;
  }

  /**
   * Whether the last group that found no room was a large one, and a small one would have fitted.
   */
  get takesSmall(): boolean {
    return this.#takesSmall && !this.#isSealed;
  }

  get endBytes(): number {
    return this.#end;
  }

  /** The paths of the earlier segments that a start needs besides a snapshot up to `covered`. */
  closedSegmentsAfter(covered: number): readonly string[] {
    const first = this.#extents.findIndex(({ highest }) => highest > covered);
    return (first < 0 ? [] : this.#extents.slice(first))
      .filter(({ segment }) => segment !== this.#segment)
      .map(({ segment }) => this.#pathOf(segment));
  }

  /** The path of the last segment, whose file may have been opened under a temporary name. */
  get lastSegmentPath(): string {
    return this.#pathOf(this.#segment);
  }

  #pathOf(segment: number): string {
    return `${this.#options.walDir}/${logSegmentFileName(segment)}`;
  }

  get seed(): number {
    return this.#seed;
  }

  /** Header checksum of the last log record, which the next record contains. */
  get chain(): number {
    return this.#chain;
  }

  /**
   * Makes sure that `bytes` more fit into the log's last segment, or starts a new one. Records
   * overwrite the zeros written ahead, whose disk blocks are already allocated, so most file
   * systems need no further space.
   */
  makeRoom(bytes: number, end: DurableLogEnd, done: ErrorFirstCallback): void {
    if (this.#hasRemnant) {
      this.#cutRemnant((error) => (error === null ? this.makeRoom(bytes, end, done) : done(error)));
      return;
    }

    const { segmentBytes } = this.#options.sizes;
    const isFull =
      this.#isSealed || (this.#end > LOG_SEGMENT_HEADER_BYTES && this.#end + bytes > segmentBytes);
    if (isFull) {
      this.#resize((next) => this.#rotate(end, false, next), this.#unlessSmall(bytes, done));
    } else if (this.#fits(bytes)) {
      done(null);
    } else {
      this.#resize((next) => this.#growFor(bytes, next), this.#unlessSmall(bytes, done));
    }
  }

  /**
   * Lets a small group be written even if the disk is full: the zeros written ahead may have room
   * for it.
   */
  #unlessSmall(bytes: number, done: ErrorFirstCallback): ErrorFirstCallback {
    return (error) => {
      if (!this.#options.room.shouldRetry(error) || this.#isSealed) done(error);
      else if (this.#isSmall(bytes)) done(null);
      else this.#probe(() => done(error));
    };
  }

  /**
   * Overwrites zeros with zeros. That fails where the room that the log has kept is not real, as
   * with copy on write.
   */
  #probe(done: () => void): void {
    if (!this.#options.probesRoom || this.#end + PROBE_BYTES > this.#allocated) {
      this.#takesSmall = false;
      done();
      return;
    }
    this.#file.write(Buffer.alloc(PROBE_BYTES), this.#end, (error) => {
      this.#takesSmall = error === null;
      done();
    });
  }

  #isSmall(bytes: number): boolean {
    return bytes <= this.#options.sizes.aheadBytes * SMALL_SHARE;
  }

  #fits(bytes: number): boolean {
    const { aheadBytes } = this.#options.sizes;
    const reserved = this.#isSmall(bytes) ? 0 : aheadBytes * RESERVED_SHARE;
    return aheadBytes === 0 || this.#end + bytes + reserved <= this.#allocated;
  }

  #growFor(bytes: number, done: ErrorFirstCallback): void {
    if (this.#fits(bytes)) {
      done(null);
      return;
    }
    if (this.#lack !== null) {
      done(this.#lack);
      return;
    }

    this.#grow((error) => {
      if (error === null) this.#growFor(bytes, done);
      else done(error);
    });
  }

  #grow(done: ErrorFirstCallback): void {
    const { aheadBytes } = this.#options.sizes;
    const from = this.#allocated;
    this.#zeros ??= Buffer.alloc(aheadBytes);
    this.#file.write(this.#zeros, from, (error) => {
      this.#noteRoom(error);
      if (error === null) {
        this.#allocated = from + aheadBytes;
        done(null);
      } else {
        // The log's file could be extended only in part, because the disk is full. Truncating it
        // frees the blocks for other files.
        this.#file.truncate(from, () => done(error));
      }
    });
  }

  /**
   * Records whether the log's file could be extended. If the disk is full, further attempts follow
   * until there is space.
   */
  #noteRoom(error: Error | null): void {
    const { room } = this.#options;
    room.onLogExtended(error);
    if (!room.shouldRetry(error) || this.#lack !== null) return;
    this.#lack = error;
    room.later(() => this.#lookForRoom());
  }

  /**
   * Extends the file once enough bytes are free. Trying earlier would take the room that a vote may
   * need.
   */
  #lookForRoom(looks = 1): void {
    const { disk, room, sizes, walDir } = this.#options;
    disk.freeBytes(walDir, (error, freeBytes) => {
      const seemsFull = error === null && freeBytes < 2 * sizes.aheadBytes;
      if (seemsFull && looks % LOOKS_PER_TRY !== 0) {
        return room.later(() => this.#lookForRoom(looks + 1));
      }
      this.#lack = null;
      this.#fillAhead();
    });
  }

  /**
   * Detects a full disk before the zeros written ahead are used up, so all nodes on it refuse
   * writes at about one time.
   */
  #lookAhead(): void {
    const { disk, sizes, walDir } = this.#options;
    disk.freeBytes(walDir, (error, freeBytes) => {
      const isShort = this.#allocated - this.#end < 3 * sizes.aheadBytes;
      if (error === null && freeBytes < sizes.aheadBytes && isShort && this.#lack === null) {
        this.#fillAhead(true);
      }
    });
  }

  /**
   * Restarts the log after `end`, the last entry of a received snapshot, and removes the old
   * segments.
   */
  reset(end: DurableLogEnd, done: ErrorFirstCallback): void {
    const begin = (next: ErrorFirstCallback): void =>
      this.#resize((rotated) => this.#rotate(end, true, rotated), next);
    this.#options.room.attempt(begin, (error) => {
      if (error !== null) return done(error);
      // Old log segments that cannot be removed are not an error, since the next start ignores
      // them.
      this.remove(end.last.index, () => {});
      done(null);
    });
  }

  /**
   * Removes the segments without entries after `upTo`. After a crash, some of them may still exist.
   */
  remove(upTo: LogIndex, done: ErrorFirstCallback): void {
    const gone = this.#extents.filter(
      ({ segment, highest }) => highest <= upTo && segment !== this.#segment,
    );

    // Position of the first log segment that is still needed. Only the segments before it are
    // removed, since each one is needed to verify the next.
    const until = this.#extents.findIndex((extent) => !gone.includes(extent));
    const removed = until < 0 ? [] : this.#extents.slice(0, until);
    if (removed.length === 0) {
      done(null);
      return;
    }

    this.#extents = this.#extents.slice(until);
    const { disk, walDir } = this.#options;
    const unlink = removed.map(
      ({ segment }) =>
        (next: ErrorFirstCallback) =>
          disk.unlink(`${walDir}/${logSegmentFileName(segment)}`, next),
    );

    runInSequence([...unlink, (next) => disk.syncDir(walDir, next)], done);
  }

  /**
   * Writes and syncs a group of log records. If the disk is full, the log stays as it was. `chain`:
   * header checksum of the last record in `bytes`. `highest`: highest index in the group.
   */
  append({ bytes, chain, highest }: Group, done: ErrorFirstCallback): void {
    const file = this.#file;
    this.#extents = this.#extents.map((extent) =>
      extent.segment === this.#segment && extent.highest < highest
        ? { segment: extent.segment, highest }
        : extent,
    );

    assert(this.#end >= LOG_SEGMENT_HEADER_BYTES, 'records follow the header of their segment');
    const { reserve, room, syncTimes } = this.#options;
    const write = withSyncDurationRecording(this.#options.disk, syncTimes, (written) =>
      file.writeDurably(bytes, this.#end, written),
    );

    const attempt = (next: ErrorFirstCallback): void =>
      this.#isSmall(bytes.length) ? reserve.attempt(write, next) : write(next);
    const finish: ErrorFirstCallback = (error) => {
      if (room.shouldRetry(error)) return this.#takeBack(error, done);
      if (error !== null) return done(error);
      this.#end += bytes.length;
      this.#allocated = Math.max(this.#allocated, this.#end);
      this.#chain = chain;
      this.#fillAhead();
      done(null);
    };

    if (this.#end + bytes.length > this.#allocated) this.#resize(attempt, finish);
    else attempt(finish);
  }

  /**
   * Removes a group of log records of which a full disk has stored only a part. The next start
   * would take it for damage.
   */
  #takeBack(error: Error | null, done: ErrorFirstCallback): void {
    this.#takesSmall = false;
    this.#noteRoom(error);
    this.#cutRemnant((failed) => done(failed ?? error));
  }

  #cutRemnant(done: ErrorFirstCallback): void {
    const file = this.#file;
    this.#resize(
      (truncated) =>
        runInSequence(
          [(next) => file.truncate(this.#end, next), (next) => file.sync(next)],
          truncated,
        ),
      (failed) => {
        this.#allocated = this.#end;
        this.#hasRemnant = failed !== null;
        if (this.#options.room.shouldRetry(failed)) this.#noteRoom(failed);
        done(failed);
      },
    );
  }

  close(done: ErrorFirstCallback): void {
    this.#isClosed = true;
    this.#onFilled(() => this.#file.close(done));
  }

  #rotate({ batch, last }: DurableLogEnd, isReset: boolean, done: ErrorFirstCallback): void {
    if (this.#lack !== null) {
      done(this.#lack);
      return;
    }

    const { disk, walDir } = this.#options;
    const header = {
      segment: this.#segment + 1,
      previous: this.#chain,
      batchesBefore: batch,
      last,
      isReset,
    };

    const failed = (error: Error): void => {
      this.#noteRoom(error);
      // Removes the unfinished new log segment, so that it takes no space on the full disk.
      disk.unlink(`${walDir}/${logSegmentFileName(header.segment)}.tmp`, () => done(error));
    };

    run(
      createSegment(this.#options, header, () => {
        this.#isSealed = true;
      }),
      onResult(failed, (created) => {
        this.#noteRoom(null);
        this.#isSealed = false;
        this.#hasRemnant = false;
        const old = this.#file;
        this.#file = created.file;
        this.#segment = header.segment;
        if (isReset) {
          this.#extents = this.#extents.map(({ segment }) => ({ segment, highest: asLogIndex(0) }));
        }

        this.#extents = [...this.#extents, { segment: header.segment, highest: last.index }];
        this.#seed = created.seed;
        this.#end = LOG_SEGMENT_HEADER_BYTES;
        this.#allocated = created.allocatedBytes;
        old.close(done);
      }),
    );
  }

  /**
   * Runs a step that changes the size of the log's file, or replaces the file. No zeros are written
   * ahead meanwhile: they begin at the old end of the file, so they would overwrite a record there,
   * and a failed attempt would truncate it.
   */
  #resize(step: (done: ErrorFirstCallback) => void, done: ErrorFirstCallback): void {
    this.#onFilled(() => {
      this.#isResizing = true;
      step((error) => {
        const fill = this.#deferredFill;
        this.#isResizing = false;
        this.#deferredFill = null;
        done(error);
        fill?.();
      });
    });
  }

  #onFilled(next: () => void): void {
    if (this.#filling) this.#whenFilled = next;
    else next();
  }

  /**
   * Writes zeros ahead of the log's end, in the background. The log's next sync makes them durable.
   */
  #fillAhead(isEarly = false): void {
    const { room, sizes } = this.#options;
    const isDue =
      this.#allocated - this.#end < sizes.aheadBytes / 2 && this.#allocated < sizes.segmentBytes;
    const isNeeded = isEarly || isDue || room.isFull;
    if (!isNeeded || sizes.aheadBytes === 0 || this.#filling || this.#fillOff || this.#isClosed) {
      return;
    }
    if (this.#isResizing) {
      this.#deferredFill = () => this.#fillAhead(isEarly);
      return;
    }

    this.#filling = true;
    this.#grow((error) => {
      this.#filling = false;
      // After an error, no more zeros are written ahead of the log's end, except when the disk is
      // only full. Nothing is lost: if the disk has failed, the log's next write reports it.
      this.#fillOff = error !== null && !room.shouldRetry(error);
      const waiting = this.#whenFilled;
      this.#whenFilled = null;
      waiting?.();
    });
  }
}
