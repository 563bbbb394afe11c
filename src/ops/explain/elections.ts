/** Finds the elections in a list of events that is ordered by cause, and the events that belong to each. */
import type { NodeId } from '../../base/brand.ts';
import type { ClusterEvent } from '../cluster/driver.ts';
import { CLOCK_TOLERANCE_MS, findLoss, termAt } from './causal-order.ts';
import { type ClusterEventOfRaftType, isCandidacy, isRaftEventOfType, isVictory } from './explanation-context.ts';
import { listEventsWithoutLeader } from './why-election.ts';

export interface Election {
  /** The leader before the election; null if none is recorded. */
  readonly former: { readonly leader: NodeId; readonly term: number } | null;
  readonly loss: ClusterEvent | null;
  /** The events of roles and votes, from the loss of the leader to the last node that follows the winner. */
  readonly events: readonly ClusterEvent[];
  /** Null while the election still fails. */
  readonly victory: ClusterEventOfRaftType<'role'> | null;
}

/** Oldest first. Attempts that have ended without a new leader are left out, but those that continue are the last election. */
export function listElections(events: readonly ClusterEvent[]): readonly Election[] {
  const elections: Election[] = [];
  let former: Election['former'] = null;
  let from = 0;
  for (const [at, event] of events.entries()) {
    if (!isRaftEventOfType(event, 'role') || event.raft.leader === null) continue;
    if (isVictory(event)) {
      const { loss, events: own } = findAttempts(events.slice(from, at), [event.node], former);
      elections.push({ former, loss, events: [...own, event, ...listAftermath(events, at)], victory: event });
      from = at + 1;
    }
    if (former === null || event.raft.term > former.term) former = { leader: event.raft.leader, term: event.raft.term };
  }
  const rest = events.slice(from);
  const failing = listFailingNodes(rest, former?.term ?? 0);
  return failing.length === 0 ? elections : [...elections, { former, ...findAttempts(rest, failing, former), victory: null }];
}

/** The running nodes that campaign for a term after `term`, and have not followed a leader since. */
function listFailingNodes(events: readonly ClusterEvent[], term: number): readonly NodeId[] {
  return [...new Set(events.flatMap(({ node }) => node ?? []))].filter((id) => {
    const own = listEventsWithoutLeader(events, id);
    const last = own.findLast(({ kind, raft }) => kind === 'process' || raft?.type === 'election');
    return last?.raft?.type === 'election' && last.raft.term > term;
  });
}

/** The election begins when the last of `seekers` lost its leader. Nodes that had none long before have troubles of their own. */
function findAttempts(
  events: readonly ClusterEvent[],
  seekers: readonly NodeId[],
  former: Election['former'],
): Pick<Election, 'loss' | 'events'> {
  const current = events.filter((event) => (termAt(event) ?? -1) >= (former?.term ?? 0));
  const runs = [...new Set(current.flatMap(({ node }) => node ?? []))].map((id) => listEventsWithoutLeader(current, id));
  const starts = new Set(runs.map(([first]) => first));
  const start = current.findLast((event) => starts.has(event) && seekers.some((id) => id === event.node));
  if (start === undefined) return { loss: null, events: [] };
  const loss = findLoss(events, start);
  const begin = loss ?? current.find((event) => starts.has(event) && event.time >= start.time - CLOCK_TOLERANCE_MS) ?? start;
  const since = new Set(events.slice(events.indexOf(begin)));
  const members = new Set(runs.filter((run) => (run[0] !== undefined && since.has(run[0])) || run.some(isCandidacy)).flat());
  return { loss, events: [...since].filter((event) => event === loss || members.has(event)) };
}

/** The role changes with which the other nodes accept the victory at position `at`. */
function listAftermath(events: readonly ClusterEvent[], at: number): readonly ClusterEvent[] {
  const [victory, aftermath] = [events[at], [] as ClusterEvent[]];
  for (let next = at + 1; victory !== undefined && next < events.length; next += 1) {
    const event = events[next];
    if (event === undefined || event.time > victory.time + CLOCK_TOLERANCE_MS || isVictory(event)) break;
    // What follows a new fault has another cause.
    if (event.kind === 'fault' && event.severity === 'warn') break;
    if (isRaftEventOfType(event, 'role') && termAt(event) === termAt(victory) && event.node !== victory.node)
      aftermath.push(event);
  }
  return aftermath;
}
