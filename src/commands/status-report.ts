/**
 * Formats the cluster status as rows, for `status` in the shell, in the console and on the command
 * line.
 */

import { alignTextColumns } from '../base/text/columns.ts';
import { formatRoundedTime } from '../base/text/measured-time.ts';
import type { ClusterStatus, ObservedNode } from '../cluster/driver.ts';
import { findAwaitedLevel } from '../explain/awaited-level.ts';
import { isServing } from '../explain/connectivity.ts';
import { foreignEngineOf } from '../explain/diagnosis/foreign-engine.ts';
import { findNamedLeader, isReporting } from '../explain/diagnosis/reports.ts';
import { describeSecondHand } from '../explain/diagnosis/second-hand.ts';
import { commitTimeOf } from '../explain/diagnosis/slow-commits.ts';
import { isAdvice } from '../explain/diagnosis/summary.ts';
import { describeFinding, type Finding, isOutage } from '../explain/finding.ts';
import { listFindings } from '../explain/findings.ts';
import { lacksMetrics } from '../explain/log-cells.ts';
import { alignStatuses } from '../explain/one-moment.ts';
import { formatReads, recentReadsOf } from '../explain/reads.ts';
import { adviseOnStopped } from '../hosting/local/folder/home.ts';
import { whyNotServing } from '../protocol/status/status.ts';

/** Creates the output of `status --json`. Its fields are a stable interface for programs. */
export function clusterStatusJson(status: ClusterStatus): Readonly<Record<string, unknown>> {
  return {
    cluster: status.name,
    dir: status.dir,
    leader: status.leader,
    term: status.term,
    commitTimeMs: commitTimeOf(status),
    reads: recentReadsOf(status),
    nodes: status.nodes.map((node) => ({
      id: node.id,
      url: node.url,
      pid: node.pid,
      state: node.state,
      unknown: describeUnknown(node),
      ...(node.route !== undefined && { via: node.route.via }),
      ...nodeCounters(node),
    })),
    faults: status.faults.map(({ id, command, since, until, owner }) => ({
      id,
      command,
      since,
      until,
      owner,
    })),
    troubles: listProblems(status).map(({ evidence, kind, nodes, severity, text }) => ({
      id: kind,
      severity,
      nodes,
      text,
      evidence,
    })),
  };
}

/**
 * Why the node's state, or at least its role and figures, are not known; null if they are, or if it
 * is down.
 */
export function describeUnknown({ silence, state, unknown }: ObservedNode): string | null {
  return unknown ?? (state === 'up' ? silence : undefined) ?? null;
}

/** A node that is not up has no role. Its other values are the last reported ones. */
function nodeCounters({ state, status }: ObservedNode): Record<string, unknown> {
  return {
    role: state === 'up' ? (status?.role ?? null) : null,
    repairing: state === 'up' && (status?.repairing ?? false),
    waitsFor: (state === 'up' && status?.waitsFor) || null,
    divergence: state === 'up' ? (status?.divergence ?? null) : null,
    halted: state === 'up' ? (status?.halted ?? null) : null,
    fullDisk: state === 'up' ? (status?.fullDisk?.dir ?? null) : null,
    term: status?.term ?? 0,
    lastIndex: status?.lastIndex ?? 0,
    commitIndex: status?.commitIndex ?? 0,
    appliedIndex: status?.appliedIndex ?? 0,
    keys: status?.keys ?? 0,
    version: status?.version ?? null,
    level: status?.level ?? null,
  };
}

function roleWord({ silence, state, status, unknown }: ObservedNode, isLocal: boolean): string {
  if (unknown !== undefined) return 'unknown';
  if (state !== 'up') return state;
  if (silence !== undefined || (status === null && !isLocal)) return 'not reached';
  return status === null ? 'starting' : (whyNotServing(status) ?? status.role);
}

/**
 * Exit code of `status`: 4 if the cluster does not serve although it was not stopped on purpose; 1
 * if it shows only a part of etcd.
 */
export function clusterStatusExitCode(status: ClusterStatus): 0 | 1 | 4 {
  if (!isStopped(status) && listProblems(status).some(isOutage)) return 4;
  return foreignEngineOf(status) !== null &&
    status.nodes.some(({ unknown }) => unknown !== undefined)
    ? 1
    : 0;
}

export const isStopped = ({ nodes }: ClusterStatus): boolean =>
  nodes.every((node) => node.isStopped === true);

