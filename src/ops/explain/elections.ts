/**
 * Finds the elections in a list of events that is ordered by cause, and the events that belong to
 * each.
 *
 * An election lasts from the loss of a leader until the other nodes follow a new one, so it may
 * take several terms. The list is cut at each victory. The events before a victory may also contain
 * attempts that have nothing to do with it, such as those of a node that was cut off long before.
 * `findContest` leaves those out.
 */
import type { NodeId } from '../../base/brand.ts';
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
   * that follows the winner.
   */
  readonly events: readonly ClusterEvent[];
  /** Null while the election still fails. */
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
 * Oldest first. Attempts that have ended without a new leader are left out, but those that continue
 * are the last election.
 */
export function listElections(events: readonly ClusterEvent[]): readonly Election[] {
  const elections: Election[] = [];
  let former: Leadership | null = null;
  let sinceLastVictory: ClusterEvent[] = [];
  for (const [index, event] of events.entries()) {
    if (isVictory(event)) {
      const contest = findContest(sinceLastVictory, [event.node], former);
      const aftermath = listAftermath(event, events.slice(index + 1));
      elections.push({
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

  const undecided = findUndecidedElection(sinceLastVictory, former);
  return undecided === null ? elections : [...elections, undecided];
}

/** The victory, or else the last attempt. */
export function findResult({ victory, events }: Election): ClusterEvent | null {
  return victory ?? events.findLast(({ raft }) => raft !== undefined) ?? null;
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
  const raftEvents = new Set(relevantPeriods.flatMap((period) => period.events));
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
