/** Creates clients for a local cluster, given its folder. */
import { existsSync } from 'node:fs';
import { RpcError } from '../../base/errors.ts';
import { type ClientOptions, ClusterClient } from '../../client/client.ts';
import { CLUSTER_GONE } from '../../client/cluster-pin.ts';
import type { NodeDialer } from '../../client/connection.ts';
import { dialNode } from '../../client/dial.ts';
import { describeStoppedNode } from '../../client/survey.ts';
import { readAccessToken, readUncheckedClusterConfig } from './files/directory.ts';
import type { ClusterConfig } from './files/file-schemas.ts';
import { findNodeProcess } from './processes/processes.ts';

/**
 * Creates a client that connects only to nodes that serve the data in `dir`. Role `admin` may call administration
 * methods. Opens no connection yet.
 */
export async function createLocalClusterClient(
  dir: string,
  file: ClusterConfig,
  role: 'client' | 'admin',
): Promise<ClusterClient> {
  return new ClusterClient(await loadClientOptions(dir, file, role));
}

/** The options of a client that reaches only nodes that serve the data in `dir`. */
export async function loadClientOptions(
  dir: string,
  file: ClusterConfig,
  role: 'client' | 'admin',
): Promise<ClientOptions & { readonly dial: NodeDialer }> {
  return { endpoints: file.nodes, clusterId: file.clusterId, token: await readAccessToken(dir, role), dial: dialOwn(dir, file) };
}

/**
 * Connects only to nodes whose process serves the data in `dir`. Another copy of the cluster has the same ports and
 * tokens, and would receive the writes.
 */
function dialOwn(dir: string, file: ClusterConfig): NodeDialer {
  const ids = new Map(file.nodes.map(({ id, url }) => [new URL(url).host, id]));
  return async (request) => {
    const id = ids.get(new URL(request.url).host);
    try {
      if (id !== undefined && (await findNodeProcess(dir, id)).state === 'down') {
        throw new RpcError('NO_QUORUM', { detail: describeStoppedNode(id) });
      }
      return await dialNode(request);
    } catch (error) {
      throw (error instanceof RpcError && error.kind === 'NO_QUORUM' && (await explainLoss(dir, file))) || error;
    }
  };
}

/** Null unless the cluster has been deleted or replaced, which a client cannot tell from an outage by its connections. */
async function explainLoss(dir: string, { clusterId, name }: ClusterConfig): Promise<RpcError | null> {
  const present = await readUncheckedClusterConfig(dir).catch(() => null);
  const isReplaced = present !== null && present.clusterId !== clusterId;
  if (!isReplaced && existsSync(dir)) return null;
  const detail = `The cluster '${name}' was deleted or replaced, as by rm, restore or recover: open a new client.`;
  return new RpcError('NO_QUORUM', { detail, reason: CLUSTER_GONE });
}
