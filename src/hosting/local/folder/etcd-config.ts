/** Creates the configuration file of a local etcd member. etcd reads YAML, which includes JSON. */

import { defined } from '../../../base/defined.ts';
import { findFreePorts } from '../../system/ports.ts';
import { replacePrivateFile } from '../../system/private-files.ts';
import { clusterFilePaths } from './directory.ts';
import { ETCD_TLS_FILES, hasEtcdLogin } from './etcd-api.ts';
import type { ClusterConfig } from './file-schemas.ts';

const HOST = 'http://127.0.0.1';
const CLIENT_SECURITY = {
  'cert-file': ETCD_TLS_FILES.certFile,
  'key-file': ETCD_TLS_FILES.keyFile,
  'trusted-ca-file': ETCD_TLS_FILES.caFile,
  'client-cert-auth': true,
};

export interface EtcdPeerPorts {
  /** The port that the other members dial. The member's proxy listens on it. */
  readonly peerPort: number;
  /** The port on which the member itself listens for its peers. */
  readonly listenPort: number;
}

/** Null if the text is not a configuration that `formatEtcdConfig` has written. */
export function parseEtcdPeerPorts(text: string | null): EtcdPeerPorts | null {
  try {
    const config = JSON.parse(text ?? '');
    const portOf = (name: string): number => Number(new URL(config[name]).port);
    return {
      peerPort: portOf('initial-advertise-peer-urls'),
      listenPort: portOf('listen-peer-urls'),
    };
  } catch {
    return null;
  }
}

export async function writeEtcdConfigs(
  dir: string,
  file: ClusterConfig,
  ids: readonly string[],
): Promise<void> {
  // Only a member's proxy dials the port on which the member listens for peers, so any free one
  // will do.
  const ports = await findFreePorts(ids.length);
  const write = (id: string, at: number): Promise<void> =>
    replacePrivateFile(
      clusterFilePaths.etcdConfig(dir, id),
      formatEtcdConfig(file, id, ports[at] ?? 0),
      { durable: false },
    );
  await Promise.all(ids.map(write));
}

export const etcdWalPath = (dir: string, id: string): string =>
  `${clusterFilePaths.data(dir, id)}/etcd/member/wal`;

/** Paths in it are relative to the node's folder, which is etcd's working directory. */
function formatEtcdConfig(file: ClusterConfig, id: string, listenPort: number): string {
  const { clusterId, nodes, options } = file;
  const own = nodes.find((node) => node.id === id);
  const peerUrl = (port: number | undefined): string => `${HOST}:${port}`;
  const config = {
    name: id,
    'data-dir': 'data/etcd',
    'listen-client-urls': own?.url,
    'advertise-client-urls': own?.url,
    ...(hasEtcdLogin(file) && { 'client-transport-security': CLIENT_SECURITY }),
    'listen-peer-urls': peerUrl(listenPort),
    'initial-advertise-peer-urls': peerUrl(own?.peerPort),
    'initial-cluster': nodes.map((node) => `${node.id}=${peerUrl(node.peerPort)}`).join(','),
    'initial-cluster-token': clusterId,
    'initial-cluster-state': own?.joins === true ? 'existing' : 'new',
    ...defined({
      'heartbeat-interval': options.heartbeatMs,
      'election-timeout': options.electionMs,
      'quota-backend-bytes': options.quotaBytes,
      'snapshot-count': options.snapshotEntries,
    }),
    // Enables etcd's HTTP gateway, through which raftkv-tui calls etcd. etcd 3.4 disables it by
    // default when it reads a configuration file.
    'enable-grpc-gateway': true,
    // The default from etcd 3.5 on. Without it, a member that returns from a partition deposes the
    // leader.
    'pre-vote': true,
    logger: 'zap',
    'log-level': 'warn',
  };

  return `${JSON.stringify(config, null, 2)}\n`;
}
