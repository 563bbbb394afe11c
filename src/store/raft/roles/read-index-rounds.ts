/** Linearizable reads without a log entry: ReadIndex (Raft §8; dissertation §6.4). */
import {
  asLogIndex,
  asMillis,
  type LogIndex,
  type Millis,
  type NodeId,
} from '../../../base/brand.ts';
import type { ReadIndexTicket } from '../effects.ts';

/**
 * Requester of a read index: a read of this node, a follower with its request, or a learner with an
 * empty disk that asks whether it ever had a vote.
 */
export type ReadIndexRequester =
  | ReadIndexTicket
  | { readonly from: NodeId; readonly read: number }
  | { readonly learner: NodeId; readonly incarnation: number };

interface Round {
  readonly round: number;
  readonly index: LogIndex;
  readonly startedAt: Millis;
  readonly readers: readonly ReadIndexRequester[];
}

/**
 * A round that was sent may take this many times the timeout, since it can be queued after large
 * entries on a narrow link. A leader that hears no majority steps down much earlier, which fails
 * its reads too.
 */
const SENT_ROUND_TIMEOUTS = 20;

/**
 * The leader's rounds of confirmation for linearizable reads. Reads that arrive together share a
 * round. Its number is unique in the term and travels on append requests. An answer with this
 * number was given after the read arrived, by a member that knew of no newer leader then.
 */
export class ReadIndexRounds {
  #waiting: ReadIndexRequester[] = [];
  #waitingSince: Millis | null = null;
  #rounds: Round[] = [];
  #round = 0;

  /** Number of the newest read round; 0 before the first. */
  get round(): number {
    return this.#round;
  }

  /** Whether a read round is not confirmed yet. */
  get isWaiting(): boolean {
    return this.#rounds.length > 0;
  }

  /** Time at which the longest waiting read expires; Infinity if none waits. */
  deadline(timeoutMs: number): Millis {
    const sentAt = this.#rounds[0]?.startedAt ?? Number.POSITIVE_INFINITY;
    const waitingSince = this.#waitingSince ?? Number.POSITIVE_INFINITY;
    return asMillis(Math.min(sentAt + SENT_ROUND_TIMEOUTS * timeoutMs, waitingSince + timeoutMs));
  }

  add(reader: ReadIndexRequester, now: Millis): void {
    this.#waiting.push(reader);
    this.#waitingSince ??= now;
  }

  /**
   * Starts one round for all waiting reads; with `always` also if none wait. Returns whether there
   * is a round.
   */
  startRound(commitIndex: LogIndex, now: Millis, always = false): boolean {
    if (this.#waiting.length === 0 && !always) return false;
    this.#round += 1;
    this.#rounds.push({
      round: this.#round,
      index: commitIndex,
      startedAt: now,
      readers: this.#waiting,
    });
    this.#waiting = [];
    this.#waitingSince = null;
    return true;
  }

  /**
   * Starts a read round for a leader that cannot grant reads yet: the answers show the state of the
   * peers' logs.
   */
  startProbe(now: Millis): void {
    this.#round += 1;
    this.#rounds.push({ round: this.#round, index: asLogIndex(0), startedAt: now, readers: [] });
  }

  /**
   * Grants the reads of all rounds up to `round`, since a quorum has confirmed it and so every
   * earlier one.
   */
  confirm(
    round: number,
    grant: (readers: readonly ReadIndexRequester[], index: LogIndex) => void,
  ): void {
    for (
      let oldest = this.#rounds[0];
      oldest !== undefined && oldest.round <= round;
      oldest = this.#rounds[0]
    ) {
      this.#rounds.shift();
      if (oldest.readers.length > 0) grant(oldest.readers, oldest.index);
    }
  }

  /** Removes and returns the reads that have waited too long. */
  expire(now: Millis, timeoutMs: number): readonly ReadIndexRequester[] {
    const failed: ReadIndexRequester[] = [];
    while (
      this.#rounds[0] !== undefined &&
      this.#rounds[0].startedAt + SENT_ROUND_TIMEOUTS * timeoutMs <= now
    ) {
      failed.push(...(this.#rounds.shift()?.readers ?? []));
    }
    if (this.#waitingSince !== null && this.#waitingSince + timeoutMs <= now) {
      failed.push(...this.#takeWaiting());
    }
    return failed;
  }

  /**
   * Removes and returns all waiting reads: this node no longer leads, so none of them can be
   * granted.
   */
  abandon(): readonly ReadIndexRequester[] {
    const failed = [...this.#rounds.flatMap(({ readers }) => readers), ...this.#takeWaiting()];
    this.#rounds = [];
    return failed;
  }

  #takeWaiting(): readonly ReadIndexRequester[] {
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#waitingSince = null;
    return waiting;
  }
}
