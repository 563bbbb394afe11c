/**
 * The follower role: it copies the leader's log, and campaigns when the leader is silent (Raft
 * §5.2, §5.3). A learner only copies the log.
 *
 * `RaftCore` has already compared the terms when it passes a message here. For an append request,
 * the follower checks that its log has the previous entry, stores the new entries, advances the
 * commit index and replies. A reply that acknowledges new entries waits for the disk. `tick` starts
 * a pre-vote when the election timer has expired.
 */
import {
  asLogIndex,
  asMillis,
  type LogIndex,
  logIndexAfter,
  type Millis,
  type NodeId,
} from '../../../base/brand.ts';
import type { CoreReason } from '../../../base/text/election-reason.ts';
import type { LogEntryId } from '../../../protocol/raft/log-entry.ts';
import type {
  AppendRequest,
  InstallSnapshot,
  ReadIndexReply,
  TimeoutNow,
} from '../../../protocol/raft/messages.ts';
import type { ReadIndexTicket } from '../effects.ts';
import { isFitToLead, mayStandForElection } from '../eligibility.ts';
import { NO_DEADLINE_MS, type RaftState } from '../state.ts';
import { FollowerReads } from './follower-reads.ts';
import { RaftRoleHandler } from './role-handler.ts';

export class RaftFollower extends RaftRoleHandler {
  readonly role = 'follower';
  readonly #state: RaftState;
  readonly #reads: FollowerReads;
  /**
   * The time at which this node last promised a leader to withhold its vote, and the leader's term
   * and read round.
   */
  #lastLeasePromise = { term: 0, round: 0, at: 0 };

  constructor(state: RaftState) {
    super();
    this.#state = state;
    this.#reads = new FollowerReads(state);
  }

  get deadline(): Millis {
    return asMillis(
      Math.min(
        this.#usesTimer ? this.#state.electionDeadline : NO_DEADLINE_MS,
        this.#reads.deadline,
      ),
    );
  }

