/**
 * Records the votes that other members have heard of, for the invariant "one vote per term". A vote
 * is binding over restarts, until both disks that could prove it are lost.
 */
import type { NodeId, Term } from '../../../base/brand.ts';

interface Vote {
  readonly voter: NodeId;
  readonly candidate: NodeId;
  /** Which of the two nodes, voter and candidate, have lost their disk since the vote. */
  readonly lost: Set<NodeId>;
}

export class VoteRecord {
  readonly #votes = new Map<string, Vote>();

  /** Records a vote, and returns the candidate for which `voter` voted first in this term. */
  add(voter: NodeId, term: Term, candidate: NodeId): NodeId {
    const key = `${term}/${voter}`;
    // A candidate has voted for itself, so its disk remembers the election, unless that disk was
    // lost.
    const isRemembered = voter === candidate || this.#votes.has(`${term}/${candidate}`);
    const vote = this.#votes.get(key) ?? {
      voter,
      candidate,
      lost: new Set(isRemembered ? [] : [candidate]),
    };
    this.#votes.set(key, vote);
    return vote.candidate;
  }

  /**
   * A vote that neither the voter nor its candidate can remember elects no leader, so it is
   * dropped.
   */
  diskLost(id: NodeId): void {
    for (const [key, { voter, candidate, lost }] of this.#votes) {
      if (voter === id || candidate === id) lost.add(id);
      if (lost.has(voter) && lost.has(candidate)) this.#votes.delete(key);
    }
  }

  forgetBefore(term: number): void {
    for (const vote of this.#votes.keys()) {
      if (Number.parseInt(vote, 10) < term) this.#votes.delete(vote);
    }
  }
}
