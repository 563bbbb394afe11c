/**
 * Each node stamps its events with its own clock, so by time a follower may know its leader before
 * that node has won. This file puts every event after its causes, as Lamport's clocks do: the loss
 * of a leader, the candidacies, the votes, the victory and the followers. Events that do not depend
 * on each other stay in the order of time.
 */

import type { NodeId } from '../base/brand.ts';
import { findLeaderLoss } from '../base/text/election-reason.ts';
import type { ClusterEvent } from '../cluster/driver.ts';
import { isCandidacy, isRaftEventOfType, isVictory } from './explanation-context.ts';
import { processReturnOf, processStopOf } from './node-facts.ts';
import { endsLeadership } from './why-election.ts';

export interface TimedEvent {
  readonly event: ClusterEvent;
  readonly time: number;
}

/**
 * Events that are this close may have happened in either order, because of two clocks or a late
 * report.
 */
export const CLOCK_TOLERANCE_MS = 1_500;
/** A restored cluster repeats terms, so an event that is this much later is not a cause. */
const MAX_CAUSE_DELAY_MS = 60_000;

/**
 * `entries` are sorted by the times of their events. In the result, no entry has an earlier `time`
 * than its causes.
 */
export function orderByCause<Entry extends TimedEvent>(
  entries: readonly Entry[],
): readonly Entry[] {
  const index = indexEvents(entries.map(({ event }) => event));
  const waiting = new Map(entries.map((entry) => [entry.event, entry]));
  const placed = new Map<ClusterEvent, Entry>();

  /** Places an event after its causes, and returns its new time. */
  const place = (event: ClusterEvent): number => {
    const entry = waiting.get(event);
    if (entry === undefined) return placed.get(event)?.time ?? Number.NEGATIVE_INFINITY;
    waiting.delete(event);
    const causes = listCauses(index, event).filter(
      ({ time }) => time <= event.time + MAX_CAUSE_DELAY_MS,
    );
    const time = Math.max(entry.time, ...causes.map(place));
    placed.set(event, time === entry.time ? entry : { ...entry, time });
    return time;
  };

  for (const { event } of entries) place(event);
  return [...placed.values()].sort((a, b) => a.time - b.time);
}

/** For a list without recorded times. */
export const sortByCause = (events: readonly ClusterEvent[]): readonly ClusterEvent[] =>
  orderByCause(events.map((event) => ({ event, time: event.time }))).map(({ event }) => event);

/**
 * The term that a node is in at an event of an election. The events of a pre-vote name the term
 * that it would enter.
 */
export function termAt({ raft }: ClusterEvent): number | null {
  if (raft?.type === 'election' || raft?.type === 'vote-received') {
    return raft.preVote ? raft.term - 1 : raft.term;
  }
  return raft?.type === 'role' ? raft.term : null;
}

/**
 * The fault, the end of a process or the transfer because of which a node reports that it has lost
 * its leader.
 */
export function findLoss(
  events: readonly ClusterEvent[],
  report: ClusterEvent,
): ClusterEvent | null {
  const { node } = report;
  const loss = findLeaderLoss(report);
  if (loss === null || node === null) return null;
  const lostAt = report.time - loss.silenceMs;
  const distanceOf = (event: ClusterEvent): number => Math.abs(event.time - lostAt);
  const causes = events.filter(
    (event) => distanceOf(event) <= CLOCK_TOLERANCE_MS && separates(event, node, loss.leader),
  );
  // A kill is reported twice with one time. The second report is the end of the process.
  return causes.toReversed().sort((a, b) => distanceOf(a) - distanceOf(b))[0] ?? null;
}

/**
 * Whether an event can take a node's leader away. A change of role is only the result of such an
 * event.
 */
function separates(event: ClusterEvent, node: NodeId, leader: NodeId): boolean {
  if (event.raft?.type === 'role') return false;
  const isFaultOfNode = event.kind === 'fault' && endsLeadership(event, node);
  return isFaultOfNode || endsLeadership(event, leader);
}

type EventsBy<Key> = ReadonlyMap<Key | null, readonly ClusterEvent[]>;

interface EventIndex {
  readonly raftEventsByNode: EventsBy<NodeId>;
  /** For each Raft event, the one that its node has reported before it. */
  readonly predecessors: ReadonlyMap<ClusterEvent, ClusterEvent | undefined>;
  /** Faults, changes of processes and transfers. */
  readonly disruptions: readonly ClusterEvent[];
  readonly processEventsByNode: EventsBy<NodeId>;
  readonly ballotsByTerm: EventsBy<number>;
  readonly victoriesByTerm: EventsBy<number>;
}

