/**
 * Decides when a pause after heavy writing is used for a snapshot, which shortens the next start
 * (docs/decisions/0006-snapshots.md).
 *
 * `Snapshotter` reports each entry to `applied`, and asks `isDue` after each turn. Once writes have
 * paused, this member asks the others for their state hashes. The answers show that they are up and
 * have applied the heavy writes, so that none of them needs the entries that the snapshot replaces.
 * Each member then waits for a different time, and the leader for the longest.
 */
import { asLogIndex, asMillis, type LogIndex, type Millis, type NodeId } from '../../base/brand.ts';
import type { LogEntry, MembershipConfiguration } from '../../protocol/raft/log-entry.ts';
import { listMemberIds } from '../../protocol/raft/quorum.ts';
import type { KvMachine } from '../kv/machine.ts';

export interface QuietPolicy {
  /** This many writes in each second are a light load. Those beyond them are heavy. */
  readonly lightWrites: number;
  /**
   * A snapshot is worth taking after this many heavy writes, or after more if the store is large.
   */
  readonly heavyWrites: number;
  /** The time without heavy writes that counts as a pause. */
  readonly quietMs: number;
}

export interface QuietSurroundings {
  readonly id: NodeId;
  readonly now: () => Millis;
  /** Requests a turn of the replica's loop. */
  readonly schedule: () => void;
  readonly status: () => {
    readonly leader: NodeId | null;
    readonly configuration: MembershipConfiguration;
  };
  readonly askForHashes: () => void;
  /**
   * Whether `member` has reported its state at `index` or a later one, and has done so since the
   * time `since`.
   */
  readonly hasReported: (member: NodeId, index: LogIndex, since: number) => boolean;
  readonly hasSpareMemory: () => boolean;
}

const NEVER = asMillis(Number.POSITIVE_INFINITY);
const SECOND_MS = 1_000;
/**
 * The time of the entries stands still after a leader whose clock was ahead. A second then ends by
 * this member's clock.
 */
const LONGEST_SECOND_MS = 1_500;
const CHECKS_PER_PAUSE = 4;
/**
 * A start needs three times as long for a write in the log as for a key in a snapshot. Fewer writes
 * would save too little.
 */
const MIN_WRITES_PER_KEY = 1 / 16;
/** A store with large values counts as one key for this many bytes. */
const BYTES_PER_KEY = 512;
/** About the time that a slow machine needs to write one key to a snapshot. */
const MS_PER_KEY = 0.005;
/** Each snapshot that is given up doubles the pause that the next one needs, up to this factor. */
const MAX_BACKOFF = 64;

export class QuietTimer {
  readonly #policy: QuietPolicy;
  readonly #surroundings: QuietSurroundings;
  /**
   * The current second by the time of the entries, which also tells how fast the entries were
   * written that a start applies.
   */
  #logSecond = 0;
  /** When that second began by this member's clock; null until the end of the turn. */
  #secondBeganAt: Millis | null = null;
  #writesInSecond = 0;
  /**
   * The heavy writes since the newest snapshot, and how many of them the snapshot has that is being
   * written.
   */
  #heavyWrites = 0;
  #pinnedWrites = 0;
  #lastHeavyIndex = asLogIndex(0);
  #hasNewHeavyWrites = false;
  #checkAt = NEVER;
  /** Since when the cluster has been complete and has had a leader during this pause. */
  #readySince = NEVER;
  #backoff = 1;

  constructor(policy: QuietPolicy, surroundings: QuietSurroundings) {
    this.#policy = policy;
    this.#surroundings = surroundings;
  }

  /** When `isDue` must be called again. */
  get deadline(): Millis {
    return this.#checkAt;
  }

  /** Returns whether any of the entry's writes were heavy. */
  applied({ index, time }: LogEntry, writes: number): boolean {
    const second = Math.floor(time / SECOND_MS);
    if (second !== this.#logSecond) this.#beginSecond();
    this.#logSecond = second;
    this.#writesInSecond += writes;
    const heavy = Math.min(writes, this.#writesInSecond - this.#policy.lightWrites);
    if (heavy <= 0) return false;
    this.#heavyWrites += heavy;
    this.#lastHeavyIndex = index;
    this.#hasNewHeavyWrites = true;
    return true;
  }

  isDue(machine: Pick<KvMachine, 'dataBytes' | 'size'>): boolean {
    const now = this.#surroundings.now();
    const { heavyWrites, quietMs } = this.#policy;
    if (now - (this.#secondBeganAt ?? now) >= LONGEST_SECOND_MS) this.#beginSecond();
    this.#secondBeganAt ??= now;
    const keys = Math.max(machine.size, machine.dataBytes / BYTES_PER_KEY);
    const isWorthTaking =
      this.#heavyWrites - this.#pinnedWrites >= Math.max(heavyWrites, MIN_WRITES_PER_KEY * keys);
    if (!isWorthTaking || this.#hasNewHeavyWrites || this.#checkAt === NEVER) {
      this.#hasNewHeavyWrites = false;
      this.#checkAt = isWorthTaking ? asMillis(now + this.#backoff * quietMs) : NEVER;
      this.#readySince = NEVER;
    }

    return now >= this.#checkAt && this.#check(now, keys);
  }

  #beginSecond(): void {
    this.#writesInSecond = 0;
    this.#secondBeganAt = null;
  }

  #check(now: Millis, keys: number): boolean {
    const { askForHashes, hasReported, hasSpareMemory, id, status } = this.#surroundings;
    const checkMs = this.#policy.quietMs / CHECKS_PER_PAUSE;
    this.#checkAt = asMillis(now + checkMs);
    const { configuration, leader } = status();
    const members = listMemberIds(configuration);
    const isComplete = members.every(
      (member) => member === id || hasReported(member, this.#lastHeavyIndex, now - 2 * checkMs),
    );

    this.#readySince =
      leader !== null && isComplete ? asMillis(Math.min(this.#readySince, now)) : NEVER;
    const place = [...members.filter((member) => member !== leader), leader].indexOf(id);
    if (place < 0 || !hasSpareMemory()) return false;

    askForHashes();
    return now >= this.#readySince + place * Math.max(checkMs, MS_PER_KEY * keys);
  }

  /** Called when the state is pinned for a snapshot, whatever its reason. */
  onPinned(): void {
    this.#pinnedWrites = this.#heavyWrites;
    this.#checkAt = NEVER;
  }

  /** Called when that snapshot was cancelled or has failed. */
  onGivenUp(): void {
    this.#pinnedWrites = 0;
    this.#backoff = Math.min(MAX_BACKOFF, 2 * this.#backoff);
  }

  onTaken(): void {
    this.#heavyWrites -= this.#pinnedWrites;
    this.#pinnedWrites = 0;
    this.#backoff = 1;
  }

  /** Called when a leader's snapshot has replaced the log. */
  onInstalled(): void {
    this.onPinned();
    this.onTaken();
  }
}
