/** Finds connections that fail for a certificate, a token or a refusal, and the nodes that are to blame. */

import { joinWithConjunction as list } from '../../../base/text/wording.ts';
import { type ConnectFailureCause, classifyConnectFailure } from '../../../store/net/connect-problem.ts';
import type { ClusterAudit, ClusterStatus } from '../../cluster/driver.ts';
import { isDetached } from '../connectivity.ts';
import { byHand, type Finding, type RemedyStep, runCommand } from '../finding.ts';
import { isRefusedFailure } from '../node-texts.ts';
import { describeAnswers, isDisplaced, listAnswers } from './answers.ts';
import { blameNodes } from './blame.ts';
import { foreignEngineOf } from './foreign-engine.ts';
import { CERTIFICATE_FILES, isLocal, onMachines, renewCertificates, replaceFiles } from './remedies.ts';
import { isReporting } from './reports.ts';

/** Stands for this program among the ends of connections. No node has a space in its name. */
const SELF = 'this program';

interface FailedConnection {
  readonly from: string;
  readonly to: string;
  readonly reason: string;
  readonly cause: ConnectFailureCause | 'refusal';
}

export function findCredentialProblems(cluster: ClusterStatus, audit: ClusterAudit | undefined): readonly Finding[] {
  const failed = listFailedConnections(cluster).filter((connection) => reachesNode(cluster, connection));
  const findings: Finding[] = [];
  for (const find of [findInvalidCertificates, findUntrustedCertificates, findWrongTokens, findRefusals]) {
    const blamed = findings.flatMap(({ nodes }) => nodes);
    findings.push(
      ...find(
        cluster,
        failed.filter(({ from, to }) => !blamed.includes(from) && !blamed.includes(to)),
        audit,
      ),
    );
  }
  return findings;
}

/** False if the error comes from something else that answers at the node's address. */
function reachesNode(cluster: ClusterStatus, { from, to }: FailedConnection): boolean {
  if (cluster.nodes.some((node) => node.id === to && isDisplaced(cluster, node))) return false;
  const seen = listAnswers(cluster, to).find((answer) => answer.from === (from === SELF ? 'this machine' : from));
  return seen?.kind !== 'other-program';
}

function listFailedConnections({ nodes }: ClusterStatus): readonly FailedConnection[] {
  // These nodes refuse or are refused for their disks, which have findings of their own.
  const copied = nodes
    .filter(isReporting)
    .flatMap(({ status }) => status.links.filter(({ refusedCopy }) => refusedCopy !== undefined));
  const outdated: readonly string[] = [...nodes.filter(isDetached).map(({ id }) => id), ...copied.map(({ peer }) => peer)];
  const own = nodes.flatMap(({ id, route, silence, unknown }): FailedConnection[] => {
    const reason = silence ?? unknown;
    if (reason === undefined) return [];
    const cause = classifyConnectFailure(reason);
    // A relay checks the certificate itself, but passes this program's token on.
    const from = route === undefined || route.isUnsupported || cause === 'token' ? SELF : route.via;
    return [{ from, to: id, reason, cause }];
  });
  const ofPeers = nodes.filter(isReporting).flatMap(({ id, status }) =>
    status.links.flatMap(({ failure, peer, refusal }): FailedConnection[] => {
      // A refusal is remembered until a connection opens, so a newer failure of another kind replaces it.
      const isRefused = refusal !== undefined && (failure === undefined || isRefusedFailure(failure));
      const reason = isRefused ? refusal : failure;
      if (reason === undefined || !nodes.some((node) => node.id === peer)) return [];
      const cause = classifyConnectFailure(reason);
      return [{ from: id, to: peer, reason, cause: isRefused && cause === 'other' ? 'refusal' : cause }];
    }),
  );
  return [...own, ...ofPeers].filter(({ from, to }) => !outdated.includes(from) && !outdated.includes(to));
}

const describe = ({ from, to, reason }: FailedConnection): string =>
  `${from === SELF ? 'This program' : from} cannot connect to ${to}: ${reason}.`;

const describeAll = (failed: readonly FailedConnection[]): readonly string[] => [...new Set(failed.map(describe))];

const describeAllAnswers = (cluster: ClusterStatus, ids: readonly string[]): readonly string[] =>
  ids.flatMap((id) => describeAnswers(cluster, id));

const INVALID = {
  expired: 'has expired',
  'not-yet-valid': 'is not valid yet',
  misnamed: 'does not name its address',
} as const;

function findInvalidCertificates(cluster: ClusterStatus, failed: readonly FailedConnection[]): readonly Finding[] {
  return Object.entries(INVALID).flatMap(([cause, words]) => {
    const found = failed.filter((each) => each.cause === cause);
    const nodes = [...new Set(found.map(({ to }) => to))];
    if (nodes.length === 0) return [];
    const remedy =
      cause === 'not-yet-valid'
        ? [byHand('set the clocks of all machines (NTP)'), ...renewCertificates(cluster, nodes)]
        : renewCertificates(cluster, nodes);
    const text = `The certificate of ${list(nodes)} ${words}.`;
    return [
      {
        kind: 'certificate',
        severity: 'error',
        nodes,
        text,
        evidence: [...describeAllAnswers(cluster, nodes), ...describeAll(found)],
        remedy,
      },
    ];
  });
}

