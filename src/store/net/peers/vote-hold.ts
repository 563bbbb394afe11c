/**
 * Keeps a starting node out of elections until each peer has answered its first handshake or could
 * not be reached. Otherwise an outdated disk could elect a leader with a near peer before the
 * refusal of a distant one has arrived.
 *
 * The transport passes every message through `receive`, which holds back votes and requests for
 * votes. It calls `dialEnded` after each attempt to connect, and `release` after `MAX_VOTE_HOLD_MS`
 * at the latest.
 */
import type { NodeId } from '../../../base/brand.ts';
import type { RaftMessage } from '../../../protocol/raft/messages.ts';

/** A peer that neither answers nor refuses the connection delays the first vote for this long. */
export const MAX_VOTE_HOLD_MS = 1_000;

export class VoteHold {
  readonly #awaitedPeers: Set<NodeId>;
  readonly #deliver: (message: RaftMessage) => void;
  readonly #heldMessages: RaftMessage[] = [];

  constructor(peers: readonly NodeId[], deliver: (message: RaftMessage) => void) {
    this.#awaitedPeers = new Set(peers);
    this.#deliver = deliver;
  }

  receive(message: RaftMessage): void {
    if (
      this.#awaitedPeers.size > 0 &&
      (message.type === 'vote-request' || message.type === 'vote-reply')
    ) {
      this.#heldMessages.push(message);
    } else {
      this.#deliver(message);
    }
  }

  dialEnded(peer: NodeId): void {
    if (this.#awaitedPeers.delete(peer) && this.#awaitedPeers.size === 0) this.release();
  }

  release(): void {
    this.#awaitedPeers.clear();
    for (const message of this.#heldMessages.splice(0)) this.#deliver(message);
  }
}
