/**
 * Tracks how much of the log and the hard state is on this node's disk. The core runs ahead of the
 * disk, and may count only durable entries towards a commit, and only a durable vote towards an
 * election.
 *
 * `ReadyAssembler` calls `handOut` for each Ready. The core later calls `confirm` when the disk has
 * written that Ready, or `refuse` if its entries did not fit, in the order in which the Readys were
 * handed out. After `refuse`, entries are held back until `tryAgain`. `RaftState` calls `truncate`
 * and `restore` when the log in memory changes under writes that are still pending.
 */
import { assert } from '../../base/assert.ts';
import {
  asLogIndex,
  asMillis,
  type LogIndex,
  logIndexBefore,
  type Millis,
} from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import type { RaftPersistBatch } from './effects.ts';
import type { HardState } from './stored-state.ts';

interface PendingWrite {
  readonly seq: number;
  readonly handedAt: Millis;
  /**
   * How long the disk may take for this batch once the earlier ones are written; null for an empty
   * batch.
   */
  readonly allowedMs: number | null;
  readonly bytes: number;
  readonly hardState: HardState | null;
  /**
   * Once this batch is written, the log on disk equals the log in memory up to this index. A
   * truncation lowers it.
   */
  through: LogIndex;
}

const NEVER = asMillis(Number.POSITIVE_INFINITY);
/**
 * A batch gets `stallMs` once more for each such amount that must be written with or before it, up
 * to `MAX_STALL_PERIODS`.
 */
const BYTES_PER_STALL_PERIOD = 512 * 1_024;
const MAX_STALL_PERIODS = 10;
/**
 * Followers can commit without the leader's disk, so nothing else limits what waits in memory for
 * it. Beyond this backlog, a completed write does not give the next one more time.
 */
const MAX_BACKLOG_BYTES = 4 * LIMITS.uncommittedBytes;

export class Durability {
  readonly #stallMs: number;
  readonly #pendingWrites: PendingWrite[] = [];
  #hardState: HardState;
  #durableIndex: LogIndex;
  #handedState: HardState;
  #handedIndex: LogIndex;
  #pendingBytes = 0;
  /** When the disk has last completed a batch, and when any operation. */
  #completedAt = Number.NEGATIVE_INFINITY;
  #progressAt = Number.NEGATIVE_INFINITY;
  #lacksRoom = false;
  /** Whether log entries are held back from writing, since the disk is full. */
  #holdsBack = false;
  /** Called with the durable index when the disk has refused the entries after it. */
  onRefused: (durableIndex: LogIndex) => void = () => {};

  /**
   * Begins with the state recovered from disk. The disk counts as stalled if a small write takes
   * longer than `stallMs`.
   */
  constructor(hardState: HardState, lastIndex: LogIndex, stallMs: number) {
    this.#hardState = hardState;
    this.#handedState = hardState;
    this.#durableIndex = lastIndex;
    this.#handedIndex = lastIndex;
    this.#stallMs = stallMs;
  }

  /** The hard state (term and vote) that is on this node's disk. */
  get hardState(): HardState {
    return this.#hardState;
  }

  /** Index up to which the log on this node's disk equals the log in memory. */
  get durableIndex(): LogIndex {
    return this.#durableIndex;
  }

  /** Index up to which the log was handed out for writing to disk. */
  get handedIndex(): LogIndex {
    return this.#handedIndex;
  }

  get handedState(): HardState {
    return this.#handedState;
  }

