/**
 * The lists of voters that members send each other before the first message, so that wrongly
 * configured nodes are noticed (docs/decisions/0011-member-lists.md).
 */
import type { LogIndex, NodeId } from '../../base/brand.ts';

export interface VoterList {
  /**
   * Index of the committed 'config' log entry that defines this list of voters; 0 if none is known.
   */
  readonly since: LogIndex;
  readonly voters: readonly NodeId[];
}

/**
 * Whether two lists from the same log entry have different voters. At least one node is then
 * configured wrongly.
 */
export function hasVoterListConflict(a: VoterList, b: VoterList): boolean {
  if (a.since !== b.since) return false;
  return a.voters.length !== b.voters.length || a.voters.some((voter) => !b.voters.includes(voter));
}

/** Lists of voters that peers have sent, to detect that members could elect a second leader. */
export class PeerVoterLists {
  readonly #self: NodeId;
  readonly #reported = new Map<NodeId, VoterList>();

  constructor(self: NodeId) {
    this.#self = self;
  }

  /**
   * Stores the list of voters that `peer` has sent. Null: the peer runs a release that sends none.
   */
  set(peer: NodeId, list: VoterList | null): void {
    if (list === null) this.#reported.delete(peer);
    else this.#reported.set(peer, list);
  }

  /** The newest among `own` and the lists of these peers. */
  newest(own: VoterList, peers: readonly NodeId[]): VoterList {
    return peers
      .map((peer) => this.#reported.get(peer) ?? own)
      .reduce((best, list) => (list.since > best.since ? list : best), own);
  }

  /**
   * Whether nodes with another list of voters than `own` could elect their own leader. Only the
   * lists of members count, and those of nodes that count this one as a member.
   */
  hasRival(own: VoterList): boolean {
    for (const [peer, list] of this.#reported) {
      const concerns = own.voters.includes(peer) || list.voters.includes(this.#self);
      if (!concerns || !hasVoterListConflict(own, list)) continue;
      const possible = list.voters.filter(
        (voter) => voter !== this.#self && !this.#shares(voter, own),
      );
      if (2 * possible.length > list.voters.length) return true;
    }
    return false;
  }

  #shares(peer: NodeId, own: VoterList): boolean {
    const list = this.#reported.get(peer);
    return list !== undefined && !hasVoterListConflict(own, list);
  }
}
