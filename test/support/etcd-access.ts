import { etcdEnvironment, findEtcdAccess } from '../../src/hosting/deploy/etcd-access.ts';

interface LocalCluster {
  readonly home: string;
}

/** The variables `ETCDCTL_*` of the cluster `default`, as `raftkv-tui env` prints them. */
export async function etcdEnvOf({ home }: LocalCluster): Promise<Readonly<Record<string, string>>> {
  return etcdEnvironment(await findEtcdAccess({ home, name: 'default' }));
}

/** Where each node of the cluster `default` serves etcd's API, as `host:port`. */
export async function etcdEndpointsOf({ home }: LocalCluster): Promise<readonly string[]> {
  return (await findEtcdAccess({ home, name: 'default' })).endpoints;
}
