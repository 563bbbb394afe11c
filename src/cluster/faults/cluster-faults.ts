/**
 * The table of all faults that can be injected into a cluster, with functions that read an action's
 * descriptor.
 */

import type { NodeId } from '../../base/brand.ts';
import {
  NODE_FAULT_KINDS,
  NODE_FAULTS,
  type NodeFaultEffect,
  type NodeFaultKind,
} from '../../protocol/fault/node-faults.ts';
import {
  type ActiveFaultRules,
  cutsLink,
  NO_ACTIVE_FAULT_RULES,
} from '../../protocol/fault/plan.ts';
import { CLIENT_FAULTS, type ClientFaultAction, isClientFaultAction } from './client-faults.ts';
import type { FaultCommandDescriptor } from './descriptor.ts';
import { LINK_FAULTS, type LinkFaultAction } from './link-faults.ts';
import { formatNodeFaultFlags } from './node-fault-effect.ts';
import {
  type EventLoopStallFaultAction,
  type LogCorruptionFaultAction,
  type PowerLossFaultAction,
  PROCESS_FAULTS,
  type ProcessFaultAction,
} from './process-faults.ts';

export type NodeFaultAction = {
  readonly [Kind in NodeFaultKind]: {
    readonly type: Kind;
    readonly nodes: readonly NodeId[];
    readonly effect: NodeFaultEffect<Kind>;
    readonly forMs: number | null;
  };
}[NodeFaultKind];

export type LastingFaultAction =
  ProcessFaultAction | PowerLossFaultAction | LinkFaultAction | ClientFaultAction | NodeFaultAction;
export type ClusterFaultKind = LastingFaultAction['type'];
export type FaultAction = LastingFaultAction | EventLoopStallFaultAction | LogCorruptionFaultAction;

/**
 * Descriptors of the faults of processes and links. Faults inside of nodes have options and are
 * described in node-faults.ts.
 */
export const PROCESS_AND_LINK_FAULTS = { ...PROCESS_FAULTS, ...LINK_FAULTS, ...CLIENT_FAULTS };
type DescribedFaultAction = Exclude<FaultAction, NodeFaultAction>;

const MOMENTARY: readonly string[] = ['stall', 'rot'] satisfies readonly FaultAction['type'][];
export const CLUSTER_FAULT_KINDS: readonly ClusterFaultKind[] = [
  ...(Object.keys(PROCESS_AND_LINK_FAULTS) as DescribedFaultAction['type'][]).filter(
    (kind): kind is Exclude<typeof kind, 'stall' | 'rot'> => !MOMENTARY.includes(kind),
  ),
  ...NODE_FAULT_KINDS,
];

interface AnyAction {
  readonly type: string;
}

export function isLastingFaultAction<Action extends AnyAction>(
  action: Action,
): action is Action & LastingFaultAction {
  return CLUSTER_FAULT_KINDS.some((kind) => kind === action.type);
}

export function isNodeFaultAction<Action extends AnyAction>(
  action: Action,
): action is Action & NodeFaultAction {
  return Object.hasOwn(NODE_FAULTS, action.type);
}

/** The cast is safe because each descriptor is selected by its own action type. */
function descriptorOf(action: DescribedFaultAction): FaultCommandDescriptor<DescribedFaultAction> {
  return PROCESS_AND_LINK_FAULTS[
    action.type
  ] as unknown as FaultCommandDescriptor<DescribedFaultAction>;
}

type FaultSummary = Pick<FaultCommandDescriptor<never>, 'summary' | 'stopsProcesses' | 'warning'>;

export function findFaultDescriptor(kind: ClusterFaultKind): FaultSummary | null {
  const all: Readonly<Record<string, FaultSummary>> = PROCESS_AND_LINK_FAULTS;
  return all[kind] ?? null;
}

export function formatFaultCommand(action: FaultAction): string {
  if (!isNodeFaultAction(action)) return descriptorOf(action).formatCommand(action);
  return [
    action.type,
    action.nodes.join(','),
    ...formatNodeFaultFlags(action.type, action.effect),
  ].join(' ');
}

export function listNodesAffectedByFault(action: FaultAction): readonly NodeId[] {
  return isNodeFaultAction(action) ? action.nodes : descriptorOf(action).affectedNodes(action);
}

/**
 * `all` are the cluster's nodes, and `until` is the time at which the rules expire. `id` identifies
 * the fault.
 */
export function buildFaultRules(
  action: FaultAction,
  all: readonly NodeId[],
  until: number | null,
  id = '0',
): ActiveFaultRules {
  if (isClientFaultAction(action)) {
    const { client, nodes } = action;
    const effects = descriptorOf(action).clientEffects?.(action) ?? [];
    return {
      ...NO_ACTIVE_FAULT_RULES,
      clients: effects.map((effect) => ({ id, client, nodes, ...effect, until })),
    };
  }
  if (!isNodeFaultAction(action)) {
    return {
      ...NO_ACTIVE_FAULT_RULES,
      links: descriptorOf(action).linkRules?.(action, all, until) ?? [],
    };
  }

  const each = <T extends object>(
    effect: T,
  ): readonly (T & { readonly node: NodeId; readonly until: number | null })[] =>
    action.nodes.map((node) => ({ node, ...effect, until }));

  return action.type === 'disk'
    ? { ...NO_ACTIVE_FAULT_RULES, disks: each(action.effect) }
    : { ...NO_ACTIVE_FAULT_RULES, clocks: each(action.effect) };
}

/**
 * Returns the directed links between the nodes `all` that a fault action cuts entirely, as
 * `from>to`.
 */
export function listLinksCutByFault(
  action: FaultAction,
  all: readonly NodeId[],
): readonly string[] {
  const known = new Set<string>(all);
  const cuts = buildFaultRules(action, all, null).links.filter(cutsLink);
  return cuts
    .filter(({ from, to }) => known.has(from) && known.has(to))
    .map(({ from, to }) => `${from}>${to}`);
}
