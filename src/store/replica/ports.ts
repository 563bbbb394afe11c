/**
 * The interfaces of a replica to disk, network and clock. They use callbacks, not promises: the
 * simulator is then a synchronous loop, and steps of the hot path need no allocation.
 */

import type { LogIndex, Millis, NodeId, WallClockTime } from '../../base/brand.ts';
import type { ClusterLevel } from '../../protocol/raft/level.ts';
import type {
  LogEntryId,
  SentSnapshot,
  SnapshotContentId,
  SnapshotMetadata,
} from '../../protocol/raft/log-entry.ts';
import type { RaftMessage } from '../../protocol/raft/messages.ts';
import type { MemberStatus } from '../../protocol/status/generated/status.ts';
import type { KvMachine } from '../kv/machine.ts';
import type { SnapshotChunkSource } from '../kv/snapshot.ts';
import type { RaftPersistBatch } from '../raft/effects.ts';
import type { LogEntrySequence } from '../raft/log/packed-row.ts';
import type { HardState, StoredSnapshot } from '../raft/stored-state.ts';
import type { SnapshotPace } from './snapshot-pace.ts';

export type ErrorFirstCallback<T = void> = (error: Error | null, value: T) => void;
/** An error-first callback that receives either an error or a value; the other one is null. */
export type ErrorFirstResultCallback<T> = (
  ...result: [error: null, value: T] | [error: Error, value: null]
) => void;
/** Ends a timer or a subscription; calling it twice is harmless. */
export type CancelFunction = () => void;

/**
 * Damage that was found in a node's log at startup and removed. The removed bytes are kept in the
 * folder `quarantine`.
 */
export interface LogDamageReport {
  readonly file: string;
  /** Byte offset of the damage in the log file; null if the whole file is affected. */
  readonly offset: number | null;
  readonly detail: string;
  /**
   * Index of the first log entry that was lost by the damage. The log may never have contained an
   * entry there.
   */
  readonly firstLost: LogIndex;
  /**
   * Paths of the files that keep the bytes removed from the damaged log; none if the log was
   * missing.
   */
  readonly quarantined: readonly string[];
}

/**
 * The size of a snapshot's history file, or why there is none. Both are absent if no history was to
 * be kept.
 */
export interface HistoryOutcome {
  readonly historyBytes?: number;
  readonly historyError?: Error;
}

/**
 * `sizeBytes` includes `historyBytes`: Raft sends the snapshot file and then the history file as
 * one sequence of bytes.
 */
export type SnapshotWithHistory = StoredSnapshot & HistoryOutcome;

export interface RecoveredNodeState {
  readonly hardState: HardState;
  /** The newest snapshot on the disk and its state; null if the store starts empty. */
  readonly snapshot: { readonly snapshot: SnapshotWithHistory; readonly machine: KvMachine } | null;
  /**
   * Index and term of the log entry before the first of `entries`. It is not after the last entry
   * of the snapshot.
   */
  readonly offset: LogEntryId;
  /** All recovered log entries after `offset`, without gaps. */
  readonly entries: LogEntrySequence;
  /** A lower bound of the commit index at the time when the node stopped or crashed. */
  readonly commitHint: LogIndex;
  /**
   * Bytes of an unfinished, never acknowledged last batch that were cut off and kept aside; 0 after
   * a clean end.
   */
  readonly tornBytes: number;
  /** The file names of damaged snapshots that were moved to quarantine. */
  readonly damagedSnapshots?: readonly string[];
  readonly damage: LogDamageReport | null;
}

/**
 * Called when a batch was written to the log. `lacksRoom`: the hard state is durable, but the disk
 * has no room for the entries. Entries that were appended after them and before this call are not
 * stored either.
 */
export type LogAppendCallback = (error: Error | null, lacksRoom?: boolean) => void;

export interface RaftLogStore {
  /**
   * Makes a batch of the log durable: hard state first, then entries. Calls back in the order of
   * the calls. Batches that arrive while the disk works are grouped into the next sync. An error is
   * final: the process must stop (fsync is never retried).
   */
  append(batch: RaftPersistBatch, done: LogAppendCallback): void;
  /**
   * The log cannot grow. The remaining room is for deletes and for the first entries of new
   * leaders.
   */
  readonly isFull: boolean;
  /**
   * True if a large write has found no room, and the log has made sure that it still has room for
   * small ones.
   */
  readonly takesDeletes?: boolean;
  /**
   * Removes log segments that are no longer needed, since a snapshot contains all entries up to
   * `upTo`.
   */
  compact(upTo: LogIndex, done: ErrorFirstCallback): void;
  /** Returns how long recent syncs of the log took, in milliseconds, for the node's status. */
  syncTimes(): MemberStatus['sync'];
  close(done: ErrorFirstCallback): void;
}

