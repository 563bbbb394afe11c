/**
 * Chooses the steps of an election that are worth showing. Each `find` function picks some events
 * and says what they show, as a claim that uses nothing later than its event. election-sentences.ts
 * then puts the claims into words.
 */
import type { NodeId } from '../base/brand.ts';
import { findLeaderLoss } from '../base/text/election-reason.ts';
import type { ClusterEvent } from '../cluster/driver.ts';
import {
  type Claim,
  countVotes,
  type DefeatCause,
  type PreVoteCause,
  type Tally,
} from './election-claim.ts';
import { ElectionRecord, type Reply, type Request, type RoleChange } from './election-record.ts';
import { describeClaim, type StepDescription } from './election-sentences.ts';
import { type Election, findResult, listElections } from './elections.ts';
import { processReturnOf, processStopOf } from './node-facts.ts';

interface Step {
  /** Null for the first commit, which no event reports. */
  readonly event: ClusterEvent | null;
  readonly claim: Claim;
}

export type ElectionStep = Step & StepDescription;

/** If several of these pick the same event, the first one describes it. */
const STEP_FINDERS: readonly ((record: ElectionRecord) => readonly Step[])[] = [
  findCause,
  findProcessChanges,
  findHeals,
  findClosedConnections,
  findStepDown,
  findFailedTerms,
  findMoreFailedTerms,
  findFailedPreVote,
  findLastingFailure,
  findFirstPreVote,
  findCandidacies,
  findVotes,
  findRefusals,
  findLosers,
  findVictory,
  findFollowers,
  findRejoin,
];

/**
 * Empty if the nodes report no candidacies, as with etcd. The last step of a won election is its
 * first commit.
 */
export function listElectionSteps(election: Election, voterCount: number): readonly ElectionStep[] {
  const record = new ElectionRecord(election, voterCount);
  if (record.requests.length === 0) return [];
  const found = STEP_FINDERS.flatMap((find) => find(record));
  const steps = [...sortByEvent(found, election.events), ...findCommit(election)];
  const claims = steps.map(({ claim }) => claim);
  return steps.map((step, index) => {
    const context = { quorum: record.quorum, earlier: claims.slice(0, index) };
    return { ...step, ...describeClaim(step.claim, context) };
  });
}

/**
 * `events` are ordered by cause. The commit is left out unless an entry of the winner's term is
 * committed.
 */
export function listLastElectionSteps(
  events: readonly ClusterEvent[],
  voterCount: number,
  committedTerm: number,
): readonly ElectionStep[] {
  const election = listElections(events).at(-1);
  if (election === undefined) return [];
  return listElectionSteps(election, voterCount).filter(
    ({ claim }) => claim.kind !== 'commit' || claim.term <= committedTerm,
  );
}

/** An event gets one step, except that the last follower may also be a loser. */
function sortByEvent(steps: readonly Step[], events: readonly ClusterEvent[]): readonly Step[] {
  const stepsByEvent = Map.groupBy(steps, ({ event }) => event);
  return events.flatMap((event) => {
    const ownSteps = stepsByEvent.get(event) ?? [];
    return ownSteps.filter(({ claim }, index) => index === 0 || claim.kind === 'followers');
  });
}

function findCause({ election: { loss, former } }: ElectionRecord): readonly Step[] {
  if (loss === null) return [];
  const { node, raft, text } = loss;
  if (node === null) return [{ event: loss, claim: { kind: 'fault', command: text, former } }];
  if (raft?.type === 'transfer') {
    return [{ event: loss, claim: { kind: 'transfer', leader: node, successor: raft.to } }];
  }

  return [
    {
      event: loss,
      claim: { kind: 'leader-stop', leader: node, how: processStopOf(loss) ?? 'ended' },
    },
  ];
}

/** The nodes that stop or return during the election. */
function findProcessChanges(record: ElectionRecord): readonly Step[] {
  const result = findResult(record.election);
  return record.election.events.flatMap((event) => {
    const claim = record.isBefore(event, result) ? claimProcessChange(record, event) : null;
    return claim === null ? [] : [{ event, claim }];
  });
}

