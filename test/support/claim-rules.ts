/**
 * Compares the claim of an election's step with what really happened in the simulator, and with the
 * steps before it.
 */

import { asTerm, type NodeId } from '../../src/base/brand.ts';
import { majority } from '../../src/base/majority.ts';
import type { ClusterStatus } from '../../src/cluster/driver.ts';
import type { Claim, ClaimKind, Tally } from '../../src/explain/election-claim.ts';
import type { ElectionStep } from '../../src/explain/election-steps.ts';
import type { MemberStatus } from '../../src/protocol/status/status.ts';
import type { WatchedSimulation } from './watched-simulation.ts';

export interface Truth {
  readonly trace: WatchedSimulation['trace'];
  /** The cluster before the election. */
  readonly initial: ClusterStatus;
  /** The cluster at the end of the turn in which the step's event happened. */
  readonly current: ClusterStatus;
}

const quorumOf = ({ initial }: Truth): number => majority(initial.nodes.length);
const stateOf = ({ current }: Truth, node: NodeId): string | undefined =>
  current.nodes.find(({ id }) => id === node)?.state;
const statusOf = ({ current }: Truth, node: NodeId): MemberStatus | null =>
  current.nodes.find(({ id }) => id === node)?.status ?? null;

function hasAsked({ trace }: Truth, node: NodeId, term: number, preVote: boolean): boolean {
  return trace.some(
    (event) =>
      event.type === 'election' &&
      event.node === node &&
      event.term === term &&
      event.preVote === preVote,
  );
}

function hasWon({ trace }: Truth, node: NodeId, term: number): boolean {
  return trace.some(
    (event) =>
      event.type === 'role' &&
      event.role === 'leader' &&
      event.node === node &&
      event.term === term,
  );
}

function listAnswers({ trace }: Truth, candidate: NodeId, term: number, preVote: boolean) {
  const answers = trace.filter((event) => event.type === 'vote-cast');
  return answers.filter(
    (event) => event.to === candidate && event.term === term && event.preVote === preVote,
  );
}

/** All nodes that have voted for a candidate, whether or not their answers arrived. */
function listTrueVoters(
  truth: Truth,
  candidate: NodeId,
  term: number,
  preVote = false,
): readonly NodeId[] {
  if (!hasAsked(truth, candidate, term, preVote)) return [];
  const granted = listAnswers(truth, candidate, term, preVote).filter((answer) => answer.granted);
  return [...new Set([candidate, ...granted.map(({ node }) => node)])];
}

function isCast(truth: Truth, { candidate, term, supporters }: Tally, preVote = false): boolean {
  const voters = listTrueVoters(truth, candidate, term, preVote);
  return supporters.every((node) => voters.includes(node));
}

/** Whether a tally has every vote that the candidate ever received in its term. */
function isComplete({ trace }: Truth, { candidate, term, supporters }: Tally): boolean {
  const replies = trace.filter((event) => event.type === 'vote-received');
  const votes = replies.filter(
    (event) => event.node === candidate && event.term === term && event.granted && !event.preVote,
  );
  return votes.length === supporters.length;
}

const isMajority = (truth: Truth, { supporters }: Tally): boolean =>
  supporters.length + 1 >= quorumOf(truth);

function isTrueRefusal(
  { voter, candidate, term, isPreVote, rule, votedFor }: Claim<'refusal'>,
  truth: Truth,
): boolean {
  // These refusals do not name the term of their request, so a late one may answer an earlier
  // request.
  const terms = isPreVote || rule === 'older-term' ? [term, term - 1] : [term];
  const answers = terms.flatMap((each) => listAnswers(truth, candidate, each, isPreVote));
  if (!answers.some(({ node, refusal }) => node === voter && refusal === rule)) return false;
  return votedFor === null || listTrueVoters(truth, votedFor, term).includes(voter);
}

function isTrueFailure(
  { term, tallies, isSplit, nextCandidate }: Claim<'failed-term'>,
  truth: Truth,
): boolean {
  if (tallies.some((tally) => !isCast(truth, tally) || isMajority(truth, tally))) return false;
  if (tallies.some((tally) => tally.candidate === nextCandidate && !isComplete(truth, tally))) {
    return false;
  }
  const hadMajority = truth.initial.nodes.some(
    ({ id }) => listTrueVoters(truth, id, term).length >= quorumOf(truth),
  );
  return !isSplit || (tallies.length > 1 && !hadMajority);
}

function isTrueDefeat(claim: Claim<'defeat'>, truth: Truth): boolean {
  const { candidate, term, cause } = claim;
  if (hasWon(truth, candidate, term) || !isCast(truth, claim) || !isComplete(truth, claim)) {
    return false;
  }
  if (cause.kind === 'rival-won') return hasWon(truth, cause.winner, term);

  const lateAnswers = listAnswers(truth, candidate, term - 1, false).filter(
    ({ refusal }) => refusal === 'older-term',
  );

  const refusals = [...listAnswers(truth, candidate, term, false), ...lateAnswers].filter(
    ({ granted }) => !granted,
  );
  if (cause.kind !== 'refused') return true;

  return (
    cause.voters.every((voter) => refusals.some(({ node }) => node === voter)) &&
    cause.rules.length > 0 &&
    cause.rules.every((rule) => refusals.some(({ refusal }) => refusal === rule))
  );
}

function isTrueFollowing(
  { leader, term, followers, hasRival }: Claim<'followers'>,
  truth: Truth,
): boolean {
  const roles = truth.trace
    .filter((event) => event.type === 'role')
    .filter((event) => event.term === term);
  const rivals = truth.initial.nodes.filter(
    ({ id }) => id !== leader && hasAsked(truth, id, term, false),
  );
  if (!hasRival && rivals.length > 0) return false;
  return followers.every((node) =>
    roles.some((event) => event.node === node && event.leader === leader),
  );
}

