/** Creates fault controllers, which inject faults by sending fault plans to running nodes. */
import { asNodeId } from '../../../base/brand.ts';
import { ClusterError } from '../../../base/cluster-error.ts';
import type { ClusterClient } from '../../../client/client.ts';
import { readClusterConfig } from '../files/directory.ts';
import type { ClusterConfig } from '../files/file-schemas.ts';
import { createLocalClusterClient } from '../local-client.ts';
import { ClusterFaultController } from './faults.ts';

/**
 * Timeout in milliseconds for sending a fault plan to a node. After it, the node gets the plan with the next change, or
 * from a file when it starts.
 */
const PUSH_MS = 1_500;

export function createClusterFaultController(
  dir: string,
  file: ClusterConfig,
  owner: string,
  admin: ClusterClient,
): ClusterFaultController {
  return new ClusterFaultController({
    dir,
    nodes: file.nodes.map(({ id }) => asNodeId(id)),
    owner,
    push: async (node, plan) => {
      // Fault plans are sent only to nodes that run the store of raftkv-tui. Nodes of another engine, such as etcd, do not accept
      // them.
      if (file.engine !== undefined) return;
      await admin.admin(node, 'fault.set', { plan }, { deadlineMs: PUSH_MS });
    },
  });
}

/** Runs `work` with a fault controller, for programs that have no cluster driver. */
export async function withClusterFaultController<T>(
  dir: string,
  owner: string,
  work: (faults: ClusterFaultController, file: ClusterConfig) => Promise<T>,
): Promise<T> {
  const file = await readClusterConfig(dir);
  if (file === null) throw new ClusterError(`There is no cluster in ${dir} any more.`);
  const admin = await createLocalClusterClient(dir, file, 'admin');
  try {
    return await work(createClusterFaultController(dir, file, owner, admin), file);
  } finally {
    admin.close();
  }
}
