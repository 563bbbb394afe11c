/**
 * Finds connections that fail for a certificate, a token or a refusal, and the nodes that are to
 * blame.
 */

import { joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterAudit } from '../../cluster/audit-report.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { byHand, type Finding, type RemedyStep, runCommand } from '../finding.ts';
import { hasRefusal } from '../node-facts.ts';
import {
  findInvalidDates,
  findMisnamedCertificates,
  findRefusedCertificates,
  findUntrustedCertificates,
  findWrongClocks,
} from './certificates.ts';
import {
  blameEnds,
  describe,
  describeAll,
  describeAllAnswers,
  type FailedConnection,
  listFailedConnections,
  reachesNode,
  SELF,
} from './failed-connections.ts';
import { foreignEngineOf } from './foreign-engine.ts';
import { findRefusedReleases } from './releases.ts';
import {
  formatLogCommands,
  isLocal,
  onMachines,
  onPlatform,
  refillNodes,
  replaceFiles,
} from './remedies.ts';
import { isReporting } from './reports.ts';

export function findCredentialProblems(
  cluster: ClusterStatus,
  audit: ClusterAudit | undefined,
  wall: number,
): readonly Finding[] {
  const failed = listFailedConnections(cluster).filter((connection) =>
    reachesNode(cluster, connection),
  );

  const findings: Finding[] = [];
  const checks: readonly ((
    cluster: ClusterStatus,
    failed: readonly FailedConnection[],
  ) => readonly Finding[])[] = [
    (_, left) => findWrongClocks(cluster, left, wall),
    (_, left) => findInvalidDates(cluster, left, wall),
    findMisnamedCertificates,
    findUntrustedCertificates,
    findRefusedCertificates,
    (_, left) => [
      ...findWrongTokens(cluster, left, audit),
      ...findUnknownTokens(cluster, left, audit),
    ],
    findOtherClusters,
    findRefusedReleases,
    findRefusals,
  ];

  for (const find of checks) {
    const blamed = findings.flatMap(({ nodes }) => nodes);
    findings.push(
      ...find(
        cluster,
        failed.filter(({ from, to }) => !blamed.includes(from) && !blamed.includes(to)),
      ),
    );
  }

  return findings;
}

function replaceTokens(
  cluster: ClusterStatus,
  nodes: readonly string[],
  ...files: readonly string[]
): readonly RemedyStep[] {
  // The nodes of a local cluster share one file, which they read when they start.
  return isLocal(cluster) ? [runCommand('restart', 'all')] : [replaceFiles(cluster, nodes, files)];
}

/**
 * A proxy that drops the token causes the same refusal as a wrong token. The nodes' fingerprints
 * tell which it is.
 */
function findWrongTokens(
  cluster: ClusterStatus,
  failed: readonly FailedConnection[],
  audit?: ClusterAudit,
): readonly Finding[] {
  const found = failed.filter(({ cause, from }) => cause === 'token' && from !== SELF);
  return blameEnds(cluster, found).map(({ evidence, nodes, peers }): Finding => {
    const ends = [...nodes, ...peers];
    const tokens = cluster.nodes
      .filter(({ id }) => ends.includes(id))
      .map(({ id }) =>
        audit?.credentials
          .get(id)
          ?.flatMap(({ fingerprint, kind }) => (kind === 'peer' ? fingerprint : []))
          .join(),
      );

    const isKnown = !tokens.includes(undefined);
    const finding = {
      kind: 'refused',
      severity: 'error',
      nodes,
      evidence: [...describeAllAnswers(cluster, nodes), ...evidence],
    } as const;
    if (isKnown && new Set(tokens).size === 1) {
      const remedy = [
        byHand(
          'check where their addresses lead, and that no proxy drops the Authorization header',
        ),
      ];
      return {
        ...finding,
        text: `${list(ends)} have the same peer token, but it is refused.`,
        remedy,
      };
    }

    const differ =
      peers.length === 0
        ? `The peer tokens of ${list(nodes)} differ`
        : `The peer token of ${list(nodes)} differs from that of ${list(peers)}`;

    const text =
      isKnown || isLocal(cluster) ? `${differ}.` : `${differ}, or a proxy drops the token.`;
    return { ...finding, text, remedy: replaceTokens(cluster, nodes, 'peer.token') };
  });
}

