/**
 * A leader's lease (dissertation §6.4.1): the leader may serve reads without a round trip after a
 * majority has promised to withhold its votes. Each promise says for how long, since `electionMs`
 * may differ between members and between two processes of one member
 * (docs/decisions/0008-leases.md). This is not the kind of lease that clients attach keys to.
 *
 * The leader calls `onRoundSent` with each heartbeat, and `onPromise` for each voter's promise.
 * Once a majority has promised, the lease counts from the time when the round was sent, which is
 * before any voter began to count.
 */
import { asMillis, type Millis, type NodeId } from '../../../base/brand.ts';
import type { MembershipConfiguration } from '../../../protocol/raft/log-entry.ts';
import type { LeaderLeaseAck } from '../../../protocol/raft/messages.ts';
import { highestQuorumValue } from '../../../protocol/raft/quorum.ts';
import type { HardState } from '../stored-state.ts';

interface SentRound {
  readonly round: number;
  readonly sentAt: Millis;
}

export class LeaderLease {
  readonly #leaseMs: number;
  /**
   * The share of a promised time that the lease lasts. The rest allows for voters whose clocks run
   * faster.
   */
  readonly #share: number;
  /** Read rounds that may still begin a lease, oldest first. */
  #sentRounds: SentRound[] = [];
  /** The newest promise of each voter to withhold its vote. */
  readonly #promises = new Map<NodeId, LeaderLeaseAck>();
  #until: Millis = asMillis(0);
  #isGivenUp = false;

  /**
   * Creates a lease that is not held yet. `leaseMs` is its duration if every voter promises
   * `electionMs`; it never lasts longer. With a `leaseMs` of 0, the leader never holds a lease.
   */
  constructor(leaseMs: number, electionMs: number) {
    this.#leaseMs = leaseMs;
    this.#share = leaseMs / electionMs;
  }

  /**
   * Notes that a read round was sent to all voters. Their promises can begin a lease at this time.
   */
  onRoundSent(round: number, sentAt: Millis): void {
    if (this.#leaseMs === 0) return;
    this.#sentRounds = this.#sentRounds.filter(
      (earlier) => earlier.sentAt + this.#leaseMs > sentAt,
    );
    this.#sentRounds.push({ round, sentAt });
  }

  /**
   * Notes that a voter withholds its vote since a read round. A majority of such promises extends
   * the lease.
   */
  onPromise(promise: LeaderLeaseAck, self: NodeId, configuration: MembershipConfiguration): void {
    if (promise.readRound <= (this.#promises.get(promise.from)?.readRound ?? 0)) return;
    this.#promises.set(promise.from, promise);

    const confirmed = highestQuorumValue(configuration, (voter) =>
      voter === self ? Number.POSITIVE_INFINITY : (this.#promises.get(voter)?.readRound ?? 0),
    );
    const newest = this.#sentRounds.findLast(({ round }) => round <= confirmed);
    if (newest === undefined) return;

    const shortest = Math.min(...Array.from(this.#promises.values(), ({ boundMs }) => boundMs));
    const until = asMillis(newest.sentAt + Math.min(this.#leaseMs, this.#share * shortest));
    if (until > this.#until) this.#until = until;
  }

  /**
   * Ends the lease and drops the promise of `voter`: its disk is empty, so its process knows
   * nothing of it.
   */
  forget(voter: NodeId): void {
    if (this.#promises.delete(voter)) this.#until = asMillis(0);
  }

  /**
   * Ends the lease after a change of the voters, until promises of a majority of the new ones are
   * counted.
   */
  onVotersChanged(): void {
    this.#until = asMillis(0);
  }

  /**
   * Ends the lease permanently, since another member was told to campaign and votes are no longer
   * withheld for this leader.
   */
  giveUp(): void {
    this.#isGivenUp = true;
  }

  holds(now: Millis): boolean {
    return !this.#isGivenUp && now < this.#until;
  }
}

/**
 * A voter's side of a lease: it withholds its vote, since a leader to which it responded may still
 * serve reads locally.
 */
export class LeaderLeaseVoteRestriction {
  readonly #electionMs: number;
  /** Time until which promises of earlier processes of this node to withhold its vote may hold. */
  readonly #earlierUntil: Millis;
  #until: Millis;
  #longestMs: number;

  /**
   * Begins with the vote withheld if the member has a term: it may have responded to a leader just
   * before it restarted. `electionMs` is 0 without leases.
   */
  constructor(electionMs: number, { boundMs = 0, term }: HardState, now: Millis) {
    this.#electionMs = electionMs;
    this.#longestMs = term > 0 ? Math.max(boundMs, electionMs) : 0;
    this.#earlierUntil = asMillis(now + this.#longestMs);
    this.#until = this.#earlierUntil;
  }

  /**
   * The longest time in milliseconds for which this member may have promised to withhold its vote.
   * It must be on disk before a promise is sent (HardState.boundMs).
   */
  get longestMs(): number {
    return this.#longestMs;
  }

  /**
   * Shortens the stored duration once earlier processes' promises have expired. It runs when the
   * disk is written anyway.
   */
  settle(now: Millis): void {
    this.#longestMs =
      now < this.#earlierUntil ? Math.max(this.#longestMs, this.#electionMs) : this.#electionMs;
  }

  /** Withholds the vote for another election timeout, since this node responds to a leader. */
  renew(now: Millis): void {
    this.#until = asMillis(Math.max(this.#until, now + this.#electionMs));
  }

  /**
   * Milliseconds for which this node still withholds its vote because of a lease; 0 if it does not.
   */
  leftMs(now: Millis): number {
    return Math.max(0, this.#until - now);
  }
}