  /**
   * Time from which the disk counts as stalled if it completes nothing more; Infinity if no write
   * is pending. A disk that completes operations is alive, so the time that a batch has waited for
   * earlier ones does not count.
   */
  get stalledFrom(): Millis {
    for (const { allowedMs, handedAt } of this.#pendingWrites) {
      if (allowedMs !== null) {
        return asMillis(Math.max(handedAt, this.#completedAt, this.#progressAt) + allowedMs);
      }
    }
    return NEVER;
  }

  /** When the batch that is confirmed next was handed out; null if there is none. */
  get oldestHandedAt(): Millis | null {
    return this.#pendingWrites[0]?.handedAt ?? null;
  }

  /** Whether log entries wait because the disk is full. */
  get lacksRoom(): boolean {
    return this.#lacksRoom;
  }

  get holdsBack(): boolean {
    return this.#holdsBack;
  }

  /** Whether a batch that was handed out for writing to disk is not confirmed yet. */
  get hasPendingWrites(): boolean {
    return this.#pendingWrites.length > 0;
  }

  /**
   * Registers a batch that was handed out for writing. An empty batch is confirmed with the one
   * before it.
   */
  handOut(seq: number, now: Millis, batch: RaftPersistBatch | null, lastIndex: LogIndex): void {
    if (batch?.hardState) this.#handedState = batch.hardState;
    this.#handedIndex = lastIndex;
    if (batch === null && !this.hasPendingWrites) return;

    const hardState = batch?.hardState ?? null;
    const bytes = batch?.entries.reduce((sum, { data }) => sum + data.length, 0) ?? 0;
    this.#pendingBytes += bytes;
    const periods = Math.min(
      MAX_STALL_PERIODS,
      1 + Math.floor(this.#pendingBytes / BYTES_PER_STALL_PERIOD),
    );

    const allowedMs = batch === null ? null : periods * this.#stallMs;
    this.#pendingWrites.push({
      seq,
      handedAt: now,
      allowedMs,
      bytes,
      hardState,
      through: lastIndex,
    });
  }

  /**
   * Notes a completed operation. It may concern another file, so such operations can keep one batch
   * alive only for a while.
   */
  noteProgress(now: Millis): void {
    const startedAt = Math.max(this.oldestHandedAt ?? now, this.#completedAt);
    const isOverdue = now - startedAt > MAX_STALL_PERIODS * this.#stallMs;
    if (!isOverdue && this.#pendingBytes <= MAX_BACKLOG_BYTES) this.#progressAt = now;
  }

  /** Notes that Ready number `seq` is durable on disk. */
  confirm(seq: number, now: Millis): void {
    const oldest = this.#pendingWrites.shift();
    assert(
      oldest !== undefined && oldest.seq === seq,
      'Readys are confirmed one by one, in order',
      () => [oldest?.seq, seq],
    );

    this.#pendingBytes -= oldest.bytes;
    if (oldest.allowedMs !== null && this.#pendingBytes <= MAX_BACKLOG_BYTES) {
      this.#completedAt = now;
    }

    if (oldest.hardState !== null) this.#hardState = oldest.hardState;
    if (oldest.through <= this.#durableIndex) return;

    this.#durableIndex = oldest.through;
    this.#lacksRoom = false;
  }

  /**
   * Notes that the disk is full: the term and the vote of Ready number `seq` are on disk, but not
   * its entries. Entries that were handed out later will not fit either.
   */
  refuse(seq: number, now: Millis): void {
    const oldest = this.#pendingWrites[0];
    if (oldest !== undefined) oldest.through = asLogIndex(0);
    this.confirm(seq, now);
    this.#lacksRoom = true;
    this.#holdsBack = true;
    this.#handedIndex = this.#durableIndex;
    for (const each of this.#pendingWrites) {
      if (each.through > this.#durableIndex) each.through = this.#durableIndex;
    }
    this.onRefused(this.#durableIndex);
  }

  /**
   * Allows another attempt to write the log entries that were held back, since the disk may have
   * room now.
   */
  tryAgain(): void {
    this.#holdsBack = false;
  }

  /**
   * Restarts the log after a snapshot that is already on disk. Log entries that are still being
   * written no longer count.
   */
  restore(last: LogIndex): void {
    this.#durableIndex = last;
    this.#handedIndex = last;
    this.#lacksRoom = false;
    this.#holdsBack = false;
    for (const each of this.#pendingWrites) each.through = asLogIndex(0);
  }

  /**
   * Removes the log entries from index `from` on. Unfinished writes of them must not count for the
   * entries that replace them. This holds even if an entry with the same index and term comes back
   * later: on disk, another one may precede it.
   */
  truncate(from: LogIndex): void {
    const lastValid = logIndexBefore(from);
    if (this.#durableIndex > lastValid) this.#durableIndex = lastValid;
    if (this.#handedIndex > lastValid) this.#handedIndex = lastValid;
    for (const each of this.#pendingWrites) if (each.through > lastValid) each.through = lastValid;
    if (lastValid > this.#durableIndex) return;
    this.#lacksRoom = false;
    this.#holdsBack = false;
  }
}

export function isSameHardState(a: HardState, b: HardState): boolean {
  return (
    a.term === b.term &&
    a.votedFor === b.votedFor &&
    a.repairFrom === b.repairFrom &&
    a.boundMs === b.boundMs
  );
}