function findUnknownTokens(
  cluster: ClusterStatus,
  failed: readonly FailedConnection[],
  audit?: ClusterAudit,
): readonly Finding[] {
  if (foreignEngineOf(cluster) !== null) return [];
  const finding = { kind: 'refused', severity: 'error' } as const;
  const unknownTo = (
    nodes: readonly string[],
    role: string,
    files: readonly string[],
    evidence: readonly string[],
  ): readonly Finding[] => {
    const text = `The ${role}token of this program is unknown to ${list(nodes)}.`;
    // If no node accepts the token, the odd one out is this program.
    const remedy =
      nodes.length === cluster.nodes.length && !isLocal(cluster)
        ? [
            byHand('use a current token of this cluster'),
            ...replaceTokens(cluster, nodes, ...files).map((step) => ({
              ...step,
              when: 'if the token of this program is the new one',
            })),
          ]
        : replaceTokens(cluster, nodes, ...files);

    return nodes.length === 0 ? [] : [{ ...finding, nodes, text, evidence, remedy }];
  };

  const own = failed.filter(({ cause, from }) => cause === 'token' && from === SELF);
  const nodes = own.map(({ to }) => to);
  const evidence = [
    ...describeAllAnswers(
      cluster,
      own.map(({ to }) => to),
    ),
    ...own.map(describe),
  ];

  const refusingAdmin = cluster.nodes
    .map(({ id }) => id)
    .filter((id) => audit?.errors.get(id) === 'UNAUTHENTICATED');

  // A token from --token-file may have either role.
  const isClient = isLocal(cluster) || cluster.operatorDir !== undefined;
  return [
    ...(isClient
      ? unknownTo(nodes, 'client ', ['client.token'], evidence)
      : unknownTo(nodes, '', ['client.token', 'admin.token'], evidence)),
    ...unknownTo(refusingAdmin, 'admin ', ['admin.token'], []),
  ];
}

/**
 * This program talks to one cluster only, so it cannot ask such a node why its id differs. The
 * node's own log says that.
 */
function findOtherClusters(
  cluster: ClusterStatus,
  failed: readonly FailedConnection[],
): readonly Finding[] {
  const reporting: readonly string[] = cluster.nodes.filter(isReporting).map(({ id }) => id);
  const found = failed.filter(
    (each) => hasRefusal(each, 'other-cluster') && !reporting.includes(each.to),
  );

  const nodes = [...new Set(found.map(({ to }) => to))];
  // A node with old data sees the new cluster in the same way, and has a finding of its own.
  const isReplaced = cluster.nodes.some(
    ({ status }) => status?.halted?.recovery === 'replaced-cluster',
  );
  if (nodes.length === 0 || isReplaced || isLocal(cluster)) return [];

  const rejoin =
    cluster.leader === null ? [runCommand('recover', '--live')] : refillNodes(cluster, nodes);
  const remedy = [
    onPlatform(
      cluster,
      nodes,
      `read the log of ${list(nodes)}${formatLogCommands(cluster, nodes)}`,
    ),
    ...rejoin.map((step) => ({
      ...step,
      when: 'if it says that the data are from before a restore or a recovery',
    })),
    { ...onMachines(cluster, nodes, describeComparison(nodes)), when: 'if it does not' },
  ];

  const text = `A node of another cluster answers at the address of ${list(nodes)}.`;
  return [
    { kind: 'refused', severity: 'error', nodes, text, evidence: describeAll(found), remedy },
  ];
}

const describeComparison = (nodes: readonly string[]): string =>
  `check that ${list(nodes)} should still be in this cluster, and compare the address and the node.json of ${list(nodes)} with those that the others expect`;

/**
 * A node that is cut off from the leader refuses a new learner until it has received the change.
 */
function isUnheardLearner(
  { leader, nodes }: ClusterStatus,
  { from, refusalKind, to }: FailedConnection,
): boolean {
  const knows = (id: string | null): boolean | undefined =>
    nodes
      .find((node) => node.id === id)
      ?.status?.configuration.learners.some((learner) => learner === from);
  return refusalKind === 'members' && knows(leader) === true && knows(to) === false;
}

function findRefusals(
  cluster: ClusterStatus,
  failed: readonly FailedConnection[],
): readonly Finding[] {
  const hasLeader = (id: string): boolean =>
    cluster.nodes.some(
      (node) => node.id === id && isReporting(node) && node.status.leader !== null,
    );

  const endsByItself = (each: FailedConnection): boolean =>
    (hasRefusal(each, 'joining') && hasLeader(each.from) && hasLeader(each.to)) ||
    isUnheardLearner(cluster, each);

  const byReason = Map.groupBy(
    failed.filter((each) => each.cause === 'refusal' && !endsByItself(each)),
    ({ reason }) => reason,
  );

  return [...byReason].flatMap(([reason, found]) =>
    blameEnds(cluster, found).map(({ evidence, nodes, peers }): Finding => {
      const text = `${list(nodes)} ${peers.length === 0 ? 'refuse each other' : `cannot connect with ${list(peers)}`}: ${reason}.`;
      const fix = `correct the node.json of ${list(nodes, 'or')} so that it agrees with the others, then restart that node`;

      // Only this refusal proves a wrong setting. The others also meet a removed member, or a
      // stranger at a member's address.
      const step = found.some((each) => hasRefusal(each, 'lease-reads'))
        ? fix
        : describeComparison(nodes);

      return {
        kind: 'refused',
        severity: 'error',
        nodes,
        text,
        evidence,
        remedy: [onMachines(cluster, nodes, step)],
      };
    }),
  );
}
