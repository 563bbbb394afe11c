/**
 * A node's write-ahead log. The replica calls `append` for each batch without waiting for earlier
 * ones. Only one write is in progress at a time, and the batches that arrive meanwhile are written
 * together as the next group (group commit). Each `done` is called after the sync of its group, in
 * the order of the appends. The records on the disk call such a group a batch, so `lastBatch`
 * counts groups, not calls of `append`.
 *
 * If the disk is full, the entries are refused and the log stays usable. Any other error is final:
 * all later appends fail with it.
 */

import { assert } from '../../../base/assert.ts';
import { asLogIndex, type LogIndex } from '../../../base/brand.ts';
import { NEWEST_LEVEL } from '../../../protocol/raft/level.ts';
import type { LogEntry, LogEntryId } from '../../../protocol/raft/log-entry.ts';
import type { RaftPersistBatch } from '../../raft/effects.ts';
import type { HardState } from '../../raft/stored-state.ts';
import type { ErrorFirstCallback, LogAppendCallback, RaftLogStore } from '../../replica/ports.ts';
import type { Disk } from '../disk.ts';
import type { DiskFullRetry } from '../disk-full-retry.ts';
import type { DurableMark } from '../durable-mark.ts';
import { type FormatMarker, levelAfterEntries } from '../format-marker.ts';
import type { HardStateWriter } from '../hard-state.ts';
import type { StorageReserve } from '../reserve.ts';
import { runInSequence } from '../sequence.ts';
import { StorageError, toStorageError } from '../storage-error.ts';
import { GroupBuffer } from './group-buffer.ts';
import type { SegmentWriter } from './segment-writer.ts';
import type { SyncTimes } from './sync-times.ts';

/** A group of this size takes no further batch. The remaining ones wait for the next sync. */
const GROUP_BYTES = 4 * 1_024 * 1_024;

interface PendingAppend {
  readonly batch: RaftPersistBatch;
  readonly done: LogAppendCallback;
}

export interface WriteAheadLogOptions {
  readonly disk: Disk;
  readonly dir: string;
  readonly segment: SegmentWriter;
  readonly hardState: HardStateWriter;
  /** Records the last synced group, so that recovery can tell damage from an unfinished write. */
  readonly mark: DurableMark;
  readonly marker: FormatMarker;
  readonly syncTimes: SyncTimes;
  readonly room: DiskFullRetry;
  /** Space that is freed if the hard state does not fit on a full disk. */
  readonly reserve: StorageReserve;
  /** Number of the last group of log entries on the disk. */
  readonly lastBatch: number;
  readonly last: LogEntryId;
  /** The commit index that was recovered from the disk. It may lag behind the real one. */
  readonly commitHint: number;
}

/**
 * Writes log batches to the disk in groups. Within a group the newest hard state (term and vote) is
 * written first, then the entries. So a term or a vote may become durable before entries of an
 * earlier batch. That is safe: it is acknowledged only after all earlier batches are durable.
 */
export class WriteAheadLog implements RaftLogStore {
  readonly #options: WriteAheadLogOptions;
  #buffer: GroupBuffer;
  #pending: PendingAppend[] = [];
  #isWriting = false;
  /**
   * True from when entries did not fit on the disk until no append waits. Those that wait are
   * refused too, even after a snapshot, because the caller appends them all again.
   */
  #refusesEntries = false;
  #failure: StorageError | null = null;
  #onClosed: ErrorFirstCallback | null = null;
  #lastBatch: number;
  /** Index and term of the last log entry on the disk. */
  #last: LogEntryId;
  /** Index of the last entry that was passed to the log, durable or not. */
  #lastIndex: number;
  #commitHint: number;
  /** The newest known commit index, but not beyond the last log entry on the disk. */
  #storedCommitHint: number;

  constructor(options: WriteAheadLogOptions) {
    this.#options = options;
    this.#lastBatch = options.lastBatch;
    this.#last = options.last;
    this.#lastIndex = options.last.index;
    this.#commitHint = options.commitHint;
    this.#storedCommitHint = options.commitHint;
    this.#buffer = new GroupBuffer(options.commitHint);
  }

