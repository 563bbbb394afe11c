/**
 * Lists the failed connections of the nodes and of this program, describes them, and decides which
 * of their ends are to blame.
 */

import type { ConnectFailureCause } from '../../base/errors.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { toKnownCause } from '../../protocol/connection/connect-problem.ts';
import { isDetached } from '../connectivity.ts';
import { hasRefusal, isHandshakeRefused, type Refusal } from '../node-facts.ts';
import { describeAnswers, isDisplaced, listAnswers, listMisled } from './answers.ts';
import { blameNodes } from './blame.ts';
import { isInOldCluster, isReporting } from './reports.ts';

/** Stands for this program among the ends of connections. No node has a space in its name. */
export const SELF = 'this program';

export interface FailedConnection extends Refusal {
  readonly from: string;
  readonly to: string;
  readonly reason: string;
  readonly cause: ConnectFailureCause | 'refusal';
}

/** False if the error comes from something else that answers at the node's address. */
export function reachesNode(cluster: ClusterStatus, { from, to }: FailedConnection): boolean {
  if (cluster.nodes.some((node) => node.id === to && isDisplaced(cluster, node))) return false;
  const place = from === SELF ? 'this machine' : from;
  if (listMisled(cluster, to).includes(place)) return false;
  const seen = listAnswers(cluster, to).find((answer) => answer.from === place);
  return seen?.kind !== 'other-program';
}

export function listFailedConnections({ nodes }: ClusterStatus): readonly FailedConnection[] {
  // These nodes refuse or are refused for their disks, which have findings of their own.
  const copied = nodes
    .filter(isReporting)
    .flatMap(({ status }) => status.links.filter(({ refusedCopy }) => refusedCopy !== undefined));

  const outdated: readonly string[] = [
    ...nodes.filter((node) => isDetached(node) || isInOldCluster(node)).map(({ id }) => id),
    ...copied.map(({ peer }) => peer),
  ];

  const own = nodes.flatMap(
    ({ failureCause: cause = 'other', id, route, silence, unknown }): FailedConnection[] => {
      const reason = silence ?? unknown;
      if (reason === undefined) return [];
      // A relay checks the certificate itself, but passes this program's token on.
      const from = route === undefined || cause === 'token' ? SELF : route.via;
      return [{ from, to: id, reason, cause }];
    },
  );

  const ofPeers = nodes.filter(isReporting).flatMap(({ id, status }) =>
    status.links.flatMap((link): FailedConnection[] => {
      const { failure, peer, refusal, refusalKind } = link;
      // A refusal is remembered until a connection opens, so a newer failure of another kind
      // replaces it.
      const isRefused =
        refusal !== undefined && (failure === undefined || isHandshakeRefused(link));
      const reason = isRefused ? refusal : failure;
      if (reason === undefined || !nodes.some((node) => node.id === peer)) return [];

      if (!isRefused) {
        return [{ from: id, to: peer, reason, cause: toKnownCause(link.failureCause) ?? 'other' }];
      }

      return [
        {
          from: id,
          to: peer,
          reason,
          cause: hasRefusal(link, 'certificate') ? 'untrusted' : 'refusal',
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

export const describe = ({ from, to, reason }: FailedConnection): string =>
  `${from === SELF ? 'This program' : from} cannot connect to ${to}: ${reason}.`;

export const describeAll = (failed: readonly FailedConnection[]): readonly string[] => [
  ...new Set(failed.map(describe)),
];

export const describeAllAnswers = (
  cluster: ClusterStatus,
  ids: readonly string[],
): readonly string[] => ids.flatMap((id) => describeAnswers(cluster, id));

export function blameEnds({ leader, nodes }: ClusterStatus, failed: readonly FailedConnection[]) {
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
