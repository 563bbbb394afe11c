/**
 * Finds nodes that have stopped taking part because of their disks, and second copies of a member.
 */
import { formatCountWithNoun, joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterAudit } from '../../cluster/audit-report.ts';
import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import { describeReplacedNode } from '../../protocol/connection/connect-problem.ts';
import type { Halt } from '../../protocol/status/halt.ts';
import type { PeerConnectionStatus } from '../../protocol/status/status.ts';
import { byHand, type Finding, type RemedyStep, runCommand } from '../finding.ts';
import { findLostFiles } from './lost-files.ts';
import {
  backUp,
  hostOf,
  isLocal,
  onMachines,
  reachAllMembers,
  recoverFromLostDisks,
  recoverOnMachines,
  refillNodes,
  startNodes,
} from './remedies.ts';
import {
  findRefuser,
  hasWholeMajority,
  isInOldCluster,
  isReporting,
  needsStart,
  type ReportingNode,
  reportOn,
} from './reports.ts';

type RefusedCopy = NonNullable<PeerConnectionStatus['refusedCopy']>;

const HALTED = { kind: 'halted', severity: 'error' } as const;

export function findHalts(cluster: ClusterStatus, audit?: ClusterAudit): readonly Finding[] {
  const nodes = cluster.nodes.filter(isReporting);
  const haltedBy = (...causes: readonly Halt['cause' | 'recovery'][]): readonly ReportingNode[] =>
    nodes.filter(
      ({ status: { halted } }) =>
        halted !== undefined && causes.includes(halted.recovery ?? halted.cause),
    );

  const copies = cluster.nodes.flatMap((node) => findCopy(cluster, node));
  const outdated = haltedBy('older-disk', 'second-copy').filter(
    ({ id }) => !copies.some((copy) => copy.nodes.includes(id)),
  );

  return [
    ...findLostFiles(cluster, haltedBy('files-removed', 'files-replaced'), audit?.movedNodes),
    ...findUnfinishedRecovery(cluster, haltedBy('left-cluster')),
    ...haltedBy('replaced-cluster').map(describeReplaced),
    ...findOldCluster(cluster, audit),
    ...haltedBy('log-conflict').map(describeConflict),
    ...haltedBy('unreadable-entry').map(describeUnreadableEntry),
    ...outdated.map((node) => describeOutdated(cluster, node)),
    ...nodes
      .filter((node) => isOfOtherHistory(cluster, node))
      .map((node) => describeOtherHistory(cluster, node)),
    ...nodes.flatMap((node) => findRefusedDisk(cluster, node)),
    ...copies,
    ...nodes.flatMap((node) => findRefilledDisk(cluster, node)),
  ];
}

function findUnfinishedRecovery(
  cluster: ClusterStatus,
  nodes: readonly ReportingNode[],
): readonly Finding[] {
  if (nodes.length === 0) return [];
  const ids = nodes.map(({ id }) => id);
  const text = `${list(ids)} ${ids.length === 1 ? 'has' : 'have'} left the cluster for a restore or a recovery that has not finished.`;
  const remedy = [
    byHand('wait for the restore or the recovery, or run it again if it was interrupted'),
    ...[...reachAllMembers(cluster), ...recoverOnMachines(cluster)].map((step) => ({
      ...step,
      when: 'to continue with the present data',
    })),
  ];
  return [{ ...HALTED, nodes: ids, text, evidence: nodes.flatMap(describeData), remedy }];
}

function describeReplaced(node: ReportingNode): Finding {
  const { id, status } = node;
  return {
    ...HALTED,
    nodes: [id],
    text: `${id} does not serve: its data are from before a restore or a recovery.`,
    evidence: [`${status.halted?.peer} has answered from the new cluster.`, ...describeData(node)],
    remedy: [
      byHand(`restart ${id} with an empty data folder, or stop it if it was removed`),
      { ...runCommand('recover', '--live'), when: 'if the new cluster has lost its majority' },
    ],
  };
}

function findOldCluster(
  cluster: ClusterStatus,
  audit: ClusterAudit | undefined,
): readonly Finding[] {
  const members = cluster.nodes
    .filter(isInOldCluster)
    .map(({ id, silence = '', url }) => ({ id, url, answer: silence }));

  const others = (audit?.replacedNodes ?? [])
    .filter(({ id }) => !members.some((member) => member.id === id))
    .map(({ clusterId, id, url }) => ({ id, url, answer: describeReplacedNode(clusterId) }));

  const current = cluster.nodes.filter(isReporting).map((node) => node.id);
  const inNew =
    current.length === 0
      ? []
      : [`${list(current)} ${current.length === 1 ? 'is' : 'are'} in the new cluster.`];

  const rescue = (id: string): RemedyStep => ({
    ...backUp(id),
    when: `if you need writes that only ${id} has`,
  });

  // A recovery replaces the data of all members, so each rescue must come before it.
  const atRisk = cluster.leader === null ? members.map(({ id }) => id) : [];
  return [...members, ...others].map(({ answer, id, url }) => ({
    ...HALTED,
    nodes: [id],
    text: `${id} does not serve: its data are from before a restore or a recovery.`,
    evidence: [`${id} at ${hostOf(url)} answers that ${answer}.`, ...inNew],
    remedy: [...(atRisk.includes(id) ? atRisk : [id]).map(rescue), ...retireOldNode(cluster, id)],
  }));
}

