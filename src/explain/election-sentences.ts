/** Puts the claim of an election's step into words. */
import type { NodeId } from '../base/brand.ts';
import { formatElectionReason } from '../base/text/election-reason.ts';
import { joinWithConjunction } from '../base/text/wording.ts';
import type { ProcessReturn, ProcessStop } from '../cluster/driver.ts';
import type { VoteRefusalReason } from '../protocol/raft/messages.ts';
import {
  type Claim,
  type ClaimKind,
  countVotes,
  type PreVoteCause,
  type Tally,
} from './election-claim.ts';

export interface StepDescription {
  /** The nodes that the step is about. The first one acts. */
  readonly nodes: readonly NodeId[];
  readonly text: string;
}

interface Context {
  /** The number of votes that make a majority. */
  readonly quorum: number;
  /** The claims of the steps that the user has read before this one. */
  readonly earlier: readonly Claim[];
}

const REFUSAL_CLAUSES: Readonly<Record<VoteRefusalReason, string>> = {
  'older-term': 'it is already in a newer term',
  'leader-is-alive': 'it still hears a leader, and a working leader is not replaced',
  'lease-may-hold': "a leader's lease may still depend on its vote",
  'already-voted': 'it has already voted, and a node has one vote per term',
  repairing: 'it has lost entries, and has no vote until they are restored',
  'log-behind': 'its own log is newer, and a leader must have every committed entry',
  'storage-stalled': 'its disk does not respond, so it cannot store a vote',
};

/** Shorter than the clauses, because a sentence may need several. */
const REFUSAL_PREDICATES: Readonly<Record<VoteRefusalReason, string>> = {
  'older-term': 'has answered an outdated request',
  'leader-is-alive': 'hears a leader',
  'lease-may-hold': 'is bound by a lease',
  'already-voted': 'has already voted',
  repairing: 'is repairing its log',
  'log-behind': 'has a newer log',
  'storage-stalled': 'has a stuck disk',
};

const STOP_VERBS: Readonly<Record<ProcessStop, string>> = {
  killed: 'is killed',
  paused: 'is paused',
  unreachable: 'no longer answers',
  ended: 'stops',
};

const RETURN_CLAUSES: Readonly<Record<ProcessReturn, string>> = {
  started: 'its process starts again, as a follower',
  resumed: 'its process continues where it was paused',
  connected: 'it answers again',
};

const DESCRIPTIONS: {
  readonly [Kind in ClaimKind]: (claim: Claim<Kind>, context: Context) => StepDescription;
} = {
  fault: ({ command, former }) => ({
    nodes: former === null ? [] : [former.leader],
    text:
      former === null
        ? `A fault begins: ${command}.`
        : `A fault begins while ${former.leader} leads term ${former.term}: ${command}.`,
  }),
  heal: describeHeal,
  transfer: ({ leader, successor }) => ({
    nodes: [leader, successor],
    text: `The leader ${leader} transfers its leadership: it tells ${successor} to start an election at once.`,
  }),
  'leader-stop': ({ leader, how }) => ({
    nodes: [leader],
    text: `The leader ${leader} ${STOP_VERBS[how]}, so its heartbeats stop.`,
  }),
  stop: ({ node, how }) => ({
    nodes: [node],
    text: `${node} ${STOP_VERBS[how]}.`,
  }),
  return: ({ node, how }) => ({
    nodes: [node],
    text: `${node} is back: ${RETURN_CLAUSES[how]}.`,
  }),
  'connection-closed': ({ nodes }) => ({
    nodes,
    text: `${withVerb(nodes, 'notice')} that the connection to the leader has closed.`,
  }),
  'step-down': (claim) => ({
    nodes: [claim.leader],
    text: `The leader ${claim.leader} steps down: ${explainStepDown(claim)}.`,
  }),
  'pre-vote-request': ({ candidate, cause }) => ({
    nodes: [candidate],
    text: `${candidate} ${explainPreVote(cause)}, and asks whether the others would vote for it (a pre-vote).`,
  }),
  'pre-vote': ({ voter, candidate }) => ({
    nodes: [voter, candidate],
    text: `${voter} would vote for ${candidate}, because it does not hear a leader either.`,
  }),
  'failed-pre-vote': describeFailedPreVote,
  candidacy: describeCandidacy,
  vote: (claim, context) => ({
    nodes: [claim.voter, claim.candidate],
    text: explainVote(claim, context),
  }),
  refusal: describeRefusal,
  'failed-term': describeFailedTerm,
  'more-failed-terms': describeMoreFailedTerms,
  'no-majority': ({ candidates }, { quorum }) => ({
    nodes: candidates,
    text: `${withVerb(candidates, 'keep')} asking, but no node can win without ${quorum} votes.`,
  }),
  rejoin: ({ leader, term, followers }) => ({
    nodes: [...followers, leader],
    text: `${withVerb(followers, 'hear')} ${leader} again. A failed pre-vote starts no new term, so ${leader} still leads term ${term}.`,
  }),
  withdrawal: ({ candidate, term }) => ({
    nodes: [candidate],
    text: `${candidate} has asked for pre-votes too, but stops asking: another node was faster, and has started term ${term}.`,
  }),
  defeat: (claim, { quorum }) => ({
    nodes: [claim.candidate],
    text: `${claim.candidate} loses: ${explainDefeat(claim, quorum)}.${explainRefusers(claim)}`,
  }),
  victory: (claim) => ({
    nodes: [claim.candidate, ...claim.supporters],
    text: `${claim.candidate} wins term ${claim.term}: ${explainVictory(claim)}.`,
  }),
  followers: describeFollowers,
  commit: ({ leader }) => ({
    nodes: [leader],
    text: `A majority has stored the first entry of ${leader}, so it is committed, and writes work.`,
  }),
};