function claimProcessChange(record: ElectionRecord, event: ClusterEvent): Claim | null {
  const { node } = event;
  if (node === null) return null;

  const stop = processStopOf(event);
  if (stop !== null) return { kind: 'stop', node, how: stop };

  const how = processReturnOf(event);
  if (how === null) return null;

  const hasStoppedMeanwhile = record.findStop(node, event) !== null;
  // The first start of a cluster is not a return, and neither is the first connection of this
  // program.
  const hadStoppedEarlier =
    record.election.former !== null && how !== 'connected' && record.takesPart(node);
  return hasStoppedMeanwhile || hadStoppedEarlier ? { kind: 'return', node, how } : null;
}

/**
 * The end of a fault is often why an attempt succeeds at last. One step stands for all that end
 * between two attempts.
 */
function findHeals(record: ElectionRecord): readonly Step[] {
  const byNextRequest = Map.groupBy(listHeals(record), (heal) =>
    record.requests.find((request) => record.isBefore(heal, request)),
  );
  return [...byNextRequest.values()].flatMap((group) => {
    const commands = group.flatMap((heal) => heal.healedFault ?? []);
    return group.slice(-1).map((event) => ({ event, claim: { kind: 'heal', commands } }));
  });
}

function listHeals(record: ElectionRecord): readonly ClusterEvent[] {
  const end = listRejoins(record).at(-1) ?? findResult(record.election);
  return record.election.events.filter(
    (event) => event.healedFault !== undefined && record.isBefore(event, end),
  );
}

/** One step stands for all nodes that notice the closed connection before any of them campaigns. */
function findClosedConnections(record: ElectionRecord): readonly Step[] {
  const reports = record.roleChanges
    .filter((event) => record.isBefore(event, record.requests[0]))
    .filter(({ raft }) => raft.cause?.kind === 'connection-closed');
  const event = reports.at(-1);
  if (event === undefined) return [];
  return [{ event, claim: { kind: 'connection-closed', nodes: listNodes(reports) } }];
}

/** The former leader gives up before any node has started a new term. */
function findStepDown(record: ElectionRecord): readonly Step[] {
  const { former } = record.election;
  const event = record.roleChanges.find(
    ({ node, raft }) => node === former?.leader && raft.term === former.term,
  );
  if (event === undefined || !record.isBefore(event, record.candidacies[0])) return [];

  // A leader that has restarted, or that has campaigned since, is not the leader any longer.
  const earlier = record.listEventsOf(event.node, event);
  if (
    earlier.some((each) => processReturnOf(each) === 'started' || each.raft?.type === 'election')
  ) {
    return [];
  }

  return [{ event, claim: { kind: 'step-down', leader: event.node, reason: event.raft } }];
}

/** For each term that had a candidate, the first request for a later term. */
function listRetries(
  record: ElectionRecord,
): readonly { readonly term: number; readonly retry: Request }[] {
  const terms = new Set(record.candidacies.map(({ raft }) => raft.term));
  return [...terms].flatMap((term) => {
    const retry = record.requests.find(({ raft }) => raft.term > term);
    return retry === undefined ? [] : [{ term, retry }];
  });
}

/**
 * A term has failed if a node asks for a later one while no candidate has a majority. Of many such
 * terms, the first and the last are shown with their votes.
 */
function findFailedTerms(record: ElectionRecord): readonly Step[] {
  const failures = listRetries(record);
  return failures
    .filter((_, index) => index === 0 || index === failures.length - 1)
    .map(({ term, retry }) => ({ event: retry, claim: claimFailedTerm(record, term, retry) }))
    .filter(({ claim }) => claim.tallies.every((tally) => countVotes(tally) < record.quorum));
}

