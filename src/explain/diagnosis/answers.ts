/**
 * Reports what answers at an address that fails. An error of TLS or HTTP says something about a
 * node only if a node has sent it.
 */

import type { NodeId } from '../../base/brand.ts';
import { formatAge } from '../../base/text/measured-time.ts';
import { joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import { type AddressAnswer, isPeerHeard } from '../../protocol/status/status.ts';
import { byHand, type Finding } from '../finding.ts';
import { reachesOtherMember } from '../node-facts.ts';
import {
  addressOf,
  CERTIFICATE_FILES,
  isLocal,
  onMachines,
  replaceFiles,
  startNodes,
} from './remedies.ts';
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
  return node.answer === undefined
    ? ofPeers
    : [{ ...node.answer, from: 'this machine' }, ...ofPeers];
}

/** One sentence for each different answer. */
export function describeAnswers(cluster: ClusterStatus, id: string): readonly string[] {
  return [...Map.groupBy(listAnswers(cluster, id), ({ text }) => text)].map(
    ([text, group]) =>
      `At ${addressOf(cluster, id)}, ${text} (seen from ${list(group.map(({ from }) => from))}).`,
  );
}

/** Whether something else answers where this node should. */
export function isDisplaced(cluster: ClusterStatus, node: ObservedNode): boolean {
  if (isReporting(node)) return false;
  const kinds = listAnswers(cluster, node.id).map(({ kind }) => kind);
  // A local node is known to have no process, so whatever accepts its connections is something
  // else.
  if (isLocal(cluster)) {
    return (
      node.state === 'down' && kinds.some((kind) => kind === 'other-program' || kind === 'node')
    );
  }
  return node.state === 'down' && kinds.includes('other-program');
}

/** A node that cannot start tells its peers why. Returns one sentence, or none. */
export function describeFailedStart(cluster: ClusterStatus, id: NodeId): readonly string[] {
  const reports = cluster.nodes
    .flatMap((peer) => reportOn(peer, id)?.failedStart ?? [])
    .sort((a, b) => a.agoMs - b.agoMs);
  return reports
    .slice(0, 1)
    .map(({ agoMs, text }) => `${id} failed to start ${formatAge(agoMs)} ago: ${text}`);
}

/** The other member whose certificate has answered at the address of `id`. */
function findImpostor(
  { nodes }: ClusterStatus,
  id: string,
  { certificate }: AddressAnswer,
): NodeId | undefined {
  return certificate?.names.includes(id) === false
    ? nodes.find((node) => certificate.names.includes(node.id))?.id
    : undefined;
}

/** The places from which the address of a node seems to lead to another member. */
export function listMisled(cluster: ClusterStatus, id: string): readonly string[] {
  const byCertificate = listAnswers(cluster, id).filter(
    (answer) => findImpostor(cluster, id, answer) !== undefined,
  );
  const byRefusal = cluster.nodes
    .filter(isReporting)
    .filter(({ status }) =>
      status.links.some((link) => link.peer === id && reachesOtherMember(link)),
    );
  return [
    ...new Set([...byCertificate.map(({ from }) => from), ...byRefusal.map((peer) => peer.id)]),
  ];
}

export function findDisplacedNodes(cluster: ClusterStatus): readonly Finding[] {
  return cluster.nodes.flatMap((node) => {
    const { exitReason, id } = node;
    const found = isDisplaced(cluster, node)
      ? describeOtherProgram(cluster, id)
      : describeOtherMember(cluster, id);
    if (found === null) return [];

    const ended =
      exitReason === undefined
        ? describeFailedStart(cluster, id)
        : [`${id} has ended: ${exitReason}`];

    return {
      kind: 'other-program',
      nodes: [id],
      evidence: [...describeAnswers(cluster, id), ...ended],
      ...found,
    };
  });
}

type Displacement = Pick<Finding, 'remedy' | 'severity' | 'text'>;

/**
 * On another machine, the program may be a proxy whose node is down, or the address may lead
 * elsewhere.
 */
function describeOtherProgram(cluster: ClusterStatus, id: NodeId): Displacement {
  const address = addressOf(cluster, id);
  const text = `Another program answers at ${address}, the address of ${id}.`;
  const free = onMachines(cluster, [id], `end the program that uses the port of ${id}`);
  if (isLocal(cluster)) {
    return { severity: 'warn', text, remedy: [free, startNodes(cluster, [id])] };
  }

  const remedy = [
    onMachines(cluster, [id], `check where ${address} leads: DNS, forwarded ports and proxies`),
    { ...free, when: `if it is not a proxy, and runs on the machine of ${id}` },
    { ...startNodes(cluster, [id]), when: `if ${id} does not run` },
  ];

  return { severity: 'warn', text, remedy };
}

function describeOtherMember(cluster: ClusterStatus, id: NodeId): Displacement | null {
  const misled = listMisled(cluster, id);
  if (misled.length === 0) return null;

  const address = addressOf(cluster, id);
  const [other = 'another member'] = listAnswers(cluster, id).flatMap(
    (answer) => findImpostor(cluster, id, answer) ?? [],
  );

  const check = byHand(
    `check where ${address} leads from ${list(misled)}: DNS, /etc/hosts, forwarded ports and proxies`,
  );

  // Peers hear a node only if it has its own certificate.
  const links = cluster.nodes.flatMap((peer) => reportOn(peer, id) ?? []);
  if (links.some((link) => isPeerHeard(link) || reachesOtherMember(link))) {
    return {
      severity: 'error',
      text: `At ${address}, the address of ${id}, ${other} answers.`,
      remedy: [check],
    };
  }

  const text = `The certificate of ${other} answers at ${address}: either that address leads to ${other}, or ${id} has the files of ${other}.`;
  const replace = {
    ...replaceFiles(cluster, [id], ['node.json', ...CERTIFICATE_FILES], 'repair'),
    when: `if it leads to ${id}`,
  };

  return { severity: 'error', text, remedy: [check, replace] };
}
