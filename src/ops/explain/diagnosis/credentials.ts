/**
 * Finds connections that fail for a certificate, a token or a refusal, and the nodes that are to
 * blame.
 */

import { joinWithConjunction as list } from '../../../base/text/wording.ts';
import {
  type ConnectFailureCause,
  classifyConnectFailure,
} from '../../../store/net/connect-problem.ts';
import type { ClusterAudit, ClusterStatus } from '../../cluster/driver.ts';
import { isDetached } from '../connectivity.ts';
import { byHand, type Finding, type RemedyStep, runCommand } from '../finding.ts';
import { hasRefusal, isHandshakeRefused, type Refusal } from '../node-texts.ts';
import { describeAnswers, isDisplaced, listAnswers, listMisled } from './answers.ts';
import { blameNodes } from './blame.ts';
import { foreignEngineOf } from './foreign-engine.ts';
import {
  addressOf,
  CERTIFICATE_FILES,
  describeCheck,
  formatLogCommands,
  isLocal,
  onMachines,
  onPlatform,
  refillNodes,
  renewCertificates,
  replaceFiles,
} from './remedies.ts';
import { agreedTime, isInOldCluster, isReporting, isSameTime } from './reports.ts';

/** Stands for this program among the ends of connections. No node has a space in its name. */
const SELF = 'this program';

interface FailedConnection extends Refusal {
  readonly from: string;
  readonly to: string;
  readonly reason: string;
  readonly cause: ConnectFailureCause | 'refusal';
}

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

/** False if the error comes from something else that answers at the node's address. */
function reachesNode(cluster: ClusterStatus, { from, to }: FailedConnection): boolean {
  if (cluster.nodes.some((node) => node.id === to && isDisplaced(cluster, node))) return false;
  const place = from === SELF ? 'this machine' : from;
  if (listMisled(cluster, to).includes(place)) return false;
  const seen = listAnswers(cluster, to).find((answer) => answer.from === place);
  return seen?.kind !== 'other-program';
}

function listFailedConnections({ nodes }: ClusterStatus): readonly FailedConnection[] {
  // These nodes refuse or are refused for their disks, which have findings of their own.
  const copied = nodes
    .filter(isReporting)
    .flatMap(({ status }) => status.links.filter(({ refusedCopy }) => refusedCopy !== undefined));

  const outdated: readonly string[] = [
    ...nodes.filter((node) => isDetached(node) || isInOldCluster(node)).map(({ id }) => id),
    ...copied.map(({ peer }) => peer),
  ];

  const own = nodes.flatMap(({ id, route, silence, unknown }): FailedConnection[] => {
    const reason = silence ?? unknown;
    if (reason === undefined) return [];
    const cause = classifyConnectFailure(reason);
    // A relay checks the certificate itself, but passes this program's token on.
    const from = route === undefined || route.isUnsupported || cause === 'token' ? SELF : route.via;
    return [{ from, to: id, reason, cause }];
  });

  const ofPeers = nodes.filter(isReporting).flatMap(({ id, status }) =>
    status.links.flatMap((link): FailedConnection[] => {
      const { failure, peer, refusal, refusalKind } = link;
      // A refusal is remembered until a connection opens, so a newer failure of another kind
      // replaces it.
      const isRefused =
        refusal !== undefined && (failure === undefined || isHandshakeRefused(link));
      const reason = isRefused ? refusal : failure;
      if (reason === undefined || !nodes.some((node) => node.id === peer)) return [];

      const cause = classifyConnectFailure(reason);
      if (!isRefused) return [{ from: id, to: peer, reason, cause }];

      return [
        {
          from: id,
          to: peer,
          reason,
          cause: cause === 'other' ? 'refusal' : cause,
          refusal,
          refusalKind,
        },
      ];
    }),
  );

  return [...own, ...ofPeers].filter(
    ({ from, to }) => !outdated.includes(from) && !outdated.includes(to),
  );
}

const describe = ({ from, to, reason }: FailedConnection): string =>
  `${from === SELF ? 'This program' : from} cannot connect to ${to}: ${reason}.`;

const describeAll = (failed: readonly FailedConnection[]): readonly string[] => [
  ...new Set(failed.map(describe)),
];

const describeAllAnswers = (cluster: ClusterStatus, ids: readonly string[]): readonly string[] =>
  ids.flatMap((id) => describeAnswers(cluster, id));

const CERTIFICATE_ERROR = { kind: 'certificate', severity: 'error' } as const;
const INVALID_DATES = { expired: 'has expired', 'not-yet-valid': 'is not valid yet' } as const;

