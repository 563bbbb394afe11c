/**
 * A leader confirms with a quorum that it still leads, before it names an index for linearizable
 * reads (dissertation §6.4).
 *
 * `RaftLeader` calls `add` for each read. Before each Ready it calls `startRound`, sends the
 * round's number in append requests, and calls `onSent`. Replies repeat the number, and the leader
 * passes it to `confirm`. When a quorum has confirmed a round, its reads are granted with the
 * commit index from the start of that round. Rounds also renew the leader's lease.
 */
import type { LogIndex, Millis, NodeId } from '../../../base/brand.ts';
import { highestQuorumValue } from '../../../protocol/raft/quorum.ts';
import type { ReadIndexTicket } from '../effects.ts';
import type { RaftState } from '../state.ts';
import type { LeaderLease } from './lease.ts';
import type { Progress } from './progress.ts';
import { type ReadIndexRequester, ReadIndexRounds } from './read-index-rounds.ts';
import { ReadPoll } from './read-poll.ts';

export class LeaderReads {
  readonly #state: RaftState;
  readonly #lease: LeaderLease;
  readonly #peers: () => ReadonlyMap<NodeId, Progress>;
  readonly #reads = new ReadIndexRounds();
  readonly #poll: ReadPoll;
  /**
   * Whether a peer may have lost its disk, since it rejects entries that it had acknowledged, or
   * pieces of a snapshot. Its answer to the next read round decides.
   */
  isInDoubt = false;
  #isRoundRequested = false;

  constructor(state: RaftState, lease: LeaderLease, peers: () => ReadonlyMap<NodeId, Progress>) {
    this.#state = state;
    this.#lease = lease;
    this.#peers = peers;
    this.#poll = new ReadPoll(state.limits.readPatienceMs);
  }

  /** Time at which the oldest linearizable reads are given up. */
  get deadline(): Millis {
    return this.#reads.deadline(2 * this.#state.electionMs);
  }

  /**
   * Time at which the leader asks all members to confirm a read round, if the few that it asked
   * first have not done so.
   */
  get pollDeadline(): Millis {
    return this.#poll.deadline;
  }

  /** Number of the newest read round, which the leader's append requests carry. */
  get round(): number {
    return this.#reads.round;
  }

  add(reader: ReadIndexRequester): void {
    this.#reads.add(reader, this.#state.now);
  }

  /** Requests a read round with the next messages, even if no reads wait. Returns its number. */
  requestRound(): number {
    this.#isRoundRequested = true;
    return this.#reads.round + 1;
  }

  /**
   * Fails linearizable reads that got no round within two election timeouts, or whose round stays
   * unconfirmed.
   */
  expire(): void {
    const { electionMs, now } = this.#state;
    this.#answer(this.#reads.expire(now, 2 * electionMs), null);
  }

  abandon(): void {
    this.#answer(this.#reads.abandon(), null);
  }

  /**
   * Starts a read round, in which the other members confirm this leader. Until an entry of its own
   * term is committed, a new leader may not know the full commit index, and grants no reads
   * (dissertation §6.4, step 1).
   */
  startRound(isHeartbeat: boolean): void {
    const { commitIndex, hellos, leaseMs, log, membership, now, term } = this.#state;
    const { outgoing, voters } = membership.current;

    // With leases, each heartbeat starts a read round that renews the lease, so that reads need no
    // round of their own.
    const needsRoundWithoutReads =
      isHeartbeat && (leaseMs > 0 || this.isInDoubt || this.#isRoundRequested);

    if (log.termAt(commitIndex) !== term) {
      // A new leader also has to find out whether a peer has lost its log, since its first commit
      // may depend on this peer.
      if (isHeartbeat && this.isInDoubt) this.#reads.startProbe(now);
      if (isHeartbeat) this.isInDoubt = false;
      return;
    }

    if (!this.#reads.startRound(commitIndex, now, needsRoundWithoutReads)) return;

    this.#isRoundRequested = false;
    this.isInDoubt = false;
    this.#poll.begun(now);

    if (needsRoundWithoutReads && hellos.haveAllAnswered([...voters, ...outgoing])) {
      this.#lease.onRoundSent(this.#reads.round, now);
    }

    // With a single voter, the read round may be confirmed already. Otherwise the leader waits for
    // answers.
    if (voters.length === 1) this.#grantConfirmed();
  }

  /**
   * Notes that a peer has confirmed this leader in a read round, and grants the reads that a quorum
   * has confirmed.
   */
  confirm(progress: Progress, round: number): void {
    if (round <= progress.readRound || round > this.#reads.round) return;
    progress.readRound = round;
    this.#poll.answered(this.#peers());
    this.#grantConfirmed();
  }

  /**
   * Whether the leader must send this peer a message only to have the newest read round confirmed.
   */
  owesRound(progress: Progress): boolean {
    const { id, membership, now } = this.#state;
    return (
      this.#reads.isWaiting &&
      progress.lacksRound(this.#reads.round) &&
      this.#poll.asks(progress.id, id, membership.current, now)
    );
  }

  /**
   * The leader calls this after it has sent the messages of a turn. After the poll's deadline, they
   * went to all members.
   */
  onSent(): void {
    if (this.#state.now >= this.#poll.deadline) this.#poll.settled();
  }

  #grantConfirmed(): void {
    const { id, membership } = this.#state;
    const own = this.#reads.round;
    const peers = this.#peers();
    const confirmed = highestQuorumValue(membership.current, (peer) =>
      peer === id ? own : (peers.get(peer)?.readRound ?? 0),
    );
    this.#reads.confirm(confirmed, (readers, index) => this.#answer(readers, index));
    if (confirmed >= own) this.#poll.settled();
  }

  /**
   * Answers readers with their read index, or with null if the read failed. Followers among them
   * get a message.
   */
  #answer(readers: readonly ReadIndexRequester[], index: LogIndex | null): void {
    const { hellos, id, membership, outbox, term } = this.#state;
    const tickets: ReadIndexTicket[] = [];
    for (const reader of readers) {
      if (typeof reader === 'number') {
        tickets.push(reader);
      } else if ('read' in reader) {
        outbox.send({
          type: 'read-index-reply',
          from: id,
          to: reader.from,
          term,
          read: reader.read,
          index,
        });
      } else if (index !== null && membership.current.learners.includes(reader.learner)) {
        hellos.confirmFirstStart(reader.learner, reader.incarnation);
      }
    }

    if (index === null) outbox.failReads(tickets);
    else outbox.grantReads(tickets, index);
  }
}