/** One step stands for all failed terms between the first and the last. */
function findMoreFailedTerms(record: ElectionRecord): readonly Step[] {
  const between = listRetries(record).slice(1, -1);
  const [first] = between;
  const last = between.at(-1);
  if (first === undefined || last === undefined) return [];
  return [
    {
      event: last.retry,
      claim: { kind: 'more-failed-terms', firstTerm: first.term, lastTerm: last.term },
    },
  ];
}

function claimFailedTerm(
  record: ElectionRecord,
  term: number,
  retry: Request,
): Claim<'failed-term'> {
  const candidacies = record.candidacies.filter(
    (event) => event.raft.term === term && record.isBefore(event, retry),
  );
  const tallies = candidacies.map((candidacy) => countUntil(record, candidacy, retry));
  const isSplit =
    candidacies.length > 1 &&
    candidacies.every((candidacy) => !mayHaveMajority(record, candidacy, retry));
  return { kind: 'failed-term', term, tallies, isSplit, nextCandidate: retry.node };
}

/**
 * A vote may be cast although its answer never arrives, so every voter counts unless it is known
 * not to have chosen this node.
 */
function mayHaveMajority(record: ElectionRecord, candidacy: Request, end: ClusterEvent): boolean {
  const knownVotes = [...record.findKnownVotes(candidacy.raft.term, end)];
  const refusals = record
    .listReplies(candidacy.node, end)
    .filter(({ raft }) => raft.refusal === 'already-voted');
  const lostVoters = new Set([
    ...knownVotes.flatMap(([voter, chosen]) => (chosen === candidacy.node ? [] : [voter])),
    ...refusals.map(({ raft }) => raft.from),
    // A node that takes no part may be a learner.
    ...record.listAbsentNodes(candidacy, end).filter((node) => record.takesPart(node)),
  ]);
  return record.voterCount - lostVoters.size >= record.quorum;
}

/**
 * If the first pre-vote finds no majority, one granted answer is shown, and then the next attempt.
 */
function findFailedPreVote(record: ElectionRecord): readonly Step[] {
  const [first, second] = listRequestsOfFirstNode(record);
  if (!first?.raft.preVote || !second?.raft.preVote || second.raft.term !== first.raft.term) {
    return [];
  }

  const failure: Step = {
    event: second,
    claim: { kind: 'failed-pre-vote', ...countUntil(record, first, second) },
  };

  const reply = record.listReplies(first.node, second).find(({ raft }) => raft.granted);
  if (reply === undefined || hasVoterStopped(record, reply)) return [failure];

  const claim: Claim = {
    kind: 'pre-vote',
    voter: reply.raft.from,
    candidate: reply.node,
    term: reply.raft.term,
  };

  return [{ event: reply, claim }, failure];
}

/**
 * Sums up several attempts without a winner. If a healed fault has ended them, a request after the
 * healing is not hopeless for the same reason, so the step comes before it.
 */
function findLastingFailure(record: ElectionRecord): readonly Step[] {
  const { election } = record;
  const heal = listRejoins(record).length > 0 ? listHeals(record).at(-1) : null;
  const requests = record.requests.filter((request) => record.isBefore(request, heal));
  const [, secondAttempt] = listRequestsOfFirstNode(record);
  const event = requests.at(-1);
  if (election.victory !== null || event === undefined || !secondAttempt?.raft.preVote) return [];
  const candidates = listNodes(requests).filter(
    (node) => node === event.node || record.findStop(node, event) === null,
  );
  return [{ event, claim: { kind: 'no-majority', candidates } }];
}

function listRequestsOfFirstNode({ requests }: ElectionRecord): readonly Request[] {
  return requests.filter(({ node }) => node === requests[0]?.node);
}

function findFirstPreVote({ election, requests, quorum }: ElectionRecord): readonly Step[] {
  const [event] = requests;
  if (!event?.raft.preVote || quorum === 1) return [];

  return [
    {
      event,
      claim: {
        kind: 'pre-vote-request',
        candidate: event.node,
        cause: classifyPreVote(event, election),
      },
    },
  ];
}

