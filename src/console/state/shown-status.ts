/** Turns a driver's status into the one that the console draws. */

import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import { withShortFaultLabels } from '../../cluster/faults/all-nodes.ts';
import { findLeaderNode } from '../../explain/log-cells.ts';
import { alignStatuses } from '../../explain/one-moment.ts';
import { applyRecentFaults } from '../../explain/recent-faults.ts';

export const toShownStatus = (cluster: ClusterStatus, wall: number): ClusterStatus =>
  alignStatuses(applyRecentFaults(withShortFaultLabels(withoutRemovedNodes(cluster)), wall));

/** The folder of a local cluster still lists a node that was removed through a URL. */
function withoutRemovedNodes(cluster: ClusterStatus): ClusterStatus {
  if (cluster.dir === null) return cluster;
  const leader = findLeaderNode(cluster);
  const isMember = ({ id, status }: ObservedNode): boolean => {
    const configuration = (leader?.status ?? status)?.configuration;
    if (configuration === undefined || configuration.voters.length === 0) return true;
    const { voters, outgoing, learners } = configuration;
    return [leader?.id, ...voters, ...outgoing, ...learners].includes(id);
  };
  return cluster.nodes.every(isMember)
    ? cluster
    : { ...cluster, nodes: cluster.nodes.filter(isMember) };
}
