/** Decides whether the logs of all nodes can share one row. */

import type { ObservedNode } from '../../cluster/driver.ts';
import { isReporting } from '../../explain/diagnosis/reports.ts';
import { countLaggingEntries, findLeaderNode, followsLeader } from '../../explain/log-cells.ts';
import { visibleNodes } from '../state/filter.ts';
import { isCut } from '../state/node-groups.ts';
import { normalLagOf } from '../state/rate.ts';
import type { State } from '../state/state.ts';

export interface LogFold {
  /** The node whose log stands for all. */
  readonly node: ObservedNode;
  /** False if the newest entries are still on their way to some followers. */
  readonly isEqual: boolean;
}

/**
 * Without faults, so few entries reach a follower before its next status. Opening the row for them
 * would make it flicker.
 */
const PASSING_LAG = 3;

/** Null if the logs really differ, or if the user has filtered the nodes. */
export function findLogFold(state: State): LogFold | null {
  const { status: cluster } = state;
  const leader = findLeaderNode(cluster);
  const [node] =
    leader === null ? cluster.nodes.toSorted((a, b) => commitOf(b) - commitOf(a)) : [leader];
  const own = node?.status;
  if (
    node === undefined ||
    own == null ||
    cluster.nodes.length < 2 ||
    visibleNodes(state).length < cluster.nodes.length
  ) {
    return null;
  }
  if (cluster.nodes.some(({ status }) => status?.lastTerm !== own.lastTerm)) return null;

  const normalLag = normalLagOf(state);
  const passingLag = Math.max(
    normalLag,
    cluster.faults.length === 0 && state.debug === null ? PASSING_LAG : 0,
  );
  // Entries that a slow disk has not stored yet do not count.
  if (cluster.nodes.some((each) => countLaggingEntries(each, cluster) > passingLag)) return null;
  if (cluster.nodes.every(({ status }) => status?.lastIndex === own.lastIndex)) {
    return { node, isEqual: normalLag === 0 };
  }

  const keepsUp = (other: ObservedNode): boolean =>
    isReporting(other) &&
    followsLeader(other, node) &&
    !isCut(cluster, node.id, other.id) &&
    own.lastIndex -
      Math.max(
        other.status.lastIndex,
        own.peers.find(({ id }) => id === other.id)?.matchIndex ?? 0,
      ) <=
      passingLag;

  return leader !== null && cluster.nodes.every((other) => other === node || keepsUp(other))
    ? { node, isEqual: false }
    : null;
}

const commitOf = ({ status }: ObservedNode): number => status?.commitIndex ?? 0;
