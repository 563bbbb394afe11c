/** Settings that a simulated node reads from its configuration, and the names of nodes. */
import { asNodeId, type NodeId } from '../../../base/brand.ts';

export interface SimNodeRaftSettings {
  readonly heartbeatMs: number;
  readonly electionMs: number;
  readonly voters: readonly NodeId[];
  /** Contains only the simulated node itself if it joins a running cluster; otherwise empty. */
  readonly learners: readonly NodeId[];
}

/** Names the first nodes of a simulated cluster: n1, n2 and so on. */
export function createSimNodeIds(count: number): readonly NodeId[] {
  return Array.from({ length: count }, (_, i) => asNodeId(`n${i + 1}`));
}
