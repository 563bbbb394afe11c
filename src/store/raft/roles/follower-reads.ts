/**
 * Linearizable reads at a follower. It asks the leader for a read index, once for all reads of a
 * turn (dissertation §6.4).
 */
import { asMillis, type Millis, type NodeId, type Term } from '../../../base/brand.ts';
import type { ReadIndexReply } from '../../../protocol/raft/messages.ts';
import type { ReadIndexTicket } from '../effects.ts';
import type { RaftState } from '../state.ts';

interface PendingRequest {
  readonly sentAt: Millis;
  readonly tickets: readonly ReadIndexTicket[];
}

export class FollowerReads {
  readonly #state: RaftState;
  #waiting: ReadIndexTicket[] = [];
  /** Unanswered read-index requests to the leader by number, oldest first. */
  readonly #sent = new Map<number, PendingRequest>();
  /** The leader to which the unanswered read-index requests were sent. `#term` is its term. */
  #leader: NodeId | null = null;
  #term: Term | null = null;

  constructor(state: RaftState) {
    this.#state = state;
  }

  /**
   * Time at which the oldest read-index request to the leader is given up; Infinity if there is
   * none.
   */
  get deadline(): Millis {
    const [oldest] = this.#sent.values();
    return asMillis(
      oldest === undefined ? Number.POSITIVE_INFINITY : oldest.sentAt + this.#state.electionMs,
    );
  }

  add(ticket: ReadIndexTicket): void {
    this.#waiting.push(ticket);
  }

  /** Asks the leader for a read index for all waiting reads. Requests to a former leader fail. */
  ask(): void {
    const { id: from, leaderHint: to, now, outbox, term } = this.#state;
    if (to !== this.#leader || term !== this.#term) {
      this.#failSent();
      this.#leader = to;
      this.#term = term;
    }

    if (this.#waiting.length === 0) return;
    if (to === null) {
      this.leave();
      return;
    }

    const read = this.#state.nextRead();
    this.#sent.set(read, { sentAt: now, tickets: this.#waiting });
    this.#waiting = [];
    outbox.send({ type: 'read-index-request', from, to, term, read });
  }

  /**
   * Processes the leader's answer to a read-index request. The index was committed when the leader
   * was asked, so a read is answered once this node has applied it. That may take long for a
   * follower that is far behind; its reads fail here, so that the leader answers them.
   */
  answered({ from, index, read }: ReadIndexReply): void {
    const question = this.#sent.get(read);
    if (question === undefined || from !== this.#leader) return;
    this.#sent.delete(read);

    const { limits, log, outbox } = this.#state;
    if (index === null || index > log.lastIndex + limits.appendEntries) {
      outbox.failReads(question.tickets);
    } else {
      outbox.grantReads(question.tickets, index);
    }
  }

  tick(): void {
    const { electionMs, now, outbox } = this.#state;
    for (const [read, { sentAt, tickets }] of this.#sent) {
      if (sentAt + electionMs > now) return;
      this.#sent.delete(read);
      outbox.failReads(tickets);
    }
  }

  leave(): void {
    this.#failSent();
    this.#state.outbox.failReads(this.#waiting);
    this.#waiting = [];
  }

  #failSent(): void {
    for (const { tickets } of this.#sent.values()) this.#state.outbox.failReads(tickets);
    this.#sent.clear();
  }
}