function retireOldNode(cluster: ClusterStatus, id: string): readonly RemedyStep[] {
  if (!cluster.nodes.some((node) => node.id === id)) {
    return [byHand(`stop ${id} and disable its service, since it is not a member`)];
  }
  const recover = {
    ...runCommand('recover', '--live'),
    when: 'if the new cluster has lost its majority',
  };
  return cluster.leader === null ? [recover] : refillNodes(cluster, [id]);
}

function describeConflict({ id, status: { halted } }: ReportingNode): Finding {
  return {
    ...HALTED,
    nodes: [id],
    text: `${id} does not serve: it has acknowledged writes that the other nodes have lost.`,
    evidence: [
      `The leader ${halted?.peer} lacks entries that ${id} has committed up to entry ${halted?.index}.`,
      `Either their disks went back in time, or the folder of ${id} comes from a copy of the cluster.`,
    ],
    remedy: [backUp(id), runCommand('refill', id)],
  };
}

function describeUnreadableEntry({ id, status: { halted } }: ReportingNode): Finding {
  return {
    ...HALTED,
    nodes: [id],
    text: `${id} does not serve: its release cannot read log entry ${halted?.index}.`,
    evidence: [`${id} has applied all entries before that one.`],
    remedy: [backUp(id), byHand(`install the newest release on ${id}, and restart it`)],
  };
}

function describeOutdated(
  cluster: ClusterStatus,
  { id, status: { halted } }: ReportingNode,
): Finding {
  const at = halted?.address === undefined ? '' : ` at ${hostOf(halted.address)}`;
  const isOlder = halted?.cause === 'older-disk';
  const text = `${id} does not serve: its disk is ${isOlder ? 'out of date' : `a second copy of ${id}`}.`;
  const evidence = [
    `${halted?.peer} ${isOlder ? 'has seen a newer state of that disk' : `was connected to another copy of ${id}`}${at}.`,
    `${id} refills itself once the other voters serve, if they hold all its data.`,
  ];

  const down = cluster.nodes.filter(needsStart).map((node) => node.id);
  const start = down.length === 0 ? [] : [startNodes(cluster, down)];
  const when = 'if it stays halted, since it may have writes that the others lack';
  const byOperator =
    cluster.leader === null
      ? []
      : [backUp(id), ...refillNodes(cluster, [id])].map((step) => ({ ...step, when }));

  const finding = { ...HALTED, nodes: [id], text };
  if (cluster.leader !== null && hasWholeMajority(cluster)) {
    return { ...finding, evidence, remedy: [...start, ...byOperator] };
  }

  const sides = cluster.nodes
    .filter((node) => node.id === id || node.id === halted?.peer)
    .flatMap(describeData);

  const remedy = [
    ...(hasWholeMajority(cluster) ? start : recoverFromAccuser(cluster, halted)),
    ...trustOutdated(cluster, halted),
  ];

  return { ...finding, evidence: [...evidence, ...sides], remedy };
}

/**
 * A node that the operator has trusted does not halt again, but the peer with the newer data still
 * refuses it.
 */
function findRefusedDisk(cluster: ClusterStatus, node: ReportingNode): readonly Finding[] {
  const { id, status } = node;
  const refuser = findRefuser(cluster, id);
  if (refuser === undefined || status.halted !== undefined) return [];
  const text = `${id} does not serve: ${refuser.id} refuses its disk as out of date.`;
  const isMutual = reportOn(node, refuser.id)?.refusedCopy?.kind === 'older';
  const cause = isMutual
    ? `${id} and ${refuser.id} refuse each other. One of them may have a folder from a rehearsal.`
    : `${id} has not halted, as after trust.`;
  const evidence = [cause, ...[refuser, node].flatMap(describeData)];
  const remedy = hasWholeMajority(cluster) ? [] : recoverFromLostDisks(cluster);
  return [{ ...HALTED, nodes: [id], text, evidence, remedy }];
}

function describeData(node: ObservedNode): readonly string[] {
  if (!isReporting(node)) return [`${node.id} does not answer, so its data cannot be compared.`];
  const { appliedIndex, keys, lastIndex, lastTerm, revision } = node.status;
  const data = `${node.id} has ${formatCountWithNoun(keys, 'key')} at revision ${revision}, and its log ends at entry ${lastIndex} of term ${lastTerm}.`;
  if (appliedIndex >= lastIndex) return [data];
  const entries = formatCountWithNoun(lastIndex - appliedIndex, 'log entry', 'log entries');
  return [
    data,
    `That count leaves out ${entries} that ${node.id} has not applied, which may hold acknowledged writes.`,
  ];
}

