/**
 * The events for processes that start, pause or resume, and for faults that end. A program notices
 * these changes late, so each event gets the time of the change itself, and stands before its
 * effects.
 */

import { findLeaderLoss } from '../../base/text/election-reason.ts';
import type {
  ActiveFault,
  ClusterEvent,
  ClusterStatus,
  EndedFault,
  ObservedNode,
} from '../driver.ts';
import { createBriefFault } from '../faults/ended-faults.ts';

export type ChangeEvent = Pick<ClusterEvent, 'severity' | 'text' | 'time' | 'action' | 'change'>;

export interface ChangeContext {
  /** With the faults that were read together with the change. */
  readonly cluster: ClusterStatus;
  /** In the order of their arrival. */
  readonly events: readonly ClusterEvent[];
  readonly wall: number;
  /** On the clock of `seenAt`. */
  readonly now: number;
}

/** `outsidePause` is a pause that has just ended, and that no ledger has. */
export function describeRunChange(
  old: ObservedNode,
  { state, pid }: Pick<ObservedNode, 'state' | 'pid'>,
  context: ChangeContext,
): { readonly events: readonly ChangeEvent[]; readonly outsidePause?: EndedFault } {
  if (state === 'down') return { events: [] };
  const isNew = pid !== old.pid;
  const events: ChangeEvent[] = isNew
    ? [
        {
          severity: 'info',
          text: `started (pid ${pid})`,
          time: dateRun(old, context),
          action: 'restart',
          change: 'started',
        },
      ]
    : [];

  if (state === 'paused' && (isNew || old.state !== 'paused')) {
    events.push({
      severity: 'warn',
      text: `paused (pid ${pid})`,
      time: isNew ? context.wall : datePause(old, context),
      action: 'pause',
      change: 'paused',
    });
  }

  if (state !== 'up' || old.state !== 'paused' || isNew) return { events };
  const since = context.events.findLast((event) => isProcessEventOf(old, event))?.time;
  const isThisPause = (fault: ActiveFault): boolean =>
    pauses(fault, old) && (fault.until ?? 0) >= (since ?? 0);
  const healed = context.cluster.endedFaults?.findLast(isThisPause);
  const time = Math.min(dateRun(old, context), healed?.until ?? context.wall);
  const resumed = {
    severity: 'info',
    text: `resumed (pid ${pid})`,
    time,
    action: 'resume',
    change: 'resumed',
  } as const;
  if (healed !== undefined) return { events: [resumed] };

  return {
    events: [resumed],
    outsidePause: createBriefFault('freeze', [old.id], since ?? time, time - (since ?? time)),
  };
}

const isProcessEventOf = ({ id }: ObservedNode, { kind, node }: ClusterEvent): boolean =>
  kind === 'process' && node === id;

const pauses = ({ kind, nodes }: ActiveFault, { id }: ObservedNode): boolean =>
  kind === 'pause' && nodes.includes(id);

/** A process runs before the first event that it reports. */
function dateRun(node: ObservedNode, { events, wall }: ChangeContext): number {
  const last = events.findLastIndex((event) => isProcessEventOf(node, event));
  const after = events[last]?.time ?? Number.NEGATIVE_INFINITY;
  // Without an earlier event of the process, those of a former one cannot be told from the new
  // ones.
  if (last < 0 && node.seenAt !== null) return wall;
  const first = events
    .slice(last + 1)
    .find((event) => event.node === node.id && event.raft !== undefined && event.time > after);
  return first === undefined ? wall : Math.min(wall, first.time - 1);
}

/** A pause from outside began when the node was last heard, by this program or by its followers. */
function datePause(node: ObservedNode, { cluster, events, now, wall }: ChangeContext): number {
  const seenAt = wall - (now - (node.seenAt ?? now));
  const resumedAt = events.findLast((event) => isProcessEventOf(node, event))?.time ?? 0;
  const fault = cluster.faults.findLast((each) => pauses(each, node) && each.since >= resumedAt);
  if (fault !== undefined) return fault.since;
  const heardAt = events.flatMap((event) => {
    const loss = event.time > seenAt ? findLeaderLoss(event) : null;
    return loss?.leader === node.id && loss.silenceMs > 0 ? event.time - loss.silenceMs : [];
  });
  return Math.round(Math.min(wall, Math.max(seenAt, resumedAt, ...heardAt)));
}

export const dateHeal = ({ id }: ActiveFault, ended: readonly EndedFault[], wall: number): number =>
  Math.min(wall, ended.findLast((fault) => fault.id === id)?.until ?? wall);
