/**
 * Encodes the lines of a recording of a cluster. Each line has the changes of the cluster status
 * since the previous line, and the events between them.
 */

import type { NodeId } from '../../base/brand.ts';
import type { MemberStatus } from '../../protocol/status/status.ts';
import type { ClusterEvent, ClusterStatus, ObservedNode } from '../driver.ts';
import { toStoredFault } from '../faults/active-fault.ts';
import type { RecordedNodeChange, RecordingFrame } from './read-frame.ts';

/** An unchanged field is left out. A field that has lost its value is null, or an empty list. */
type ChangedFields = Omit<RecordedNodeChange, 'id'>;

export class FrameEncoder {
  #last: ClusterStatus | null = null;
  /** The last recorded status fields of each node, by name; lists and objects as JSON text. */
  readonly #fields = new Map<NodeId, Map<string, unknown>>();

  /**
   * Returns the changes of the cluster status since the last call; null if nothing has changed and
   * there are no events. `now` and `wall` are the monotonic and the wall-clock time of the same
   * moment. With `key`, all fields are written.
   */
  write(
    status: ClusterStatus,
    events: readonly ClusterEvent[],
    now: number,
    wall: number,
    key: boolean,
  ): RecordingFrame | null {
    const last = key ? null : this.#last;
    if (key) this.#fields.clear();
    this.#last = status;
    const nodes = status.nodes.flatMap((node) => this.#change(node, last, wall - now));
    const cluster = last !== null && isSameCluster(last, status) ? undefined : clusterOf(status);
    const faults = last?.faults === status.faults ? undefined : status.faults.map(toStoredFault);
    if (
      cluster === undefined &&
      nodes.length === 0 &&
      faults === undefined &&
      events.length === 0
    ) {
      return null;
    }

    return {
      time: wall,
      ...(key ? { key: true } : {}),
      ...(cluster === undefined ? {} : { cluster }),
      ...(nodes.length === 0 ? {} : { nodes }),
      ...(faults === undefined ? {} : { faults }),
      ...(events.length === 0 ? {} : { events }),
    };
  }

  #change(
    node: ObservedNode,
    last: ClusterStatus | null,
    toWall: number,
  ): readonly RecordedNodeChange[] {
    const old = last?.nodes.find(({ id }) => id === node.id) ?? null;
    if (old === node) return [];

    // If the node or its status was missing in the last frame of the recording, its whole status
    // must be written again.
    if (old?.status == null) this.#fields.delete(node.id);
    const status =
      node.status === old?.status ? undefined : this.#statusChange(node.id, node.status);
    const gone = this.#dropMissingFields(old, node);
    return [
      {
        id: node.id,
        ...processChange(old, node, toWall),
        ...(status === undefined ? {} : { status }),
        ...databaseChange(old, node),
        ...reachabilityChange(old, node),
        ...(gone.length === 0 ? {} : { gone }),
      },
    ];
  }

  /** Drops the recorded fields that the node's new status lacks, and returns their names. */
  #dropMissingFields(old: ObservedNode | null, { id, status }: ObservedNode): string[] {
    if (old?.status == null || status === null) return [];
    const missing = Object.keys(old.status).filter((name) => !(name in status));
    for (const name of missing) this.#fields.get(id)?.delete(name);
    return missing;
  }

  #statusChange(id: NodeId, status: MemberStatus | null): Record<string, unknown> | null {
    if (status === null) return null;
    const known = this.#fields.get(id) ?? new Map<string, unknown>();
    this.#fields.set(id, known);
    const changed: Record<string, unknown> = {};
    for (const [name, value] of Object.entries(status)) {
      const encoded = typeof value === 'object' ? JSON.stringify(value) : value;
      if (known.get(name) === encoded && known.has(name)) continue;
      known.set(name, encoded);
      changed[name] = value;
    }
    return changed;
  }
}

function processChange(
  old: ObservedNode | null,
  node: ObservedNode,
  toWall: number,
): ChangedFields {
  const seen = node.seenAt === null ? null : Math.round(node.seenAt + toWall);
  return {
    ...(old?.url === node.url ? {} : { url: node.url }),
    ...(old?.pid === node.pid ? {} : { pid: node.pid }),
    ...(old?.state === node.state ? {} : { state: node.state }),
    ...(old !== null && old.seenAt === node.seenAt ? {} : { seen }),
  };
}

function databaseChange(old: ObservedNode | null, node: ObservedNode): ChangedFields {
  return {
    ...(isSameValue(old?.database, node.database) ? {} : { database: node.database ?? null }),
    ...(isSameValue(old?.alarms, node.alarms) ? {} : { alarms: node.alarms ?? [] }),
  };
}

function reachabilityChange(old: ObservedNode | null, node: ObservedNode): ChangedFields {
  const isNewFailure = old?.silence !== node.silence || old?.unknown !== node.unknown;
  return {
    ...(isNewFailure && node.failureCause !== undefined && { failureCause: node.failureCause }),
    ...(old?.silence === node.silence ? {} : { silence: node.silence ?? null }),
    ...(old?.unknown === node.unknown ? {} : { unknown: node.unknown ?? null }),
    ...(old?.exitReason === node.exitReason ? {} : { exitReason: node.exitReason ?? null }),
    ...(old?.exitReason !== node.exitReason && node.exitCause && { exitCause: node.exitCause }),
    ...(old?.route === node.route ? {} : { route: node.route ?? null }),
    ...(old?.answer === node.answer ? {} : { answer: node.answer ?? null }),
  };
}

const isSameValue = (one: object | undefined, other: object | undefined): boolean =>
  one === other || JSON.stringify(one) === JSON.stringify(other);

function clusterOf({
  name,
  dir,
  leader,
  term,
  nodes,
  databases,
}: ClusterStatus): NonNullable<RecordingFrame['cluster']> {
  return {
    name,
    dir,
    leader,
    term,
    order: nodes.map(({ id }) => id),
    ...(databases !== undefined && { databases }),
  };
}

function isSameCluster(a: ClusterStatus, b: ClusterStatus): boolean {
  const sameNodes =
    a.nodes.length === b.nodes.length && a.nodes.every(({ id }, i) => id === b.nodes[i]?.id);
  return (
    sameNodes &&
    a.name === b.name &&
    a.dir === b.dir &&
    a.leader === b.leader &&
    a.term === b.term &&
    a.databases === b.databases
  );
}