function findUntrustedCertificates(cluster: ClusterStatus, failed: readonly FailedConnection[]): readonly Finding[] {
  const found = failed.filter(({ cause }) => cause === 'untrusted');
  const engine = foreignEngineOf(cluster);
  // Its members report no links, so these connections are all from this program.
  if (engine !== null && found.length > 0) {
    const nodes = found.map(({ to }) => to);
    const text = `This program does not trust the certificate of ${list(nodes)}.`;
    const remedy = [
      byHand(`add the authority of ${list(nodes)}, with any intermediate one, to the file of ${engine.authorityFlag}`),
    ];
    return [{ kind: 'certificate', severity: 'error', nodes, text, evidence: found.map(describe), remedy }];
  }
  return blameEnds(cluster, found).map(({ nodes, evidence }) => {
    const finding = { kind: 'certificate', severity: 'error', evidence } as const;
    if (nodes.includes(SELF)) {
      const text = 'This program does not trust the certificates of the nodes.';
      return { ...finding, nodes: [], text, remedy: [byHand('use the ca.crt of this cluster')] };
    }
    const answers = describeAllAnswers(cluster, nodes);
    const text = `The certificate or the ca.crt of ${list(nodes)} is from another authority`;
    const replace = replaceFiles(cluster, nodes, CERTIFICATE_FILES, 'restart');
    // A node that this program does not trust either cannot prove which cluster it belongs to.
    if (cluster.nodes.some((node) => nodes.includes(node.id) && isReporting(node)) || answers.length === 0)
      return { ...finding, nodes, text: `${text}.`, evidence: [...answers, ...evidence], remedy: [replace] };
    const stop = {
      ...onMachines(cluster, nodes, `stop that node, and start ${list(nodes)}`),
      when: 'if it is a node of another cluster',
    };
    const either = `${text}, or a node of another cluster has its address.`;
    return { ...finding, nodes, text: either, evidence: [...answers, ...evidence], remedy: [replace, stop] };
  });
}

function findWrongTokens(cluster: ClusterStatus, failed: readonly FailedConnection[], audit?: ClusterAudit): readonly Finding[] {
  const found = failed.filter(({ cause }) => cause === 'token');
  const finding = { kind: 'refused', severity: 'error' } as const;
  const repair = (nodes: readonly string[], ...files: readonly string[]): readonly RemedyStep[] =>
    // The nodes of a local cluster share one file, which they read when they start.
    isLocal(cluster) ? [runCommand('restart', 'all')] : [replaceFiles(cluster, nodes, files)];
  const ofPeers = blameEnds(
    cluster,
    found.filter(({ from }) => from !== SELF),
  ).map(({ evidence, nodes, peers }) => {
    const text =
      peers.length === 0
        ? `The peer tokens of ${list(nodes)} differ.`
        : `The peer token of ${list(nodes)} differs from that of ${list(peers)}.`;
    return {
      ...finding,
      nodes,
      text,
      evidence: [...describeAllAnswers(cluster, nodes), ...evidence],
      remedy: repair(nodes, 'peer.token'),
    };
  });
  if (foreignEngineOf(cluster) !== null) return ofPeers;
  const unknownTo = (
    nodes: readonly string[],
    role: string,
    files: readonly string[],
    evidence: readonly string[],
  ): readonly Finding[] => {
    const text = `The ${role}token of this program is unknown to ${list(nodes)}.`;
    return nodes.length === 0 ? [] : [{ ...finding, nodes, text, evidence, remedy: repair(nodes, ...files) }];
  };
  const own = found.filter(({ from }) => from === SELF);
  const [nodes, evidence] = [
    own.map(({ to }) => to),
    [
      ...describeAllAnswers(
        cluster,
        own.map(({ to }) => to),
      ),
      ...own.map(describe),
    ],
  ];
  const refusingAdmin = cluster.nodes.map(({ id }) => id).filter((id) => audit?.errors.get(id) === 'UNAUTHENTICATED');
  // A token from --token-file may have either role.
  const isClient = isLocal(cluster) || cluster.operatorDir !== undefined;
  return [
    ...ofPeers,
    ...(isClient
      ? unknownTo(nodes, 'client ', ['client.token'], evidence)
      : unknownTo(nodes, '', ['client.token', 'admin.token'], evidence)),
    ...unknownTo(refusingAdmin, 'admin ', ['admin.token'], []),
  ];
}

function findRefusals(cluster: ClusterStatus, failed: readonly FailedConnection[]): readonly Finding[] {
  const byReason = Map.groupBy(
    failed.filter(({ cause }) => cause === 'refusal'),
    ({ reason }) => reason,
  );
  return [...byReason].flatMap(([reason, found]) =>
    blameEnds(cluster, found).map(({ evidence, nodes, peers }): Finding => {
      const text = `${list(nodes)} ${peers.length === 0 ? 'refuse each other' : `cannot connect with ${list(peers)}`}: ${reason}.`;
      const fix = `correct the node.json of ${list(nodes, 'or')} so that it agrees with the others, then restart that node`;
      return { kind: 'refused', severity: 'error', nodes, text, evidence, remedy: [onMachines(cluster, nodes, fix)] };
    }),
  );
}

function blameEnds({ leader, nodes }: ClusterStatus, failed: readonly FailedConnection[]) {
  const ends = new Set(failed.flatMap(({ from, to }) => [from, to]));
  const all = [
    ...nodes.filter(({ id, state }) => state === 'up' || ends.has(id)).map(({ id }) => id),
    ...(ends.has(SELF) ? [SELF] : []),
  ];
  return blameNodes(
    failed.map(({ from, to }) => [from, to]),
    all,
    [leader, SELF],
  ).map((blamed) => ({
    ...blamed,
    evidence: describeAll(failed.filter(({ from, to }) => blamed.nodes.includes(from) || blamed.nodes.includes(to))),
  }));
}
