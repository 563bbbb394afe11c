/**
 * Detects running copies of a cluster. Copies share id, ports and tokens, so their nodes would join
 * each other.
 */

import { dirname } from 'node:path';
import { ClusterError } from '../../../base/cluster-error.ts';
import { listCommandLines, readWorkingDirectory } from '../../system/process-table.ts';
import { readUncheckedClusterConfig } from '../folder/directory.ts';
import type { ClusterConfig } from '../folder/file-schemas.ts';
import { cliCommandForCluster } from '../folder/home.ts';
import type { MemberWithProcess } from './find-cluster.ts';
import { isNodeRunningFromFolderCopy } from './processes.ts';
import { findNodesWithOccupiedPorts } from './usable-ports.ts';

/** Captures the node's folder, and its name. */
const NODE_COMMAND = / node --config (.+\/([^/]+))\/node\.json(?: |$)/;

/**
 * Rejects while nodes of another copy of this cluster run. `processes` are the nodes of the copy in
 * `dir`.
 */
export async function assertNoRunningClusterCopy(
  dir: string,
  config: ClusterConfig,
  processes: readonly MemberWithProcess[],
): Promise<void> {
  const down = processes.filter(({ state }) => state === 'down');
  const recorded = await Promise.all(
    down.map(async (node) => ((await isNodeRunningFromFolderCopy(dir, node.id)) ? node : null)),
  );
  const [found] = recorded.filter((node) => node !== null);
  const other = found ?? (await findNodeOfCopy(config, await findNodesWithOccupiedPorts(down)));
  if (other === null) return;
  throw new ClusterError(
    `Another copy of '${config.name}' runs: its ${other.id} has port ${other.port}. Both have the same id, ports and tokens, so they must not` +
      ` run side by side. Stop the other one, or make this one a cluster of its own: ${cliCommandForCluster(dir, 'separate')}`,
  );
}

/**
 * The first of `nodes` that runs in another folder with this cluster's id; null if none does. Their
 * ports are not asked, since any program may listen there, and would get the token.
 */
async function findNodeOfCopy(
  { clusterId }: ClusterConfig,
  nodes: readonly MemberWithProcess[],
): Promise<MemberWithProcess | null> {
  if (nodes.length === 0) return null;

  // Windows has no `ps`.
  const lines = await listCommandLines().catch(() => new Map<number, string>());
  for (const [pid, line] of lines) {
    const [, launchedIn, id] = NODE_COMMAND.exec(line) ?? [];
    const node = nodes.find((each) => each.id === id);
    if (launchedIn === undefined || node === undefined) continue;

    const dir = dirname((await readWorkingDirectory(pid)) ?? launchedIn);
    const config = await readUncheckedClusterConfig(dir).catch(() => null);
    if (config?.clusterId === clusterId) return node;
  }
  return null;
}
