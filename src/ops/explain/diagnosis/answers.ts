/** Reports what answers at an address that fails. An error of TLS or HTTP says something about a node only if a node has sent it. */
import { joinWithConjunction as list } from '../../../base/text/wording.ts';
import type { AddressAnswer } from '../../../store/replica/status.ts';
import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import type { Finding } from '../finding.ts';
import { addressOf, isLocal, onMachines, startNodes } from './remedies.ts';
import { isReporting, reportOn } from './reports.ts';

interface Sighting extends AddressAnswer {
  /** A node, or `this machine`. */
  readonly from: string;
}

export function listAnswers(cluster: ClusterStatus, id: string): readonly Sighting[] {
  const node = cluster.nodes.find((each) => each.id === id);
  if (node === undefined) return [];
  const ofPeers = cluster.nodes.flatMap((peer) => {
    const answer = reportOn(peer, node.id)?.answer;
    return answer === undefined ? [] : [{ ...answer, from: peer.id }];
  });
  return node.answer === undefined ? ofPeers : [{ ...node.answer, from: 'this machine' }, ...ofPeers];
}

/** One sentence for each different answer. */
export function describeAnswers(cluster: ClusterStatus, id: string): readonly string[] {
  return [...Map.groupBy(listAnswers(cluster, id), ({ text }) => text)].map(
    ([text, group]) => `At ${addressOf(cluster, id)}, ${text} (seen from ${list(group.map(({ from }) => from))}).`,
  );
}

/** Whether something else answers where this node should. */
export function isDisplaced(cluster: ClusterStatus, node: ObservedNode): boolean {
  if (isReporting(node)) return false;
  const kinds = listAnswers(cluster, node.id).map(({ kind }) => kind);
  // A local node is known to have no process, so whatever accepts its connections is something else.
  if (isLocal(cluster)) return node.state === 'down' && kinds.some((kind) => kind === 'other-program' || kind === 'node');
  return node.state === 'down' && kinds.includes('other-program');
}

export function findDisplacedNodes(cluster: ClusterStatus): readonly Finding[] {
  return cluster.nodes
    .filter((node) => isDisplaced(cluster, node))
    .map(({ exitReason, id }) => {
      const address = addressOf(cluster, id);
      const free = onMachines(cluster, [id], `end the program that uses the port of ${id}`);
      const correct = {
        ...onMachines(cluster, [id], `check where ${address} leads: DNS, forwarded ports and proxies`),
        when: `if ${id} runs`,
      };
      return {
        kind: 'other-program',
        severity: 'warn',
        nodes: [id],
        text: `Another program answers at ${address}, the address of ${id}.`,
        evidence: [...describeAnswers(cluster, id), ...(exitReason === undefined ? [] : [`${id} has ended: ${exitReason}`])],
        remedy: [free, startNodes(cluster, [id]), ...(isLocal(cluster) ? [] : [correct])],
      };
    });
}