  /**
   * Whether the election timer runs. A learner does not campaign, but it must notice a silent
   * leader, or it would stay ready and keep its clients.
   */
  get #usesTimer(): boolean {
    const state = this.#state;
    return (
      state.mayBeNeededAsLeader ||
      (state.leaderHint !== null && state.membership.members.includes(state.id))
    );
  }

  /** Whether this follower knows a leader that it can ask for the index of a linearizable read. */
  get canForwardReads(): boolean {
    return this.#state.leaderHint !== null;
  }

  readIndex(ticket: ReadIndexTicket): void {
    this.#reads.add(ticket);
  }

  override onReadIndexReply(reply: ReadIndexReply): void {
    this.#state.verdict = 'accepted';
    this.#reads.answered(reply);
  }

  override beforeReady(): void {
    this.#reads.ask();
  }

  override leave(): void {
    this.#reads.leave();
  }

  tick(): void {
    const state = this.#state;
    this.#reads.tick();

    if (!this.#usesTimer || state.now < state.electionDeadline) return;
    if (mayStandForElection(state)) {
      state.become.campaign('pre-vote', describeMissingLeader(state));
      return;
    }

    state.suspectLeader();
    state.timer.restart(state.now);
  }

  /**
   * Counts a part of a large message from the leader as a heartbeat, since the leader's heartbeats
   * are queued after that message.
   */
  override onPeerSending(peer: NodeId): void {
    if (peer === this.#state.leaderHint) this.#onLeaderHeard(peer);
  }

  override onPeerClosed(peer: NodeId): void {
    const state = this.#state;
    if (peer !== state.leaderHint) return;

    state.suspectLeader();
    state.timer.hurry(state.now, state.boundMs);
    state.emitRole('follower', { kind: 'connection-closed', leader: peer });
  }

  override onTimeoutNow(message: TimeoutNow): void {
    const state = this.#state;
    state.verdict = 'cannot-lead';
    // A leader that transfers its leadership has given up its lease, so this node may vote although
    // it promised to withhold its vote.
    if (message.from !== state.leader || !isFitToLead(state)) return;

    state.become.campaign('transfer', { kind: 'transfer', leader: message.from });
    state.verdict = 'accepted';
  }

  override onAppendRequest(received: AppendRequest): void {
    const state = this.#state;
    const request = this.#withoutCompactedEntries(received);

    state.verdict = 'other-leader';
    // A term has only one leader, so an append request from a second one is invalid.
    if (state.leader !== null && state.leader !== request.from) return;

    if (this.#contradictsCommitted(request)) {
      // Other disks have lost committed entries. The replica halts on this verdict.
      state.verdict = 'contradicts-committed';
      return;
    }

    this.#onLeaderHeard(request.from);
    if (!state.log.agreesWith(request.previous)) {
      state.verdict = 'log-mismatch';
      this.#refuse(request);
      return;
    }

    this.#store(request);

    const covered = logIndexAfter(request.previous.index, request.entries.length);
    // A follower commits only up to the entries that this message covers: later entries in its log
    // may be from another leader (Raft figure 2).
    state.commitTo(asLogIndex(Math.min(request.commit, covered)));
    this.#confirm(request, covered);
  }

  /**
   * Drops entries that this node has compacted: they are committed, and must not be appended again
   * (willemt/raft#118).
   */
  #withoutCompactedEntries(request: AppendRequest): AppendRequest {
    const { offset } = this.#state.log;
    const skipped = offset.index - request.previous.index;
    if (skipped <= 0) return request;

    const last = request.entries[skipped - 1];
    if (last === undefined) return request;
    return {
      ...request,
      previous: { index: last.index, term: last.term },
      entries: request.entries.slice(skipped),
    };
  }

  override onInstallSnapshot(piece: InstallSnapshot): void {
    const state = this.#state;
    state.verdict = 'other-leader';
    if (state.leader !== null && state.leader !== piece.from) return;

    this.#onLeaderHeard(piece.from);

    const { last } = piece.snapshot;
    // If this node already has all entries that the offered snapshot covers, it says so, and the
    // leader continues with entries.
    if (last.index > state.commitIndex && state.log.holds(last)) state.commitTo(last.index);
    const hasEntries = last.index <= state.commitIndex;
    state.verdict = hasEntries ? 'has-snapshot' : 'accepted';
    if (hasEntries) this.confirmInstalled();
    else state.outbox.storePiece(piece);
  }

  /** Tells the leader that its snapshot is installed. The message is sent once this is durable. */
  confirmInstalled(): void {
    const { commitIndex, durability, id: from, leader, log, outbox, term } = this.#state;
    if (leader === null) return;

    const matched = durability.lacksRoom
      ? asLogIndex(Math.min(commitIndex, durability.durableIndex))
      : commitIndex;
    const { index, term: lastTerm } = log.last;
    outbox.sendAfterPersist({
      type: 'append-reply',
      from,
      to: leader,
      term,
      matched,
      hint: { index, term: lastTerm },
      readRound: 0,
    });
  }

  #onLeaderHeard(leader: NodeId): void {
    const state = this.#state;
    const isNew = state.leaderHint === null;
    state.acknowledgeLeader(leader);
    state.isNeededLearner = false;
    state.timer.restart(state.now);
    if (isNew) state.emitRole('follower', { kind: 'leader-heard', leader, term: state.term });
  }

  #contradictsCommitted({ previous, entries }: AppendRequest): boolean {
    const { log, commitIndex } = this.#state;
    if (previous.index > commitIndex) return false;
    if (!log.agreesWith(previous)) return true;
    const first = entries[log.firstNew(entries)];
    return first !== undefined && first.index <= commitIndex;
  }

  /**
   * Appends the leader's entries that this log does not have. Only entries that truly differ are
   * truncated, so late and repeated messages do no harm (Raft §5.3).
   */
  #store({ from, entries }: AppendRequest): void {
    const state = this.#state;
    const firstNew = state.log.firstNew(entries);
    const conflict = entries[firstNew]?.index;
    state.verdict = conflict === undefined ? 'log-matches' : 'appended';
    if (conflict === undefined) return;

    const { lastIndex } = state.log;
    if (conflict <= lastIndex) {
      state.verdict = 'replaced';
      state.truncate(conflict);
      state.outbox.emit({ type: 'truncated', from: conflict, to: lastIndex, leader: from });
    }

    for (let place = firstNew; place < entries.length; place += 1) {
      const entry = entries[place];
      if (entry !== undefined) state.append(entry);
    }
  }

  #refuse(request: AppendRequest): void {
    const { log } = this.#state;
    this.#reply(request, null, log.lastUpTo(request.previous.index, request.previous.term), false);
  }

  /**
   * Answers an append request. An acknowledgement promises that the entries are on disk. The answer
   * to a heartbeat must not wait for a slow disk, so it claims only what is already there.
   */
  #confirm(request: AppendRequest, covered: LogIndex): void {
    const { durability, log, term } = this.#state;
    const mayReplyBeforeSync = request.entries.length === 0 && durability.hardState.term === term;

    // On a full disk, new entries are held back from writing, so the follower acknowledges only
    // what is already there.
    const isStoredOnly = mayReplyBeforeSync || durability.lacksRoom;
    const matched = isStoredOnly ? asLogIndex(Math.min(covered, durability.durableIndex)) : covered;
    this.#reply(request, matched, log.last, !mayReplyBeforeSync);
  }

  #reply(
    request: AppendRequest,
    matched: LogIndex | null,
    hint: LogEntryId,
    waitsForDisk: boolean,
  ): void {
    const { id, term, outbox } = this.#state;
    const { from: to, readRound } = request;
    const reply = {
      type: 'append-reply',
      from: id,
      to,
      term,
      matched,
      hint: { index: hint.index, term: hint.term },
      readRound,
    } as const;

    if (waitsForDisk) outbox.sendAfterPersist(reply);
    else outbox.send(reply);
    this.#sendLeasePromise(request);
  }

  /**
   * Promises the leader to withhold this node's vote, so that the leader can hold a lease. It does
   * so for each heartbeat, but not for each additional read round.
   */
  #sendLeasePromise({ from: to, readRound }: AppendRequest): void {
    const {
      durability,
      electionMs,
      hardState,
      heartbeatMs,
      id: from,
      isVoter,
      leaseMs,
      now,
      outbox,
      term,
    } = this.#state;
    if (leaseMs === 0 || !isVoter) return;

    const last = this.#lastLeasePromise;
    if (last.term === term && (readRound <= last.round || now - last.at < heartbeatMs / 2)) return;
    this.#lastLeasePromise = { term, round: readRound, at: now };

    const promise = {
      type: 'lease-promise',
      from,
      to,
      term,
      readRound,
      boundMs: asMillis(electionMs),
    } as const;

    const { boundMs, term: durableTerm } = durability.hardState;
    // The promise leaves only when its duration is on disk, so that a later process of this member
    // also keeps it.
    if (durableTerm === term && boundMs === hardState.boundMs) outbox.send(promise);
    else outbox.sendAfterPersist(promise);
  }
}

function describeMissingLeader(state: RaftState): CoreReason {
  if (state.isAlone) return { kind: 'only-voter' };
  if (state.leader === null) return { kind: 'no-leader' };
  if (state.leaderHint === null) return { kind: 'leader-gone', leader: state.leader };
  return { kind: 'leader-silent', leader: state.leader, silenceMs: Math.round(state.quietMs) };
}