  /**
   * `done` is called synchronously only after a failure, which is final, or if there is nothing to
   * write.
   */
  append(batch: RaftPersistBatch, done: LogAppendCallback): void {
    const refusal =
      this.#failure ?? (this.#onClosed === null ? null : closedError(this.#options.dir));
    if (refusal !== null) {
      done(refusal);
      return;
    }
    if (!this.#refusesEntries) this.#checkContinues(batch);
    this.#demandLevelOf(batch);
    this.#pending.push({ batch, done });
    if (!this.#isWriting) this.#writeNextGroup();
  }

  get isFull(): boolean {
    return this.#options.room.isFull;
  }

  get takesDeletes(): boolean {
    return this.#options.segment.takesSmall;
  }

  /** Removes log segments whose entries a snapshot up to `upTo` has replaced. */
  compact(upTo: LogIndex, done: ErrorFirstCallback): void {
    if (this.#failure !== null || this.#onClosed !== null) done(null);
    else this.#options.segment.remove(upTo, done);
  }

  syncTimes(): ReturnType<RaftLogStore['syncTimes']> {
    return this.#options.syncTimes.summary(this.#options.disk.now());
  }

  /**
   * Closes the log after the earlier appends have ended. Appends that wait for space on a full disk
   * fail.
   */
  close(done: ErrorFirstCallback): void {
    assert(this.#onClosed === null, 'a log is closed once');
    this.#onClosed = done;
    this.#options.room.giveUp();
    if (!this.#isWriting) this.#closeFiles(done);
  }

  /**
   * Makes all waiting and later appends fail with the first error. Also called for errors of the
   * durable mark.
   */
  readonly fail = (error: Error): void => {
    this.#failure ??= toStorageError(error, this.#options.dir);
  };

  /** The member holds these entries from now on, even if they must wait for the disk. */
  #demandLevelOf({ entries }: RaftPersistBatch): void {
    const { marker } = this.#options;
    const level = marker.demandedLevel;
    if (level < NEWEST_LEVEL) marker.demand(levelAfterEntries(level, entries));
  }

  #markLevelOf(group: readonly PendingAppend[], done: ErrorFirstCallback): void {
    const { marker } = this.#options;
    let level = marker.storedLevel;
    if (level < marker.demandedLevel && !this.#refusesEntries) {
      for (const { batch } of group) level = levelAfterEntries(level, batch.entries);
    }
    marker.raise(level, done);
  }

  #checkContinues({ entries, commit, reset }: RaftPersistBatch): void {
    if (reset !== undefined) {
      assert(
        reset.last.index > this.#commitHint,
        'a log is never reset below the commit index',
        () => reset.last,
      );
      this.#lastIndex = reset.last.index;
      this.#commitHint = reset.last.index;
    }

    let previous: LogEntry | null = null;
    for (const entry of entries) {
      const expected =
        previous === null ? Math.min(entry.index, this.#lastIndex + 1) : previous.index + 1;
      assert(entry.index === expected, 'a log has no gaps', () => ({
        index: entry.index,
        expected,
      }));
      assert(entry.index > this.#commitHint, 'a committed entry is never replaced', () => ({
        index: entry.index,
        commit: this.#commitHint,
      }));
      assert(entry.term >= (previous?.term ?? 0), 'terms never decrease along a log', () => entry);
      previous = entry;
    }

    if (previous !== null) this.#lastIndex = previous.index;
    this.#commitHint = Math.min(this.#lastIndex, Math.max(this.#commitHint, commit));
  }

  #writeNextGroup(): void {
    const group = this.#takeGroup();
    if (group.length === 0) {
      if (this.#refusesEntries) this.#acceptEntries();
      if (this.#onClosed !== null) this.#closeFiles(this.#onClosed);
      return;
    }

    this.#isWriting = true;
    this.#writeHardState(group, (error) => {
      if (error !== null) this.fail(error);
      if (error !== null) return this.#complete(group);
      runInSequence(
        [
          (next) => this.#reset(group, next),
          (next) => this.#markLevelOf(group, next),
          (next) => this.#writeEntries(group, next),
        ],
        (failed) => {
          if (this.#options.room.shouldRetry(failed)) this.#refusesEntries = true;
          else if (failed !== null) this.fail(failed);
          this.#complete(group);
        },
      );
    });
  }

  /** Ends a refusal. No append waits, so the log continues after what is on the disk. */
  #acceptEntries(): void {
    this.#refusesEntries = false;
    this.#lastIndex = this.#last.index;
    this.#commitHint = this.#storedCommitHint;
    this.#buffer = new GroupBuffer(this.#storedCommitHint);
  }

