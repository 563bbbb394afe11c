/**
 * Merges events into rows: all steps of an election take one. So do nodes that join a leader
 * together, and repeated pre-votes, which a node that cannot win asks for once a second.
 */

import type { NodeId } from '../../base/brand.ts';
import { joinWithConjunction } from '../../base/text/wording.ts';
import type { ClusterEvent } from '../../cluster/driver.ts';

/** Consecutive pre-votes of one node, and the nodes that answered them. */
interface ElectionRun {
  readonly term: number;
  readonly asked: readonly ClusterEvent[];
  readonly grantedBy: ReadonlySet<NodeId>;
  readonly refusedBy: ReadonlySet<NodeId>;
  /** Index in the event list of this run's newest event. */
  readonly at: number;
  readonly places: readonly number[];
}

export interface EventRow extends ClusterEvent {
  /** The merged events, which the row opens to. */
  readonly steps?: readonly ClusterEvent[];
}

/** A pre-vote or a new follower belongs to an election if it is this close to its candidacies. */
const ELECTION_MS = 1_000;
const ROWS = new WeakMap<readonly ClusterEvent[], readonly EventRow[]>();

export function foldEvents(events: readonly ClusterEvent[]): readonly EventRow[] {
  const rows = ROWS.get(events) ?? collapse(foldFollowers(foldElections(events)));
  ROWS.set(events, rows);
  return rows;
}

function foldElections(events: readonly ClusterEvent[]): readonly EventRow[] {
  const replaced = new Map<ClusterEvent, EventRow | null>();
  const terms = Map.groupBy(events, electionTermOf);
  for (const [term, own] of terms) {
    const isCandidacy = ({ raft }: ClusterEvent): boolean =>
      raft?.type === 'election' && !raft.preVote;
    const win = own.find(({ raft }) => raft?.type === 'role' && raft.role === 'leader');
    const first = own.find(isCandidacy) ?? win;
    const last = win ?? own.findLast(isCandidacy);
    if (term === null || first === undefined || last === undefined) continue;
    // Followers report the loss of their leader in the term before.
    const losses = (terms.get(term - 1) ?? []).filter(
      (event) => event.raft?.type === 'role' && event.raft.leader === null && !replaced.has(event),
    );
    const steps = [...losses, ...own]
      .filter(({ time }) => time >= first.time - ELECTION_MS && time <= last.time + ELECTION_MS)
      .sort((a, b) => a.time - b.time);
    if (steps.length < 2) continue;
    const candidates = [...new Set(own.filter(isCandidacy).flatMap(({ node }) => node ?? []))];
    const rivals = candidates.filter((node) => node !== last.node);
    const against = rivals.length === 0 ? '' : `, against ${joinWithConjunction(rivals)}`;
    const isLost =
      terms.get(term + 1)?.some(isCandidacy) &&
      own.every(({ raft }) => raft?.type !== 'role' || raft.leader === null);
    const text = isLost
      ? `did not win term ${term}${rivals.length === 0 ? '' : `; neither did ${joinWithConjunction(rivals, 'or')}`}`
      : `${win?.text ?? `is a candidate for term ${term}`}${against}`;
    for (const step of steps) replaced.set(step, null);
    // The row has the number of the first candidacy, so that the cursor stays on it when a node
    // wins.
    replaced.set(last, { ...last, seq: first.seq, text, steps });
  }

  return replaceEvents(events, replaced);
}

/** Null removes an event. */
function replaceEvents(
  events: readonly EventRow[],
  replaced: ReadonlyMap<ClusterEvent, EventRow | null>,
): readonly EventRow[] {
  return replaced.size === 0
    ? events
    : events.flatMap((event) => (replaced.has(event) ? (replaced.get(event) ?? []) : event));
}

/** After a partition, each node of the minority enters the newer term, and then follows. */
function foldFollowers(events: readonly EventRow[]): readonly EventRow[] {
  const replaced = new Map<ClusterEvent, EventRow | null>();
  for (const run of listFollowerRuns(events)) {
    const joined = run.filter(({ leader }) => leader !== null);
    const nodes = [...new Set(joined.flatMap(({ event }) => event.node ?? []))].sort(compareNames);
    const steps = run
      .map(({ event }) => event)
      .filter(({ node }) => node !== null && nodes.includes(node));
    const last = joined.at(-1);
    if (last === undefined || steps.length < 2) continue;

    const text = `${joinWithConjunction(nodes)} follow ${last.leader} in term ${last.term}`;
    const row = { ...last.event, seq: steps[0]?.seq ?? last.event.seq, steps };
    for (const step of steps) replaced.set(step, null);
    replaced.set(last.event, nodes.length === 1 ? row : { ...row, node: null, text });
  }

  return replaceEvents(events, replaced);
}

const compareNames = (a: string, b: string): number => a.length - b.length || (a < b ? -1 : 1);

/** `leader` is null if the node has only entered the term. */
interface FollowerStep {
  readonly event: ClusterEvent;
  readonly term: number;
  readonly leader: NodeId | null;
}

/** A run has the steps of one term that come in quick succession. */
function listFollowerRuns(events: readonly EventRow[]): readonly (readonly FollowerStep[])[] {
  const runs: FollowerStep[][] = [];
  for (const event of events) {
    const { raft, severity, time } = event;
    if (raft?.type !== 'role' || raft.role !== 'follower' || severity !== 'info') continue;
    const { term, leader, cause } = raft;
    if (leader === null && cause?.kind !== 'newer-term') continue;

    const previous = runs.at(-1)?.at(-1);
    if (previous?.term !== term || time - previous.event.time > ELECTION_MS) runs.push([]);
    runs.at(-1)?.push({ event, term, leader });
  }
  return runs;
}

