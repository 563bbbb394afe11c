/**
 * Creates the link rules for common faults, such as isolated nodes and partitions, from node ids.
 */
import type { NodeId } from '../../base/brand.ts';
import type { LinkFault } from '../../protocol/fault/plan.ts';

/**
 * What a link fault rule does to messages: drop, delay or duplicate them. Absent fields have no
 * effect.
 */
export type LinkFaultEffect = Partial<Omit<LinkFault, 'from' | 'to'>>;

const CUT: LinkFaultEffect = { drop: 1 };

export function createLinkFault(
  from: NodeId | '*',
  to: NodeId | '*',
  effect: LinkFaultEffect,
): LinkFault {
  return { from, to, drop: 0, delayMs: [0, 0], duplicate: 0, until: null, ...effect };
}

/**
 * Returns the link fault rule and the one for the opposite direction. A rule for all links already
 * covers both.
 */
export function toBidirectionalLinkFaults(rule: LinkFault): readonly LinkFault[] {
  return rule.from === rule.to ? [rule] : [rule, { ...rule, from: rule.to, to: rule.from }];
}

export function createNodeIsolationFaults(
  node: NodeId,
  all: readonly NodeId[],
  until: number | null = null,
): readonly LinkFault[] {
  return all
    .filter((other) => other !== node)
    .flatMap((other) => toBidirectionalLinkFaults(createLinkFault(node, other, { ...CUT, until })));
}

/**
 * Creates the link fault rules that cut every link between different groups, in both directions. A
 * node in two groups is a bridge: it keeps its links with both (a partial partition). A node in no
 * group is untouched.
 */
export function createPartitionFaults(
  groups: readonly (readonly NodeId[])[],
  until: number | null = null,
): readonly LinkFault[] {
  const nodes = [...new Set(groups.flat())];
  const together = (a: NodeId, b: NodeId): boolean =>
    groups.some((group) => group.includes(a) && group.includes(b));
  return nodes.flatMap((from) =>
    nodes
      .filter((to) => !together(from, to))
      .map((to) => createLinkFault(from, to, { ...CUT, until })),
  );
}

/**
 * Creates the groups for a partition in which each node reaches only its two neighbours. The groups
 * overlap.
 */
export function ringPartitionGroups(all: readonly NodeId[]): readonly (readonly NodeId[])[] {
  return all.map((id, position) => [id, all[(position + 1) % all.length] ?? id]);
}

/**
 * Creates the groups for a partition into two halves that are connected only through the node
 * `bridge`.
 */
export function bridgePartitionGroups(
  all: readonly NodeId[],
  bridge: NodeId,
): readonly (readonly NodeId[])[] {
  const others = all.filter((id) => id !== bridge);
  const half = Math.ceil(others.length / 2);
  const withBridge = (ids: readonly NodeId[]): readonly NodeId[] =>
    all.filter((id) => id === bridge || ids.includes(id));
  return [withBridge(others.slice(0, half)), withBridge(others.slice(half))];
}
