/**
 * Reads how to reach a cluster from the folder of one of its nodes, on that node's machine or in
 * its container.
 */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { asNodeId } from '../../base/brand.ts';
import { ClusterError, errorMessageOf } from '../../base/cluster-error.ts';
import type { NodeDialer } from '../../client/connection/connection.ts';
import { createNodeDialer } from '../../client/connection/dial.ts';
import type { OwnNode } from '../../cluster/driver.ts';
import { CONFIG_DIR, UNIT_FILE } from '../../cluster/platform/layout.ts';
import type { Deployment } from '../../cluster/platform/platform.ts';
import type { MemberAddress } from '../../protocol/calls/answers.ts';
import { type DialHost, REAL_DIAL_HOST } from '../../protocol/connection/connect.ts';
import { loadNodeConfig } from '../../store/node/config/load-config.ts';

export interface ClusterAccess {
  readonly urls: readonly string[];
  readonly token: string;
  readonly adminToken: string;
  readonly ca: string | null;
  readonly dial: NodeDialer;
  readonly deployment?: Deployment | undefined;
  readonly ownNode?: OwnNode;
}

export interface NodeFolderAccess extends ClusterAccess {
  readonly cluster: { readonly name: string; readonly nodes: readonly MemberAddress[] };
}

const LOOPBACK_FOR: Readonly<Record<string, string>> = {
  '0.0.0.0': '127.0.0.1',
  '::': '127.0.0.1',
};

/**
 * The node itself is asked where it listens, since its public address may not lead back into its
 * container.
 */
export async function readNodeFolderAccess(dir: string): Promise<NodeFolderAccess> {
  const { config, tls, tokens } = await loadNodeConfig(join(dir, 'node.json'), {
    anyOwner: true,
  }).catch((error: unknown) => {
    throw new ClusterError(errorMessageOf(error));
  });

  const host = LOOPBACK_FOR[config.listen.host] ?? config.listen.host;
  const ownUrl = `${tls === null ? 'ws' : 'wss'}://${host.includes(':') ? `[${host}]` : host}:${config.listen.port}/`;
  const nodes = config.members.map(({ id, url }) => ({
    id: asNodeId(id),
    url: id === config.id ? ownUrl : url,
  }));

  // A certificate from another tool may name only the node, and not its loopback address.
  const dial: DialHost['dial'] = (options, take) =>
    REAL_DIAL_HOST.dial(
      options.url.startsWith(ownUrl) ? { ...options, node: asNodeId(config.id) } : options,
      take,
    );

  return {
    urls: nodes.map(({ url }) => url),
    token: tokens.client,
    adminToken: tokens.admin,
    ca: tls?.ca ?? null,
    dial: createNodeDialer({ ...REAL_DIAL_HOST, dial }),
    deployment:
      resolve(dir) === CONFIG_DIR && existsSync(UNIT_FILE) ? { platform: 'systemd' } : undefined,
    ownNode: { id: asNodeId(config.id), configFile: join(dir, 'node.json') },
    cluster: { name: config.clusterName, nodes },
  };
}