export function describeClaim<Kind extends ClaimKind>(
  claim: Claim<Kind> & { readonly kind: Kind },
  context: Context,
): StepDescription {
  const describe: (claim: Claim<Kind>, context: Context) => StepDescription =
    DESCRIPTIONS[claim.kind as Kind];
  return describe(claim, context);
}

const list = (nodes: readonly string[]): string => joinWithConjunction(nodes.toSorted());

/** The subject and the verb in the right number: `n1 follows`, `n1 and n2 follow`. */
const withVerb = (nodes: readonly string[], verb: string): string =>
  `${list(nodes)} ${verb}${nodes.length === 1 ? 's' : ''}`;

function describeHeal({ commands }: Claim<'heal'>): StepDescription {
  const [first] = commands;
  if (commands.length === 1) return { nodes: [], text: `A fault ends: ${first}.` };
  return { nodes: [], text: `${commands.length} faults end, including ${first}.` };
}

function explainStepDown({ leader, reason }: Claim<'step-down'>): string {
  if (reason.cause?.kind === 'majority-silent') {
    return 'it no longer hears a majority';
  }
  return formatElectionReason(reason, leader);
}

function explainPreVote(cause: PreVoteCause): string {
  switch (cause.kind) {
    case 'new-cluster':
      return 'finds no leader in the new cluster';
    case 'requested':
      return 'is told to campaign';
    case 'no-leader':
      return 'has no leader';
    case 'random-delay':
      return 'has waited for a random time';
    case 'silence':
      return `has not heard ${cause.leader} for ${cause.silenceMs} ms`;
  }
}

function describeFailedPreVote(tally: Tally, { quorum }: Context): StepDescription {
  const count = `${tally.candidate} has only ${countVotes(tally)} of the ${quorum} pre-votes`;
  const text = `${count} that it needs, so it starts no new term, and asks again.`;
  return { nodes: [tally.candidate], text };
}

function describeCandidacy(
  { candidate, term, supporters }: Tally,
  { quorum }: Context,
): StepDescription {
  const preVotes = supporters.length === 1 ? 'a pre-vote' : 'pre-votes';
  const opening = supporters.length === 0 ? '' : `With ${preVotes} from ${list(supporters)}, `;
  const ending = quorum === 1 ? ' and votes for itself' : ', votes for itself and asks for votes';
  const text = `${opening}${candidate} starts term ${term}${ending}.`;
  return { nodes: [candidate], text };
}

function explainVote(claim: Claim<'vote'>, { quorum, earlier }: Context): string {
  const { voter, candidate, term } = claim;
  const vote = `${voter} votes for ${candidate}`;
  const rule = `it has not voted in term ${term} yet, and its own log is not newer`;
  const share =
    countVotes(claim) < quorum ? `${countVotes(claim)} of the ${quorum}` : `the ${quorum}`;
  const result = `${candidate} has ${share} votes that it needs`;
  if (claim.hasVoterStopped) {
    return `The vote that ${voter} sent before it stopped arrives, so ${result}.`;
  }
  if (isKnownToHaveVoted(claim, earlier)) {
    return `The vote that ${voter} has given to ${candidate} arrives, so ${result}.`;
  }
  if (endsWithVotingRule(earlier)) return `${vote} by the same rule, so ${result}.`;

  const isFirstVote = earlier.every(({ kind }) => kind !== 'vote');
  return isFirstVote ? `${vote}: ${rule}.` : `${vote}: ${rule}. Now ${result}.`;
}

function endsWithVotingRule(claims: readonly Claim[]): boolean {
  const last = claims.at(-1);
  return last?.kind === 'vote' && !last.hasVoterStopped && !isKnownToHaveVoted(last, claims);
}

