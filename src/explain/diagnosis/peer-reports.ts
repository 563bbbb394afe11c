/**
 * Finds what peers know of a node that this program may not reach: an unfinished move, or a lack of
 * file descriptors.
 */
import { sameUrl } from '../../base/same-url.ts';
import { joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import { type Finding, type RemedyStep, runCommand } from '../finding.ts';
import { describePlannedRestart, hostOf, isLocal, onMachines } from './remedies.ts';
import { isReporting, reportOn } from './reports.ts';

export function findReportedByPeers(cluster: ClusterStatus): readonly Finding[] {
  return cluster.nodes.flatMap(
    (node) => findFileShortage(cluster, node) ?? findMove(cluster, node) ?? [],
  );
}

function findFileShortage(cluster: ClusterStatus, node: ObservedNode): Finding | null {
  const { id, silence } = node;
  const peers = cluster.nodes
    .filter((peer) => reportOn(peer, id)?.isOutOfFiles === true)
    .map((peer) => peer.id);
  if (peers.length === 0 && !(isReporting(node) && node.status.isOutOfFiles === true)) return null;

  const evidence = [
    `${id} has reported it${peers.length === 0 ? '' : ` to ${list(peers)}`}.`,
    ...(silence === undefined ? [] : [`This program cannot connect to it: ${silence}.`]),
  ];

  const raise = `raise the limit of open files of ${id} (LimitNOFILE, ulimit -n), then ${describePlannedRestart(cluster, [id])}`;
  const text = `${id} is out of file descriptors: it accepts no new connections.`;
  return {
    kind: 'open-files',
    severity: 'error',
    nodes: [id],
    text,
    evidence,
    remedy: [onMachines(cluster, [id], raise)],
  };
}

function findMove(cluster: ClusterStatus, node: ObservedNode): Finding | null {
  const { id } = node;
  const peers = cluster.nodes.filter((peer) => reportOn(peer, id)?.url !== undefined);
  const links = peers.flatMap((peer) => reportOn(peer, id) ?? []);
  const { movesTo, url } = links[0] ?? {};
  // A single peer may just know the node by another name, and so may all of them if it answers at
  // the announced address.
  if (
    url === undefined ||
    movesTo === undefined ||
    links.some((link) => link.movesTo === undefined)
  ) {
    return null;
  }

  // A relay reaches the node at its old address too.
  if (isReporting(node) && node.route === undefined && sameUrl(node.url, movesTo)) return null;
  const from = hostOf(url);
  const to = hostOf(movesTo);
  const update =
    cluster.operatorDir === undefined
      ? 'correct listen and its entry under members in its node.json'
      : `copy the files of ${cluster.operatorDir}/${id} into it, except for data`;

  const finish: RemedyStep = {
    type: 'manual',
    machine: URL.parse(url)?.hostname ?? from,
    text: `stop ${id}, move its folder to the machine of ${to}, ${update}, and start it there`,
  };

  const cancel = { ...runCommand('member', 'update', `${id}=${from}`), when: 'to cancel the move' };
  return {
    kind: 'moving',
    severity: 'warn',
    nodes: [id],
    text: `${id} has not moved to ${to} yet: it still runs at ${from}.`,
    evidence: [
      `${list(peers.map((peer) => peer.id))} ${peers.length === 1 ? 'is' : 'are'} connected to it at ${from}.`,
    ],
    remedy: isLocal(cluster) ? [runCommand('restart', id)] : [finish, cancel],
  };
}
