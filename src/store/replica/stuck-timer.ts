/**
 * Defines when a member is stuck: it has been behind its leader's commit index for STUCK_AFTER_MS
 * without advancing. Its health pages, both of its ports and `doctor` use this.
 *
 * The replica passes each append request to `onAppendRequest`, and calls `afterTurn` when it has
 * applied what it can. The time is counted from one request to the next. A silence counts for at
 * most an election timeout, since a member cannot be expected to advance while it is paused, has no
 * leader, or waits for the rest of a large message.
 */
import type { LogIndex, Millis } from '../../base/brand.ts';
import type { AppendRequest } from '../../protocol/raft/messages.ts';
import { STUCK_AFTER_MS } from '../../protocol/status/timing.ts';

export class StuckTimer {
  readonly #electionMs: number;
  #leaderTerm = 0;
  #leaderCommitIndex = 0;
  #appliedIndex = 0;
  #heardAt = 0;
  #heardForMs = 0;
  /** Null while the member is not behind. */
  #waitedMs: number | null = null;

  constructor(electionMs: number) {
    this.#electionMs = electionMs;
  }

  get isStuck(): boolean {
    return (this.#waitedMs ?? 0) >= STUCK_AFTER_MS;
  }

  get hasHeardLeader(): boolean {
    return this.#leaderTerm > 0;
  }

  get leaderCommitIndex(): number {
    return this.#leaderCommitIndex;
  }

  /** A clock that runs only while a leader is heard. */
  get heardForMs(): number {
    return this.#heardForMs;
  }

  onAppendRequest({ commit, term }: Pick<AppendRequest, 'commit' | 'term'>, now: Millis): void {
    if (term < this.#leaderTerm) return;
    // After disks have gone back in time, a new leader may never reach the commit index of the old
    // one.
    if (term > this.#leaderTerm || commit > this.#leaderCommitIndex) {
      this.#leaderCommitIndex = commit;
    }
    this.#leaderTerm = term;
    const passedMs = Math.min(now - this.#heardAt, this.#electionMs);
    this.#heardForMs += passedMs;
    if (this.#waitedMs !== null) this.#waitedMs += passedMs;
    this.#heardAt = now;
  }

  /**
   * `hasWorked` reports progress that the applied index does not show yet, such as that of a slow
   * disk or a snapshot.
   */
  afterTurn(appliedIndex: LogIndex, hasWorked: boolean): void {
    if (appliedIndex >= this.#leaderCommitIndex) {
      this.#waitedMs = null;
    } else if (this.#waitedMs === null || hasWorked || appliedIndex > this.#appliedIndex) {
      this.#waitedMs = 0;
    }
    this.#appliedIndex = appliedIndex;
  }
}
