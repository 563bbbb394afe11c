/**
 * Answers questions about the events of one election. An answer about an event uses only the events
 * before it.
 */
import type { NodeId } from '../base/brand.ts';
import { majority } from '../base/majority.ts';
import type { ClusterEvent, ProcessStop } from '../cluster/driver.ts';
import type { Election } from './elections.ts';
import {
  type ClusterEventOfRaftType,
  isCandidacy,
  isRaftEventOfType,
} from './explanation-context.ts';
import { processStopOf } from './node-facts.ts';

/** A node asks for pre-votes or votes. */
export type Request = ClusterEventOfRaftType<'election'>;
/**
 * An answer reaches that node. No recorded event tells of an answer that is lost, or that arrives
 * after the node has given up.
 */
export type Reply = ClusterEventOfRaftType<'vote-received'>;
export type RoleChange = ClusterEventOfRaftType<'role'>;

export class ElectionRecord {
  readonly election: Election;
  readonly voterCount: number;
  readonly quorum: number;
  /** The requests before the victory. */
  readonly requests: readonly Request[];
  /** The requests for votes, without those for pre-votes. */
  readonly candidacies: readonly Request[];
  readonly replies: readonly Reply[];
  readonly roleChanges: readonly RoleChange[];
  readonly #processEvents: readonly ClusterEvent[];
  readonly #positions: ReadonlyMap<ClusterEvent, number>;

  constructor(election: Election, voterCount: number) {
    const { events } = election;
    this.election = election;
    this.voterCount = voterCount;
    this.quorum = majority(voterCount);
    this.#positions = new Map(events.map((event, position) => [event, position]));
    this.requests = events
      .filter((event) => isRaftEventOfType(event, 'election'))
      .filter((event) => this.isBefore(event, election.victory));

    this.candidacies = this.requests.filter(isCandidacy);
    this.replies = events.filter((event) => isRaftEventOfType(event, 'vote-received'));
    this.#processEvents = events.filter(({ kind }) => kind === 'process');
    this.roleChanges = events.filter((event) => isRaftEventOfType(event, 'role'));
  }

  /** Every event is before one that has not happened. */
  isBefore(event: ClusterEvent, other: ClusterEvent | null | undefined): boolean {
    return other == null || this.#positionOf(event) < this.#positionOf(other);
  }

  /** The events that a node has reported before `end`. */
  listEventsOf(node: NodeId, end: ClusterEvent): readonly ClusterEvent[] {
    return this.election.events
      .slice(0, this.#positionOf(end))
      .filter((event) => event.node === node);
  }

  /** The answers to the last request that a candidate has made before `end`. */
  listReplies(candidate: NodeId, end: ClusterEvent): readonly Reply[] {
    const ownEvents = this.listEventsOf(candidate, end);
    const requestIndex = ownEvents.findLastIndex(({ raft }) => raft?.type === 'election');
    return ownEvents
      .slice(requestIndex + 1)
      .filter((event) => isRaftEventOfType(event, 'vote-received'));
  }

  /** The nodes that have granted that request. */
  listSupporters(candidate: NodeId, end: ClusterEvent): readonly NodeId[] {
    return this.listReplies(candidate, end).flatMap(({ raft }) =>
      raft.granted ? [raft.from] : [],
    );
  }

  /** The votes of a term that are known before `end`: the chosen candidate, by voter. */
  findKnownVotes(term: number, end: ClusterEvent): ReadonlyMap<NodeId, NodeId> {
    const isKnown = (event: Request | Reply): boolean =>
      event.raft.term === term && this.isBefore(event, end);
    const votes = new Map<NodeId, NodeId>();
    for (const { node } of this.candidacies.filter(isKnown)) votes.set(node, node);
    for (const { node, raft } of this.replies.filter(isKnown)) {
      if (raft.granted && !raft.preVote) votes.set(raft.from, node);
    }
    return votes;
  }

  /** How a node has stopped during the election, if it has not returned before `end`. */
  findStop(node: NodeId, end: ClusterEvent): ProcessStop | null {
    const newest = this.#processEvents.findLast(
      (event) => event.node === node && this.isBefore(event, end),
    );
    return newest === undefined ? null : processStopOf(newest);
  }

  /**
   * The nodes whose processes do not run at any time between two events. An unreachable node may
   * still run.
   */
  listAbsentNodes(start: ClusterEvent, end: ClusterEvent): readonly NodeId[] {
    const known = this.#processEvents.filter((event) => this.isBefore(event, end));
    const newestByNode = new Map(known.map((event) => [event.node, event]));
    return [...newestByNode.values()].flatMap((event) => {
      const stop = processStopOf(event);
      const isAbsent = stop !== null && stop !== 'unreachable' && this.isBefore(event, start);
      return isAbsent && event.node !== null ? [event.node] : [];
    });
  }

  /** Whether a node is the former leader, asks for votes, or answers. */
  takesPart(node: NodeId): boolean {
    if (node === this.election.former?.leader) return true;
    return (
      this.requests.some((request) => request.node === node) ||
      this.replies.some(({ raft }) => raft.from === node)
    );
  }

  #positionOf(event: ClusterEvent): number {
    return this.#positions.get(event) ?? 0;
  }
}
