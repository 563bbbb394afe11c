/** Creates the configuration file of a local etcd member. etcd reads YAML, which includes JSON. */

import { defined } from '../../../base/defined.ts';
import type { ClusterConfig } from './file-schemas.ts';

const HOST = 'http://127.0.0.1';

/** Paths in it are relative to the node's folder, which is etcd's working directory. */
export function formatEtcdConfig({ clusterId, nodes, options }: ClusterConfig, id: string): string {
  const own = nodes.find((node) => node.id === id);
  const peerUrl = (port: number | undefined): string => `${HOST}:${port}`;
  const config = {
    name: id,
    'data-dir': 'data/etcd',
    'listen-client-urls': own?.url,
    'advertise-client-urls': own?.url,
    'listen-peer-urls': peerUrl(own?.peerPort),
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
    // Enables etcd's HTTP gateway, through which raftkv-tui calls etcd. etcd 3.4 disables it by default when it reads a
    // configuration file.
    'enable-grpc-gateway': true,
    logger: 'zap',
    'log-level': 'warn',
  };
  return `${JSON.stringify(config, null, 2)}\n`;
}