const formatTime = (time: number): string =>
  `${new Date(time).toISOString().slice(0, 16).replace('T', ' ')} UTC`;

/** Whether the certificate at a node's address is known to be valid at that time. */
function isValidAt(cluster: ClusterStatus, id: string, time: number): boolean {
  const seen = listAnswers(cluster, id).flatMap(({ certificate }) => certificate ?? []);
  return (
    seen.length > 0 && seen.every(({ endsAt, startsAt }) => startsAt <= time && time <= endsAt)
  );
}

/**
 * An error about dates can come from the certificate, from an authority above it, or from the clock
 * of the end that judges.
 */
function findWrongClocks(
  cluster: ClusterStatus,
  failed: readonly FailedConnection[],
  wall: number,
): readonly Finding[] {
  const now = agreedTime(cluster, wall);
  return cluster.nodes.filter(isReporting).flatMap(({ id, status: { wallTime = now } }) => {
    const found = failed.filter(
      ({ cause, from, to }) =>
        from === id &&
        cause in INVALID_DATES &&
        isValidAt(cluster, to, now) &&
        !isValidAt(cluster, to, wallTime),
    );
    if (found.length === 0 || isSameTime(wallTime, now)) return [];

    const text = `${id} refuses valid certificates, because its clock shows ${formatTime(wallTime)} instead of ${formatTime(now)}.`;
    return {
      ...CERTIFICATE_ERROR,
      nodes: [id],
      text,
      evidence: describeAll(found),
      remedy: [onMachines(cluster, [id], 'synchronize the clock (NTP)')],
    };
  });
}

function findInvalidDates(
  cluster: ClusterStatus,
  failed: readonly FailedConnection[],
  wall: number,
): readonly Finding[] {
  const now = agreedTime(cluster, wall);
  return Object.entries(INVALID_DATES).flatMap(([cause, words]) => {
    const all = failed.filter((each) => each.cause === cause);
    const found = all.filter(({ to }) => !isValidAt(cluster, to, now));
    const ofAuthorities = blameEnds(
      cluster,
      all.filter((each) => !found.includes(each)),
    ).map(({ evidence, nodes: ends }): Finding => {
      const nodes = ends.filter((id) => id !== SELF);
      const text = `The certificates of the nodes are valid, but an authority in the connections of ${list(ends)} ${words}.`;
      const remedy = [
        byHand('check the dates of ca.crt, and of any intermediate authority in node.crt'),
        ...renewCertificates(cluster, nodes.length > 0 ? nodes : cluster.nodes.map(({ id }) => id)),
      ];
      return { ...CERTIFICATE_ERROR, nodes, text, evidence, remedy };
    });

    const nodes = [...new Set(found.map(({ to }) => to))];
    if (nodes.length === 0) return ofAuthorities;

    const clocks =
      cause === 'not-yet-valid'
        ? [
            byHand(
              'set the clocks of all machines (NTP), also of the one that issued the certificate',
            ),
          ]
        : [];

    const isUnconfirmed = found.every(({ from }) => from === SELF);
    const text = `The certificate of ${list(nodes)} ${words}${isUnconfirmed ? `, by the clock of this machine (${formatTime(wall)})` : ''}.`;
    const evidence = [...describeAllAnswers(cluster, nodes), ...describeAll(found)];
    return [
      {
        ...CERTIFICATE_ERROR,
        nodes,
        text,
        evidence,
        remedy: [...clocks, ...renewCertificates(cluster, nodes)],
      },
      ...ofAuthorities,
    ];
  });
}

function findMisnamedCertificates(
  cluster: ClusterStatus,
  failed: readonly FailedConnection[],
): readonly Finding[] {
  return [
    ...Map.groupBy(
      failed.filter(({ cause }) => cause === 'misnamed'),
      ({ to }) => to,
    ),
  ].map(([id, found]) => {
    const address = addressOf(cluster, id);
    const names = listAnswers(cluster, id).find(({ certificate }) => certificate !== undefined)
      ?.certificate?.names;
    const listed =
      names === undefined
        ? []
        : [names.length === 0 ? 'It has no DNS names.' : `Its DNS names are ${list(names)}.`];

    const finding = {
      ...CERTIFICATE_ERROR,
      nodes: [id],
      evidence: [...describeAnswers(cluster, id), ...listed, ...describeAll(found)],
    };

    const renew = renewCertificates(cluster, [id]);
    if (names?.includes(id)) {
      return {
        ...finding,
        text: `The certificate of ${id} does not name its address.`,
        remedy: renew,
      };
    }

    const remedy = [
      byHand(`check that ${address} leads to ${id}`),
      ...renew.map((step) => ({ ...step, when: 'if it does' })),
    ];

    return {
      ...finding,
      text: `The certificate at ${address}, the address of ${id}, does not name that address.`,
      remedy,
    };
  });
}

