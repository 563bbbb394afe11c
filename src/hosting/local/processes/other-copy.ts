/**
 * Detects running copies of a cluster. Copies share id, ports and tokens, so their nodes would join
 * each other.
 */
import { ClusterError } from '../../../base/cluster-error.ts';
import { readAccessToken } from '../folder/directory.ts';
import type { ClusterConfig } from '../folder/file-schemas.ts';
import { cliCommandForCluster } from '../folder/home.ts';
import type { MemberWithProcess } from './find-cluster.ts';
import { isNodeRunningFromFolderCopy } from './processes.ts';
import { findNodesWithOccupiedPorts } from './usable-ports.ts';

const REQUEST_MS = 500;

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
  const other = found ?? (await findAnsweringNode(dir, await findNodesWithOccupiedPorts(down)));
  if (other === null) return;
  throw new ClusterError(
    `Another copy of '${config.name}' runs: its ${other.id} has port ${other.port}. Both have the same id, ports and tokens, so they must not` +
      ` run side by side. Stop the other one, or make this one a cluster of its own: ${cliCommandForCluster(dir, 'separate')}`,
  );
}

/**
 * The first node whose port accepts this cluster's token, and so belongs to a running copy; null if
 * none does.
 */
async function findAnsweringNode(
  dir: string,
  nodes: readonly MemberWithProcess[],
): Promise<MemberWithProcess | null> {
  if (nodes.length === 0) return null;
  const [token, { dialNode }] = await Promise.all([
    readAccessToken(dir, 'client'),
    import('../../../client/connection/dial.ts'),
  ]);

  const responses = await Promise.all(
    nodes.map(async (node) => {
      const request = {
        url: node.url,
        token,
        ca: null,
        timeoutMs: REQUEST_MS,
        onNotification: () => {},
        onClose: () => {},
      };
      const connection = await dialNode(request).catch(() => null);
      connection?.close();
      return connection === null ? null : node;
    }),
  );

  return responses.find((node) => node !== null) ?? null;
}
