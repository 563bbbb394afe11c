/** Finds out whether hung disks leave too few nodes to store a vote or a write. */

import type { NodeId } from '../../base/brand.ts';
import { majority } from '../../base/majority.ts';
import { joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ActiveFault, ClusterStatus } from '../../cluster/driver.ts';
import { maxVotersReachableByLeader } from '../connectivity.ts';
import { withoutNodes } from './margin.ts';
import { isDiskStalled, isReporting, observeConnectivity } from './reports.ts';

export const hangsDisk = ({ action }: ActiveFault): boolean =>
  action.type === 'disk' && action.effect.hang;

/** Null if a majority can still write, or if it could not without these disks either. */
export function findHungMajority(
  cluster: ClusterStatus,
): { readonly nodes: readonly NodeId[]; readonly clause: string } | null {
  const injected = cluster.faults.filter(hangsDisk).flatMap(({ nodes }) => nodes);
  const hung = cluster.nodes.filter(
    (node) => isReporting(node) && (isDiskStalled(node) || injected.includes(node.id)),
  );
  if (hung.length === 0 || cluster.nodes.some(({ unknown }) => unknown !== undefined)) return null;

  const links = observeConnectivity(cluster);
  const nodes = hung.map(({ id }) => id).filter((id) => links.voters.includes(id));
  const count = links.voters.length;
  const quorum = majority(links.voters.length);
  const left = maxVotersReachableByLeader(withoutNodes(links, nodes));
  if (left >= quorum || maxVotersReachableByLeader(links) < quorum) return null;

  // A node cannot tell a disk that hangs from one that is very slow or full.
  const [one, several] = nodes.every((id) => injected.includes(id))
    ? ['hangs', 'hang']
    : ['is blocked', 'are blocked'];

  const disks =
    nodes.length === 1
      ? `the disk of ${list(nodes)} ${one}`
      : `${nodes.length} of ${count} disks ${several}`;

  return {
    nodes,
    clause:
      count - nodes.length < quorum
        ? disks
        : `${disks}, so only ${left} of ${count} nodes can write`,
  };
}
