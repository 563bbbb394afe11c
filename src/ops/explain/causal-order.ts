/**
 * Each node stamps its events with its own clock, so by time a follower may know its leader before that node has won. This file
 * puts every event after its causes, as Lamport's clocks do: the loss of a leader, the candidacies, the votes, the victory and the
 * followers. Events that do not depend on each other stay in the order of time.
 */

import { findLeaderLoss } from '../../base/text/election-reason.ts';
import type { ClusterEvent } from '../cluster/driver.ts';
import { isCandidacy, isRaftEventOfType, isVictory } from './explanation-context.ts';
import { endsLeadership } from './why-election.ts';

export interface TimedEvent {
  readonly event: ClusterEvent;
  readonly time: number;
}

/** Events that are this close may have happened in either order, because of two clocks or a late report. */
export const CLOCK_TOLERANCE_MS = 1_500;
/** A restored cluster repeats terms, so an event that is this much later is not a cause. */
const MAX_CAUSE_DELAY_MS = 60_000;

/** `entries` are sorted by the times of their events. In the result, no entry has an earlier `time` than its causes. */
export function orderByCause<Entry extends TimedEvent>(entries: readonly Entry[]): readonly Entry[] {
  const causesOf = indexCauses(entries.map(({ event }) => event));
  const waiting = new Map(entries.map((entry) => [entry.event, entry]));
  const placed = new Map<ClusterEvent, Entry>();
  const place = (event: ClusterEvent): number => {
    const entry = waiting.get(event);
    if (entry === undefined) return placed.get(event)?.time ?? Number.NEGATIVE_INFINITY;
    waiting.delete(event);
    const causes = causesOf(event).filter(({ time }) => time <= event.time + MAX_CAUSE_DELAY_MS);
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

/** The term that a node is in at an event of an election. The events of a pre-vote name the term that it would enter. */
export function termAt({ raft }: ClusterEvent): number | null {
  if (raft?.type === 'election' || raft?.type === 'vote-received') return raft.term - Number(raft.preVote);
  return raft?.type === 'role' ? raft.term : null;
}

/** The fault, the end of a process or the transfer because of which a node reports that it has lost its leader. */
export function findLoss(events: readonly ClusterEvent[], report: ClusterEvent): ClusterEvent | null {
  const [{ node, time }, loss] = [report, findLeaderLoss(report)];
  if (loss === null || node === null) return null;
  const distanceOf = (event: ClusterEvent): number => Math.abs(event.time - (time - loss.silenceMs));
  const causes = events.filter(
    (event) =>
      distanceOf(event) <= CLOCK_TOLERANCE_MS &&
      event.raft?.type !== 'role' &&
      (endsLeadership(event, loss.leader) || (event.kind === 'fault' && endsLeadership(event, node))),
  );
  // A kill is reported twice with one time. The second report is the end of the process.
  return causes.toReversed().sort((a, b) => distanceOf(a) - distanceOf(b))[0] ?? null;
}

function indexCauses(events: readonly ClusterEvent[]): (event: ClusterEvent) => readonly ClusterEvent[] {
  const reported = events.filter(({ raft }) => raft !== undefined);
  const byNode = Map.groupBy(reported, ({ node }) => node);
  const previous = new Map([...byNode.values()].flatMap((own) => own.map((event, i) => [event, own[i - 1]] as const)));
  const losses = events.filter(({ kind, raft }) => kind === 'fault' || kind === 'process' || raft?.type === 'transfer');
  const ballots = Map.groupBy(reported.filter(isBallot), termAt);
  const victories = Map.groupBy(reported.filter(isVictory), termAt);

  const inOtherNodes = (event: ClusterEvent): readonly (ClusterEvent | undefined)[] => {
    const term = termAt(event);
    const own = ballots.get(term) ?? [];
    if (isVictory(event)) return own.filter(({ time }) => time <= event.time + CLOCK_TOLERANCE_MS);
    if (isRaftEventOfType(event, 'role') && event.raft.leader !== null) return [victories.get(term)?.[0]];
    if (isRaftEventOfType(event, 'vote-received') && !event.raft.preVote)
      return [findEntryIntoTerm(byNode.get(event.raft.from) ?? [], event.raft.term)];
    // Only a candidate begins a term.
    const candidacies = own.filter(isCandidacy);
    return candidacies.some(({ node }) => node === event.node) ? [] : [candidacies[0]];
  };
  // The end of a killed process has the time of its fault.
  const faultsAt = (time: number): readonly ClusterEvent[] =>
    losses.filter((each) => each.kind === 'fault' && each.time === time);
  return (event) => {
    if (event.raft === undefined) return event.kind === 'process' ? faultsAt(event.time) : [];
    return [previous.get(event), findLoss(losses, event), ...inOtherNodes(event)].filter((cause) => cause != null);
  };
}

const isBallot = (event: ClusterEvent): boolean =>
  (event.raft?.type === 'election' || event.raft?.type === 'vote-received') && !event.raft.preVote;

/** The last event of a node before it answers a request for its vote in `term`. */
function findEntryIntoTerm(own: readonly ClusterEvent[], term: number): ClusterEvent | undefined {
  const at = own.findIndex((event) => (termAt(event) ?? 0) >= term);
  const first = own[at];
  if (first === undefined) return own.findLast((event) => termAt(event) !== null);
  const enters = isCandidacy(first) || (isRaftEventOfType(first, 'role') && first.raft.leader === null);
  return enters && termAt(first) === term ? first : own[at - 1];
}