function findUntrustedCertificates(
  cluster: ClusterStatus,
  failed: readonly FailedConnection[],
): readonly Finding[] {
  const found = failed.filter(
    (each) => each.cause === 'untrusted' && !hasRefusal(each, 'certificate'),
  );

  const engine = foreignEngineOf(cluster);
  // Its members report no links, so these connections are all from this program.
  if (engine !== null && found.length > 0) {
    const nodes = found.map(({ to }) => to);
    const text = `This program does not trust the certificate of ${list(nodes)}.`;
    const remedy = [
      byHand(
        `add the authority of ${list(nodes)}, with any intermediate one, to the file of ${engine.authorityFlag}`,
      ),
    ];
    return [
      {
        kind: 'certificate',
        severity: 'error',
        nodes,
        text,
        evidence: found.map(describe),
        remedy,
      },
    ];
  }

  return blameEnds(cluster, found).map(({ nodes, evidence }) => {
    const finding = { kind: 'certificate', severity: 'error', evidence } as const;
    if (nodes.includes(SELF)) {
      const text = 'This program does not trust the certificates of the nodes.';
      return {
        ...finding,
        nodes: [],
        text,
        evidence: [
          ...describeAllAnswers(cluster, [...new Set(found.map(({ to }) => to))]),
          ...evidence,
        ],
        remedy: [byHand('use the ca.crt of this cluster, with any intermediate authority')],
      };
    }

    const answers = describeAllAnswers(cluster, nodes);
    const text = `The certificate or the ca.crt of ${list(nodes)} is from another authority, or lacks a part of the chain`;
    const replace = replaceFiles(cluster, nodes, CERTIFICATE_FILES, 'repair');
    // A node that this program does not trust either cannot prove which cluster it belongs to.
    if (
      cluster.nodes.some((node) => nodes.includes(node.id) && isReporting(node)) ||
      answers.length === 0
    ) {
      return {
        ...finding,
        nodes,
        text: `${text}.`,
        evidence: [...answers, ...evidence],
        remedy: [replace],
      };
    }

    const stop = {
      ...onMachines(
        cluster,
        nodes,
        `stop that node, and start ${list(nodes)} with the files of this cluster`,
      ),
      when: 'if it is a node of another cluster, or from another run of init',
    };

    const renew = {
      ...replace,
      when: 'if its node.json has the same clusterId as the other members',
    };

    const either = `${text}, or a node of another cluster has its address.`;
    return {
      ...finding,
      nodes,
      text: either,
      evidence: [...answers, ...evidence],
      remedy: [renew, stop],
    };
  });
}

/** The peers accept these nodes as servers, but not as clients. Their refusals say why. */
function findRefusedCertificates(
  cluster: ClusterStatus,
  failed: readonly FailedConnection[],
): readonly Finding[] {
  const found = failed.filter((each) => hasRefusal(each, 'certificate'));
  return blameEnds(cluster, found).map(({ evidence, nodes }) => {
    const own = found.filter(({ from, to }) => nodes.includes(from) || nodes.includes(to));
    const holders = [...new Set(own.map(({ from }) => from))];
    const judges = [...new Set(own.map(({ to }) => to))];
    const text = `${list(judges)} ${judges.length === 1 ? 'gets' : 'get'} no acceptable client certificate from ${list(holders)}.`;
    const remedy = [
      { ...byHand('let it pass TLS through'), when: 'if a proxy between them ends TLS' },
      { ...replaceFiles(cluster, nodes, CERTIFICATE_FILES), when: 'if there is no such proxy' },
    ];

    const checks = nodes.map((id) =>
      onPlatform(
        cluster,
        [id],
        `to see whether the files of ${id} are at fault, ${describeCheck(cluster, id)}`,
      ),
    );

    return {
      kind: 'certificate',
      severity: 'error',
      nodes,
      text,
      evidence,
      remedy: [...checks, ...remedy],
    };
  });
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
    evidence: describeAll(
      failed.filter(({ from, to }) => blamed.nodes.includes(from) || blamed.nodes.includes(to)),
    ),
  }));
}
