/** What a member reports if its state differs from that of other members. */
import type { LogIndex, NodeId } from '../../base/brand.ts';

/**
 * A difference between this replica's state after the log entry `index` and that of the nodes in
 * `from`.
 */
export interface StateDivergence {
  readonly index: LogIndex;
  readonly from: readonly NodeId[];
  /**
   * True if the nodes in `from` are a majority of the voters with equal states: this node then does
   * not serve, vote or lead.
   */
  readonly stopped: boolean;
}

/** Whether the node has led alone from an outdated folder, so that its log is not the cluster's. */
export const isFork = ({ index, from }: StateDivergence): boolean => index === 0 && from.length > 0;

export function describeStateDivergence(
  id: string,
  { index, from, stopped }: StateDivergence,
): string {
  const others = from.length === 0 ? 'the others' : from.join(', ');
  if (isFork({ index, from, stopped })) {
    const cause = `it was started from an outdated folder as the only voter, but ${others} knows of more members`;
    return `${id} does not serve: ${cause}. Stop it, move its folder aside, and copy its current one from the operator's folder.`;
  }
  const next = `raftkv-tui refill ${id} shows what only ${id} has, and after confirmation replaces its data with the leader's`;
  if (stopped) {
    return `${id} does not serve: its data after entry ${index} differ from those of ${others}, a majority. ${next}.`;
  }
  return `${id} has other data after entry ${index} than ${others}, and no majority agrees on either. ${next}.`;
}