function classifyPreVote(request: Request, { former }: Election): PreVoteCause {
  if (former === null && request.raft.term === 1) return { kind: 'new-cluster' };
  if (request.raft.cause?.kind === 'requested') return { kind: 'requested' };
  const loss = findLeaderLoss(request);
  if (loss === null || loss.leader === request.node) return { kind: 'no-leader' };
  return loss.silenceMs > 0 ? { kind: 'silence', ...loss } : { kind: 'random-delay' };
}

/** Candidacies and votes are shown only for the first and the last term. */
function keepShownTerms<Event extends Request | Reply>(
  record: ElectionRecord,
  events: readonly Event[],
): readonly Event[] {
  const terms = record.candidacies.map(({ raft }) => raft.term);
  const shownTerms = [Math.min(...terms), Math.max(...terms)];
  return events.filter(({ raft }) => shownTerms.includes(raft.term));
}

function findCandidacies(record: ElectionRecord): readonly Step[] {
  return keepShownTerms(record, record.candidacies).map((event) => {
    // A transfer of leadership needs no pre-vote.
    const isTransfer = event.raft.cause?.kind === 'transfer';
    const supporters = isTransfer ? [] : record.listSupporters(event.node, event);
    return {
      event,
      claim: { kind: 'candidacy', candidate: event.node, term: event.raft.term, supporters },
    };
  });
}

function findVotes(record: ElectionRecord): readonly Step[] {
  const votes = record.replies.filter(({ raft }) => raft.granted && !raft.preVote);
  return keepShownTerms(record, votes).map((event) => {
    const { from: voter, term } = event.raft;
    const supporters = [...record.listSupporters(event.node, event), voter];
    const tally = { candidate: event.node, term, supporters };
    return {
      event,
      claim: { kind: 'vote', voter, ...tally, hasVoterStopped: hasVoterStopped(record, event) },
    };
  });
}

/** A node that only this program cannot reach may still vote. */
function hasVoterStopped(record: ElectionRecord, reply: Reply): boolean {
  const stop = record.findStop(reply.raft.from, reply);
  return stop !== null && stop !== 'unreachable';
}

/** Each rule is shown once for all pre-votes, and once for the votes of a term. */
function findRefusals(record: ElectionRecord): readonly Step[] {
  const refusals = record.replies.filter(
    (reply) => !reply.raft.granted && !hasVoterStopped(record, reply),
  );

  const ofPreVotes = refusals.filter(
    (reply) => reply.raft.preVote && record.isBefore(reply, record.election.victory),
  );

  const ofVotes = keepShownTerms(record, refusals).filter(({ raft }) => !raft.preVote);
  const groups = [
    ...Map.groupBy(ofPreVotes, ({ raft }) => raft.refusal).values(),
    ...Map.groupBy(ofVotes, ({ raft }) => `${raft.term} ${raft.refusal}`).values(),
  ];

  return groups
    .flatMap((group) => group.slice(0, 1))
    .map((event) => ({ event, claim: claimRefusal(record, event) }));
}

function claimRefusal(record: ElectionRecord, reply: Reply): Claim {
  const { from: voter, term, preVote: isPreVote, refusal: rule } = reply.raft;
  const votedFor = isPreVote ? null : (record.findKnownVotes(term, reply).get(voter) ?? null);
  return { kind: 'refusal', voter, candidate: reply.node, term, isPreVote, rule, votedFor };
}

/**
 * Why the winner's rivals do not lead. Without a rival candidate, the first node that gives up its
 * pre-vote is shown.
 */
function findLosers(record: ElectionRecord): readonly Step[] {
  const { victory } = record.election;
  if (victory === null) return [];
  const lastRequests = new Map(record.requests.map((request) => [request.node, request]));
  const rivals = [...lastRequests.values()].filter(
    ({ node, raft }) => node !== victory.node && raft.term === victory.raft.term,
  );
  const steps = rivals.flatMap((request) => findEndOfCampaign(record, request));
  const defeats = steps.filter(({ claim }) => claim.kind === 'defeat');
  return defeats.length > 0 ? defeats : steps.slice(0, 1);
}