function isTrueCommit({ leader, term }: Claim<'commit'>, truth: Truth): boolean {
  const own = statusOf(truth, leader);
  if (own === null || !own.tail.terms.includes(asTerm(term))) return false;
  const index = own.tail.first + own.tail.terms.indexOf(asTerm(term));
  const holders = truth.current.nodes.filter(
    ({ status }) => status?.tail.terms[index - status.tail.first] === term,
  );
  return own.commitIndex >= index && holders.length >= quorumOf(truth);
}

const RULES: { readonly [Kind in ClaimKind]: (claim: Claim<Kind>, truth: Truth) => boolean } = {
  fault: ({ former }, { initial }) =>
    former === null || (former.leader === initial.leader && former.term === initial.term),
  heal: ({ commands }, { current }) =>
    current.faults.every(({ label }) => !commands.includes(label)),
  transfer: ({ leader }, { initial }) => leader === initial.leader,
  'leader-stop': ({ leader }, truth) =>
    leader === truth.initial.leader && stateOf(truth, leader) !== 'up',
  stop: ({ node }, truth) => stateOf(truth, node) !== 'up',
  return: ({ node }, truth) => stateOf(truth, node) === 'up',
  'connection-closed': ({ nodes }, truth) =>
    nodes.every((node) => statusOf(truth, node)?.leader !== truth.initial.leader),
  'step-down': ({ leader, reason }, { initial, trace }) => {
    const first = trace
      .filter((event) => event.type === 'role')
      .find(({ node }) => node === leader);
    return leader === initial.leader && first?.reason === reason.reason;
  },
  'pre-vote-request': ({ candidate }, truth) =>
    statusOf(truth, candidate)?.role === 'pre-candidate',
  'pre-vote': (claim, truth) => isCast(truth, { ...claim, supporters: [claim.voter] }, true),
  'failed-pre-vote': (claim, truth) => isCast(truth, claim, true) && !isMajority(truth, claim),
  candidacy: (claim, truth) =>
    hasAsked(truth, claim.candidate, claim.term, false) && isCast(truth, claim, true),
  vote: (claim, truth) => claim.supporters.includes(claim.voter) && isCast(truth, claim),
  refusal: isTrueRefusal,
  'failed-term': isTrueFailure,
  'more-failed-terms': ({ firstTerm, lastTerm }, { current }) =>
    current.nodes.every(
      ({ status }) =>
        status?.role !== 'leader' || status.term < firstTerm || status.term > lastTerm,
    ),
  'no-majority': ({ candidates }, truth) =>
    candidates.every((node) => statusOf(truth, node)?.leader === null),
  rejoin: ({ leader, term, followers }, truth) =>
    [leader, ...followers].every(
      (node) => statusOf(truth, node)?.leader === leader && statusOf(truth, node)?.term === term,
    ),
  withdrawal: ({ candidate, term }, truth) =>
    hasAsked(truth, candidate, term, true) && !hasAsked(truth, candidate, term, false),
  defeat: isTrueDefeat,
  victory: (claim, truth) =>
    hasWon(truth, claim.candidate, claim.term) && isCast(truth, claim) && isMajority(truth, claim),
  followers: isTrueFollowing,
  commit: isTrueCommit,
};

export function isTrueClaim(claim: Claim, truth: Truth): boolean {
  const rule = RULES[claim.kind] as (claim: Claim, truth: Truth) => boolean;
  return rule(claim, truth);
}

/** The nodes that a reader of these claims takes to be stopped. */
function listStopped(claims: readonly Claim[]): ReadonlySet<NodeId> {
  const stopped = new Set<NodeId>();
  for (const claim of claims) {
    if (claim.kind === 'leader-stop') stopped.add(claim.leader);
    if (claim.kind === 'stop') stopped.add(claim.node);
    if (claim.kind === 'return') stopped.delete(claim.node);
  }
  return stopped;
}

/**
 * Whether the steps jump from one failed term to another, without a word about those between them.
 */
function skipsTerms(claim: Claim, earlier: readonly Claim[]): boolean {
  const previous = earlier.findLast(
    (each) => each.kind === 'failed-term' || each.kind === 'more-failed-terms',
  );
  if (claim.kind !== 'failed-term' || previous === undefined) return false;
  const lastTerm = previous.kind === 'failed-term' ? previous.term : previous.lastTerm;
  return claim.term > lastTerm + 1;
}

/** A true claim can still contradict what the reader knows so far. */
export function* findContradictions(
  { claim, nodes, text }: ElectionStep,
  earlier: readonly Claim[],
): Generator<string> {
  const mayBeStopped =
    claim.kind === 'return' ||
    claim.kind === 'stop' ||
    (claim.kind === 'vote' && claim.hasVoterStopped);

  if (!mayBeStopped && nodes[0] !== undefined && listStopped(earlier).has(nodes[0])) {
    yield 'a stopped node acts';
  }

  if (text.includes('same rule') && earlier.at(-1)?.kind !== 'vote') {
    yield 'the rule before it is another one';
  }

  if (skipsTerms(claim, earlier)) yield 'a term is left out';
  const isLeaderless =
    earlier.some((each) => each.kind === 'leader-stop' && each.how === 'killed') &&
    earlier.every(({ kind }) => kind !== 'victory');

  if (claim.kind === 'refusal' && claim.rule === 'leader-is-alive' && isLeaderless) {
    yield 'there is no leader yet';
  }
}