/** A vote is shown when it arrives, which may be after its voter has refused a rival. */
function isKnownToHaveVoted({ voter, term }: Claim<'vote'>, earlier: readonly Claim[]): boolean {
  return earlier.some((claim) => {
    if (claim.kind === 'refusal') {
      return claim.term === term && claim.voter === voter && claim.rule === 'already-voted';
    }
    if (claim.kind !== 'defeat' || claim.cause.kind !== 'refused') return false;
    const { voters, rules } = claim.cause;
    return claim.term === term && voters.includes(voter) && rules.includes('already-voted');
  });
}

function describeRefusal(claim: Claim<'refusal'>, context: Context): StepDescription {
  const { voter, candidate, isPreVote } = claim;
  return {
    nodes: [voter, candidate],
    text: `${voter} ${isPreVote ? 'would not vote for' : 'refuses'} ${candidate}: ${explainRefusal(claim, context)}.`,
  };
}

function explainRefusal(
  { voter, rule, votedFor, isPreVote }: Claim<'refusal'>,
  { earlier }: Context,
): string {
  const winner = earlier.find((claim) => claim.kind === 'victory')?.candidate;
  if (rule === 'leader-is-alive' && winner !== undefined) {
    return `${voter === winner ? 'it is the leader' : 'it already has a leader'}, and a working leader is not replaced`;
  }

  // A candidate counts only answers from its own term, so the voter cannot be in a newer one.
  if (rule === 'older-term' && !isPreVote) {
    return 'it answers a late request from an earlier term, which is out of date';
  }
  if (rule === 'already-voted' && votedFor !== null) {
    return `it has voted for ${votedFor === voter ? 'itself' : votedFor}, and a node has one vote per term`;
  }

  return (rule && REFUSAL_CLAUSES[rule]) ?? 'it gives no reason';
}

function describeFailedTerm(claim: Claim<'failed-term'>, { quorum }: Context): StepDescription {
  const { term, tallies, isSplit, nextCandidate } = claim;
  const candidates = tallies.map(({ candidate }) => candidate);

  // Further votes may have been cast, and still be on their way.
  const verb = isSplit ? 'has received' : 'has';
  const counts = joinWithConjunction(
    tallies.map((tally) => `${tally.candidate} ${verb} ${countVotes(tally)}`),
  );

  const cause = isSplit
    ? `The votes of term ${term} are split`
    : `Too few votes of term ${term} have arrived in time`;

  const nextMove = candidates.includes(nextCandidate) ? 'tries again' : 'tries next';
  return {
    nodes: [...new Set([nextCandidate, ...candidates])],
    text: `${cause}: ${counts} of the ${quorum} votes needed, so ${nextCandidate} ${nextMove}.`,
  };
}

function describeMoreFailedTerms({
  firstTerm,
  lastTerm,
}: Claim<'more-failed-terms'>): StepDescription {
  if (firstTerm === lastTerm) {
    return { nodes: [], text: `Term ${firstTerm} has no winner either.` };
  }

  return { nodes: [], text: `Terms ${firstTerm} to ${lastTerm} have no winner either.` };
}

function explainDefeat(claim: Claim<'defeat'>, quorum: number): string {
  const { candidate, cause } = claim;
  switch (cause.kind) {
    case 'refused':
      return `${withVerb(cause.voters, 'refuse')} it, so it cannot get the ${quorum} votes that it needs`;
    case 'rival-won':
      return `it has only ${countVotes(claim)} of the ${quorum} votes that it needs when it learns that ${cause.winner} has won`;
    case 'timeout':
      return `it has only ${countVotes(claim)} of the ${quorum} votes that it needs when its election times out`;
    case 'other':
      return formatElectionReason(cause.reason, candidate);
  }
}

function explainRefusers({ cause }: Claim<'defeat'>): string {
  if (cause.kind !== 'refused' || cause.rules.length === 0) return '';

  // A later release may add rules.
  const predicates = cause.rules.map((rule) => REFUSAL_PREDICATES[rule] ?? 'has another reason');
  const subject = cause.voters.length === 1 ? list(cause.voters) : 'Each';
  return ` ${subject} ${predicates.join(' or ')}.`;
}

function explainVictory({ supporters }: Tally): string {
  if (supporters.length === 0) return 'its own vote is enough';
  return `its own vote and ${supporters.length === 1 ? 'that' : 'those'} of ${list(supporters)} are a majority`;
}

function describeFollowers({ leader, followers, hasRival }: Claim<'followers'>): StepDescription {
  const ending = hasRival
    ? ' as soon as its first append arrives'
    : ', which was the only node that asked for votes';
  const text = `${withVerb(followers, 'follow')} ${leader}${ending}.`;
  return { nodes: followers, text };
}
