/**
 * Converts a fault that the torture test has planned to an action on the cluster as it is at that
 * moment.
 */

import type { NodeId } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import { createSeededRandom } from '../../base/random.ts';
import type { ClusterAction } from '../../cluster/actions.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { CLIENT_FAULTS } from '../../cluster/faults/client-faults.ts';
import {
  type NodeFaultAction,
  PROCESS_AND_LINK_FAULTS,
} from '../../cluster/faults/cluster-faults.ts';
import {
  pickTortureFaultTarget,
  type TortureFaultTargets,
} from '../../cluster/faults/descriptor.ts';
import { withNodeFaultDefaults } from '../../cluster/faults/node-fault-effect.ts';
import {
  NODE_FAULT_KINDS,
  NODE_FAULTS,
  type NodeFaultDescriptor,
} from '../../protocol/fault/node-faults.ts';
import { type PlannedTortureFault, shuffleItems } from './schedule.ts';

type TortureDraws = Readonly<
  Record<string, (targets: TortureFaultTargets) => ClusterAction | null>
>;
const DESCRIBED_DRAWS: readonly TortureDraws[] = Object.values({
  ...PROCESS_AND_LINK_FAULTS,
  ...CLIENT_FAULTS,
}).map(({ torture }) => torture);

/**
 * Selects the nodes for a planned fault of the torture test, and returns the action that injects
 * it. Null when the cluster is too small for the fault, or no further node may be damaged.
 * `corrupted`: the nodes whose logs were damaged before.
 */
export function resolvePlannedFault(
  fault: PlannedTortureFault,
  status: ClusterStatus,
  corrupted: ReadonlySet<NodeId>,
): ClusterAction | null {
  const random = createSeededRandom(fault.seed);
  const all = shuffleItems(
    status.nodes.map(({ id }) => id),
    random,
  );

  const leader = status.leader ?? all[0];
  if (leader === undefined) return null;

  const followers = all.filter((id) => id !== leader);
  const minority = Math.floor((all.length - 1) / 2);
  const targets: TortureFaultTargets = {
    leader,
    followers,
    all,
    minority,
    damaged: corrupted,
    random,
    seed: fault.seed,
  };

  const [draw] = DESCRIBED_DRAWS.flatMap((draws) => draws[fault.kind] ?? []);
  return draw === undefined
    ? (byOperator(fault, targets) ?? onNodes(fault, targets))
    : draw(targets);
}

/** Nodes are added as often as removed, so the cluster keeps about its size. */
function byOperator(
  { kind }: PlannedTortureFault,
  targets: TortureFaultTargets,
): ClusterAction | null {
  const { all, followers } = targets;
  switch (kind) {
    case 'transfer':
      return followers[0] === undefined ? null : { type: 'transfer', to: followers[0] };
    case 'add-node':
      if (all.length >= LIMITS.maxNodes) return null;
      return {
        type: 'add-member',
        node: null,
        address: null,
        out: null,
        staysLearner: false,
        force: false,
      };
    case 'remove-node':
      // At least three nodes must remain in the torture test's cluster: with two, the next fault
      // would stop all service.
      return all.length < 4
        ? null
        : { type: 'remove-member', node: pickTortureFaultTarget(targets), force: false };
    case 'move-node':
      return {
        type: 'update-member',
        node: pickTortureFaultTarget(targets),
        address: null,
        out: null,
        force: false,
      };
    default:
      return null;
  }
}

function onNodes(
  { kind }: PlannedTortureFault,
  targets: TortureFaultTargets,
): ClusterAction | null {
  const nodes = [pickTortureFaultTarget(targets)];
  for (const type of NODE_FAULT_KINDS) {
    const draws: NodeFaultDescriptor['torture'] = NODE_FAULTS[type].torture;
    const options = draws[kind]?.(targets.random);
    if (options !== undefined) {
      return {
        type,
        nodes,
        effect: withNodeFaultDefaults(type, options),
        forMs: null,
      } as NodeFaultAction;
    }
  }

  return null;
}
