/**
 * Decides when a leader sends what no client waits for: the commit index, and entries for followers beyond a majority. While
 * writes follow each other closely, these wait for a few milliseconds and share a message. Otherwise they are sent immediately.
 */
import { asMillis, type Millis, type NodeId } from '../../../base/brand.ts';
import { NO_DEADLINE_MS, type RaftState } from '../state.ts';
import type { Progress } from './progress.ts';

export class SendPacer {
  readonly #state: RaftState;
  #committedAt = Number.NEGATIVE_INFINITY;
  /**
   * Writes since the last pause of `sendDelayMs`. A client that waits for what is held back causes such a pause, so it is delayed
   * at most once in `busyWrites` writes.
   */
  #closeWrites = 0;
  /** When everything that waits is sent. */
  #dueAt: Millis = asMillis(NO_DEADLINE_MS);

  constructor(state: RaftState) {
    this.#state = state;
  }

  get deadline(): Millis {
    return this.#dueAt;
  }

  /** Whether something may wait in this turn. */
  get isHolding(): boolean {
    const { limits, now } = this.#state;
    return this.#closeWrites >= limits.busyWrites && now < this.#dueAt && limits.sendDelayMs > 0;
  }

  /** Called before a client's entry is appended. */
  proposed(): void {
    const { commitIndex, limits, log, now } = this.#state;
    const gapMs = commitIndex < log.lastIndex ? 0 : now - this.#committedAt;
    this.#closeWrites = gapMs < limits.sendDelayMs ? this.#closeWrites + 1 : 0;
  }

  committed(): void {
    this.#committedAt = this.#state.now;
  }

  /** Called after the messages of a turn. `hasHeld`: something was not sent. */
  sent(hasHeld: boolean): void {
    const { limits, now } = this.#state;
    if (!hasHeld) this.#dueAt = asMillis(NO_DEADLINE_MS);
    else if (this.#dueAt === NO_DEADLINE_MS) this.#dueAt = asMillis(now + limits.sendDelayMs);
  }

  /**
   * Whether other voters are ahead of this follower and form a majority with the leader. If one of them stalls, this follower
   * overtakes it with its next batch.
   */
  isSpare(follower: Progress, followers: ReadonlyMap<NodeId, Progress>): boolean {
    const { outgoing, voters } = this.#state.membership.current;
    if (follower.state !== 'replicate' || outgoing.length > 0 || !voters.includes(this.#state.id)) return false;
    let ahead = 0;
    let winsTie = true;
    for (const other of followers.values()) {
      if (other === follower) winsTie = false;
      else if (other.state === 'replicate' && voters.includes(other.id)) {
        const lead = other.matchIndex - follower.matchIndex;
        if (lead > 0 || (lead === 0 && winsTie) || !voters.includes(follower.id)) ahead += 1;
      }
    }
    return ahead >= voters.length >> 1;
  }
}