/**
 * The findings that `status` shows. Advice, which needs the cluster's events, is left to `doctor`.
 */
function listProblems(status: ClusterStatus): readonly Finding[] {
  const findings = listFindings({ status, events: [], wall: Date.now(), now: performance.now() });
  return findings.filter((finding) => finding.severity !== 'info' && !isAdvice(finding));
}

/**
 * Describes the versions of the running nodes: for the first line if all have the same, otherwise
 * as its own line.
 */
function describeVersions(cluster: ClusterStatus): {
  readonly suffix: string;
  readonly lines: readonly string[];
} {
  const awaited = findAwaitedLevel(cluster);
  const level = awaited === null ? [] : [awaited.text];
  const running = cluster.nodes.filter(({ state, status }) => state === 'up' && status !== null);
  const byVersion = Map.groupBy(running, ({ status }) => status?.version);
  const [first] = byVersion.keys();
  if (byVersion.size <= 1) {
    return { suffix: first === undefined ? '' : `  version ${first}`, lines: level };
  }
  const groups = [...byVersion].map(
    ([version = 'an older release', group]) =>
      `${version} on ${group.map(({ id }) => id).join(', ')}`,
  );
  return { suffix: '', lines: [`versions: ${groups.join('; ')}`, ...level] };
}

export function formatUnknownCount({ nodes }: ClusterStatus): string {
  const count = nodes.filter(({ unknown }) => unknown !== undefined).length;
  return count === 0 ? '' : `, ${count} unknown`;
}

/** Whether no node answers, and some may run. The leader is unknown then. */
const isOutOfContact = ({ nodes }: ClusterStatus): boolean =>
  nodes.some(({ unknown }) => unknown !== undefined) && !nodes.some(isReporting);

const formatTerm = (cluster: ClusterStatus): string =>
  cluster.nodes.every(({ status }) => status === null) ? '' : `T${cluster.term}  `;

function formatWork(cluster: ClusterStatus): string {
  const ms = commitTimeOf(cluster);
  const reads = recentReadsOf(cluster);
  const commits = ms === null ? '' : `  commits take ${formatRoundedTime(ms)}`;
  return reads === null ? commits : `${commits}  ${formatReads(reads)}`;
}

export function formatLeader(cluster: ClusterStatus): string {
  const leader = findNamedLeader(cluster);
  if (leader !== null) return `${leader} leads`;
  return isOutOfContact(cluster) ? 'leader unknown' : 'no leader';
}

export function formatClusterStatus(cluster: ClusterStatus): readonly string[] {
  const up = cluster.nodes.filter(isServing).length;
  const problems = isStopped(cluster) ? [] : listProblems(cluster);
  const rows = alignStatuses(cluster).nodes.map((node) => {
    const at = node.status;
    const numbers = [
      node.status?.term,
      at?.commitIndex,
      at?.appliedIndex,
      at?.lastIndex,
      lacksMetrics(node) ? undefined : node.status?.keys,
    ];

    return [
      node.id,
      roleWord(node, cluster.dir !== null),
      ...numbers.map((value) => (value === undefined ? '-' : String(value))),
      node.pid === null ? '-' : String(node.pid),
      node.url,
    ];
  });

  const faults = cluster.faults.map((fault) => `fault ${fault.id}: ${fault.label}`);
  const versions = describeVersions(cluster);
  return [
    `${cluster.name}  ${up}/${cluster.nodes.length} up${formatUnknownCount(cluster)}  ${formatTerm(cluster)}${formatLeader(cluster)}${versions.suffix}${formatWork(cluster)}`,
    ...alignTextColumns(
      [['NODE', 'ROLE', 'TERM', 'COMMIT', 'APPLIED', 'LAST', 'KEYS', 'PID', 'URL'], ...rows],
      [2, 3, 4, 5, 6, 7],
    ),
    ...versions.lines,
    ...describeSecondHand(cluster).map((sentence) => `second hand: ${sentence}`),
    ...faults,
    // Only rows of the table begin with a node's name.
    ...problems.map((problem) => `! ${describeFinding(problem)}`),
    ...(problems.length === 0 ? [] : ['doctor shows the evidence and the remedies.']),
    ...(isStopped(cluster) && cluster.dir !== null
      ? [`The cluster is stopped. ${adviseOnStopped(cluster.dir, cluster.mayNeedRecovery)}`]
      : []),
  ];
}
