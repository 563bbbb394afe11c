/** Measures how far a member's applied index lags behind the highest commit index that it knows. */
import type { LogIndex } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';

/** With fewer entries left to apply, a member counts as caught up, as for its leader (store/raft/roles/send-window.ts). */
const CAUGHT_UP_ENTRIES = LIMITS.uncommittedEntries;

export class CatchUp {
  readonly #committedAtStart: LogIndex;
  #committed: LogIndex;
  #applied: LogIndex;
  #hasFinishedStart = false;

  /** `committed` is the recovered lower bound of the commit index, `applied` the end of the recovered snapshot. */
  constructor(committed: LogIndex, applied: LogIndex) {
    this.#committedAtStart = committed;
    this.#committed = committed;
    this.#applied = applied;
  }

  get isFarBehind(): boolean {
    return this.#committed - this.#applied >= CAUGHT_UP_ENTRIES;
  }

  /** True once this member has applied nearly all entries that were committed before it started. It never becomes false again. */
  get hasFinishedStart(): boolean {
    return this.#hasFinishedStart;
  }

  /** Called with the leader's commit index, to measure how far this member lags. The index may be beyond this member's log. */
  leaderCommitted(index: LogIndex): void {
    if (index > this.#committed) this.#committed = index;
  }

  applied(index: LogIndex): void {
    this.#applied = index;
    this.#hasFinishedStart ||= this.#committedAtStart - index < CAUGHT_UP_ENTRIES;
  }
}
