/**
 * Merges repeated pre-votes in the console's event list into one event: a node that cannot win asks for them once a second. Pure.
 */
import type { NodeId } from '../../base/brand.ts';
import { joinWithConjunction } from '../../base/text/wording.ts';
import type { ClusterEvent } from '../../ops/cluster/driver.ts';
import { formatTimeBetween } from '../../ops/explain/explanation-context.ts';

/** Consecutive pre-votes of one node, and the nodes that refused them. */
interface Run {
  readonly term: number;
  readonly asked: readonly ClusterEvent[];
  readonly refusedBy: ReadonlySet<NodeId>;
  /** Index in the event list of this run's newest event. */
  readonly at: number;
  readonly places: readonly number[];
}

const CACHE = new WeakMap<readonly ClusterEvent[], readonly ClusterEvent[]>();

/**
 * Merges consecutive pre-vote attempts of a node in one term into a single event at the position of the newest. Other events end
 * a run, so causes and effects keep their order.
 */
export function collapsePreVoteEvents(events: readonly ClusterEvent[]): readonly ClusterEvent[] {
  const known = CACHE.get(events);
  if (known !== undefined) return known;
  const collapsed = collapse(events);
  CACHE.set(events, collapsed);
  return collapsed;
}

function collapse(events: readonly ClusterEvent[]): readonly ClusterEvent[] {
  const hidden = new Set<number>();
  const told = new Map<number, ClusterEvent>();
  const open = new Map<NodeId, Run>();
  const close = (run: Run): void => {
    if (run.asked.length < 2) return;
    for (const place of run.places) hidden.add(place);
    told.set(run.at, summary(run));
  };
  events.forEach((event, place) => {
    const ballot = ballotOf(event);
    if (ballot === null) {
      for (const run of open.values()) close(run);
      open.clear();
      return;
    }
    const run = open.get(ballot.node);
    if (run !== undefined && run.term !== ballot.term) close(run);
    open.set(ballot.node, extended(run?.term === ballot.term ? run : null, ballot, event, place));
  });
  for (const run of open.values()) close(run);
  if (told.size === 0) return events;
  return events.flatMap((event, place) => told.get(place) ?? (hidden.has(place) ? [] : event));
}

interface Ballot {
  readonly node: NodeId;
  readonly term: number;
  readonly asks: boolean;
  readonly refusedBy: NodeId | null;
}

function ballotOf({ node, raft }: ClusterEvent): Ballot | null {
  if (node === null || raft === undefined) return null;
  if (raft.type === 'election' && raft.preVote) return { node, term: raft.term, asks: true, refusedBy: null };
  if (raft.type === 'vote-received' && raft.preVote && !raft.granted)
    return { node, term: raft.term, asks: false, refusedBy: raft.from };
  return null;
}

function extended(run: Run | null, ballot: Ballot, event: ClusterEvent, place: number): Run {
  const asked = run?.asked ?? [];
  const refused = run?.refusedBy ?? new Set();
  return {
    term: ballot.term,
    asked: ballot.asks ? [...asked, event] : asked,
    refusedBy: ballot.refusedBy === null ? refused : new Set([...refused, ballot.refusedBy]),
    at: place,
    places: [...(run?.places ?? []), place],
  };
}

/**
 * Merges a run of repeated pre-votes into one event. It keeps the sequence number of the first event, so that the list's cursor
 * stays on it, and has the time of the last attempt.
 */
function summary({ term, asked, refusedBy }: Run): ClusterEvent {
  const first = asked[0];
  const last = asked.at(-1);
  const text = `asked for pre-votes for term ${term} ${asked.length} times in ${formatTimeBetween(first?.time ?? 0, last?.time ?? 0)}`;
  const refusal = refusedBy.size === 0 ? 'no answer' : `refused by ${joinWithConjunction([...refusedBy].sort())}`;
  return {
    seq: first?.seq ?? 0,
    time: last?.time ?? 0,
    node: first?.node ?? null,
    kind: 'election',
    severity: 'info',
    text: `${text}; ${refusal}`,
    fault: null,
    ...(last?.raft === undefined ? {} : { raft: last.raft }),
  };
}
