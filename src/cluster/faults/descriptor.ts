/** The descriptor type for faults of processes and links. */
import type { NodeId } from '../../base/brand.ts';
import type { RandomSource } from '../../base/random.ts';
import type { ClientFaultEffect, LinkFault } from '../../protocol/fault/plan.ts';

/**
 * The nodes of a cluster from which a torture run draws the target of a fault. Their order is
 * random.
 */
export interface TortureFaultTargets {
  readonly leader: NodeId;
  readonly followers: readonly NodeId[];
  readonly all: readonly NodeId[];
  readonly minority: number;
  /** Nodes whose logs this torture run has damaged before. Together they must stay a minority. */
  readonly damaged: ReadonlySet<NodeId>;
  readonly random: RandomSource;
  /**
   * Seed for the random choices that the fault makes itself, such as which unsynced data a power
   * loss discards.
   */
  readonly seed: number;
}

export interface FaultCommandDescriptor<Action> {
  readonly summary: string;
  readonly examples: readonly string[];
  readonly needs: 'process-faults' | 'link-faults' | 'node-faults' | 'power-loss';
  /** True if the fault's nodes do not run until it is healed. */
  readonly stopsProcesses?: true;
  /** Warning shown before this fault is injected, besides the predicted effect on the majority. */
  readonly warning?: string;
  readonly affectedNodes: (action: Action) => readonly NodeId[];
  readonly formatCommand: (action: Action) => string;
  /** Creates the rules for messages that implement the fault in a cluster with the nodes `all`. */
  readonly linkRules?: (
    action: Action,
    all: readonly NodeId[],
    until: number | null,
  ) => readonly LinkFault[];
  /** What the fault does between its clients and its nodes. */
  readonly clientEffects?: (action: Action) => readonly ClientFaultEffect[];
  /**
   * Variants by name. Each returns null if the cluster is too small, or no further node may be
   * damaged.
   */
  readonly torture: Readonly<Record<string, (targets: TortureFaultTargets) => Action | null>>;
}

/**
 * Picks the node that a fault of a torture run hits. Half of the time it is the leader, where
 * faults have the largest effect.
 */
export function pickTortureFaultTarget({ leader, followers, random }: TortureFaultTargets): NodeId {
  return random.next() < 0.5 ? leader : (followers[0] ?? leader);
}
