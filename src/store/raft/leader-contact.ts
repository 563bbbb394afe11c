/** The leader of the current term as this member knows it, and when it was last heard. */
import { assert } from '../../base/assert.ts';
import type { Millis, NodeId } from '../../base/brand.ts';

export class LeaderContact {
  #leader: NodeId | null = null;
  #heardAt: Millis;
  /**
   * The leader's connection closed or the election timeout passed. It then no longer prevents votes
   * for others.
   */
  #isSuspected = false;

  constructor(now: Millis) {
    this.#heardAt = now;
  }

  /**
   * The accepted leader of the current term, alive or not; null if unknown. No other node can lead
   * in this term.
   */
  get leader(): NodeId | null {
    return this.#leader;
  }

  /**
   * The node to which clients are redirected as leader; null if the leader is unknown or may be
   * gone.
   */
  get hint(): NodeId | null {
    return this.#isSuspected ? null : this.#leader;
  }

  /** Time at which this member last received a message from the leader. */
  get heardAt(): Millis {
    return this.#heardAt;
  }

  acknowledge(leader: NodeId, now: Millis): void {
    assert(this.#leader === null || this.#leader === leader, 'one leader a term', () => [
      this.#leader,
      leader,
    ]);
    this.#leader = leader;
    this.#isSuspected = false;
    this.#heardAt = now;
  }

  suspect(): void {
    this.#isSuspected = true;
  }

  /** Forgets the leader, since a new term begins whose leader is unknown. */
  forget(): void {
    this.#leader = null;
    this.#isSuspected = false;
  }
}
