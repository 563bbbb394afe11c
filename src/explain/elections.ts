/**
 * Finds the elections in a list of events that is ordered by cause, and the events that belong to
 * each.
 *
 * An election lasts from the loss of a leader until the other nodes follow a new one, so it may
 * take several terms. The list is cut at each victory. The events before a victory may also contain
 * attempts that have nothing to do with it, such as those of a node that was cut off long before.
 * `findContest` leaves those out.
 */
import type { NodeId } from '../base/brand.ts';
import type { ClusterEvent } from '../cluster/driver.ts';
import { CLOCK_TOLERANCE_MS, findLoss, termAt } from './causal-order.ts';
import {
  type ClusterEventOfRaftType,
  isCandidacy,
  isRaftEventOfType,
  isVictory,
} from './explanation-context.ts';
import { listEventsWithoutLeader } from './why-election.ts';

type Victory = ClusterEventOfRaftType<'role'>;

export interface Leadership {
  readonly leader: NodeId;
  readonly term: number;
}

export interface Election {
  /** The leader before the election; null if none is recorded. */
  readonly former: Leadership | null;
  /**
   * The fault, the end of a process or the transfer that caused the election; null if none is
   * recorded.
   */
  readonly loss: ClusterEvent | null;
  /**
   * The events of roles, votes, processes and faults, from the loss of the leader to the last node
   * that follows the winner, or that returns to the former leader.
   */
  readonly events: readonly ClusterEvent[];
  /** Null if the election has failed, or still fails. */
  readonly victory: Victory | null;
}

/** The part of an election before its victory. */
type Contest = Pick<Election, 'loss' | 'events'>;

/** The events of roles and votes that one node has reported since it last had a leader. */
interface LeaderlessPeriod {
  readonly node: NodeId;
  readonly firstEvent: ClusterEvent;
  readonly events: readonly ClusterEvent[];
}

/**
 * Oldest first. Attempts that continue, or that have ended without a new leader, are elections
 * without a victory.
 */
export function listElections(events: readonly ClusterEvent[]): readonly Election[] {
  const elections: Election[] = [];
  let former: Leadership | null = null;
  let sinceLastVictory: ClusterEvent[] = [];
  const addFailed = (): void => {
    for (const failed of listFailedElections(sinceLastVictory, former)) append(elections, failed);
  };

  for (const [index, event] of events.entries()) {
    if (isVictory(event)) {
      const contest = findContest(sinceLastVictory, [event.node], former);
      const aftermath = listAftermath(event, events.slice(index + 1));
      addFailed();
      append(elections, {
        former,
        loss: contest.loss,
        events: [...contest.events, event, ...aftermath],
        victory: event,
      });
      sinceLastVictory = [];
    } else {
      sinceLastVictory.push(event);
    }
    former = updateLeadership(former, event);
  }

  addFailed();
  const undecided = findUndecidedElection(sinceLastVictory, former);
  if (undecided !== null) append(elections, undecided);
  return elections;
}

/** Attempts that had ended are part of the new election if it has taken them up again. */
function append(elections: Election[], election: Election): void {
  const isIncluded = (earlier: Election | undefined): boolean =>
    earlier?.victory === null && election.events.some((event) => event === findResult(earlier));
  while (isIncluded(elections.at(-1))) elections.pop();
  elections.push(election);
}

/**
 * The attempts that have ended while `former` still led: all of their nodes have followed it
 * again, or have stopped. `events` contain no victory.
 */
function listFailedElections(
  events: readonly ClusterEvent[],
  former: Leadership | null,
): readonly Election[] {
  const failed: Election[] = [];
  const campaigning = new Set<NodeId | null>();
  let start = 0;
  let returns: ClusterEvent[] = [];
  for (const [index, event] of events.entries()) {
    const { node, kind, raft } = event;
    if (raft?.type === 'election' && raft.term > (former?.term ?? 0)) campaigning.add(node);
    const follows = namesLeader(event);
    if (!(follows || kind === 'process') || !campaigning.delete(node)) continue;

    if (follows) returns.push(event);
    if (campaigning.size > 0) continue;

    // The attempts of a node are found only until it follows a leader.
    const end = events.indexOf(returns[0] ?? event, start);
    const election = findUndecidedElection(events.slice(start, end), former);
    if (election !== null && isWorthPlaying(election)) {
      const ending = events
        .slice(end, index + 1)
        .filter((each) => returns.includes(each) || each.healedFault !== undefined);
      failed.push({ ...election, events: [...election.events, ...ending] });
    }
    if (follows) start = index + 1;
    returns = [];
  }
  return failed;
}

const namesLeader = ({ raft }: ClusterEvent): boolean =>
  raft?.type === 'role' && raft.leader !== null;

/** A node that starts, or that misses a few heartbeats, may ask once before it hears its leader. */
function isWorthPlaying({ loss, events }: Election): boolean {
  const requests = events.filter(({ raft }) => raft?.type === 'election');
  return loss !== null || requests.length > listNodes(requests).length;
}

/** The victory, or else the last attempt. */
export function findResult({ victory, events }: Election): ClusterEvent | null {
  return (
    victory ?? events.findLast((event) => event.raft !== undefined && !namesLeader(event)) ?? null
  );
}

