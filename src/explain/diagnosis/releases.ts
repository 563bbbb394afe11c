/** Finds the nodes whose release is too old, or differs from that of the others. */

import { LAST_RELEASE } from '../../base/last-release.ts';
import { joinWithConjunction } from '../../base/text/wording.ts';
import type { ClusterAudit } from '../../cluster/audit-report.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { findAwaitedLevel } from '../awaited-level.ts';
import { byHand, type Finding, type RemedyStep, runCommand } from '../finding.ts';
import type { FailedConnection } from './failed-connections.ts';
import { foreignEngineOf } from './foreign-engine.ts';
import { isLocal } from './remedies.ts';
import type { ReportingNode } from './reports.ts';

const isUnsupported = (version: string): boolean =>
  version.localeCompare(LAST_RELEASE, 'en', { numeric: true }) < 0;

/** One at a time, such nodes would split the cluster into two parts that refuse each other. */
function upgradeTogether(cluster: ClusterStatus, ids: readonly string[]): readonly RemedyStep[] {
  if (isLocal(cluster)) return [runCommand('stop'), runCommand('start', '--detach')];

  const names = joinWithConjunction(ids);
  const text =
    ids.length === 1
      ? `upgrade ${names} to this release, which keeps the data`
      : `stop ${names} together, install this release, and start them, which keeps the data`;
  return [byHand(text)];
}

export function findRefusedReleases(
  cluster: ClusterStatus,
  failed: readonly FailedConnection[],
): readonly Finding[] {
  // The old node may report the refusal too, so only the word of a supported node counts.
  const isSupported = (id: string): boolean =>
    cluster.nodes.some((node) => node.id === id && !isUnsupported(node.status?.version ?? ''));
  const refusals = failed.filter(
    ({ from, refusalKind }) => refusalKind === 'old-release' && isSupported(from),
  );
  // A refused node of the last release is supported itself, and reports its own refusal too.
  const isUpgraded = (id: string): boolean =>
    cluster.nodes.some((node) => node.id === id && node.status?.level !== undefined);
  const ids = new Set(refusals.map(({ to }) => to).filter((id) => !isUpgraded(id)));

  return [...ids].map((id) => ({
    kind: 'versions',
    severity: 'error',
    nodes: [id],
    text: `${id} runs a release that is too old for this cluster, so the upgraded nodes refuse it.`,
    evidence: [],
    remedy: upgradeTogether(cluster, [...ids]),
  }));
}

export function findUnevenVersions(
  {
    audit,
    status: cluster,
  }: { readonly status: ClusterStatus; readonly audit?: ClusterAudit | undefined },
  nodes: readonly ReportingNode[],
): readonly Finding[] {
  const describe = (some: readonly ReportingNode[]): string =>
    some.map(({ id, status }) => `${id} ${status.version ?? 'of an unknown release'}`).join(', ');
  const warning = { kind: 'versions', severity: 'warn', evidence: [] } as const;

  const old = nodes.filter(({ status: { version } }) => version && isUnsupported(version));
  // Only `doctor` has an audit. A recording of an old release needs no upgrade.
  if (audit !== undefined && old.length > 0 && foreignEngineOf(cluster) === null) {
    const ids = old.map(({ id }) => id);
    const text = `Releases before ${LAST_RELEASE} are not supported beside this one: ${describe(old)}.`;
    return [{ ...warning, nodes: ids, text, remedy: upgradeTogether(cluster, ids) }];
  }

  if (new Set(nodes.map(({ status }) => status.version)).size < 2) return [];

  const awaited = findAwaitedLevel(cluster);
  const text = `The nodes run different versions: ${describe(nodes)}.`;
  const evidence = awaited === null ? [] : [awaited.text];
  const remedy = [byHand('update the older nodes one at a time')];
  return [{ ...warning, nodes: [], text, evidence, remedy }];
}
