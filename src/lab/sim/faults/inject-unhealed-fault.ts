/**
 * Injects a fault into one simulated node after all other faults are healed. The other nodes must
 * continue without changing their leader (TigerBeetle's liveness mode; Cloudflare's outage of
 * November 2020).
 */

import { majority } from '../../../base/majority.ts';
import {
  createLinkFault,
  createNodeIsolationFaults,
  toBidirectionalLinkFaults,
} from '../../../cluster/faults/presets.ts';
import type { LinkFault } from '../../../protocol/fault/plan.ts';
import type { SimCluster } from '../machine/cluster.ts';
import type { SimNode } from '../machine/node.ts';
import type { UnhealedSimNodeFault } from './unhealed-fault.ts';

/** The longest wait, before the last fault, for all nodes to run and to repair their logs. */
const RECOVERY_MS = 3_000;

/**
 * Waits until all nodes have recovered. Returns the healing function; null if the others would not
 * be a majority.
 */
export async function injectUnhealedSimFault(
  cluster: SimCluster,
  { kind, ofLeader, isHandedLead }: UnhealedSimNodeFault,
): Promise<(() => void) | null> {
  // A simulated node that repairs its log has no vote, so it does not count towards a majority.
  const ableNow = () =>
    cluster.voters.filter(({ replica }) => replica?.coreStatus().repairing === false);
  await cluster.until(
    () => cluster.isSettled && ableNow().length === cluster.voters.length,
    RECOVERY_MS,
  );

  const nodes = cluster.voters;
  const able = ableNow();
  const leader = cluster.leader();
  const node = ofLeader ? leader : (able.find((each) => each !== leader) ?? null);
  if (node === null || !cluster.isSettled || able.length - 1 < majority(nodes.length)) return null;

  const rules = rulesOf(kind, node, leader ?? node, cluster);
  if (rules !== null) cluster.setLinks(rules);
  else if (kind === 'hung-disk') node.disk.hang(true);
  else node.pause();

  if (isHandedLead && leader !== node) leader?.replica?.transferLeadership(node.id);
  return () => {
    cluster.setLinks([]);
    node.disk.hang(false);
    node.resume();
  };
}

function rulesOf(
  kind: UnhealedSimNodeFault['kind'],
  { id }: SimNode,
  leader: SimNode,
  { nodes }: SimCluster,
): readonly LinkFault[] | null {
  const all = [...nodes.keys()];
  const other = leader.id === id ? (all.find((each) => each !== id) ?? id) : leader.id;
  switch (kind) {
    case 'alone':
      return createNodeIsolationFaults(id, all);
    case 'deaf':
      return [createLinkFault('*', id, { drop: 1 })];
    case 'mute':
      return [createLinkFault(id, '*', { drop: 1 })];
    case 'one-link':
      return toBidirectionalLinkFaults(createLinkFault(id, other, { drop: 1 }));
    case 'one-way-link':
      return [createLinkFault(other, id, { drop: 1 })];
    default:
      return null;
  }
}
