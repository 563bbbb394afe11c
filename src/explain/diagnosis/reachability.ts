/** Finds nodes that are down or cannot be asked, and running nodes that do not hear each other. */

import type { NodeId } from '../../base/brand.ts';
import { majority } from '../../base/majority.ts';
import { formatCountWithNoun, joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import { isPeerHeard, isPeerSilent } from '../../protocol/status/status.ts';
import { isServing, listVoters } from '../connectivity.ts';
import { byHand, type Cut, type Finding, type RemedyStep, runCommand } from '../finding.ts';
import { countLaggingEntries, findLeaderNode } from '../log-cells.ts';
import { reachesHaltedPeer } from '../node-facts.ts';
import {
  findFailedOperation,
  hasJustSeenHeal,
  isOnLink,
  isReconnecting,
} from '../recent-faults.ts';
import { describeAnswers, describeFailedStart, listAnswers } from './answers.ts';
import { type Blamed, blameNodes } from './blame.ts';
import { checkPath } from './failed-path.ts';
import { foreignEngineOf } from './foreign-engine.ts';
import {
  addressOf,
  describeCheck,
  isLocal,
  onMachines,
  onPlatform,
  recoverFromLostDisks,
  refillNodes,
  startNodes,
} from './remedies.ts';
import { isConnected, isLoading, isReporting, observeConnectivity, reportOn } from './reports.ts';
import type { DiagnosisContext } from './upkeep.ts';

const idsOf = (nodes: readonly ObservedNode[]): readonly NodeId[] => nodes.map(({ id }) => id);
const are = (ids: readonly string[]): string => `${list(ids)} ${ids.length === 1 ? 'is' : 'are'}`;

/** On a busy machine a status can be seconds late, and a restart would only add to the load. */
const WAIT_FOR_STATUS = byHand('wait, or lower the load of this machine');

/** `explained`: nodes whose connections fail for a cause that has its own finding. */
export function findUnreachableNodes(
  context: DiagnosisContext,
  explained: readonly string[],
): readonly Finding[] {
  const cluster = context.status;
  if (cluster.nodes.every(({ isStopped }) => isStopped === true)) return [];
  const nodes = cluster.nodes.filter(({ id }) => !explained.includes(id));
  return [
    ...nodes.flatMap((node) => diagnoseNode(cluster, node) ?? []),
    ...findBrokenLinks(context, nodes),
  ];
}

function diagnoseNode(cluster: ClusterStatus, node: ObservedNode): Finding | null {
  const { id, exitReason, silence, state, unknown } = node;
  if (isReporting(node)) return findBypassedPath(cluster, node);

  const evidence = [
    ...describeFailedStart(cluster, id),
    ...describeAnswers(cluster, id),
    ...cluster.nodes.flatMap((other) => describeLink(cluster, other, node)),
  ];

  const finding = { severity: 'warn', nodes: [id], evidence } as const;
  if (unknown !== undefined) {
    return { ...finding, kind: 'unknown', ...describeUnknown(cluster, node, unknown) };
  }
  if (state === 'up' && silence !== undefined) {
    const localStep = node.failureCause === 'silent' ? WAIT_FOR_STATUS : runCommand('restart', id);
    const remedy = [isLocal(cluster) ? localStep : restoreRoute(cluster, node)];
    const text = `${id} cannot be asked from here, but its peers hear it: ${describeFailedRoute(node, silence)}.`;
    return { ...finding, kind: 'unknown', text, remedy };
  }
  if (isLoading(node)) {
    return {
      ...finding,
      kind: 'node-down',
      severity: 'info',
      text: `${id} is starting.`,
      remedy: [],
    };
  }

  const down = {
    ...finding,
    kind: 'node-down',
    evidence: [...evidence, ...describeMissingEntries(cluster, node)],
  } as const;
  if (state === 'paused') {
    const inspect = onMachines(cluster, [id], `check the process and the disk of ${id}`);
    if (silence !== undefined) {
      return { ...down, text: `${id} does not answer: ${silence}.`, remedy: [inspect] };
    }
    return {
      ...down,
      text: `${id} is paused.`,
      nodeState: 'paused',
      remedy: [runCommand('resume', id)],
    };
  }

  const failed = findFailedOperation(cluster, node);
  if (failed !== null) {
    return {
      ...down,
      text: `${id} is down after a failed ${failed}.`,
      nodeState: `down after a failed ${failed}`,
      remedy: [],
    };
  }

  const cause = exitReason ?? silence;
  const hasFailedStart = describeFailedStart(cluster, id).length > 0;
  const remedy = bringBack(cluster, node, hasFailedStart);
  const nodeState = cause === undefined ? 'down' : `down: ${cause.replace(/\.$/, '')}`;
  const isCertain = isLocal(cluster) || hasFailedStart;
  const doubt = `It looks the same if ${id} is still loading its data, listens elsewhere, or is behind a firewall that rejects connections.`;
  return {
    ...down,
    evidence: [...down.evidence, ...(isCertain ? [] : [doubt])],
    text: `${id} is ${nodeState}.`,
    nodeState,
    remedy,
  };
}

function removeMember({ leader }: ClusterStatus, id: string): RemedyStep {
  return {
    ...runCommand('member', 'remove', id),
    ...(leader === null && { when: 'once the other members have a leader' }),
  };
}

/** The node answers through another one, but not at the address that the user has named. */
function findBypassedPath(cluster: ClusterStatus, { id, route }: ObservedNode): Finding | null {
  if (route?.directFailure === undefined) return null;
  const text = `${id} cannot be asked from here, but its peers hear it: ${route.directFailure}.`;
  const remedy = [checkPath(cluster, 'this machine', id, route.directCause)];
  return {
    kind: 'unknown',
    severity: 'warn',
    nodes: [id],
    text,
    evidence: [`It answers through ${route.via}.`],
    remedy,
  };
}

function describeFailedRoute({ route }: ObservedNode, failure: string): string {
  if (route === undefined) return failure;
  return `${route.via} was asked to connect to it, and ${failure}`;
}

const restoreRoute = (
  cluster: ClusterStatus,
  { failureCause, id, route }: ObservedNode,
): RemedyStep => checkPath(cluster, route?.via ?? 'this machine', id, failureCause);

function bringBack(
  cluster: ClusterStatus,
  node: ObservedNode,
  hasFailedStart: boolean,
): readonly RemedyStep[] {
  const { exitCause, exitReason, id } = node;
  const start = startNodes(cluster, [id]);
  if (exitCause === 'etcd-data-lost') return [removeMember(cluster, id)];
  if (isLocal(cluster) && refusesOwnData(node)) return replaceRefusedData(cluster, id);
  if (exitReason) return [byHand(`make sure that the cause of that error of ${id} is gone`), start];
  if (!hasFailedStart) return [start];

  return [
    onPlatform(
      cluster,
      [id],
      `fix the error with which ${id} failed to start, and ${describeCheck(cluster, id)}`,
    ),
    start,
  ];
}

const refusesOwnData = ({ exitCause, state }: ObservedNode): boolean =>
  state === 'down' && exitCause === 'refused-data';

/** No restart helps a node that has lost its vote, or the only log. */
function replaceRefusedData(cluster: ClusterStatus, id: string): readonly RemedyStep[] {
  const voters = listVoters(cluster);
  const usable = cluster.nodes.filter((node) => voters.includes(node.id) && !refusesOwnData(node));
  if (usable.length < majority(voters.length)) return recoverFromLostDisks(cluster);
  const condition = cluster.leader === null ? { when: 'once the other members have a leader' } : {};
  return refillNodes(cluster, [id]).map((step) => ({ ...step, ...condition }));
}

function describeUnknown(
  cluster: ClusterStatus,
  node: ObservedNode,
  unknown: string,
): Pick<Finding, 'text' | 'remedy'> {
  const { id, state } = node;
  const text = `The state of ${id} is unknown: ${describeFailedRoute(node, unknown)}.`;
  if (isLocal(cluster) && state === 'up') {
    const restart = runCommand('restart', id);
    const lastResort = { ...restart, when: 'if it stays silent for a minute on an idle machine' };
    return {
      text,
      remedy: node.failureCause === 'silent' ? [WAIT_FOR_STATUS, lastResort] : [restart],
    };
  }

  const engine = foreignEngineOf(cluster);
  if (engine !== null) {
    const step =
      state === 'up'
        ? engine.gainAccess
        : `add an address that reaches ${id} to ${engine.addressFlag}`;
    return { text, remedy: [byHand(step)] };
  }

  const links = cluster.nodes.flatMap((other) => reportOn(other, id) ?? []);
  const isHeard = links.some(isPeerHeard);
  if (isHeard || node.failureCause !== 'silent') {
    return { text, remedy: [restoreRoute(cluster, node)] };
  }

  const answers = listAnswers(cluster, id);
  if (answers.length > 0 && answers.every(({ kind }) => kind === 'mute')) {
    const inspect = `check whether ${id} is paused or hangs, and resume it (SIGCONT) or restart it; if it does not run, end the program on its port`;
    const sign =
      'Its port accepts connections, but nothing responds, as when a process is paused or hangs.';
    return { text: `${text} ${sign}`, remedy: [onMachines(cluster, [id], inspect)] };
  }

  const check = `check that the machine is on, that ${id} runs and is not paused, and that no firewall or missing route blocks ${addressOf(cluster, id)}`;
  return { text, remedy: [onMachines(cluster, [id], check)] };
}

/** What `node` reports of its link with `peer`, if anything is wrong with it. */
function describeLink(
  cluster: ClusterStatus,
  node: ObservedNode,
  peer: ObservedNode,
): readonly string[] {
  const link = reportOn(node, peer.id);
  if (link === undefined) return [];
  if (reachesHaltedPeer(link)) {
    return [`${node.id} reaches only a halted process of ${peer.id}, such as an old copy.`];
  }

  const details = [
    ...(isPeerSilent(link)
      ? [`has not heard from ${peer.id} for ${Math.floor((link.silentMs ?? 0) / 1_000)} s`]
      : []),
    ...(isConnected(cluster, node.id, peer.id)
      ? []
      : [
          `has no connection to ${peer.id}${link.failure === undefined ? '' : `: ${link.failure}`}`,
        ]),
  ];

  return details.length === 0 ? [] : [`${node.id} ${details.join(', and ')}.`];
}

function describeMissingEntries(cluster: ClusterStatus, node: ObservedNode): readonly string[] {
  const matchIndex =
    findLeaderNode(cluster)?.status?.peers.find(({ id }) => id === node.id)?.matchIndex ?? 0;
  const lag = countLaggingEntries(node, cluster);
  return matchIndex === 0 || lag <= 0
    ? []
    : [`It lacks ${formatCountWithNoun(lag, 'entry', 'entries')}.`];
}

function findBrokenLinks(
  context: DiagnosisContext,
  candidates: readonly ObservedNode[],
): readonly Finding[] {
  const cluster = context.status;
  const nodes = candidates.filter((node) => isServing(node) && !isLoading(node));
  const all = idsOf(nodes);
  const { leader } = cluster;
  const cuts = new Set(observeConnectivity(cluster).cuts);

  // A follower notices a silent leader at its election timeout, long before it misses a ping.
  for (const { id, status } of nodes.filter(isReporting)) {
    if (leader !== null && (status.role === 'pre-candidate' || status.role === 'candidate')) {
      cuts.add(`${leader}>${id}`);
    }
  }

  const pairs = all.flatMap((from) =>
    all.filter((to) => cuts.has(`${from}>${to}`)).map((to) => [from, to] as const),
  );

  const passing = pairs.filter(([from, to]) => isReconnecting(context, from, to));
  return [
    ...describeBrokenLinks(
      cluster,
      nodes,
      pairs.filter((pair) => !passing.includes(pair)),
    ),
    ...describeBrokenLinks(cluster, nodes, passing).map(({ cut: _, ...finding }) => ({
      ...finding,
      severity: hasJustSeenHeal(context) ? 'info' : finding.severity,
      text: `${are(finding.nodes)} reconnecting.`,
      remedy: [],
      isPassing: true,
    })),
  ];
}

function describeBrokenLinks(
  cluster: ClusterStatus,
  nodes: readonly ObservedNode[],
  pairs: readonly (readonly [NodeId, NodeId])[],
): readonly Finding[] {
  const { leader } = cluster;
  return blameNodes(pairs, idsOf(nodes), [leader]).map((blamed): Finding => {
    const ends = [...blamed.nodes, ...blamed.peers];
    const broken = pairs.filter(
      (pair) =>
        pair.some((id) => blamed.nodes.includes(id)) && pair.every((id) => ends.includes(id)),
    );

    const isBetween = (a: ObservedNode, b: ObservedNode): boolean =>
      broken.some((pair) => a !== b && pair.includes(a.id) && pair.includes(b.id));
    const isPair = ends.length === 2;
    const cut = findCut(blamed, broken);
    return {
      kind: leader === null || ends.includes(leader) ? 'cut-off' : 'link',
      severity: 'warn',
      nodes: isPair ? ends : blamed.nodes,
      text: describeCuts([cut]),
      cut,
      evidence: [
        ...[...new Set(broken.map(([, to]) => to))].flatMap((id) => describeAnswers(cluster, id)),
        ...nodes.flatMap((node) =>
          nodes.flatMap((peer) => (isBetween(node, peer) ? describeLink(cluster, node, peer) : [])),
        ),
      ],
      remedy: checkLinks(cluster, blamed, broken),
      faults: cluster.faults.filter((fault) =>
        broken.some(([from, to]) => isOnLink(cluster, fault, from, to)),
      ),
    };
  });
}

/**
 * Both ends run, so silence between them is evidence about the network. Any other failure names the
 * end that answered.
 */
function checkLinks(
  cluster: ClusterStatus,
  { nodes, peers }: Blamed,
  broken: readonly (readonly [NodeId, NodeId])[],
): readonly RemedyStep[] {
  // On one machine, a node that campaigns while all its pings arrive is no reason to suspect a
  // network.
  if (
    isLocal(cluster) &&
    broken.every((pair) => !observeConnectivity(cluster).cuts.has(pair.join('>')))
  ) {
    return [];
  }

  const failures = broken.flatMap(([from, to]) => {
    const link = cluster.nodes.filter(({ id }) => id === from).map((node) => reportOn(node, to))[0];
    const { failure, failureCause: cause } = link ?? {};
    return failure === undefined || cause === 'silent' ? [] : [{ from, to, cause }];
  });

  const dialer = findFailingDialer(cluster, failures);
  if (dialer !== null) {
    const check = `${dialer} cannot connect to any peer, although they reach each other: check its outgoing firewall rules, its routes, and whether it has free ephemeral ports and file descriptors`;
    return [onMachines(cluster, [dialer], check)];
  }

  const checks = [...Map.groupBy(failures, ({ to }) => to)].map(([to, group]) =>
    checkPath(cluster, list(group.map(({ from }) => from)), to, group[0]?.cause),
  );
  if (failures.length === broken.length) return checks;

  const addresses = (ids: readonly string[]): string =>
    list(ids.map((id) => addressOf(cluster, id)));
  const between =
    peers.length === 0 ? addresses(nodes) : `${addresses(nodes)} and ${addresses(peers)}`;
  const machines = nodes.length + peers.length === 2 ? [...nodes, ...peers] : nodes;
  return [
    ...checks,
    onMachines(
      cluster,
      machines,
      `check the network path, in both directions, between ${between}, including any firewall`,
    ),
  ];
}

/**
 * The node whose connections to all its running peers fail, while those peers accept connections
 * from each other.
 */
function findFailingDialer(
  cluster: ClusterStatus,
  failures: readonly { readonly from: NodeId; readonly cause: string | undefined }[],
): NodeId | null {
  const dialer = failures[0]?.from;
  // The step for an unknown host name already points to the dialer's machine.
  const needsOtherStep = failures.every(({ cause }) => cause === 'no-such-host');
  if (dialer === undefined || needsOtherStep || failures.some(({ from }) => from !== dialer)) {
    return null;
  }

  const peers = idsOf(cluster.nodes.filter(isReporting)).filter((id) => id !== dialer);
  const failsAlone = (peer: NodeId): boolean =>
    !isConnected(cluster, dialer, peer) &&
    peers.some((other) => other !== peer && isConnected(cluster, other, peer));

  return peers.length > 0 && peers.every(failsAlone) ? dialer : null;
}

function findCut(blamed: Blamed, broken: readonly (readonly [string, string])[]): Cut {
  const senders = [...new Set(broken.map(([from]) => from))];
  const receivers = [...new Set(broken.map(([, to]) => to))];
  const isOneWay = senders.every((id) => !receivers.includes(id));
  return isOneWay ? { nodes: receivers, peers: senders, isOneWay } : { ...blamed, isOneWay };
}

/** `n1 is cut off from n3; n2 from n4.` */
export function describeCuts(cuts: readonly Cut[]): string {
  const hasVerb = cuts.slice(0, 1).some(({ peers, isOneWay }) => peers.length > 0 && !isOneWay);
  const clauses = cuts.map(({ nodes, peers, isOneWay }, at) => {
    if (isOneWay) {
      return `${list(nodes)} ${nodes.length === 1 ? 'gets' : 'get'} no messages from ${list(peers)}`;
    }
    if (peers.length === 0) return `${list(nodes)} cannot reach each other`;
    return `${at > 0 && hasVerb ? list(nodes) : `${are(nodes)} cut off`} from ${list(peers)}`;
  });
  return `${clauses.join('; ')}.`;
}