function indexEvents(events: readonly ClusterEvent[]): EventIndex {
  const raftEvents = events.filter(({ raft }) => raft !== undefined);
  const raftEventsByNode = Map.groupBy(raftEvents, ({ node }) => node);
  const processEvents = events.filter(({ kind }) => kind === 'process');
  const predecessors = new Map<ClusterEvent, ClusterEvent | undefined>();
  for (const ownEvents of raftEventsByNode.values()) {
    for (const [position, event] of ownEvents.entries()) {
      predecessors.set(event, ownEvents[position - 1]);
    }
  }

  return {
    raftEventsByNode,
    predecessors,
    disruptions: events.filter(
      ({ kind, raft }) => kind === 'fault' || kind === 'process' || raft?.type === 'transfer',
    ),
    processEventsByNode: Map.groupBy(processEvents, ({ node }) => node),
    ballotsByTerm: Map.groupBy(raftEvents.filter(isBallot), termAt),
    victoriesByTerm: Map.groupBy(raftEvents.filter(isVictory), termAt),
  };
}

/** A ballot is a candidacy, or an answer to one. */
function isBallot({ raft }: ClusterEvent): boolean {
  return (raft?.type === 'election' || raft?.type === 'vote-received') && !raft.preVote;
}

function listCauses(index: EventIndex, event: ClusterEvent): readonly ClusterEvent[] {
  // The end of a killed process has the time of its fault.
  if (event.kind === 'process') {
    return index.disruptions.filter(({ kind, time }) => kind === 'fault' && time === event.time);
  }
  if (event.raft === undefined) return [];

  const causes = [
    index.predecessors.get(event),
    findLoss(index.disruptions, event),
    findLateReturn(index, event.node, event.time),
    event.raft.type === 'vote-received' ? findLateReturn(index, event.raft.from, event.time) : null,
    findVictoryBeforeRefusal(index, event),
    ...(isVictory(event) ? listBallotsBefore(index, event) : [findCauseInOtherNode(index, event)]),
  ];

  return causes.filter((cause) => cause != null);
}

/**
 * A node can act before this program notices that it is back. Returns the event that reports its
 * return in that case.
 */
function findLateReturn(
  index: EventIndex,
  node: NodeId | null,
  actedAt: number,
): ClusterEvent | null {
  const changes = index.processEventsByNode.get(node) ?? [];
  const previous = changes.findLast(({ time }) => time < actedAt);
  const next = changes.find(({ time }) => time >= actedAt);
  if (previous === undefined || next === undefined) return null;
  if (processStopOf(previous) === null || processReturnOf(next) === null) return null;
  // What happens closer to the stop may be the last work of the old process.
  const maxDelayMs = Math.min(CLOCK_TOLERANCE_MS, actedAt - previous.time);
  return next.time - actedAt <= maxDelayMs ? next : null;
}

/**
 * A voter that refuses a candidate because it has a leader usually means the rival that has just
 * won that term.
 */
function findVictoryBeforeRefusal(index: EventIndex, event: ClusterEvent): ClusterEvent | null {
  if (event.raft?.type !== 'vote-received' || event.raft.refusal !== 'leader-is-alive') return null;
  const victory = index.victoriesByTerm.get(termAt(event))?.[0];
  if (victory === undefined || victory.node === event.node) return null;
  return victory.time <= event.time + CLOCK_TOLERANCE_MS ? victory : null;
}

/**
 * The ballots of the winner's rivals also come before its victory, so that the contest is shown
 * before its result. That ends for a rival as soon as it is refused because of this victory.
 */
function listBallotsBefore(index: EventIndex, victory: ClusterEvent): readonly ClusterEvent[] {
  const ballots = index.ballotsByTerm.get(termAt(victory)) ?? [];
  const refusedRivals = new Set<NodeId | null>();
  const earlier: ClusterEvent[] = [];
  for (const ballot of ballots) {
    if (ballot.time > victory.time + CLOCK_TOLERANCE_MS) break;
    if (findVictoryBeforeRefusal(index, ballot) === victory) refusedRivals.add(ballot.node);
    if (!refusedRivals.has(ballot.node)) earlier.push(ballot);
  }
  return earlier;
}

function findCauseInOtherNode(index: EventIndex, event: ClusterEvent): ClusterEvent | undefined {
  const { raft } = event;
  if (raft?.type === 'role' && raft.leader !== null) {
    return index.victoriesByTerm.get(raft.term)?.[0];
  }
  if (raft?.type === 'vote-received' && !raft.preVote) {
    return findEntryIntoTerm(index.raftEventsByNode.get(raft.from) ?? [], raft.term);
  }
  // Only a candidate begins a term.
  const candidacies = index.ballotsByTerm.get(termAt(event))?.filter(isCandidacy) ?? [];
  const isCandidate = candidacies.some(({ node }) => node === event.node);
  return isCandidate ? undefined : candidacies[0];
}

/** The last event of a voter before it answers a request for its vote in `term`. */
function findEntryIntoTerm(
  voterEvents: readonly ClusterEvent[],
  term: number,
): ClusterEvent | undefined {
  const position = voterEvents.findIndex((event) => (termAt(event) ?? 0) >= term);
  const first = voterEvents[position];
  if (first === undefined) return voterEvents.findLast((event) => termAt(event) !== null);
  const entersTerm =
    isCandidacy(first) || (isRaftEventOfType(first, 'role') && first.raft.leader === null);
  return entersTerm && termAt(first) === term ? first : voterEvents[position - 1];
}
