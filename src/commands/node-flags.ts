/** Flags for the settings of new nodes, which several commands share. */
import { LIMITS } from '../base/limits.ts';
import { UsageError } from '../base/usage-error.ts';
import type { StartClusterOptions } from '../hosting/local/launch/lifecycle.ts';
import { type FlagValues, flag } from './flag.ts';

export const NODE_FLAGS = {
  heartbeatMs: flag.integer(
    'heartbeat interval of a new cluster (default 50)',
    LIMITS.minHeartbeatMs,
    LIMITS.maxHeartbeatMs,
  ),
  electionMs: flag.integer(
    'election timeout of a new cluster (default 500); raise it for distant machines',
    LIMITS.minElectionMs,
    LIMITS.maxElectionMs,
  ),
  quota: flag.size(
    'data size limit of a new cluster, such as 512MiB; writes beyond it are refused',
  ),
  leaseReads: flag.switch(
    'allow lease reads in a new cluster (--consistency lease); failover takes longer',
  ),
  etcdApi: flag.switch("also serve etcd's v3 API, on a second port of each node"),
  etcdPort: flag.integer(
    'the port for --etcd-api; nodes on one machine use consecutive ports (default: free ports, or 2379 with --node)',
    1,
    65_526,
  ),
  etcdNoLogin: flag.switch(
    'with --etcd-api or --engine etcd: give every program on this machine full access without a login',
  ),
};

export const HOST_NAME_FLAG = flag.list(
  "another name or address for every node's certificate, such as that of a load balancer; may be repeated",
  'name',
);

export function nodeSettings({
  heartbeatMs,
  electionMs,
  quota,
  leaseReads,
  etcdApi,
  etcdPort,
  etcdNoLogin,
}: FlagValues<typeof NODE_FLAGS>): Pick<
  StartClusterOptions,
  'heartbeatMs' | 'electionMs' | 'quotaBytes' | 'leaseReads' | 'etcdApi'
> {
  if (!etcdApi && (etcdPort !== null || etcdNoLogin)) {
    throw new UsageError(`${etcdNoLogin ? '--etcd-no-login' : '--etcd-port'} needs --etcd-api`);
  }

  return {
    ...(heartbeatMs !== null && { heartbeatMs }),
    ...(electionMs !== null && { electionMs }),
    ...(quota !== null && { quotaBytes: quota }),
    ...(leaseReads && { leaseReads }),
    ...(etcdApi && {
      etcdApi: {
        ...(etcdPort !== null && { port: etcdPort }),
        ...(etcdNoLogin && { noLogin: true }),
      },
    }),
  };
}
