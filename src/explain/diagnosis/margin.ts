/**
 * How many nodes may fail, and whether certain ones may stop. Only nodes that answer and could take
 * writes count.
 */

import type { NodeId } from '../../base/brand.ts';
import { majority } from '../../base/majority.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import { isClientFaultAction } from '../../cluster/faults/client-faults.ts';
import {
  type ClusterConnectivity,
  faultsBlockingLink,
  listNodesWithBlockingFault,
  mutuallyReachableNodes,
  withoutUnready,
} from '../connectivity.ts';
import { foreignEngineOf } from './foreign-engine.ts';
import { isDiskStalled, isReporting, observeConnectivity } from './reports.ts';

/**
 * Connectivity with the sets of voters that each need a majority: two during a change of members,
 * otherwise one.
 */
export interface Margin extends ClusterConnectivity {
  readonly quorums: readonly (readonly NodeId[])[];
}

export const hasBlockedDisk = (node: ObservedNode): boolean =>
  isReporting(node) && (node.status.fullDisk !== undefined || isDiskStalled(node));

/** An idle node has not noticed the fault of its disk yet, but could not store the next write. */
export const listBlockedDisks = ({ faults, nodes }: ClusterStatus): readonly NodeId[] => [
  ...nodes.filter(hasBlockedDisk).map(({ id }) => id),
  ...listNodesWithBlockingFault(faults),
];

export function observeMargin(cluster: ClusterStatus): Margin {
  const links = withoutUnready(observeConnectivity(cluster), cluster);
  const outgoing =
    cluster.nodes.find(({ id }) => id === cluster.leader)?.status?.configuration.outgoing ?? [];

  // If a member reports no links, only its leader shows that it is connected, unless a fault
  // explains why it has none.
  const reportsLinks = foreignEngineOf(cluster) === null;
  const isAlone = ({ id, status }: ObservedNode): boolean =>
    !reportsLinks &&
    cluster.leader !== null &&
    status?.leader === null &&
    faultsBlockingLink(cluster, cluster.leader, id).length === 0;

  const absent = cluster.nodes
    .filter((node) => !isReporting(node) || isAlone(node))
    .map(({ id }) => id);

  const unfit = [...absent, ...listBlockedDisks(cluster)];
  return withoutNodes(
    { ...links, quorums: outgoing.length === 0 ? [links.voters] : [links.voters, outgoing] },
    unfit,
  );
}

/** Adds to a prediction from the injected faults what the nodes report beyond those faults. */
export function withObservedTroubles(
  links: ClusterConnectivity,
  cluster: ClusterStatus,
): ClusterConnectivity {
  const hasFault = (id: string): boolean =>
    cluster.faults.some(
      ({ action, nodes }) => !isClientFaultAction(action) && nodes.some((each) => each === id),
    );

  const isUnfit = (node: ObservedNode): boolean =>
    node.state === 'up' &&
    (node.silence !== undefined || node.status?.repairing === true || hasBlockedDisk(node));

  const unfit = cluster.nodes
    .filter((node) => isUnfit(node) && !hasFault(node.id))
    .map(({ id }) => id);

  const cuts = [...observeConnectivity(cluster).cuts].filter(
    (cut) => !cut.split('>').some(hasFault),
  );

  return withoutNodes({ ...links, cuts: new Set([...links.cuts, ...cuts]) }, unfit);
}

export function withoutNodes<Links extends ClusterConnectivity>(
  links: Links,
  ids: readonly string[],
): Links {
  return { ...links, running: new Set([...links.running].filter((id) => !ids.includes(id))) };
}

/** The votes that the best-connected voter has beyond its quorum; negative without a quorum. */
function countExtraVotes(margin: Margin): number {
  const extraOf = (reached: readonly NodeId[]): number =>
    Math.min(
      ...margin.quorums.map(
        (voters) => voters.filter((id) => reached.includes(id)).length - majority(voters.length),
      ),
    );
  return Math.max(
    extraOf([]),
    ...margin.quorums.flat().map((id) => extraOf(mutuallyReachableNodes(id, margin))),
  );
}

export const hasQuorum = (margin: Margin): boolean => countExtraVotes(margin) >= 0;

/** How many nodes may fail, whichever they are; negative without a quorum. */
export function countTolerated(margin: Margin): number {
  let count = countExtraVotes(margin);
  // With cut links, the only node that reaches a majority may be the one that fails.
  while (count > 0 && margin.cuts.size > 0 && !survives(margin, [...margin.running], count)) {
    count -= 1;
  }
  return count;
}

function survives(margin: Margin, candidates: readonly NodeId[], failures: number): boolean {
  if (failures === 0) return hasQuorum(margin);
  return candidates.every((id, at) =>
    survives(withoutNodes(margin, [id]), candidates.slice(at + 1), failures - 1),
  );
}

/** The nodes whose failure alone would stop writes. */
export function listCriticalNodes(margin: Margin): readonly NodeId[] {
  return [...margin.running].filter((id) => !hasQuorum(withoutNodes(margin, [id])));
}

/** `tolerates no failure`, `tolerates 2 failures`. */
export const formatTolerated = (count: number): string => `tolerates ${formatFailures(count)}`;

export const formatFailures = (count: number): string =>
  count <= 0 ? 'no failure' : formatCountWithNoun(count, 'failure');
