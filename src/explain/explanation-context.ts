/** The data that explanations are based on: a cluster status and the events recorded until then. */
import type { NodeId } from '../base/brand.ts';
import type { ErrorKind } from '../base/errors.ts';
import { formatAge } from '../base/text/measured-time.ts';
import { formatPastTime, joinWithConjunction } from '../base/text/wording.ts';
import type { ActiveFault, ClusterEvent, ClusterStatus, ObservedNode } from '../cluster/driver.ts';
import type { RaftEvent } from '../protocol/raft/status.ts';

export interface ExplanationContext {
  readonly status: ClusterStatus;
  /** Events of the cluster up to the explained moment, sorted by time. */
  readonly events: readonly ClusterEvent[];
  /** The moment to explain to the user, in wall-clock milliseconds since 1970. */
  readonly wall: number;
  readonly failure: LastFailure | null;
}

export type ClusterEventOfRaftType<Type extends RaftEvent['type']> = ClusterEvent & {
  readonly node: NodeId;
  readonly raft: RaftEvent & { readonly type: Type };
};

export function isRaftEventOfType<Type extends RaftEvent['type']>(
  event: ClusterEvent,
  type: Type,
): event is ClusterEventOfRaftType<Type> {
  return event.node !== null && event.raft?.type === type;
}

export const isVictory = (event: ClusterEvent): event is ClusterEventOfRaftType<'role'> =>
  isRaftEventOfType(event, 'role') && event.raft.role === 'leader';

export const isCandidacy = (event: ClusterEvent): event is ClusterEventOfRaftType<'election'> =>
  isRaftEventOfType(event, 'election') && !event.raft.preVote;

export function findNewestRaftEvent<Type extends RaftEvent['type']>(
  { events }: Pick<ExplanationContext, 'events'>,
  type: Type,
  wanted: (event: ClusterEventOfRaftType<Type>) => boolean,
): ClusterEventOfRaftType<Type> | null {
  const found = events.findLast((event) => isRaftEventOfType(event, type) && wanted(event));
  return found !== undefined && isRaftEventOfType(found, type) ? found : null;
}

export function findObservedNode({ nodes }: ClusterStatus, id: NodeId | null): ObservedNode | null {
  return nodes.find((node) => node.id === id) ?? null;
}

export function activeFaultsOnNode({ faults }: ClusterStatus, id: NodeId): readonly ActiveFault[] {
  return faults.filter((fault) => fault.nodes.includes(id));
}

/** Formats faults as a list, each with its command and number: `kill n4 (fault 1)`. */
export function formatFaultList(faults: readonly ActiveFault[]): string {
  return joinWithConjunction(faults.map(({ label, id }) => `${label} (fault ${id})`));
}

/** Formats the time of an event and its age: `at 12:04:31.220, 14s ago`. */
export function formatEventTime({ wall }: ExplanationContext, time: number): string {
  return `at ${formatPastTime(time, wall)}, ${wall - time < 1_000 ? 'just now' : `${formatAge(wall - time)} ago`}`;
}

export interface LastFailure {
  readonly line: string;
  /** When the command failed, in wall-clock milliseconds since 1970. */
  readonly time: number;
  readonly kind: ErrorKind;
  readonly message: string;
}

export const isHealEvent = ({ action, change, kind }: ClusterEvent): boolean =>
  kind === 'fault' ? change === 'healed' : action === 'heal' || action === 'undo';