function findEndOfCampaign(record: ElectionRecord, request: Request): readonly Step[] {
  const { term, preVote } = request.raft;
  const event = record.roleChanges.find(
    (each) => each.node === request.node && record.isBefore(request, each),
  );
  if (event?.raft.term !== term) return [];

  const between = record
    .listEventsOf(request.node, event)
    .filter((each) => record.isBefore(request, each));
  // A node that has stopped in between has a step that says so.
  if (between.some(({ kind }) => kind === 'process')) return [];
  if (preVote) return [{ event, claim: { kind: 'withdrawal', candidate: request.node, term } }];

  // A rival that has not heard of the victory asks for pre-votes again. The answers to that are not
  // votes of this term.
  const retry = between.find(({ raft }) => raft?.type === 'election');
  const cause: DefeatCause =
    retry === undefined ? classifyDefeat(record, event) : { kind: 'timeout' };
  const end = retry ?? event;
  return [{ event: end, claim: { kind: 'defeat', ...countUntil(record, request, end), cause } }];
}

function classifyDefeat(record: ElectionRecord, event: RoleChange): DefeatCause {
  const { node, raft } = event;
  if (raft.cause?.kind === 'refused') {
    const { voters } = raft.cause;
    const rules = record.listReplies(node, event).flatMap((reply) => reply.raft.refusal ?? []);
    const areAllKnown = rules.length === voters.length;
    return { kind: 'refused', voters, rules: areAllKnown ? [...new Set(rules)] : [] };
  }

  return raft.leader === null
    ? { kind: 'other', reason: raft }
    : { kind: 'rival-won', winner: raft.leader };
}

function findVictory(record: ElectionRecord): readonly Step[] {
  const { victory } = record.election;
  if (victory === null) return [];
  const supporters = record.listSupporters(victory.node, victory);
  return [
    {
      event: victory,
      claim: { kind: 'victory', candidate: victory.node, term: victory.raft.term, supporters },
    },
  ];
}

/** One step stands for all nodes that follow the winner. */
function findFollowers({
  election: { victory },
  requests,
  roleChanges,
}: ElectionRecord): readonly Step[] {
  if (victory === null) return [];
  const leader = victory.node;
  const reports = roleChanges.filter(({ node, raft }) => node !== leader && raft.leader === leader);
  const event = reports.at(-1);
  if (event === undefined) return [];

  const hasRival = requests.some(({ node }) => node !== leader);
  return [
    {
      event,
      claim: {
        kind: 'followers',
        leader,
        term: victory.raft.term,
        followers: listNodes(reports),
        hasRival,
      },
    },
  ];
}

/** One step stands for all nodes that follow the former leader again. */
function findRejoin(record: ElectionRecord): readonly Step[] {
  const { former } = record.election;
  const reports = listRejoins(record);
  const event = reports.at(-1);
  if (former === null || event === undefined) return [];
  return [{ event, claim: { kind: 'rejoin', ...former, followers: listNodes(reports) } }];
}

function listRejoins({
  election: { former, victory },
  roleChanges,
}: ElectionRecord): readonly RoleChange[] {
  if (former === null || victory !== null) return [];
  return roleChanges.filter(
    ({ raft }) => raft.leader === former.leader && raft.term === former.term,
  );
}

function findCommit({ victory }: Election): readonly Step[] {
  if (victory === null) return [];
  return [
    { event: null, claim: { kind: 'commit', leader: victory.node, term: victory.raft.term } },
  ];
}

/** Counts the granted answers to a request that have arrived before `end`. */
function countUntil(record: ElectionRecord, { node, raft }: Request, end: ClusterEvent): Tally {
  return { candidate: node, term: raft.term, supporters: record.listSupporters(node, end) };
}

function listNodes(events: readonly (Request | RoleChange)[]): readonly NodeId[] {
  return [...new Set(events.map(({ node }) => node))];
}