  /**
   * Takes the oldest waiting batches for one write and sync: at least one, and no more once they
   * have GROUP_BYTES, which the last one may exceed. A batch that restarts the log starts a group.
   */
  #takeGroup(): readonly PendingAppend[] {
    let count = 0;
    for (let bytes = 0; count < this.#pending.length && bytes < GROUP_BYTES; count += 1) {
      if (count > 0 && this.#pending[count]?.batch.reset !== undefined) break;
      for (const { data } of this.#pending[count]?.batch.entries ?? []) bytes += data.length;
    }
    const group = this.#pending.slice(0, count);
    this.#pending = this.#pending.slice(count);
    return group;
  }

  #writeHardState(group: readonly PendingAppend[], done: ErrorFirstCallback): void {
    let newest: HardState | null = null;
    for (const { batch } of group) newest = batch.hardState ?? newest;
    if (newest === null || this.#options.hardState.isCurrent(newest)) {
      done(null);
      return;
    }
    const hardState = newest;
    const write = (next: ErrorFirstCallback): void =>
      this.#options.hardState.write(hardState, this.#lastBatch, next);
    this.#options.room.attempt((next) => this.#options.reserve.attempt(write, next), done);
  }

  #reset(group: readonly PendingAppend[], done: ErrorFirstCallback): void {
    const reset = group[0]?.batch.reset;
    if (reset === undefined) {
      done(null);
      return;
    }

    const { index, term } = reset.last;
    this.#options.segment.reset({ batch: this.#lastBatch, last: { index, term } }, (error) => {
      if (error === null) {
        this.#last = { index, term };
        this.#storedCommitHint = index;
      }
      done(error);
    });
  }

  #writeEntries(group: readonly PendingAppend[], done: ErrorFirstCallback): void {
    const { segment } = this.#options;
    const batches = group.map((each) => each.batch).filter(({ entries }) => entries.length > 0);
    if (this.#refusesEntries || batches.length === 0) {
      done(null);
      return;
    }

    const batch = this.#lastBatch + 1;
    // Room is made before the records are encoded, because it may be in a new segment, and their
    // checksums are seeded with that of their segment.
    const end = { batch: this.#lastBatch, last: this.#last };
    segment.makeRoom(this.#buffer.size(batches), end, (error) => {
      if (error !== null) return done(error);
      const { bytes, chain } = this.#buffer.encode(batches, {
        batch,
        durableBatch: this.#lastBatch,
        chain: segment.chain,
        seed: segment.seed,
      });

      const last = batches.at(-1)?.entries.at(-1) ?? this.#last;
      const highest = asLogIndex(
        Math.max(...batches.map(({ entries }) => entries.at(-1)?.index ?? 0)),
      );

      segment.append({ bytes, chain, highest }, (failed) => {
        if (failed === null) {
          this.#lastBatch = batch;
          this.#last = { index: last.index, term: last.term };
          const commit = Math.max(this.#storedCommitHint, ...batches.map((each) => each.commit));
          this.#storedCommitHint = Math.min(commit, last.index);
        }
        done(failed);
      });
    });
  }

  #complete(group: readonly PendingAppend[]): void {
    if (this.#failure === null && this.#pending.length === 0) {
      this.#options.mark.set(this.#lastBatch);
    }
    for (const { batch, done } of group) {
      done(this.#failure, this.#refusesEntries && batch.entries.length > 0);
    }
    this.#isWriting = false;
    if (this.#failure === null) this.#writeNextGroup();
    else this.#failPending();
  }

  #failPending(): void {
    const pending = this.#pending;
    this.#pending = [];
    for (const { done } of pending) done(this.#failure);
    if (this.#onClosed !== null) this.#closeFiles(this.#onClosed);
  }

  /** Closes all files of the log, even after a failure; the first error is reported. */
  #closeFiles(done: ErrorFirstCallback): void {
    const { mark, segment, hardState, reserve } = this.#options;
    const all = [mark, segment, hardState, reserve].map(
      (part) => (next: ErrorFirstCallback) => part.close(next),
    );
    const steps = all.map((close) => (next: ErrorFirstCallback) => {
      close((error) => {
        if (error !== null) this.fail(error);
        next(null);
      });
    });
    runInSequence(steps, () => done(this.#failure));
  }
}

function closedError(file: string): StorageError {
  return new StorageError({ kind: 'io', file, offset: null, detail: 'the log is closed' });
}
