/**
 * Defines what a kind of simulated fault consists of: how a seed draws its options, and what it
 * does to the cluster.
 */

import type { NodeId } from '../../../../base/brand.ts';
import type { LinkFault } from '../../../../protocol/fault/plan.ts';
import type { SimCluster } from '../../machine/cluster.ts';
import type { SimNode } from '../../machine/node.ts';
import type { FolderOperator } from '../folder-operator.ts';
import type { LeaderChurn } from '../leader-churn.ts';
import type { SimMemberChangeInjector } from '../member-change-injector.ts';
import type { FaultRandomizer, SimFaultTarget } from './fault-randomizer.ts';

export interface SimFaultContext {
  readonly cluster: SimCluster;
  readonly leaderChurn: LeaderChurn;
  readonly memberChanges: SimMemberChangeInjector;
  readonly folders: FolderOperator;
  readonly find: (target: SimFaultTarget) => SimNode | null;
  /**
   * Calls `run` after `delayMs` of virtual time, for instance to end a fault, unless all simulated
   * faults were healed before.
   */
  readonly later: (delayMs: number, run: () => void) => void;
  readonly disturbLinks: (faults: readonly LinkFault[], forMs: number) => void;
  readonly note: (node: NodeId, text: string) => void;
}

export interface SimFaultDescriptor<Options extends object> {
  /**
   * Draws the simulated fault's options at random; null when a cluster of this size cannot have the
   * fault. A kind without this function is not among the random kinds: its own schedule adds it.
   */
  readonly draw?: (draw: FaultRandomizer) => Options | null;
  readonly inject: (options: Options, context: SimFaultContext) => void;
}

/** Returns the descriptor of a simulated fault unchanged, with its options typed. */
export function defineSimFault<Options extends object>(
  descriptor: SimFaultDescriptor<Options>,
): SimFaultDescriptor<Options> {
  return descriptor;
}

/**
 * Defines a simulated fault that hits one node, and does nothing while that node does not exist.
 */
export function defineSimNodeFault<Options extends { readonly node: SimFaultTarget }>({
  draw,
  inject,
}: {
  readonly draw?: (draw: FaultRandomizer) => Options | null;
  readonly inject: (node: SimNode, options: Options, context: SimFaultContext) => void;
}): SimFaultDescriptor<Options> {
  return {
    ...(draw === undefined ? {} : { draw }),
    inject: (options, context) => {
      const node = context.find(options.node);
      if (node !== null) inject(node, options, context);
    },
  };
}
