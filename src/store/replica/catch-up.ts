/**
 * Measures how far a member's applied index lags behind the highest commit index that it knows. The
 * replica reports the leader's commit index and each applied entry. A member that is far behind
 * pauses between turns, delays its snapshots and reports no state hashes.
 */
import type { LogIndex } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';

/**
 * A member with fewer writes left to apply counts as caught up. Its leader uses the same bound
 * (raft/roles/send-window.ts).
 */
const CAUGHT_UP_ENTRIES = LIMITS.uncommittedEntries;

/** Counts the writes of the entries after `index`, up to and including `upTo`. */
export type WritesAfter = (index: LogIndex, upTo: LogIndex) => number;

export class CatchUp {
  readonly #writesAfter: WritesAfter;
  readonly #commitIndexAtStart: LogIndex;
  #commitIndex: LogIndex;
  #appliedIndex: LogIndex;
  #hasFinishedStart = false;

  /**
   * `committed` is the recovered lower bound of the commit index, `applied` the end of the
   * recovered snapshot.
   */
  constructor(committed: LogIndex, applied: LogIndex, writesAfter: WritesAfter) {
    this.#writesAfter = writesAfter;
    this.#commitIndexAtStart = committed;
    this.#commitIndex = committed;
    this.#appliedIndex = applied;
  }

  get isFarBehind(): boolean {
    return this.#writesAfter(this.#appliedIndex, this.#commitIndex) >= CAUGHT_UP_ENTRIES;
  }

  /**
   * True once this member has applied nearly all entries that were committed before it started. It
   * never becomes false again.
   */
  get hasFinishedStart(): boolean {
    return this.#hasFinishedStart;
  }

  /**
   * Called with the leader's commit index, to measure how far this member lags. The index may be
   * beyond this member's log.
   */
  leaderCommitted(index: LogIndex): void {
    if (index > this.#commitIndex) this.#commitIndex = index;
  }

  applied(index: LogIndex): void {
    this.#appliedIndex = index;
    this.#hasFinishedStart ||=
      this.#writesAfter(index, this.#commitIndexAtStart) < CAUGHT_UP_ENTRIES;
  }
}