/** While the node with the newer data is down, `recover` would be advised for an old disk. */
function recoverFromAccuser(cluster: ClusterStatus, halt: Halt | undefined): readonly RemedyStep[] {
  const accuser = cluster.nodes.find(({ id }) => id === halt?.peer);
  if (accuser === undefined || isReporting(accuser)) return recoverFromLostDisks(cluster);
  // A node that is paused or cannot be reached has a finding with its own remedy.
  return needsStart(accuser) && accuser.unknown === undefined
    ? [startNodes(cluster, [accuser.id])]
    : [];
}

/**
 * One intact disk beside two restored ones looks like a rehearsal's folder beside two intact ones,
 * so the operator chooses.
 */
function trustOutdated(cluster: ClusterStatus, halt: Halt | undefined): readonly RemedyStep[] {
  if (halt?.cause !== 'older-disk') return [];
  const ids = cluster.nodes
    .filter(({ status }) => status?.halted?.cause === 'older-disk')
    .map(({ id }) => id);
  const when = `instead, if the folder of ${halt.peer} is the wrong one or is lost (this loses the writes that only ${halt.peer} has)`;
  return [{ ...runCommand('trust', ids.join(',')), when }];
}

/**
 * A disk with writes of its own, such as one from a rehearsal, takes the other disks for outdated.
 * Its node therefore ignores their verdicts and does not halt.
 */
function isOfOtherHistory(cluster: ClusterStatus, suspect: ReportingNode): boolean {
  const { id, status } = suspect;
  const leader = cluster.nodes.find((node) => node.id === cluster.leader);
  // Until the cluster takes a write, the other history only continues the leader's, so the refusal
  // goes the other way.
  const refused =
    leader && (reportOn(leader, id)?.refusedCopy ?? reportOn(suspect, leader.id)?.refusedCopy);
  const isInPlace =
    refused?.kind === 'older' &&
    locate(refused.copy, refused.member) === locate(refused.member, refused.copy);
  return isInPlace && status.halted === undefined && status.leader === null && !status.repairing;
}

function describeOtherHistory(cluster: ClusterStatus, { id }: ReportingNode): Finding {
  return {
    ...HALTED,
    nodes: [id],
    text: `${id} does not serve: its disk is from another history of the cluster, such as a rehearsal on a copy.`,
    evidence: [
      `${id} and the leader ${cluster.leader} cannot connect, since one of them refuses the disk of the other.`,
      ...cluster.nodes
        .filter((node) => node.id === id || node.id === cluster.leader)
        .flatMap(describeData),
    ],
    remedy: [
      onMachines(cluster, [id], 'stop the node, put its own data folder back, and start it again'),
      ...[backUp(id), ...refillNodes(cluster, [id])].map((step) => ({
        ...step,
        when: 'if that folder is lost, or you chose the other disks with trust',
      })),
    ],
  };
}

/** Clones have the same URL, so the address from which each one connected distinguishes them. */
function locate(one: RefusedCopy['copy'], other: RefusedCopy['copy']): string {
  return one.ip === other.ip ? hostOf(one.url) : `${hostOf(one.url)} (from ${one.ip})`;
}

function findCopy(cluster: ClusterStatus, { id }: ObservedNode): readonly Finding[] {
  const reports = cluster.nodes.flatMap((peer) => {
    const refused = reportOn(peer, id)?.refusedCopy;
    if (refused === undefined) return [];
    const copy = locate(refused.copy, refused.member);
    const member = locate(refused.member, refused.copy);
    // An older disk in the same place is the member itself, which has gone back in time.
    return refused.kind === 'older' && copy === member
      ? []
      : [{ peer: peer.id, ip: refused.copy.ip, copy, member }];
  });

  const [first] = reports;
  if (first === undefined) return [];

  const { copy, ip, member } = first;
  const isApart = copy !== member;
  const which = isApart
    ? `the copy of ${id} at ${copy}`
    : `the copy of ${id}, which is the process whose log says "does not serve"`;

  const stop = `stop ${which}; disable its service, and delete its folder`;
  const text = isApart
    ? `${id} has two copies: the member at ${member}, and a refused one at ${copy}.`
    : `${id} has two copies: both connect from ${ip} and name the address ${member}.`;

  const peers = reports.map(({ peer }) => peer);
  return [
    {
      kind: 'copy',
      severity: 'error',
      nodes: [id],
      text,
      evidence: [`${list(peers)} refused the copy within the last 10 s.`],
      remedy: [isLocal(cluster) ? byHand(stop) : { type: 'manual', text: stop, machine: ip }],
    },
  ];
}

function findRefilledDisk(
  cluster: ClusterStatus,
  { id, status: { outdatedDisk } }: ReportingNode,
): readonly Finding[] {
  if (outdatedDisk === undefined) return [];
  const text = `${id} started from an outdated disk, and has replaced its data with the leader's.`;
  const remedy = [
    onMachines(
      cluster,
      [id],
      `delete ${outdatedDisk.keptIn} when you no longer need it; a restart of ${id} ends this warning`,
    ),
  ];
  return [{ kind: 'old-disk', severity: 'warn', nodes: [id], text, evidence: [], remedy }];
}
