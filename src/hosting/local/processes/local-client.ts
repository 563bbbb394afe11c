/** Creates clients for a local cluster, given its folder. */
import { existsSync } from 'node:fs';
import { RpcError } from '../../../base/errors.ts';
import { type ClientOptions, ClusterClient } from '../../../client/cluster-client.ts';
import { CLUSTER_GONE } from '../../../client/connection/cluster-pin.ts';
import type { NodeDialer } from '../../../client/connection/connection.ts';
import { asOperator, dialNode } from '../../../client/connection/dial.ts';
import { NOT_RUNNING } from '../../../client/routing/survey.ts';
import { readAccessToken, readUncheckedClusterConfig } from '../folder/directory.ts';
import type { ClusterConfig } from '../folder/file-schemas.ts';
import { findNodeProcess } from './processes.ts';

/**
 * Connects only to nodes that serve the data in `dir`, at the first call. The role `admin` may
 * administer. Faults of clients do not affect it.
 */
export async function createLocalClusterClient(
  dir: string,
  config: ClusterConfig,
  role: 'client' | 'admin',
): Promise<ClusterClient> {
  const options = await loadClientOptions(dir, config, role);
  return new ClusterClient({
    ...options,
    dial: asOperator(options.dial, await readAccessToken(dir, 'admin')),
  });
}

export async function loadClientOptions(
  dir: string,
  config: ClusterConfig,
  role: 'client' | 'admin',
): Promise<ClientOptions & { readonly dial: NodeDialer }> {
  return {
    endpoints: config.nodes,
    clusterId: config.clusterId,
    token: await readAccessToken(dir, role),
    dial: dialOwn(dir, config),
  };
}

/**
 * Checks that a node serves the data in `dir`: a copy of the cluster has the same ports and tokens.
 */
function dialOwn(dir: string, config: ClusterConfig): NodeDialer {
  const ids = new Map(config.nodes.map(({ id, url }) => [new URL(url).host, id]));
  return async (request) => {
    const id = ids.get(new URL(request.url).host);
    try {
      if (id !== undefined && (await findNodeProcess(dir, id)).state === 'down') {
        throw new RpcError('NO_QUORUM', { detail: `${id} is not running`, reason: NOT_RUNNING });
      }
      return await dialNode(request);
    } catch (error) {
      throw (
        (error instanceof RpcError &&
          error.kind === 'NO_QUORUM' &&
          (await explainLoss(dir, config))) ||
        error
      );
    }
  };
}

/**
 * Null unless the cluster has been deleted or replaced, which a client cannot tell from an outage
 * by its connections.
 */
async function explainLoss(
  dir: string,
  { clusterId, name }: ClusterConfig,
): Promise<RpcError | null> {
  const present = await readUncheckedClusterConfig(dir).catch(() => null);
  const isReplaced = present !== null && present.clusterId !== clusterId;
  if (!isReplaced && existsSync(dir)) return null;
  const detail = `The cluster '${name}' was deleted or replaced, as by rm, restore or recover: open a new client.`;
  return new RpcError('NO_QUORUM', { detail, reason: CLUSTER_GONE });
}
