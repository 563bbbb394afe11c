/**
 * Keeps a starting node out of elections until each peer has answered its first call or could not be reached. Otherwise an
 * outdated disk could elect a leader with a near peer before the refusal of a distant one has arrived.
 */
import type { NodeId } from '../../../base/brand.ts';
import type { RaftMessage } from '../../raft/messages.ts';

/** A peer that neither answers nor refuses the connection delays the first vote for this long. */
export const MAX_VOTE_HOLD_MS = 1_000;

export class VoteHold {
  readonly #awaited: Set<NodeId>;
  readonly #deliver: (message: RaftMessage) => void;
  readonly #held: RaftMessage[] = [];

  constructor(peers: readonly NodeId[], deliver: (message: RaftMessage) => void) {
    this.#awaited = new Set(peers);
    this.#deliver = deliver;
  }

  receive(message: RaftMessage): void {
    if (this.#awaited.size > 0 && (message.type === 'vote-request' || message.type === 'vote-reply')) this.#held.push(message);
    else this.#deliver(message);
  }

  dialEnded(peer: NodeId): void {
    if (this.#awaited.delete(peer) && this.#awaited.size === 0) this.release();
  }

  release(): void {
    this.#awaited.clear();
    for (const message of this.#held.splice(0)) this.#deliver(message);
  }
}