/** Followers name their leader too, so a leader is known even if its victory is not recorded. */
function updateLeadership(known: Leadership | null, event: ClusterEvent): Leadership | null {
  if (!isRaftEventOfType(event, 'role')) return known;
  const { leader, term } = event.raft;
  const isNewer = known === null || term > known.term;
  return leader !== null && isNewer ? { leader, term } : known;
}

function findUndecidedElection(
  events: readonly ClusterEvent[],
  former: Leadership | null,
): Election | null {
  const contenders = listNodes(events).filter((node) =>
    isStillCampaigning(node, events, former?.term ?? 0),
  );
  if (contenders.length === 0) return null;
  return { former, ...findContest(events, contenders, former), victory: null };
}

/**
 * Whether a node has campaigned for a newer term, and has neither followed a leader nor stopped
 * since.
 */
function isStillCampaigning(
  node: NodeId,
  events: readonly ClusterEvent[],
  formerTerm: number,
): boolean {
  const ownEvents = listEventsWithoutLeader(events, node);
  const newest = ownEvents.findLast(
    ({ kind, raft }) => kind === 'process' || raft?.type === 'election',
  );
  return newest?.raft?.type === 'election' && newest.raft.term > formerTerm;
}

/**
 * `contenders` are the winner, or else the nodes that still campaign. The last of them to notice
 * that it has no leader dates the election. It begins with the cause of that loss or, if none is
 * recorded, with the first node that noticed at about that time.
 */
function findContest(
  events: readonly ClusterEvent[],
  contenders: readonly NodeId[],
  former: Leadership | null,
): Contest {
  const periods = listLeaderlessPeriods(events, former?.term ?? 0);
  const lossReport = periods.findLast(({ node }) => contenders.includes(node))?.firstEvent;
  if (lossReport === undefined) return { loss: null, events: [] };

  const loss = findLoss(events, lossReport);
  const opening = loss ?? findFirstReportNear(lossReport, periods);
  const sinceOpening = events.slice(events.indexOf(opening));
  const relevantPeriods = periods.filter((period) => belongsToContest(period, sinceOpening));
  const raftEvents = new Set([
    ...relevantPeriods.flatMap((period) => period.events),
    ...sinceOpening.filter((event) => isOlderLogRefusedBy(event, relevantPeriods)),
  ]);

  const isPart = (event: ClusterEvent): boolean =>
    event === loss || event.kind === 'process' || event.kind === 'fault' || raftEvents.has(event);
  return { loss, events: sinceOpening.filter(isPart) };
}

/**
 * Returns one period for each node that is without a leader at the end of `events`, in the order in
 * which they began.
 */
function listLeaderlessPeriods(
  events: readonly ClusterEvent[],
  formerTerm: number,
): readonly LeaderlessPeriod[] {
  const currentEvents = events.filter((event) => isInTermOrLater(event, formerTerm));
  const periods = listNodes(currentEvents).flatMap((node) => {
    const ownEvents = listEventsWithoutLeader(currentEvents, node);
    const [firstEvent] = ownEvents;
    return firstEvent === undefined ? [] : [{ node, firstEvent, events: ownEvents }];
  });
  return periods.sort((a, b) => events.indexOf(a.firstEvent) - events.indexOf(b.firstEvent));
}

/** Only the events of roles and votes have a term. */
function isInTermOrLater(event: ClusterEvent, minTerm: number): boolean {
  const term = termAt(event);
  return term !== null && term >= minTerm;
}

function findFirstReportNear(
  report: ClusterEvent,
  periods: readonly LeaderlessPeriod[],
): ClusterEvent {
  const earliestTime = report.time - CLOCK_TOLERANCE_MS;
  return periods.find(({ firstEvent }) => firstEvent.time >= earliestTime)?.firstEvent ?? report;
}

/**
 * A node that had no leader even before the election has a problem of its own. It matters only if
 * it starts a term.
 */
function belongsToContest(
  period: LeaderlessPeriod,
  sinceOpening: readonly ClusterEvent[],
): boolean {
  return sinceOpening.includes(period.firstEvent) || period.events.some(isCandidacy);
}

/** This refusal says why a node that was cut off before the election cannot win it. */
function isOlderLogRefusedBy({ raft }: ClusterEvent, voters: readonly LeaderlessPeriod[]): boolean {
  if (raft?.type !== 'vote-received' || raft.refusal !== 'log-behind') return false;
  return voters.some(({ node }) => node === raft.from);
}

/**
 * What the other nodes report in the winner's term: rivals get their last answers and give up, and
 * all follow the winner.
 */
function listAftermath(
  victory: Victory,
  laterEvents: readonly ClusterEvent[],
): readonly ClusterEvent[] {
  const end = laterEvents.findIndex((event) => endsAftermath(event, victory));
  const soonAfter = end < 0 ? laterEvents : laterEvents.slice(0, end);
  return soonAfter.filter(
    (event) => event.node !== victory.node && termAt(event) === victory.raft.term,
  );
}

/** What happens much later, after another victory or after a new fault has another cause. */
function endsAftermath(event: ClusterEvent, victory: Victory): boolean {
  const isMuchLater = event.time > victory.time + CLOCK_TOLERANCE_MS;
  // The healing of a fault is also an event of this kind, but it is not a warning.
  const isNewFault = event.kind === 'fault' && event.severity === 'warn';
  return isMuchLater || isVictory(event) || isNewFault;
}

function listNodes(events: readonly ClusterEvent[]): readonly NodeId[] {
  return [...new Set(events.flatMap(({ node }) => node ?? []))];
}
