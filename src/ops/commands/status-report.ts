/** Formats the cluster status as rows, for `status` in the shell, in the console and on the command line. */

import { majority } from '../../base/majority.ts';
import { alignTextColumns } from '../../base/text/columns.ts';
import { describeStateDivergence } from '../../store/replica/divergence.ts';
import type { ClusterStatus, ObservedNode } from '../cluster/driver.ts';
import { canReplicate, isServing, listVoters } from '../explain/connectivity.ts';
import { clampLogPositionsToLeader } from '../explain/log-cells.ts';

/** Creates the output of `status --json`. Its fields are a stable interface for programs. */
export function clusterStatusJson(status: ClusterStatus): Readonly<Record<string, unknown>> {
  return {
    cluster: status.name,
    dir: status.dir,
    leader: status.leader,
    term: status.term,
    nodes: status.nodes.map((node) => ({ id: node.id, url: node.url, pid: node.pid, state: node.state, ...numbers(node) })),
    faults: status.faults.map(({ id, command, since, until, owner }) => ({ id, command, since, until, owner })),
  };
}

/** Warning lines of `status` for full disks, and for nodes near a storage quota or memory limit. */
export function formatNodeResourceWarnings(nodes: readonly ObservedNode[]): readonly string[] {
  return nodes.flatMap(({ id, state, status }) => {
    if (state !== 'up' || status === null) return [];
    const { fullDisk, shortage } = status;
    const consequence =
      shortage?.refusesWrites === true ? 'writes are refused, apart from deletes' : 'beyond it, writes are refused';
    return [
      ...(fullDisk === undefined ? [] : [`${id}: the disk is full, new writes are refused. Free space for ${fullDisk.dir}`]),
      ...(shortage === undefined ? [] : [`${shortage.detail}: ${consequence}`]),
    ];
  });
}

/**
 * The values of one node for its row in `status`. A node that is not up has no role; its other values are the last reported ones.
 */
function numbers({ state, status }: ObservedNode): Record<string, unknown> {
  return {
    role: state === 'up' ? (status?.role ?? null) : null,
    repairing: state === 'up' && (status?.repairing ?? false),
    waitsFor: (state === 'up' && status?.waitsFor) || null,
    divergence: state === 'up' ? (status?.divergence ?? null) : null,
    fullDisk: state === 'up' ? (status?.fullDisk?.dir ?? null) : null,
    term: status?.term ?? 0,
    lastIndex: status?.lastIndex ?? 0,
    commitIndex: status?.commitIndex ?? 0,
    appliedIndex: status?.appliedIndex ?? 0,
    keys: status?.keys ?? 0,
    version: status?.version ?? null,
  };
}

function roleWord({ state, status }: ObservedNode, isLocal: boolean): string {
  if (state !== 'up') return state;
  if (status === null && !isLocal) return 'not reached';
  if (status?.divergence?.stopped) return 'diverged';
  return status?.repairing ? 'repairing' : (status?.role ?? 'starting');
}

/**
 * Exit code of the `status` command: 4 if the cluster has no leader or no majority although it was not stopped on purpose, else
 * 0.
 */
export function clusterStatusExitCode(status: ClusterStatus): 0 | 4 {
  const { leader, nodes } = status;
  const voters = listVoters(status);
  if (nodes.every(({ isStopped }) => isStopped)) return 0;
  const up = nodes.filter((node) => canReplicate(node) && voters.includes(node.id)).length;
  return leader !== null && up >= majority(voters.length) ? 0 : 4;
}

/** Describes the versions of the running nodes: for the first line if all have the same, otherwise as a line of its own. */
function describeVersions({ nodes }: ClusterStatus): { readonly suffix: string; readonly lines: readonly string[] } {
  const running = nodes.filter(({ state, status }) => state === 'up' && status !== null);
  const byVersion = Map.groupBy(running, ({ status }) => status?.version);
  const [first] = byVersion.keys();
  if (byVersion.size <= 1) return { suffix: first === undefined ? '' : `  version ${first}`, lines: [] };
  const groups = [...byVersion].map(
    ([version = 'an older release', group]) => `${version} on ${group.map(({ id }) => id).join(', ')}`,
  );
  return { suffix: '', lines: [`versions: ${groups.join('; ')}`] };
}

export function formatClusterStatus(cluster: ClusterStatus): readonly string[] {
  const up = cluster.nodes.filter(isServing).length;
  const leads = cluster.leader === null ? 'no leader' : `${cluster.leader} leads`;
  const rows = cluster.nodes.map((node) => {
    const at = clampLogPositionsToLeader(node, cluster);
    const numbers = [node.status?.term, at?.commitIndex, at?.appliedIndex, at?.lastIndex, node.status?.keys];
    return [
      node.id,
      roleWord(node, cluster.dir !== null),
      ...numbers.map((value) => (value === undefined ? '-' : String(value))),
      node.pid === null ? '-' : String(node.pid),
      node.url,
    ];
  });
  // What the nodes wait for, without duplicates, since several nodes may wait for the same thing.
  const waits = new Set(cluster.nodes.flatMap(({ state, status }) => (state === 'up' && status?.waitsFor) || []));
  const faults = cluster.faults.map((fault) => `fault ${fault.id}: ${fault.command}`);
  const differences = cluster.nodes.flatMap(({ id, state, status }) =>
    state === 'up' && status?.divergence ? [describeStateDivergence(id, status.divergence)] : [],
  );
  const versions = describeVersions(cluster);
  return [
    `${cluster.name}  ${up}/${cluster.nodes.length} up  T${cluster.term}  ${leads}${versions.suffix}`,
    ...alignTextColumns(
      [['NODE', 'ROLE', 'TERM', 'COMMIT', 'APPLIED', 'LAST', 'KEYS', 'PID', 'URL'], ...rows],
      [2, 3, 4, 5, 6, 7],
    ),
    ...versions.lines,
    ...[...waits].map((reason) => `${reason}.`),
    ...formatNodeResourceWarnings(cluster.nodes),
    ...faults,
    ...differences,
  ];
}
