/** Queues client writes and reads until the replica's next turn, which passes them to the Raft core as one batch. */

import type { Millis } from '../../base/brand.ts';
import type { ErrorKind } from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import type { KvMachine } from '../kv/machine.ts';
import type { RaftCore } from '../raft/core.ts';
import { explainMemberBlockingFeatures } from '../raft/members/features.ts';
import type { ReplicaOptions, ReplicaQueueLimits } from './options.ts';
import type { PendingReplies, QueuedLinearizableRead, QueuedProposal } from './pending-replies.ts';
import type { ReplicaClock } from './ports.ts';

export class CallQueue {
  readonly #core: RaftCore;
  readonly #waiting: PendingReplies;
  readonly #machine: () => Pick<KvMachine, 'hasUsedSequence'>;
  readonly #clock: ReplicaClock;
  readonly #limits: ReplicaQueueLimits;
  proposals: QueuedProposal[] = [];
  reads: QueuedLinearizableRead[] = [];

  constructor(
    core: RaftCore,
    waiting: PendingReplies,
    machine: () => Pick<KvMachine, 'hasUsedSequence'>,
    { clock, queueLimits = LIMITS }: Pick<ReplicaOptions, 'clock' | 'queueLimits'>,
  ) {
    this.#core = core;
    this.#waiting = waiting;
    this.#machine = machine;
    this.#clock = clock;
    this.#limits = queueLimits;
  }

  isFull(queue: 'proposals' | 'reads'): boolean {
    if (queue === 'proposals') return this.proposals.length >= this.#limits.proposalQueue;
    return this.reads.length + this.#waiting.reads >= this.#limits.readQueue;
  }

  /** Passes the queued client calls to the Raft core: proposes the writes, then requests the read indexes for the reads. */
  handOver(now: Millis): void {
    if (this.proposals.length > 0) this.#propose(now);
    if (this.reads.length > 0) this.#read(now);
  }

  /** Fails all queued client calls with `error`. The outcome is definite: none of them was proposed. */
  failPendingCalls(error: ErrorKind): void {
    for (const { done } of this.proposals.splice(0)) done({ ok: false, error });
    for (const { done } of this.reads.splice(0)) done({ ok: false, error });
  }

  #propose(now: Millis): void {
    const time = this.#clock.wallTime();
    const queued = this.proposals;
    this.proposals = [];
    for (const call of queued) {
      const { data, deadline, done, request } = call;
      // A write whose deadline has passed fails without being proposed, so it definitely did not happen.
      if (deadline <= now) {
        done({ ok: false, error: 'NO_QUORUM' });
        continue;
      }
      if (!this.#isUnderstood(call, now) || !this.#isInOrder(call)) continue;
      const result = this.#core.propose(now, time, data);
      if (result.ok) this.#waiting.addProposal(result.at, deadline, done, request);
      else done({ ok: false, error: result.reason === 'not-leader' ? 'NOT_LEADER' : 'OVERLOADED' });
    }
  }

  /** If not all members support the command, the call is refused, or queued again while one may still be starting. */
  #isUnderstood(call: QueuedProposal, now: Millis): boolean {
    const { done, needs } = call;
    const member = needs === null ? null : this.#core.memberWithout(needs.feature);
    if (needs === null || member === null) return true;
    if (member.isOlder || now >= needs.waitUntil)
      done({ ok: false, error: 'UPGRADE_NEEDED', detail: explainMemberBlockingFeatures(member, needs.feature) });
    else this.proposals.push(call);
    return false;
  }

  /**
   * Refuses a write unless each write that it names in `after` is applied, or was appended by this leader. Such an entry commits
   * whenever a later one of the same log does, so the order holds under every later leader, of whatever release.
   */
  #isInOrder({ done, request }: QueuedProposal): boolean {
    if (request?.after === undefined) return true;
    const { after, session } = request;
    const { isLeader, lastIndex: index, term } = this.#core;
    const isAhead = (sequence: number): boolean =>
      this.#machine().hasUsedSequence(session, sequence) || this.#waiting.hasAppended(session, sequence, { index, term });
    if (!isLeader) done({ ok: false, error: 'NOT_LEADER' });
    else if (after.every(isAhead)) return true;
    else done({ ok: false, error: 'OVERLOADED', detail: 'An earlier write that this one must follow has not arrived.' });
    return false;
  }

  #read(now: Millis): void {
    const queued = this.reads;
    this.reads = [];
    for (const { path, deadline, done } of queued) {
      const result = this.#core.readIndex(now, path);
      if (result.ok) this.#waiting.addRead(result.ticket, deadline, done);
      else done({ ok: false, error: 'NOT_LEADER' });
    }
  }
}
