/**
 * Decides when a node campaigns to become leader. The timeout is random, so that candidates seldom
 * collide (Raft §5.2).
 *
 * The timer only computes `deadline`; the roles compare it with the time. A follower calls
 * `restart` whenever it hears the leader, and `hurry` when the leader's connection closes. A
 * candidate calls `nextAttempt` for each campaign, and `restartForVote` when it has won the
 * pre-vote. The core calls `allowForDisks` when the term or the vote has reached the disk.
 */
import { asMillis, type Millis, type NodeId } from '../../base/brand.ts';
import { clamp } from '../../base/numbers.ts';
import type { RandomSource } from '../../base/random.ts';

/** An ordinary failover may take this many terms, because candidates can split the votes. */
const USUAL_TERMS = 3;
/**
 * Terms also fail through crashes and lost messages, after which a longer wait would only delay the
 * next leader.
 */
const USUAL_BACKOFF_TIMEOUTS = 2;
/**
 * A voter may have to write a term and then its vote. Each takes four operations, and a disk that
 * needs two election timeouts for one operation counts as stalled. So waiting longer gains no vote.
 */
const MAX_ALLOWANCE_TIMEOUTS = 16;
/** A wider random range would cost more time than the split votes that it prevents. */
const MAX_SPREAD_FACTOR = 6;

export class ElectionTimer {
  readonly #random: RandomSource;
  readonly #electionMs: number;
  readonly #hurryMs: number;
  #startedAt: Millis;
  #timeoutMs: Millis = asMillis(0);
  #bounds: readonly [fromMs: number, toMs: number];
  /**
   * Number of campaigns since the leader's connection closed, while the election timeout is
   * shortened; null if it is not.
   */
  #hurriedAttempts: number | null = null;
  /** The time that slow disks add to the timeout. */
  #allowanceMs = 0;
  /** The random time that repeated split votes add to the timeout. */
  #spreadMs = 0;
  #termsWithoutLeader = 0;
  #hasSlowVoter = false;
  /** The candidates that were refused for their older logs since the timeout began. */
  readonly #refused = new Set<NodeId>();

  /**
   * Creates an election timer that expires immediately. A member with peers restarts it, to wait
   * for a leader.
   */
  constructor(random: RandomSource, now: Millis, electionMs: number, hurryMs: number) {
    this.#random = random;
    this.#startedAt = now;
    this.#electionMs = electionMs;
    this.#bounds = [electionMs, 2 * electionMs];
    this.#hurryMs = Math.max(1, hurryMs);
  }

  get deadline(): Millis {
    return asMillis(this.#startedAt + this.timeoutMs);
  }

  get timeoutMs(): Millis {
    return asMillis(this.#timeoutMs + this.#spreadMs + this.#allowanceMs);
  }

  elapsedMs(now: Millis): Millis {
    return asMillis(Math.max(0, now - this.#startedAt));
  }

  /**
   * Waits a whole new random election timeout, since a leader was heard or this node gave its vote
   * to a candidate.
   */
  restart(now: Millis): void {
    this.#hurriedAttempts = null;
    this.#arm(now, this.#electionMs, 2 * this.#electionMs);
  }

  /**
   * Shortens the election timeout, since the leader's connection closed. The delay is random,
   * because all followers see it close at the same moment. It begins after `boundMs`, when no lease
   * relies on this node's vote any more.
   */
  hurry(now: Millis, boundMs = 0): void {
    this.#hurriedAttempts = 0;
    this.#arm(now, boundMs, boundMs + this.#hurryMs);
  }

  /**
   * Sets the time that a new campaign gets. After the leader's connection closed, the first
   * attempts are short. They may fail: other members may see the connection close a moment later
   * and refuse now, or two candidates may split the votes. Each attempt gets twice as long as the
   * one before until the ordinary election timeout is reached. So some attempt has enough time,
   * however slow the links are.
   */
  nextAttempt(now: Millis): void {
    const shortest = this.#hurryMs * 2 ** (this.#hurriedAttempts ?? 0);
    if (this.#hurriedAttempts === null || shortest >= this.#electionMs) {
      this.restart(now);
      return;
    }
    this.#hurriedAttempts += 1;
    this.#arm(now, shortest, 2 * shortest);
  }

  /** Restarts the time limit of a campaign when it goes from the pre-vote to the vote. */
  restartForVote(now: Millis): void {
    this.#arm(now, ...this.#bounds);
  }

  /**
   * Notes that this node has refused a candidate whose log is older. One that asks twice within
   * this node's timeout has a shorter one, and the cluster may be waiting for this node. The
   * timeout then loses most of its random part.
   */
  onOlderCandidate(now: Millis, candidate: NodeId): void {
    const hasAskedBefore = this.#refused.has(candidate);
    this.#refused.add(candidate);
    const earliestMs = Math.max(
      this.#electionMs,
      Math.ceil(this.elapsedMs(now) - this.#allowanceMs),
    );
    if (!hasAskedBefore || this.#timeoutMs + this.#spreadMs <= earliestMs + this.#hurryMs) return;
    this.#spreadMs = 0;
    this.#timeoutMs = asMillis(this.#random.integer(earliestMs, earliestMs + this.#hurryMs));
  }

  /** Notes that a term has begun whose leader is unknown. */
  onTermBegun(): void {
    this.#termsWithoutLeader += 1;
  }

  /** Notes that a leader is known. */
  onLeaderKnown(): void {
    this.#termsWithoutLeader = 0;
    this.#hasSlowVoter = false;
  }

  /**
   * Notes that a vote has arrived after its term. Until a leader is known, the backoff may then
   * grow beyond the usual one.
   */
  onLateVote(): void {
    this.#hasSlowVoter = true;
  }

  /**
   * Starts the timeout again, since this node's term or vote has reached its disk after `writeMs`.
   * The other voters have yet to write theirs, and may be busy with an earlier term, so they get
   * twice that time. Their disks may also be slower than this one: each further term without a
   * leader gives them more.
   */
  allowForDisks(now: Millis, writeMs: number): void {
    const failedTerms = this.#termsWithoutLeader - USUAL_TERMS;
    const maxTimeouts = this.#hasSlowVoter ? MAX_ALLOWANCE_TIMEOUTS : USUAL_BACKOFF_TIMEOUTS;
    const backoffMs =
      failedTerms > 0 ? Math.min(2 ** (failedTerms - 1), maxTimeouts) * this.#electionMs : 0;
    this.#startedAt = now;
    this.#allowanceMs = Math.min(
      Math.max(2 * writeMs, backoffMs),
      MAX_ALLOWANCE_TIMEOUTS * this.#electionMs,
    );
    this.#widenSpread();
  }

  /**
   * Two candidates split the votes if they start within a round trip of each other, and then their
   * next timeouts begin together. Between distant nodes that repeats often, so the random part
   * doubles with each further term without a leader.
   */
  #widenSpread(): void {
    const factor = clamp(2 ** (this.#termsWithoutLeader - 1), 1, MAX_SPREAD_FACTOR);
    const [fromMs, toMs] = this.#bounds;
    this.#spreadMs = (factor - 1) * (Math.min(this.#timeoutMs, toMs) - fromMs);
  }

  #arm(now: Millis, fromMs: number, toMs: number): void {
    this.#startedAt = now;
    this.#allowanceMs = 0;
    this.#spreadMs = 0;
    this.#refused.clear();
    this.#bounds = [fromMs, toMs];
    this.#timeoutMs = asMillis(this.#random.integer(fromMs, Math.max(fromMs + 1, toMs)));
  }
}
