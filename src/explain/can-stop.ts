/** Decides whether the cluster keeps taking writes if some of its nodes stop now. */
import type { NodeId } from '../base/brand.ts';
import { majority } from '../base/majority.ts';
import { joinWithConjunction as list } from '../base/text/wording.ts';
import type { ClusterStatus, ObservedNode } from '../cluster/driver.ts';
import { isServing } from './connectivity.ts';
import { findOtherLives } from './diagnosis/lives.ts';
import {
  countTolerated,
  formatTolerated,
  hasQuorum,
  listBlockedDisks,
  observeMargin,
  withoutNodes,
} from './diagnosis/margin.ts';
import { listLossyLinks } from './diagnosis/packet-loss.ts';
import { isReady, isReporting } from './diagnosis/reports.ts';
import { describeRisk } from './diagnosis/risks.ts';

export interface StopVerdict {
  readonly canStop: boolean;
  /** The voters that would still answer and take writes. */
  readonly remaining: readonly NodeId[];
  readonly quorum: number;
  readonly text: string;
  /** Why each of the other voters does not count. */
  readonly reasons: readonly string[];
}

/**
 * A voter counts only if it has the leader's log up to `neededIndex`. If the leader stops, the voter
 * must also have applied its log, since it may be the one that takes over.
 */
export function judgeStop(
  cluster: ClusterStatus,
  ids: readonly NodeId[],
  neededIndex = 0,
): StopVerdict {
  const { leader } = cluster;
  const now = observeMargin(cluster);
  const leaderless = cluster.nodes
    .filter(({ status }) => leader !== null && status?.leader !== leader)
    .map(({ id }) => id);

  const risky = cluster.nodes
    .filter((node) => describeRisk(cluster, node) !== null)
    .map(({ id }) => id);

  const lossy = listLossyLinks(cluster).map(({ ends }) => ends);
  const stopsLeader = leader !== null && ids.includes(leader);
  const behind = [
    ...listLacking(cluster, neededIndex),
    ...(stopsLeader ? listCatchingUp(cluster) : []),
  ];

  const working = withoutNodes(now, [...ids, ...leaderless, ...behind]);
  const cuts = new Set([...now.cuts, ...lossy.map((pair) => pair.join('>'))]);
  const after = withoutNodes({ ...working, cuts }, risky);
  const others = cluster.nodes.filter(
    ({ id }) => !ids.includes(id) && now.quorums.flat().includes(id),
  );

  const remaining = others.map(({ id }) => id).filter((id) => after.running.has(id));
  const describe = (node: ObservedNode): string =>
    (working.running.has(node.id) && describeRisk(cluster, node)) || describeUnfit(node, cluster);
  const reasons = [
    ...others
      .filter(({ id }) => !remaining.includes(id))
      .map((node) => `${node.id} ${describe(node)}.`),
    ...lossy
      .filter((pair) => pair.every((id) => remaining.includes(id)))
      .map((pair) => `The network loses packets between ${list(pair)}.`),
  ];

  const quorum = majority(now.voters.length);
  const verdict = { remaining, quorum, reasons };
  const [otherLife] = findOtherLives(cluster);
  const ofWrongLife = cluster.nodes
    .map(({ id }) => id)
    .filter((id) => otherLife?.nodes.includes(id));

  const isRealStoreUnaffected =
    ids.every((id) => ofWrongLife.includes(id)) && hasQuorum(withoutNodes(now, ofWrongLife));
  if (otherLife !== undefined && !isRealStoreUnaffected) {
    return {
      ...verdict,
      canStop: false,
      text: `Do not stop ${list(ids)} before you have run doctor. ${otherLife.text}`,
    };
  }
  if (leader === null) {
    return { ...verdict, canStop: false, text: `Do not stop ${list(ids)}: there is no leader.` };
  }

  const needed =
    now.quorums.length > 1
      ? 'the change of members needs a majority of both the old and the new voters'
      : `the quorum is ${quorum} of ${now.voters.length}`;

  if (!hasQuorum(after) && hasQuorum(working)) {
    const text = `Do not stop ${list(ids)}: writes would depend on a node or a link that is in trouble, since ${needed}.`;
    return { ...verdict, canStop: false, text };
  }
  if (!hasQuorum(after)) {
    const left = remaining.length === 0 ? 'no other voter' : `only ${list(remaining)}`;
    const isCut = now.quorums.length === 1 && remaining.length >= quorum;
    const why = isCut
      ? `${list(remaining)} do not all reach each other`
      : `${left} could take writes`;
    return { ...verdict, canStop: false, text: `Do not stop ${list(ids)}: ${why}, and ${needed}.` };
  }

  const stay = `${list(remaining)} ${remaining.length === 1 ? 'keeps' : 'keep'} the quorum, and the cluster then ${formatTolerated(countTolerated(after))}`;
  const election = stopsLeader
    ? ` ${leader} leads, so writes pause while another node takes over.`
    : '';

  return { ...verdict, canStop: true, text: `${list(ids)} can stop: ${stay}.${election}` };
}

function listLacking({ leader, nodes }: ClusterStatus, index: number): readonly NodeId[] {
  const peers = nodes.find(({ id }) => id === leader)?.status?.peers ?? [];
  const lastIndexOf = ({ id, status }: ObservedNode): number =>
    Math.max(status?.commitIndex ?? 0, peers.find((peer) => peer.id === id)?.matchIndex ?? 0);
  return nodes.filter((node) => lastIndexOf(node) < index).map(({ id }) => id);
}

const listCatchingUp = ({ nodes }: ClusterStatus): readonly NodeId[] =>
  nodes.filter((node) => isReporting(node) && !isReady(node)).map(({ id }) => id);

function describeUnfit(node: ObservedNode, cluster: ClusterStatus): string {
  if (node.state !== 'up' && node.unknown === undefined) return `is ${node.state}`;
  if (!isReporting(node)) return 'does not answer';
  if (!isServing(node)) return 'does not serve';
  if (node.status.repairing) return 'cannot vote until the leader has restored its log';
  if (listBlockedDisks(cluster).includes(node.id)) return 'cannot write to its disk';
  return node.status.leader === cluster.leader
    ? 'is still catching up'
    : 'does not follow the leader';
}
