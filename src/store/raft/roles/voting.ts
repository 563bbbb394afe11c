/**
 * Answers vote requests, with the same rules in every role (Raft §5.2, §5.4.1; pre-vote:
 * dissertation §9.6).
 */
import { asTerm } from '../../../base/brand.ts';
import type { VoteRefusalReason, VoteRequest } from '../../../protocol/raft/messages.ts';
import type { RaftState } from '../state.ts';

/**
 * Grants or refuses a vote and sends the answer. A former member gets no answer. No candidate gets
 * one while members with another list of voters may elect another leader. A pre-vote changes
 * neither the term nor the vote; for a vote, this node may first adopt the candidate's term.
 */
export function answerVoteRequest(state: RaftState, request: VoteRequest): void {
  // The verdict is set before each check, so that it names the reason for an early return.
  state.verdict = 'rival-members';
  if (state.hasRival) return;

  // A former member gets no answer. A node with an empty disk relies on this: it does not ask a
  // former member whose removal the voters know.
  state.verdict = 'not-a-member';
  if (state.membership.current.removed?.includes(request.from) === true) return;

  // `boundMs` is the time for which a leader may still rely on this node for its lease.
  const isBoundToLeader = (state.leaderIsAlive || state.boundMs > 0) && !request.transfer;
  // While its leader is alive, a follower does not even adopt the candidate's term: otherwise one
  // bad link could depose leader after leader.
  if (!request.preVote && request.term > state.term && !isBoundToLeader) {
    state.become.follow(request.term, {
      kind: 'newer-candidate',
      peer: request.from,
      term: request.term,
    });
  }

  // The logs are compared without the entries that did not fit on a full disk. A leader keeps those
  // entries: only its successor replaces what it has proposed.
  if (!isBoundToLeader && state.leader !== state.id) state.dropUnstoredEntries();

  const refusal = findRefusalReason(state, request, isBoundToLeader);
  const granted = refusal === null;
  state.verdict = refusal ?? 'granted';

  if (granted && !request.preVote) {
    state.castVote(request.from);
    state.timer.restart(state.now);
  }

  if (refusal === 'log-behind') considerCampaign(state);
  if (request.preVote && !state.log.isCovered(request.last)) {
    state.timer.onOlderCandidate(state.now, request.from);
  }

  const { id, outbox } = state;
  const { from, preVote } = request;
  outbox.emit({ type: 'vote-cast', to: from, term: request.term, preVote, granted, refusal });
  const reply = {
    type: 'vote-reply',
    from: id,
    to: from,
    term: replyTerm(state, request, granted),
    preVote,
    granted,
    refusal,
  } as const;
  // Only a granted vote must be durable before the answer is sent; a refusal does not wait for the
  // disk.
  if (granted && !preVote) outbox.sendAfterPersist(reply);
  else outbox.send(reply);

  if (refusal === 'repairing') state.emptyDisk.seekWitnesses();
}

/**
 * Lets a learner campaign if the cluster may need it as leader. Only voters are asked for votes, so
 * this learner is a voter in the candidate's configuration, which a newer leader has replaced in
 * this node's log. If that leader is down, the candidate cannot win without this node's vote, and
 * cannot get it with an older log. This node must then campaign itself.
 */
function considerCampaign(state: RaftState): void {
  if (state.mayBeNeededAsLeader || !state.membership.members.includes(state.id)) return;
  state.isNeededLearner = true;
  state.timer.restart(state.now);
}

/**
 * Returns the term for the answer to a vote request. A granted pre-vote names the term that was
 * asked about. A refused one names this node's own term, so that a candidate that fell behind
 * catches up. Answers to a vote name the higher of both, so that a refusal reaches the election it
 * answers.
 */
function replyTerm(state: RaftState, request: VoteRequest, granted: boolean) {
  if (request.preVote) return granted ? request.term : state.term;
  return asTerm(Math.max(state.term, request.term));
}

function findRefusalReason(
  state: RaftState,
  request: VoteRequest,
  isBoundToLeader: boolean,
): VoteRefusalReason | null {
  if (request.term < state.term) return 'older-term';
  if (isBoundToLeader) return state.leaderIsAlive ? 'leader-is-alive' : 'lease-may-hold';
  if (request.term === state.term && isVoteTaken(state, request)) return 'already-voted';

  // The lost disk may have voted in any term before the one in which the repair of this node began.
  if (state.lacksVoteFor(request.last) || request.term < (state.repairFrom ?? 0)) {
    return 'repairing';
  }

  // A node whose state differs from the majority's also needs a leader's data.
  if (state.hasDiverged) return 'repairing';
  if (!state.log.isCovered(request.last)) return 'log-behind';
  if (state.storageStalled) return 'storage-stalled';
  return null;
}

/**
 * Whether this node's vote of the current term is taken, by another candidate or by a leader that
 * it has accepted.
 */
function isVoteTaken(state: RaftState, request: VoteRequest): boolean {
  if (state.votedFor !== null) return state.votedFor !== request.from;
  return state.leader !== null && state.leader !== request.from;
}
