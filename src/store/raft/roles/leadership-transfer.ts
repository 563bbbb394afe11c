/**
 * Transfers leadership to a chosen member (dissertation §3.10). `RaftLeader` calls `start`, and
 * refuses proposals from then on. After each acknowledgement it calls `onReply`, which tells the
 * target to campaign once it has the whole log. `tick` aborts a transfer that has not succeeded
 * within one election timeout. On a narrow link, the target first needs time for the backlog, so
 * its replies restart that timeout while entries are on their way to it. A target that lags alone
 * gets no such time, since writes would wait for it although the other links are free.
 */

import { asMillis, type Millis, type NodeId } from '../../../base/brand.ts';
import { NO_DEADLINE_MS, type RaftState } from '../state.ts';
import type { Progress } from './progress.ts';
import { isFollowerFarBehindCommit } from './send-window.ts';

/** The target may need this many times as long for the backlog as the majority. */
const MAX_SLOWDOWN = 4;

export class LeadershipTransfer {
  readonly #state: RaftState;
  #target: NodeId | null = null;
  #hasSentTimeoutNow = false;
  #giveUpAt = asMillis(NO_DEADLINE_MS);
  #startedAt = 0;
  /** The time for which the log has had uncommitted entries since the transfer began. */
  #backlogMs = 0;
  readonly #onSent: () => void;

  /** `onSent` is called just before the target of the transfer is told to campaign. */
  constructor(state: RaftState, onSent: () => void) {
    this.#state = state;
    this.#onSent = onSent;
  }

  /**
   * The target of the transfer; null if there is none. The leader refuses proposals, so that the
   * target can catch up.
   */
  get target(): NodeId | null {
    return this.#target;
  }

  get deadline(): Millis {
    return this.#giveUpAt;
  }

  /**
   * Starts a transfer of leadership, replacing a pending one. Does nothing if `target` has no vote
   * or is already the target.
   */
  start(target: NodeId, progress: Progress | undefined): void {
    const { electionMs, membership, now } = this.#state;
    if (progress === undefined || !membership.isVoter(target) || target === this.#target) return;

    this.abort();
    this.#target = target;
    this.#startedAt = now;
    this.#backlogMs = 0;
    this.#giveUpAt = asMillis(now + electionMs);

    this.#emit('started');
    this.#sendIfCaughtUp(progress);
  }

  onReply(progress: Progress): void {
    if (progress.id !== this.#target) return;

    const { commitIndex, electionMs, limits, log, now } = this.#state;
    if (commitIndex < log.lastIndex) this.#backlogMs = now - this.#startedAt;
    const extraMs = Math.min(MAX_SLOWDOWN * this.#backlogMs, limits.backlogWaitMs);
    if (
      progress.receivedIndex < log.lastIndex &&
      !isFollowerFarBehindCommit(this.#state, progress.matchIndex)
    ) {
      this.#giveUpAt = asMillis(Math.min(now, this.#startedAt + extraMs) + electionMs);
    }

    this.#sendIfCaughtUp(progress);
  }

  /** Tells the transfer target to campaign, if it has all log entries now. */
  #sendIfCaughtUp(progress: Progress): void {
    if (this.#hasSentTimeoutNow || progress.matchIndex < this.#state.log.lastIndex) return;
    this.#hasSentTimeoutNow = true;
    this.#emit('sent');
    this.#send();
  }

  /**
   * Tells the transfer target again to campaign, since the first message may have been lost. A
   * repeated message finds a candidate or a newer term and does nothing.
   */
  repeatTimeoutNow(): void {
    if (this.#hasSentTimeoutNow) this.#send();
  }

  /**
   * Ends a transfer of leadership that the target has not completed in time: this node stays
   * leader.
   */
  tick(): void {
    if (this.#state.now >= this.#giveUpAt) this.abort();
  }

  /**
   * The leader calls this when it stops leading. If the target was told to campaign, that is most
   * likely the cause, and the transfer has succeeded.
   */
  leave(): void {
    if (!this.#hasSentTimeoutNow) this.abort();
  }

  abort(): void {
    if (this.#target === null) return;
    this.#emit('aborted');
    this.#target = null;
    this.#hasSentTimeoutNow = false;
    this.#giveUpAt = asMillis(NO_DEADLINE_MS);
  }

  #send(): void {
    const { id: from, outbox, term } = this.#state;
    if (this.#target === null) return;
    this.#onSent();
    outbox.send({ type: 'timeout-now', from, to: this.#target, term });
  }

  #emit(state: 'started' | 'sent' | 'aborted'): void {
    if (this.#target !== null) {
      this.#state.outbox.emit({ type: 'transfer', to: this.#target, state });
    }
  }
}
