/** Compares what the members' host names mean on each machine. */
import { joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterAudit } from '../../cluster/audit-report.ts';
import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import type { ResolvedName } from '../../protocol/status/status.ts';
import type { Finding, FindingKind } from '../finding.ts';
import { onMachines } from './remedies.ts';
import { reportOn } from './reports.ts';

const ABOUT_ADDRESSES: readonly FindingKind[] = [
  'other-program',
  'node-down',
  'unknown',
  'cut-off',
  'link',
];

export const describeName = ({ error, host, ips }: ResolvedName): string =>
  error === undefined ? `${host} resolves to ${list(ips)}` : `${host} does not resolve (${error})`;

const lookUp = (
  names: readonly ResolvedName[] | undefined,
  { url }: ObservedNode,
): ResolvedName | undefined => names?.find(({ host }) => host === URL.parse(url)?.hostname);

/** Adds where the address of an unreachable node leads, and where that node connects from. */
export function addAddresses(
  cluster: ClusterStatus,
  audit: ClusterAudit | undefined,
  finding: Finding,
): Finding {
  if (audit?.names === undefined || !ABOUT_ADDRESSES.includes(finding.kind)) return finding;
  const views = [
    { from: 'this machine', names: audit.names },
    ...cluster.nodes.map(({ id }) => ({ from: id, names: audit.checks?.get(id)?.names })),
  ];

  const evidence = cluster.nodes
    .filter(({ id }) => finding.nodes.includes(id))
    .flatMap((node) => {
      const seen = views.flatMap(({ from, names }) => {
        const name = lookUp(names, node);
        return name === undefined ? [] : [{ from, text: describeName(name) }];
      });

      const sources = [
        ...new Set(cluster.nodes.flatMap((peer) => reportOn(peer, node.id)?.incomingIp ?? [])),
      ];

      return [
        ...[...Map.groupBy(seen, ({ text }) => text)].map(
          ([text, group]) => `On ${list(group.map(({ from }) => from))}, ${text}.`,
        ),
        ...(sources.length === 0
          ? []
          : [`${node.id} connects to its peers from ${list(sources)}.`]),
      ];
    });

  return { ...finding, evidence: [...finding.evidence, ...evidence] };
}

/** An open connection hides that its host name has stopped resolving. */
export function findLostNames(
  cluster: ClusterStatus,
  audit: ClusterAudit | undefined,
): readonly Finding[] {
  return cluster.nodes.flatMap((node) => {
    const used = cluster.nodes.map(({ id }) => URL.parse(reportOn(node, id)?.url ?? '')?.hostname);
    const lost =
      audit?.checks
        ?.get(node.id)
        ?.names.filter(({ error, host }) => error !== undefined && used.includes(host)) ?? [];
    if (lost.length === 0) return [];

    return {
      kind: 'next-start',
      severity: 'warn',
      nodes: [node.id],
      text: `${node.id} cannot resolve ${list(lost.map(({ host }) => host))}: its open connections work, but new ones would fail.`,
      evidence: lost.map((name) => `On ${node.id}, ${describeName(name)}.`),
      remedy: [
        onMachines(cluster, [node.id], 'check the DNS entries, the name server and /etc/hosts'),
      ],
    };
  });
}
