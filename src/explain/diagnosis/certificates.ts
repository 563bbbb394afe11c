/**
 * Explains connections that fail because of a certificate: its dates, its names or its authority,
 * or the clock of the end that checks it.
 */

import { joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { byHand, type Finding } from '../finding.ts';
import { hasRefusal } from '../node-facts.ts';
import { describeAnswers, listAnswers } from './answers.ts';
import {
  blameEnds,
  describe,
  describeAll,
  describeAllAnswers,
  type FailedConnection,
  SELF,
} from './failed-connections.ts';
import { foreignEngineOf } from './foreign-engine.ts';
import {
  addressOf,
  CERTIFICATE_FILES,
  describeCheck,
  onMachines,
  onPlatform,
  renewCertificates,
  replaceFiles,
} from './remedies.ts';
import { agreedTime, isReporting, isSameTime } from './reports.ts';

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
export function findWrongClocks(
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

export function findInvalidDates(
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

export function findMisnamedCertificates(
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

export function findUntrustedCertificates(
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
export function findRefusedCertificates(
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