/**
 * The mark that keeps older releases from opening a member's directory. It is never lowered. The
 * log store and the snapshot store raise it by themselves before they store data of a higher level.
 */
export interface FormatMark {
  /** The level that peers must understand. It rises before the mark is written. */
  readonly demandedLevel: ClusterLevel;
  readonly storedLevel: ClusterLevel;
  /** Called when `demandedLevel` has risen. */
  onDemand: () => void;
  /** Calls back when a mark of at least this level is durable. It may be tried again. */
  raise(level: ClusterLevel, done: ErrorFirstCallback): void;
}

export interface SnapshotPiece {
  readonly from: NodeId;
  readonly snapshot: SentSnapshot;
  readonly offset: number;
  readonly data: Buffer;
}

export interface SnapshotReceiveResult {
  /**
   * Byte offset at which the next piece of the snapshot must begin; 0 after the last piece, and if
   * the snapshot is damaged.
   */
  readonly next: number;
  /** Null until the last piece is stored, the file is durable and its checksums are valid. */
  readonly loaded: { readonly snapshot: SnapshotWithHistory; readonly machine: KvMachine } | null;
}

/**
 * A snapshot that the member can do without. It is given up if the disk has less room, or if its
 * history cannot be stored.
 */
export interface OptionalSnapshot {
  readonly minFreeBytes: number;
}

/**
 * The snapshots in a member's directory. The process survives errors of these methods, since the
 * log still has all entries.
 */
export interface SnapshotStore {
  readonly newest: SnapshotWithHistory | null;
  /**
   * Called before a snapshot becomes valid without its history. A later warning could be lost in a
   * crash.
   */
  onHistoryLost: (error: Error) => void;
  /** Called for each portion of a received snapshot that is read back and loaded. */
  onLoadProgress: () => void;
  /**
   * A snapshot becomes valid only after this has succeeded. `receivedIndex` is its last index, or
   * null if it is the node's own.
   */
  beforePublish: (receivedIndex: LogIndex | null, done: ErrorFirstCallback) => void;
  /**
   * Writes a snapshot of the store from the chunks of `cut`. Calls back when the file is durable
   * and was read back without errors, or with null if the write was cancelled or given up. Only one
   * snapshot is written at a time. Without `pace`, its portions are always small.
   */
  write(
    head: SnapshotMetadata,
    cut: SnapshotChunkSource,
    done: ErrorFirstResultCallback<SnapshotWithHistory | null>,
    optional?: OptionalSnapshot | null,
    pace?: SnapshotPace,
  ): CancelFunction;
  /** Returns what to send of a snapshot: with its history if that can be read. */
  offer(snapshot: SnapshotContentId): SentSnapshot;
  /** Reads up to `count` bytes of what `offer` returned; fewer at its end. */
  read(
    snapshot: SentSnapshot,
    offset: number,
    count: number,
    done: ErrorFirstResultCallback<Buffer>,
  ): void;
  /**
   * Reads a whole snapshot, and calls back with an error if it is damaged. `retire` does not keep
   * such a one as a fallback.
   */
  verify(snapshot: SnapshotContentId, done: ErrorFirstCallback): void;
  /** A piece with an unexpected offset changes nothing, and the result has the expected offset. */
  receive(piece: SnapshotPiece, done: ErrorFirstResultCallback<SnapshotReceiveResult>): void;
  /**
   * Removes all but the newest snapshots from the disk. Calls back with the index up to which the
   * log is no longer needed.
   */
  retire(done: ErrorFirstResultCallback<LogIndex>): void;
}

export interface RaftTransport {
  /**
   * Sends a Raft message without blocking. The message may be dropped, since Raft tolerates lost
   * messages.
   */
  send(message: RaftMessage): void;
  /** Sends queued Raft messages now, instead of at the end of the turn of the event loop. */
  flush?(): void;
}

export interface ReplicaClock {
  /**
   * Returns monotonic time in milliseconds. Elections and everything that matters for safety use
   * only this clock.
   */
  now(): Millis;
  /**
   * Returns wall-clock time, which is stored in log entries. Elections and safety do not depend on
   * it.
   */
  wallTime(): WallClockTime;
  after(delay: Millis, run: () => void): CancelFunction;
  /**
   * Calls `run` after all network data that have already arrived were read: once per turn of the
   * event loop.
   */
  soon(run: () => void): void;
}
