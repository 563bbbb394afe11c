/**
 * Ports and certificates with which the nodes of a local cluster serve etcd's API. That port has
 * its own authority, since kube-apiserver can log in only by a certificate. Members of etcd have the
 * same files for their login, because a password cannot be checked without a quorum.
 *
 *     default/etcd-api/{ca,node}.{crt,key}
 */
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError } from '../../../base/cluster-error.ts';
import type { NodeConfig } from '../../../store/node/config/config.ts';
import { findFreePorts, isPortFree } from '../../system/ports.ts';
import { replacePrivateFile } from '../../system/private-files.ts';
import type { ClusterConfig } from './file-schemas.ts';

export interface EtcdApiSettings {
  /**
   * Nodes on one machine use consecutive ports from this one. Default: 2379, or free ports if
   * local.
   */
  readonly port?: number | undefined;
  readonly noLogin?: boolean | undefined;
}

const FOLDER = 'etcd-api';
export const etcdApiFolder = (dir: string): string => join(dir, FOLDER);

/** Relative to the folder of a node. */
export const ETCD_TLS_FILES = {
  certFile: `../${FOLDER}/node.crt`,
  keyFile: `../${FOLDER}/node.key`,
  caFile: `../${FOLDER}/ca.crt`,
} as const;

/** Whether this is a cluster of etcd whose members demand a client certificate. */
export const hasEtcdLogin = ({ nodes }: ClusterConfig): boolean =>
  nodes.some(({ url }) => url.startsWith('https:'));

/** The field `etcdApi` of a node's configuration. */
export function etcdApiConfigOf(
  { options: { etcdApi } }: ClusterConfig,
  id: string,
): Pick<NodeConfig, 'etcdApi'> {
  const port = etcdApi?.ports?.[id];
  if (port === undefined) return {};
  return {
    etcdApi: etcdApi?.noLogin === true ? { port, noLogin: true } : { port, tls: ETCD_TLS_FILES },
  };
}

/**
 * Gives each node a port, and creates the certificates that are missing. With `allDown`, free ports
 * replace those that another program has taken. Returns `config` itself if it stays the same.
 */
export async function completeEtcdApi(
  dir: string,
  config: ClusterConfig,
  allDown: boolean,
): Promise<ClusterConfig> {
  if (hasEtcdLogin(config)) await createCertificates(dir, config.name);
  const { etcdApi } = config.options;
  if (etcdApi === undefined) return config;

  if (etcdApi.noLogin !== true) await createCertificates(dir, config.name);
  const free = await findFreePorts(2 * config.nodes.length);
  const spare = free.filter((port) =>
    config.nodes.every((node) => port !== node.port && port !== etcdApi.ports?.[node.id]),
  );

  const ports: Record<string, number> = {};
  for (const { id } of config.nodes) {
    const selected =
      etcdApi.port === undefined ? undefined : etcdApi.port + Number(id.slice(1)) - 1;
    const known = selected ?? etcdApi.ports?.[id];
    const isTaken = known !== undefined && allDown && !(await isPortFree(known));
    if (selected !== undefined && (isTaken || config.nodes.some(({ port }) => port === selected))) {
      throw new ClusterError(`Port ${selected} is in use. Choose another --etcd-port.`);
    }
    ports[id] = known === undefined || isTaken ? (spare.pop() ?? 0) : known;
  }

  const isSame = JSON.stringify(ports) === JSON.stringify(etcdApi.ports);
  return isSame
    ? config
    : { ...config, options: { ...config.options, etcdApi: { ...etcdApi, ports } } };
}

async function createCertificates(dir: string, cluster: string): Promise<void> {
  const folder = etcdApiFolder(dir);
  if (existsSync(join(folder, 'node.crt'))) return;

  const { createCertificateAuthority, issueNodeCertificate } = await import(
    '../../system/certificates.ts'
  );
  const authority = await createCertificateAuthority(cluster);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  for (const [name, { key, certificate }] of Object.entries({
    ca: authority,
    node: await issueNodeCertificate(authority, 'localhost', '127.0.0.1'),
  })) {
    await replacePrivateFile(join(folder, `${name}.key`), key, { durable: true });
    await replacePrivateFile(join(folder, `${name}.crt`), certificate, { durable: true });
  }
}
