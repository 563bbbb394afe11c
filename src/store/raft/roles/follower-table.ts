/**
 * The members to which a leader replicates its log, with the progress of each, and the log entries
 * that they still need.
 */
import {
  asMillis,
  type LogIndex,
  logIndexAfter,
  type Millis,
  type NodeId,
} from '../../../base/brand.ts';
import type { MembershipConfiguration } from '../../../protocol/raft/log-entry.ts';
import type { RaftState } from '../state.ts';
import { Progress } from './progress.ts';
import { isFollowerFarBehindCommit } from './send-window.ts';

export class FollowerTable {
  readonly #state: RaftState;
  readonly #onConfigurationChanged: () => void;
  #progress = new Map<NodeId, Progress>();
  /** The member configuration for which `#progress` was last updated. */
  #followed: MembershipConfiguration | null = null;
  /**
   * Removed members to which this leader still sends messages, with the time at which it stops. It
   * stops earlier once they know that their removal is committed.
   */
  readonly #leaving = new Map<NodeId, Millis>();

  constructor(state: RaftState, onConfigurationChanged: () => void) {
    this.#state = state;
    this.#onConfigurationChanged = onConfigurationChanged;
  }

  get byId(): ReadonlyMap<NodeId, Progress> {
    return this.#progress;
  }

  get(id: NodeId): Progress | undefined {
    return this.#progress.get(id);
  }

  /**
   * Updates the table to match the membership. The peers are all other members of the newest
   * configuration, and those that have just been removed.
   */
  followMembership(): void {
    const { electionMs, id, log, membership, now } = this.#state;
    const { current, members } = membership;
    if (current === this.#followed && this.#leaving.size === 0) return;

    if (current !== this.#followed) {
      this.#onConfigurationChanged();
      for (const former of this.#progress.keys()) {
        if (!members.includes(former) && !this.#leaving.has(former)) {
          this.#leaving.set(former, asMillis(now + 2 * electionMs));
        }
      }
    }
    this.#followed = current;

    for (const [former, until] of this.#leaving) {
      const hasHeard = this.#progress.get(former)?.lacksCommitOf(membership.since) === false;
      if (hasHeard || now >= until || members.includes(former)) this.#leaving.delete(former);
    }

    const known = this.#progress;
    const followed = [...members.filter((member) => member !== id), ...this.#leaving.keys()];
    this.#progress = new Map(
      followed.map((member) => [
        member,
        known.get(member) ?? new Progress(member, logIndexAfter(log.lastIndex), now),
      ]),
    );
  }

  /**
   * Limits the compaction of the leader's log: keeps entries that a responding follower still
   * needs, and those after a snapshot that is being sent. Otherwise the follower would need one
   * snapshot after another.
   */
  compactionLimit(upTo: LogIndex): LogIndex {
    const { limits, log } = this.#state;
    let last = upTo;
    for (const progress of this.#progress.values()) {
      const has = progress.snapshot?.last.index ?? progress.matchIndex;
      const isLeft = has >= log.offset.index && log.writesAfter(has) <= limits.heldEntries;
      if (
        has < last &&
        isLeft &&
        this.#isResponding(progress) &&
        log.bytesAfter(has, upTo) <= limits.heldBytes
      ) {
        last = has;
      }
    }

    return last;
  }

  get hasStragglers(): boolean {
    for (const progress of this.#progress.values()) {
      if (
        isFollowerFarBehindCommit(this.#state, progress.matchIndex) &&
        this.#isResponding(progress)
      ) {
        return true;
      }
    }
    return false;
  }

  #isResponding({ heardAt }: Progress): boolean {
    return this.#state.now - heardAt <= 2 * this.#state.electionMs;
  }
}