/** A leader that steps down is a warning, and keeps its own row. */
function electionTermOf({ raft, severity }: ClusterEvent): number | null {
  if (raft?.type === 'election' || raft?.type === 'vote-received') return raft.term;
  return raft?.type === 'role' && severity === 'info' ? raft.term : null;
}

const CACHE = new WeakMap<readonly ClusterEvent[], readonly ClusterEvent[]>();

/**
 * Merges consecutive pre-vote attempts of a node in one term into a single event at the position of
 * the newest. Other events of the cluster end a run, so causes and effects keep their order.
 */
export function collapsePreVotes(events: readonly ClusterEvent[]): readonly ClusterEvent[] {
  const known = CACHE.get(events);
  if (known !== undefined) return known;
  const collapsed = collapse(events);
  CACHE.set(events, collapsed);
  return collapsed;
}

function collapse(events: readonly ClusterEvent[]): readonly ClusterEvent[] {
  const hidden = new Set<number>();
  const summaries = new Map<number, ClusterEvent>();
  const open = new Map<NodeId, ElectionRun>();
  const close = (run: ElectionRun): void => {
    if (run.asked.length === 0 || run.places.length < 2) return;
    for (const position of run.places) hidden.add(position);
    summaries.set(run.at, summarizeRun(run));
  };

  events.forEach((event, position) => {
    const ballot = ballotOf(event);
    if (ballot === null) {
      if (event.kind === 'note' && event.fault !== null) return;
      // A node that is refused becomes a follower until its next attempt.
      const own = event.node === null ? undefined : open.get(event.node);
      const { raft, severity } = event;
      if (
        own?.asked.length &&
        raft?.type === 'role' &&
        raft.leader === null &&
        raft.term < own.term &&
        severity === 'info'
      ) {
        hidden.add(position);
        return;
      }
      for (const run of open.values()) close(run);
      open.clear();
      return;
    }

    const run = open.get(ballot.node);
    if (run !== undefined && run.term !== ballot.term) close(run);
    open.set(
      ballot.node,
      addBallot(run?.term === ballot.term ? run : null, ballot, event, position),
    );
  });

  for (const run of open.values()) close(run);
  if (hidden.size === 0) return events;

  return events.flatMap(
    (event, position) => summaries.get(position) ?? (hidden.has(position) ? [] : event),
  );
}

interface Ballot {
  readonly node: NodeId;
  readonly term: number;
  readonly asks: boolean;
  readonly grantedBy: NodeId | null;
  readonly refusedBy: NodeId | null;
}

function ballotOf({ node, raft }: ClusterEvent): Ballot | null {
  if (node === null || raft === undefined) return null;
  if (raft.type === 'election' && raft.preVote) {
    return { node, term: raft.term, asks: true, grantedBy: null, refusedBy: null };
  }
  if (raft.type === 'vote-received' && raft.preVote) {
    return {
      node,
      term: raft.term,
      asks: false,
      grantedBy: raft.granted ? raft.from : null,
      refusedBy: raft.granted ? null : raft.from,
    };
  }

  return null;
}

function addBallot(
  run: ElectionRun | null,
  ballot: Ballot,
  event: ClusterEvent,
  position: number,
): ElectionRun {
  const asked = run?.asked ?? [];
  const plus = (nodes: ReadonlySet<NodeId> = new Set(), node: NodeId | null = null) =>
    node === null ? nodes : new Set([...nodes, node]);
  return {
    term: ballot.term,
    asked: ballot.asks ? [...asked, event] : asked,
    grantedBy: plus(run?.grantedBy, ballot.grantedBy),
    refusedBy: plus(run?.refusedBy, ballot.refusedBy),
    at: position,
    places: [...(run?.places ?? []), position],
  };
}

/**
 * Merges a run of repeated pre-votes into one event. It keeps the sequence number of the first
 * event, so that the list's cursor stays on it, and has the time of the last attempt.
 */
function summarizeRun({ term, asked, grantedBy, refusedBy }: ElectionRun): ClusterEvent {
  const first = asked[0];
  const last = asked.at(-1);
  const text = `asked for pre-votes${asked.length === 1 ? '' : ` ${asked.length} times`} (term ${term})`;
  const by = (verb: string, nodes: ReadonlySet<NodeId>) =>
    nodes.size === 0 ? [] : [`${verb} by ${joinWithConjunction([...nodes].sort())}`];
  const answers =
    [...by('granted', grantedBy), ...by('refused', refusedBy)].join(', ') || 'no answer';
  return {
    seq: first?.seq ?? 0,
    time: last?.time ?? 0,
    node: first?.node ?? null,
    kind: 'election',
    severity: 'info',
    text: `${text}; ${answers}`,
    fault: null,
    ...(last?.raft === undefined ? {} : { raft: last.raft }),
  };
}
/** Drops an event that reports a fault if the list also contains the command that injected it. */
export function withoutDuplicateFaults(events: readonly ClusterEvent[]): readonly ClusterEvent[] {
  const set = new Set(events.filter(({ kind }) => kind === 'command').map(({ fault }) => fault));
  set.delete(null);
  return set.size === 0
    ? events
    : events.filter((event) => !set.has(event.fault) || !isSetting(event, event.fault));
}

export function isSetting({ kind, severity, fault }: ClusterEvent, id: number | null): boolean {
  return kind === 'fault' && severity === 'warn' && fault === id;
}
