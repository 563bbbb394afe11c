/**
 * The candidate role: one election, or the pre-vote that finds out whether it could be won (Raft
 * §5.2; dissertation §9.6).
 *
 * `RaftCore` creates a candidate for each stage and calls `start`, which asks the voters. The
 * candidate counts their replies, and its own vote once that is on disk. A won pre-vote leads to
 * the stage `vote`, and a won vote to leadership. A lost one makes the node a follower. If the
 * timer expires first, `tick` begins a new pre-vote. The stage `transfer` is a vote that the leader
 * has asked for, so it needs no pre-vote.
 */
import { assert } from '../../../base/assert.ts';
import { type Millis, type NodeId, nextTerm } from '../../../base/brand.ts';
import { type CoreReason, stateReason } from '../../../base/text/election-reason.ts';
import type { VoteReply, VoteRequest } from '../../../protocol/raft/messages.ts';
import { tallyVotes } from '../../../protocol/raft/quorum.ts';
import { mayStandForElection } from '../eligibility.ts';
import type { RaftState } from '../state.ts';
import { RaftRoleHandler } from './role-handler.ts';

export type ElectionStage = 'pre-vote' | 'vote' | 'transfer';

export class RaftCandidate extends RaftRoleHandler {
  readonly role: 'pre-candidate' | 'candidate';
  readonly #state: RaftState;
  readonly #stage: ElectionStage;
  readonly #granted = new Set<NodeId>();
  readonly #refused = new Set<NodeId>();

  constructor(state: RaftState, stage: ElectionStage) {
    super();
    this.#state = state;
    this.#stage = stage;
    this.role = stage === 'pre-vote' ? 'pre-candidate' : 'candidate';
  }

  get deadline(): Millis {
    return this.#state.electionDeadline;
  }

  override get votes() {
    return { granted: this.#granted, refused: this.#refused };
  }

  /**
   * Starts the election: asks all voters for their votes. Call it only after the Raft core has
   * taken this role.
   */
  start(reason: CoreReason): void {
    const state = this.#state;
    assert(state.mayBeNeededAsLeader && !state.lacksVote, 'only nodes that may vote campaign');
    assert(
      this.#stage !== 'vote' || state.boundMs === 0,
      'no node votes while a lease depends on its vote',
      () => state.boundMs,
    );

    if (this.#stage === 'vote') state.timer.restartForVote(state.now);
    else state.timer.nextAttempt(state.now);

    if (this.role === 'candidate') {
      state.adoptTerm(nextTerm(state.term));
      state.castVote(state.id);
    }

    const preVote = this.role === 'pre-candidate';
    const voteTerm = preVote ? nextTerm(state.term) : state.term;
    state.outbox.emit({
      type: 'election',
      term: voteTerm,
      preVote,
      ...stateReason(reason),
    });
    state.emitRole(this.role, reason);

    for (const to of state.membership.members) {
      if (to === state.id || !state.membership.isVoter(to)) continue;
      const { index, term } = state.log.last;
      const request: VoteRequest = {
        type: 'vote-request',
        from: state.id,
        to,
        term: voteTerm,
        last: { index, term },
        preVote,
        transfer: this.#stage === 'transfer',
      };
      // A request for votes implies that the candidate has voted for itself, which must be durable
      // first. A pre-vote implies no vote.
      if (preVote) state.outbox.send(request);
      else state.outbox.sendAfterPersist(request);
    }

    // The candidate's own vote counts like any other: in an election only once it is on disk (see
    // `onPersisted`), in a pre-vote immediately.
    if (preVote) this.#count(state.id, true);
  }

  tick(): void {
    const state = this.#state;
    if (state.now < state.electionDeadline && !state.hasRival) return;

    // The election was not won in time. The candidate may not start another one while a lease
    // relies on its vote: a leader that transfers its leadership releases the vote for a single
    // election.
    if (!mayStandForElection(state)) {
      state.timer.restart(state.now);
      state.become.follow(state.term, explainGivingUp(state));
      return;
    }

    state.become.campaign('pre-vote', {
      kind: this.role === 'candidate' ? 'vote-timeout' : 'pre-vote-timeout',
    });
  }

  override onVoteReply(reply: VoteReply): void {
    const { term, membership, outbox } = this.#state;
    this.#state.verdict = 'not-counted';
    const isForThisStage =
      reply.preVote === (this.role === 'pre-candidate') && membership.isVoter(reply.from);
    if (!isForThisStage || this.#granted.has(reply.from) || this.#refused.has(reply.from)) return;

    // A granted vote counts only for the term that it names. A granted pre-vote names the term of
    // the election that would follow.
    const electionTerm = reply.preVote ? nextTerm(term) : term;
    if (reply.granted && reply.term !== electionTerm) return;

    const { from, preVote, granted, refusal } = reply;
    outbox.emit({ type: 'vote-received', from, term: electionTerm, preVote, granted, refusal });
    this.#count(from, granted);
  }

  override onPersisted(): void {
    const { durability, id, term } = this.#state;
    if (this.role === 'candidate' && durability.hardState.term === term && !this.#granted.has(id)) {
      this.#count(id, true);
    }
  }

  #count(voter: NodeId, granted: boolean): void {
    const { become, lacksVote, membership, term } = this.#state;
    (granted ? this.#granted : this.#refused).add(voter);
    const result = tallyVotes(membership.current, this.#granted, this.#refused);
    const voters = [...this.#granted];
    this.#state.verdict = result === 'won' || result === 'lost' ? result : 'counted';

    if (result === 'lost') {
      become.follow(term, { kind: 'refused', voters: [...this.#refused] });
    } else if (result === 'won' && this.role === 'candidate') {
      become.lead({ kind: 'elected', voters });
    } else if (result === 'won' && lacksVote) {
      become.follow(term, { kind: 'entries-missing' });
    } else if (result === 'won') {
      become.campaign('vote', { kind: 'pre-vote-won', voters });
    }
  }
}

function explainGivingUp({ hasRival, storageStalled }: RaftState): CoreReason {
  if (storageStalled) return { kind: 'disk-stalled' };
  return { kind: hasRival ? 'rival-members' : 'bound-by-lease' };
}
