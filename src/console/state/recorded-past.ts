/**
 * Restores the cluster at any point of a recording: the last status before that point, taken
 * forward by the events up to it.
 */

import type { ClusterEvent, ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import type { ClusterRecording, RecordedClusterEvent } from '../../cluster/recording/recording.ts';
import { orderByCause, type TimedEvent } from '../../explain/causal-order.ts';
import { type Election, listElections } from '../../explain/elections.ts';
import { isHealEvent, isVictory } from '../../explain/explanation-context.ts';
import { findLeaderNode } from '../../explain/log-cells.ts';
import {
  afterRestart,
  applyRaftEvents,
  beforeFirstElection,
  showsEvent,
  withFirstEntry,
} from '../../explain/status-at-step.ts';
import { isFirstElection, type RecordingStart } from './recording-start.ts';

export interface Point {
  readonly time: number;
  /** The selected event; null between events. */
  readonly event: ClusterEvent | null;
}

export type PastEvent = RecordedClusterEvent & TimedEvent;

/** No more events than these lie between a point and the statuses around it. */
export const NEAR_EVENTS = 400;
/** A status and the events that led to it are recorded within this many frames of each other. */
const NEAR_FRAMES = 8;
/** The last status of a node that starts again is looked for in this many frames. */
const START_FRAMES = 128;

/** It holds the events that the recording had when it was created. */
export class RecordedPast {
  /** Ordered by cause. */
  readonly events: readonly PastEvent[];
  readonly elections: readonly Election[];
  readonly #recording: ClusterRecording;
  readonly #counts: ReadonlyMap<ClusterEvent, number>;
  readonly #statuses = new Map<number, ClusterStatus>();

  constructor(recording: ClusterRecording) {
    this.#recording = recording;
    // A node's clock may be ahead, but no event happens after it is recorded.
    this.events = orderByCause(
      recording.events().map((each) => ({
        ...each,
        time: Math.min(each.event.time, recording.timeOf(each.frame) ?? 0),
      })),
    );
    this.#counts = new Map(this.events.map(({ event }, i) => [event, i + 1]));
    this.elections = listElections(this.events.map(({ event }) => event));
  }

  /** The number of events up to a point. */
  countUntil({ time, event }: Point): number {
    return (
      (event && this.#counts.get(event)) ??
      this.events.findLastIndex((each) => each.time <= time) + 1
    );
  }

  find(event: ClusterEvent | null): PastEvent | undefined {
    return event === null ? undefined : this.events[(this.#counts.get(event) ?? 0) - 1];
  }

  get start(): RecordingStart {
    return {
      time: this.#recording.span?.from ?? 0,
      status: this.recordedAt(this.#recording.frameAt(0)),
    };
  }

  /**
   * The newest frame whose status shows nothing after the point. It is before the first frame if
   * there is none.
   */
  findFrame(point: Point): number {
    const count = this.countUntil(point);
    const own = this.find(point.event);

    // An event that changes no node, such as a command, is shown with the status that was recorded
    // with it.
    let frame =
      own !== undefined && changesNodes(own)
        ? this.#frameBefore(own)
        : (own?.frame ?? this.#frameAt(point.time));

    const later = this.events.slice(count, count + NEAR_EVENTS).filter(changesNodes);
    for (const each of later) {
      if (each.frame <= frame + NEAR_FRAMES) frame = Math.min(frame, this.#frameBefore(each));
    }

    const near = [own ?? [], later].flat().filter((each) => each.frame <= frame + NEAR_FRAMES);
    const isAhead = (at: number): boolean =>
      this.#recording.timeOf(at) !== null &&
      near.some(({ event }) => showsEvent(this.recordedAt(at), event));

    for (const least = frame - NEAR_FRAMES; frame > least && isAhead(frame);) frame -= 1;
    return frame;
  }

  statusAt(point: Point, frame: number = this.findFrame(point)): ClusterStatus {
    const count = this.countUntil(point);
    const past = this.events.slice(Math.max(0, count - NEAR_EVENTS), count);
    const [first] = this.elections;
    const isBlank =
      this.#recording.timeOf(frame) === null &&
      first !== undefined &&
      isFirstElection(first, this.start);

    let status = isBlank
      ? beforeFirstElection(this.recordedAt(frame), point.time)
      : this.recordedAt(frame);

    // The events of processes and faults are only text, so their effect is read from their own
    // frame.
    for (const { event, frame: own } of isBlank ? [] : past.filter((each) => each.frame > frame)) {
      if (event.kind === 'process') status = withProcess(status, this.recordedAt(own), event);
      else if (event.kind === 'fault') status = withFault(status, this.recordedAt(own), event);
    }

    const advanced = applyRaftEvents(
      { ...status, nodes: status.nodes.map((node) => this.#withStatus(node, frame, past)) },
      past.map(({ event }) => event),
      (event, { wallTime }) =>
        isBlank ||
        (this.find(event)?.frame ?? 0) > frame ||
        event.time >= (wallTime ?? Number.POSITIVE_INFINITY),
    );

    return this.#withFirstEntry(
      advanced,
      past.findLast(({ event }) => isVictory(event)),
    );
  }

  recordedAt(frame: number): ClusterStatus {
    if (this.#recording.timeOf(frame) === null) return this.#recording.statusAt(frame);
    if (this.#statuses.size > 4 * NEAR_FRAMES) this.#statuses.clear();
    const status = this.#statuses.get(frame) ?? this.#recording.statusAt(frame);
    this.#statuses.set(frame, status);
    return status;
  }

  /** A node that starts again can take part in an election before its first status arrives. */
  #withStatus(node: ObservedNode, frame: number, past: readonly PastEvent[]): ObservedNode {
    if (node.status !== null || node.state !== 'up') return node;
    const newest = past.findLast(
      ({ event }) => event.node === node.id || voterOf(event) === node.id,
    );
    if (newest?.event.raft === undefined || newest.frame <= frame) return node;

    for (
      let at = frame;
      at > frame - START_FRAMES && this.#recording.timeOf(at) !== null;
      at -= 1
    ) {
      const last = this.recordedAt(at).nodes.find(({ id }) => id === node.id)?.status;
      if (last != null) return { ...node, status: afterRestart(last), seenAt: newest.time };
    }

    return node;
  }

  #withFirstEntry(cluster: ClusterStatus, victory: PastEvent | undefined): ClusterStatus {
    const leader = findLeaderNode(cluster);
    if (
      leader?.status == null ||
      victory === undefined ||
      leader.status.lastTerm === leader.status.term
    ) {
      return cluster;
    }

    for (let frame = victory.frame; frame < victory.frame + NEAR_FRAMES; frame += 1) {
      const later = this.recordedAt(frame).nodes.find(({ id }) => id === leader.id)?.status;
      if (later?.lastTerm !== leader.status.term) continue;
      const status = withFirstEntry(leader.status, later);
      return {
        ...cluster,
        nodes: cluster.nodes.map((node) => (node === leader ? { ...node, status } : node)),
      };
    }

    return cluster;
  }

  #frameAt(time: number): number {
    return this.#recording.frameAt(time) - Number(time < (this.#recording.span?.from ?? 0));
  }

  #frameBefore({ frame, time }: PastEvent): number {
    return Math.min(frame - 1, this.#frameAt(time));
  }
}

function changesNodes({ event: { kind, raft, fault } }: PastEvent): boolean {
  if (raft !== undefined) return kind !== 'log' || raft.type === 'truncated';
  return kind === 'process' || (kind === 'fault' && fault !== null);
}

const voterOf = ({ raft }: ClusterEvent): string | null =>
  raft?.type === 'vote-received' ? raft.from : null;

function withProcess(
  status: ClusterStatus,
  later: ClusterStatus,
  { node: id }: ClusterEvent,
): ClusterStatus {
  const next = later.nodes.find((node) => node.id === id);
  const nodes = status.nodes.map((node) => {
    if (node.id !== next?.id) return node;
    const isNew = next.pid !== null && next.pid !== node.pid;
    return { ...next, status: isNew ? null : node.status, seenAt: isNew ? null : node.seenAt };
  });
  return { ...status, nodes };
}

function withFault(
  status: ClusterStatus,
  later: ClusterStatus,
  event: ClusterEvent,
): ClusterStatus {
  const others = status.faults.filter(({ id }) => id !== event.fault);
  const added = isHealEvent(event) ? [] : later.faults.filter(({ id }) => id === event.fault);
  return {
    ...status,
    faults: [...others, ...added],
    ...(isHealEvent(event) && { endedFaults: later.endedFaults ?? [] }),
  };
}
