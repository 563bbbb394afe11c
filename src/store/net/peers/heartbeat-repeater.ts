/**
 * Keeps a node that is busy with clients in touch with its peers. During a long turn of the event
 * loop (long-turn.ts), a leader repeats its last append request without the entries, and a
 * follower its last append reply. Otherwise the followers would elect another leader, or the leader
 * would step down. Raft tolerates late duplicates, so they affect only the timeouts: they
 * acknowledge no new entry, confirm no new read and extend no leader lease. A node that hangs
 * serves no client and repeats nothing.
 *
 * A follower also repeats its last reply while a large message is arriving, since the leader's
 * heartbeats are queued after it.
 */
import type { NodeId } from '../../../base/brand.ts';
import { onClientWork } from '../../../protocol/connection/long-turn.ts';
import type { AppendReply, AppendRequest, RaftMessage } from '../../../protocol/raft/messages.ts';
import type { RaftStatus } from '../../../protocol/raft/status.ts';
import type { RaftTransport, ReplicaClock } from '../../replica/ports.ts';

export interface HeartbeatRepeaterOptions {
  readonly clock: Pick<ReplicaClock, 'now'>;
  readonly heartbeatMs: number;
  readonly electionMs: number;
  /** Null while the node is halted or suspended. */
  readonly status: () => Pick<RaftStatus, 'role' | 'term' | 'leader'> | null;
}

/**
 * Repeating ends after this many election timeouts. A node whose own loop sends nothing for so long
 * should be replaced.
 */
const MAX_AGE_TIMEOUTS = 20;

/**
 * Wraps the replica's transport. `send` remembers the last append request or reply for each peer.
 * After `start`, the code that serves clients calls `repeatIfLate` between two pieces of its work.
 */
export class HeartbeatRepeater implements RaftTransport {
  readonly #inner: RaftTransport;
  readonly #options: HeartbeatRepeaterOptions;
  readonly #lastSent = new Map<
    NodeId,
    { readonly message: AppendRequest | AppendReply; readonly sentAt: number }
  >();
  #repeatedAt = Number.NEGATIVE_INFINITY;
  #stopListening = (): void => {};

  constructor(inner: RaftTransport, options: HeartbeatRepeaterOptions) {
    this.#inner = inner;
    this.#options = options;
  }

  start(listen: typeof onClientWork = onClientWork): void {
    this.#stopListening = listen(this.repeatIfLate);
  }

  stop(): void {
    this.#stopListening();
  }

  send(message: RaftMessage): void {
    if (message.type === 'append-request' || message.type === 'append-reply') {
      this.#lastSent.set(message.to, { message, sentAt: this.#options.clock.now() });
    }
    this.#inner.send(message);
  }

  flush(): void {
    this.#inner.flush?.();
  }

  /**
   * Called while a message of `peer` is arriving. If that is the leader, it gets one reply in each
   * heartbeat interval.
   */
  repeatReply(peer: NodeId): void {
    const { clock, heartbeatMs } = this.#options;
    const last = this.#lastSent.get(peer);
    if (last?.message.type !== 'append-reply' || clock.now() - last.sentAt < heartbeatMs) return;
    const status = this.#options.status();
    if (status?.leader === peer && status.term === last.message.term) this.send(last.message);
  }

  /** `busyMs` is how long the current turn of the event loop has lasted. */
  readonly repeatIfLate = (busyMs: number): void => {
    const { clock, electionMs, heartbeatMs } = this.#options;
    if (busyMs < heartbeatMs) return;

    const now = clock.now();
    if (now - this.#repeatedAt < heartbeatMs) return;

    this.#repeatedAt = now;
    const status = this.#options.status();
    for (const [peer, { message, sentAt }] of this.#lastSent) {
      const isOutdated = now - sentAt > MAX_AGE_TIMEOUTS * electionMs;
      if (message.term !== status?.term || isOutdated) {
        this.#lastSent.delete(peer);
      } else if (message.type === 'append-request' && status.role === 'leader') {
        this.#inner.send({ ...message, entries: [] });
      } else if (message.type === 'append-reply' && status.leader === peer) {
        this.#inner.send(message);
      }
    }

    this.flush();
  };
}
